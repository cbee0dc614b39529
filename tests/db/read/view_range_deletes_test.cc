// What a reader learns about the range deletes over a key, and for which other
// keys the answer is right, too. The sets of a memtable and of a table have
// tests in tests/table.
#include "db/read/view_range_deletes.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/read/range_delete_world.h"
#include "tests/db/read/view_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::view_range_deletes_test {
namespace {

// The present state of a world, for a reader at `sequence`.
struct Reading {
  explicit Reading(const ViewWorld& world,
                   SequenceNumber sequence = kMaxSequence)
      : view(world.NewView()),
        range_deletes(world.order(), SourcesOf(*view, {}), sequence, {}) {}

  // "[a, c)@10 in 2": the keys with the same answer, the sequence of their
  // newest range delete, and its source. "-" is no limit.
  std::string Find(std::string_view key) const {
    const auto stretch = range_deletes.Find(key);
    if (!stretch.ok()) return stretch.status().ToString();
    const std::string keys =
        absl::StrCat("[", stretch->begin.value_or("-"), ", ",
                     stretch->end.value_or("-"), ")");
    return stretch->newest == 0 ? keys
                                : absl::StrCat(keys, "@", stretch->newest,
                                               " in ", stretch->source);
  }
  // "[a, c)"; "none" if the newest source does not cover the key.
  std::string Covered(std::string_view key, SequenceNumber above) const {
    const auto covered = range_deletes.CoveredAround(key, 0, above);
    if (!covered.ok()) return covered.status().ToString();
    if (!covered->has_value()) return "none";
    return absl::StrCat("[", (*covered)->begin, ", ", (*covered)->end, ")");
  }

