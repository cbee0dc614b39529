#include "db/output/flush_job.h"

#include <array>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/version/version_builder.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/output/table_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/test_env.h"

namespace lissom::flush_job_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FlushJob : public ::testing::Test {
 protected:
  Ref<Memtable> MemtableOf(const std::vector<TestEntry>& entries) {
    std::vector<TestEntry> by_age = entries;
    std::sort(by_age.begin(), by_age.end(), [](const auto& a, const auto& b) {
      return a.key.trailer < b.key.trailer;
    });
    Ref<Memtable> memtable = NewLoneMemtable(world_.order(), 1);
    for (const TestEntry& e : by_age) {
      const SequenceNumber sequence = e.key.view().sequence();
      if (e.key.view().kind() == EntryKind::kRangeDelete) {
        memtable->AddRangeDelete({{e.key.user_key, e.value}, sequence});
      } else {
        memtable->Add(sequence, e.key.view().kind(), e.key.user_key, e.value);
      }
    }
    return memtable;
  }

  absl::StatusOr<FlushResult> Flush(std::vector<Ref<const Memtable>> memtables,
                                    std::vector<SequenceNumber> snapshots) {
    return RunFlush(world_.Deps(), {.options = options_,
                                    .memtables = std::move(memtables),
                                    .snapshots = std::move(snapshots),
                                    .version = version_,
                                    .max_range_bytes = max_range_bytes_});
  }

  static const TableMetadata& FirstTableOf(const FlushResult& result) {
    return result.edit.added.at(0).table;
  }

  // Returns the tables in the order of their keys. Checks that they can be in
  // level 0 together.
  Version::Level TablesOf(const FlushResult& result) {
    const VersionEdit& edit = result.edit;
    EXPECT_THAT(edit.added, ::testing::Not(IsEmpty()));
    VersionBuilder builder(std::make_shared<const TableSource>(world_.source()),
                           nullptr);
    EXPECT_OK(builder.Apply(ChangesByFamily(edit.removed, edit.added)[0]));
    EXPECT_EQ(builder.Finish().status(), absl::OkStatus());
    Version::Level tables;
    for (const VersionEdit::NewTable& added : edit.added) {
      tables.push_back(world_.Open(added.table));
    }
    return tables;
  }

  TableWorld world_;
  std::shared_ptr<const Version> version_;
  size_t max_range_bytes_ = SIZE_MAX;
  ColumnFamilyOptions options_;
};

TEST_F(FlushJob, MakesNoTableOfAnEmptyMemtable) {
  const auto result = Flush({MemtableOf({}), MemtableOf({})}, {kMaxSequence});
  ASSERT_OK(result);
  EXPECT_THAT(result->edit.added, IsEmpty());
  EXPECT_THAT(world_.disk().Files(), IsEmpty());
}

TEST_F(FlushJob, WritesTheMemtableAsOneDurableTable) {
  const auto result =
      Flush({MemtableOf({Put("b", 3, "B"), Put("a", 5, "A"), Tombstone("c", 4),
                         Put("a", 2, "old")})},
            {2, 10});
  ASSERT_OK(result);
  ASSERT_EQ(result->edit.added.size(), 1u);
  const TableMetadata& table = FirstTableOf(*result);
  EXPECT_THAT(world_.Read({world_.Open(table)}),
              ElementsAre(Put("a", 5, "A"), Put("a", 2, "old"),
                          Put("b", 3, "B"), Tombstone("c", 4)));
  EXPECT_EQ(table.smallest, Put("a", 5, "").key);
  EXPECT_EQ(table.largest, Tombstone("c", 4).key);
  EXPECT_EQ(table.smallest_sequence, 2u);
  EXPECT_EQ(table.largest_sequence, 5u);
  EXPECT_EQ(table.entries, 4u);
  EXPECT_EQ(table.tombstones, 1u);
  EXPECT_EQ(table.size,
            world_.disk().GetBytes("/db/000001.sst").value().size());
  EXPECT_EQ(world_.disk().CrashImageNow(CrashPolicy::SyncedOnly())->Files(),
            world_.disk().Files());
}