  const Ref<const View> view;
  const ViewRangeDeletes range_deletes;
};

TEST(ViewRangeDeletes, ExistInMemtablesAndInTables) {
  ViewWorld memtable, table;
  for (ViewWorld* const world : {&memtable, &table}) {
    world->AddTables(3, {Put("a", 1, "")});
    world->AddMemtable({Tombstone("a", 9)});
    EXPECT_FALSE(ViewRangeDeletes::Exist(*world->NewView()));
  }
  memtable.AddMemtable({RangeDeletion("a", "b", 10)});
  EXPECT_TRUE(ViewRangeDeletes::Exist(*memtable.NewView()));
  table.AddTables(2, {RangeDeletion("a", "b", 2)});
  EXPECT_TRUE(ViewRangeDeletes::Exist(*table.NewView()));
}

TEST(ViewRangeDeletes, TheNewestOverAKeyIsFound) {
  ViewWorld world;
  world.AddTables(1, {RangeDeletion("a", "d", 10), Put("x", 5, "")});
  world.AddTables(0, {RangeDeletion("e", "m", 20), Put("f", 15, "")});
  world.AddMemtable({RangeDeletion("c", "f", 30)});
  const Reading all(world);
  EXPECT_EQ(all.Find("b"), "[a, c)@10 in 2");
  EXPECT_EQ(all.Find("c"), "[c, f)@30 in 0");
  EXPECT_EQ(all.Find("f"), "[f, m)@20 in 1");
  EXPECT_EQ(all.Find("m"), "[m, -)");
  const Reading older(world, 29);
  EXPECT_EQ(older.Find("c"), "[a, d)@10 in 2");
  EXPECT_EQ(older.Find("e"), "[e, m)@20 in 1");
}

TEST(ViewRangeDeletes, CoverKeysTogetherIfNoneIsTooOld) {
  const std::vector<TestEntry> changes = {
      RangeDeletion("a", "d", 10), RangeDeletion("d", "h", 20),
      RangeDeletion("h", "k", 12), Put("x", 1, "")};
  ViewWorld memtable, table;
  memtable.AddMemtable(changes);
  table.AddTables(1, changes);
  for (const ViewWorld* const world : {&memtable, &table}) {
    const Reading all(*world);
    EXPECT_EQ(all.Covered("e", 0), "[a, k)");
    EXPECT_EQ(all.Covered("e", 10), "[d, k)");
    EXPECT_EQ(all.Covered("e", 12), "[d, h)");
    EXPECT_EQ(all.Covered("e", 20), "none");
    EXPECT_EQ(all.Covered("k", 0), "none");
    EXPECT_EQ(Reading(*world, 19).Covered("b", 0), "[a, d)");
  }
}

TEST(ViewRangeDeletes, KnowTheNewestChangeThatTheReaderSees) {
  ViewWorld world;
  world.AddTables(1, {Put("a", 3, ""), Put("b", 7, "")});
  world.AddMemtable({Put("a", 9, "")});
  const Reading all(world);
  EXPECT_EQ(all.range_deletes.NewestChange("a", 0), 9u);
  EXPECT_EQ(all.range_deletes.NewestChange("a", 1), 7u);
  const Reading older(world, 5);
  EXPECT_EQ(older.range_deletes.NewestChange("a", 0), 5u);
  EXPECT_EQ(older.range_deletes.NewestChange("a", 1), 5u);
}

TEST(ViewRangeDeletes, OpenOnlyTheTablesThatHaveThem) {
  ViewWorld world;
  world.AddTables(1, {Put("a", 1, ""), Put("c", 1, "")});
  world.AddTables(1, {RangeDeletion("m", "p", 5), Put("x", 1, "")});
  const Reading all(world);
  world.tables().failing().FailAt(0, /*sticky=*/true);
  EXPECT_EQ(all.Find("b"), "[-, m)");
  EXPECT_EQ(all.range_deletes.Find("n").status().code(),
            absl::StatusCode::kInternal);
  world.tables().failing().FailAt(UINT64_MAX, false);
  EXPECT_EQ(all.Find("n"), "[m, p)@5 in 0") << "an error is not remembered";
}

// --- Random histories -------------------------------------------------------

// `expected` has the newest range delete over each key.
void CheckAnswers(const ViewRangeDeletes& range_deletes, const std::string& key,
                  const std::map<std::string, SequenceNumber>& expected,
                  Random& random) {
  const KeyOrder& order = range_deletes.order();
  const auto stretch = range_deletes.Find(key);
  ASSERT_OK(stretch);
  ASSERT_TRUE(stretch->Contains(order, key));
  for (const auto& [other, newest] : expected) {
    if (stretch->Contains(order, other)) {
      ASSERT_EQ(stretch->newest, newest) << other;
    }
  }
  if (stretch->newest == 0) return;

  const size_t source = stretch->source;
  ASSERT_GE(range_deletes.NewestChange(key, source), stretch->newest);
  const auto covered_above = [&](SequenceNumber above) {
    return range_deletes.CoveredAround(key, source, above).value();
  };
  ASSERT_FALSE(covered_above(stretch->newest).has_value());
  const SequenceNumber above = random.Uniform(stretch->newest);
  const auto covered = covered_above(above);
  ASSERT_TRUE(covered.has_value());
  const TestEntry range = RangeDeletion(covered->begin, covered->end, 1);
  ASSERT_TRUE(Concerns(order, range, key));
  for (const auto& [other, newest] : expected) {
    if (Concerns(order, range, other)) {
      ASSERT_GT(newest, above) << other;
    }
  }
}

TEST(ViewRangeDeletes, AgreeWithAListOfAllChanges) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(100, 10); ++round) {
    const RangeDeleteWorld made(random);
    const Reading reading(made.world, made.sequence);
    for (const auto& [key, newest] : made.newest) {
      SCOPED_TRACE(
          absl::StrCat("LISSOM_SEED=", seed, ", round ", round, ", key ", key));
      ASSERT_NO_FATAL_FAILURE(
          CheckAnswers(reading.range_deletes, key, made.newest, random));
    }
  }
}

}  // namespace
}  // namespace lissom::view_range_deletes_test