TEST_F(FlushJob, LeavesOutWhatNobodySeesAndKeepsEveryTombstone) {
  const auto result =
      Flush({MemtableOf({Put("a", 1, ""), Put("a", 2, ""), Tombstone("a", 3)})},
            {10});
  ASSERT_OK(result);
  EXPECT_THAT(world_.Read({world_.Open(FirstTableOf(*result))}),
              ElementsAre(Tombstone("a", 3)));
  EXPECT_EQ(result->counts.entries_in, 3u);
  EXPECT_EQ(result->counts.shadowed, 2u);
}

TEST_F(FlushJob, WritesRangeDeletesAndLeavesOutWhatTheyHide) {
  const Ref<Memtable> memtable =
      MemtableOf({Put("a", 1, "old"), Put("b", 2, "old"), Put("z", 3, "Z"),
                  RangeDeletion("a", "c", 4), Put("b", 5, "new")});
  auto result = Flush({memtable}, {10});
  ASSERT_OK(result);
  EXPECT_THAT(world_.Read({world_.Open(FirstTableOf(*result))}),
              ElementsAre(Put("b", 5, "new"), Put("z", 3, "Z"),
                          RangeDeletion("a", "c", 4)));
  EXPECT_EQ(result->counts.shadowed, 2u);
  EXPECT_EQ(FirstTableOf(*result).range_deletes, 1u);
  EXPECT_EQ(FirstTableOf(*result).smallest.user_key, "a");
  EXPECT_EQ(FirstTableOf(*result).largest.user_key, "z");
  // A snapshot sees the old values.
  result = Flush({memtable}, {3, 10});
  ASSERT_OK(result);
  EXPECT_EQ(result->counts.shadowed, 0u);
}

TEST_F(FlushJob, ATableWithoutEntriesHasATombstoneInItsRange) {
  const auto result = Flush({MemtableOf({RangeDeletion("a", "c", 4)})}, {10});
  ASSERT_OK(result);
  ASSERT_EQ(result->edit.added.size(), 1u);
  EXPECT_THAT(world_.Read({world_.Open(FirstTableOf(*result))}),
              ElementsAre(Tombstone("a", 4), RangeDeletion("a", "c", 4)));
  EXPECT_EQ(result->counts.entries_out, 0u);
  EXPECT_TRUE(FirstTableOf(*result).largest_exclusive);
}

TEST_F(FlushJob, BeginsAnotherTableWhenTheRangeDeletesNeedTooMuchMemory) {
  const Ref<Memtable> memtable =
      MemtableOf({Put("b", 1, "old"), RangeDeletion("a", "c", 2),
                  RangeDeletion("d", "f", 3), Put("e", 4, "new"),
                  RangeDeletion("g", "i", 5), Put("z", 6, "Z")});
  auto result = Flush({memtable}, {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.added.size(), 1u);
  const std::vector<TestEntry> changes = {
      Put("e", 4, "new"), Put("z", 6, "Z"), RangeDeletion("a", "c", 2),
      RangeDeletion("d", "f", 3), RangeDeletion("g", "i", 5)};
  EXPECT_EQ(world_.Read(TablesOf(*result)), changes);

  max_range_bytes_ = 15;  // Each range delete takes 10 bytes.
  result = Flush({memtable}, {10});
  ASSERT_OK(result);
  const Version::Level tables = TablesOf(*result);
  ASSERT_EQ(tables.size(), 2u);
  EXPECT_EQ(tables[0]->meta().range_deletes, 2u);
  EXPECT_EQ(tables[1]->meta().range_deletes, 1u);
  EXPECT_EQ(world_.Read(tables), changes);
}

TEST_F(FlushJob, NotesWhichTablesItsRangeDeletesHide) {
  std::array<Version::Level, Version::kLevels> levels;
  levels[6] = {world_.Make({Put("d", 1, ""), Put("e", 2, "")}, options_, 6)};
  version_ = std::make_shared<Version>(world_.order(), std::move(levels));
  const auto result = Flush({MemtableOf({RangeDeletion("c", "g", 9)})}, {10});
  ASSERT_OK(result);
  EXPECT_THAT(
      FirstTableOf(*result).covers,
      ElementsAre(Cover{.begin = "c", .end = "g", .oldest = 9, .newest = 9}));
}

TEST_F(FlushJob, MergesSeveralMemtables) {
  const auto result = Flush({MemtableOf({Put("a", 1, "old"), Put("c", 2, "C")}),
                             MemtableOf({}), MemtableOf({Put("a", 3, "new")})},
                            {10});
  ASSERT_OK(result);
  EXPECT_THAT(world_.Read({world_.Open(FirstTableOf(*result))}),
              ElementsAre(Put("a", 3, "new"), Put("c", 2, "C")));
}

TEST_F(FlushJob, MakesOneTableHoweverSmallTheTargetIs) {
  options_.target_file_size_base = 1;
  std::vector<TestEntry> entries;
  for (SequenceNumber s = 1; s < 3000; ++s) {
    entries.push_back(Put(absl::StrCat("key", s), s, std::string(100, 'x')));
  }
  const auto result = Flush({MemtableOf(entries)}, {kMaxSequence});
  ASSERT_OK(result);
  EXPECT_EQ(FirstTableOf(*result).entries, entries.size());
  EXPECT_EQ(world_.disk().Files().size(), 1u);
}

TEST_F(FlushJob, ChangesNoReadOfRandomHistories) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (int round = 0; round < 30; ++round) {
    std::vector<TestEntry> entries;
    for (SequenceNumber s = 1; s <= 300; ++s) {
      const std::string key = absl::StrCat("k", random.Uniform(40));
      if (round % 2 == 1 && random.OneIn(20)) {
        entries.push_back(
            RangeDeletion(key, absl::StrCat("k", random.Uniform(40)), s));
        continue;
      }
      entries.push_back(random.OneIn(4) ? Tombstone(key, s)
                                        : Put(key, s, absl::StrCat(s)));
    }
    std::set<SequenceNumber> snapshots = {300};
    for (uint64_t n = random.Uniform(6); n > 0; --n) {
      snapshots.insert(random.Uniform(301));
    }
    max_range_bytes_ = random.OneIn(2) ? 50 : SIZE_MAX;
    const auto result =
        Flush({MemtableOf(entries)}, {snapshots.begin(), snapshots.end()});
    ASSERT_OK(result);
    const auto after = world_.Read(TablesOf(*result));
    for (const SequenceNumber s : snapshots) {
      for (int k = 0; k < 40; ++k) {
        const std::string key = absl::StrCat("k", k);
        ASSERT_EQ(ReadAt({entries}, key, s), ReadAt({after}, key, s));
      }
    }
  }
}

TEST_F(FlushJob, LeavesNoFileBehindAfterAnyError) {
  std::vector<TestEntry> entries;
  for (SequenceNumber s = 1; s < 3000; ++s) {
    entries.push_back(Put(absl::StrCat("key", s), s, std::string(100, 'x')));
  }
  const Ref<Memtable> memtable = MemtableOf(entries);
  for (const bool sticky : {false, true}) {
    for (uint64_t n = 0;; ++n) {
      world_.failing().FailAt(n, sticky);
      const auto result = Flush({memtable}, {kMaxSequence});
      ASSERT_EQ(result.ok(), !world_.failing().failed()) << n;
      if (result.ok()) {
        EXPECT_GT(n, 3u);
        ASSERT_OK(world_.disk().RemoveFile(world_.disk().Files()[0], {}));
        break;
      }
      ASSERT_THAT(world_.disk().Files(), IsEmpty()) << n;
    }
  }
}

}  // namespace
}  // namespace lissom::flush_job_test
