// Get of keys with merge operands over a made-up View. Which versions a reader
// needs is tested in tests/db/history.
#include "db/read/merged_lookup.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/read/view_world.h"
#include "tests/support/manual_clock.h"
#include "tests/support/test_env.h"

namespace lissom::merged_lookup_test {
namespace {

using ::testing::HasSubstr;

const MergeOperator& Append() {
  static const auto* const append = new auto(MergeOperator::StringAppend(','));
  return **append;
}

// The value; "-" for a bare kNotFound; else the status.
std::string Answer(const View& view, std::string_view key,
                   SequenceNumber sequence = kMaxSequence,
                   const MergeOperator* merge_operator = &Append(),
                   const TableReadOptions& options = {}) {
  ReadView read_view(view);
  const LookupKey lookup(key, sequence);
  LookupResult result;
  absl::Status status = PointLookup(read_view, lookup, options, &result);
  if (result.operand_sequence != 0) {
    EXPECT_TRUE(absl::IsNotFound(status)) << status;
    status =
        MergedLookup(read_view, lookup, {options, merge_operator}, &result);
    EXPECT_EQ(result.operand_sequence, 0u);
    if (status.ok()) {
      EXPECT_TRUE(result.pin) << "nothing keeps the value";
    }
  }
  if (status.ok()) return std::string(result.value);
  if (status == absl::Status(absl::StatusCode::kNotFound, "")) return "-";
  return status.ToString();
}

class MergedLookupTest : public testing::Test {
 protected:
  std::string Get(std::string_view key,
                  SequenceNumber sequence = kMaxSequence) const {
    return Answer(*world_.NewView(), key, sequence);
  }

  ViewWorld world_;
};

TEST_F(MergedLookupTest, FindsTheOperandsInAllPlaces) {
  world_.AddTables(5, {Put("k", 1, "1")});
  world_.AddTables(2, {Operand("k", 2, "2"), Operand("k", 3, "3")});
  world_.AddTables(0, {Operand("k", 4, "4")});
  world_.AddTables(0, {Operand("k", 5, "5")});
  world_.AddMemtable({Operand("k", 6, "6")});
  world_.AddMemtable({Operand("k", 7, "7"), Operand("k", 8, "8")});
  std::string expected;
  for (SequenceNumber s = 1; s <= 8; ++s) {
    absl::StrAppend(&expected, s == 1 ? "" : ",", s);
    EXPECT_EQ(Get("k", s), expected);
  }
  EXPECT_EQ(Get("k", 0), "-");
}

// So many that it goes on with an iterator.
TEST_F(MergedLookupTest, FindsManyOperands) {
  constexpr SequenceNumber kCount = 90;
  std::vector<TestEntry> parts[3];
  parts[0] = {Put("j", 1, "other"), Put("k", 1, "1"), Put("l", 1, "other")};
  for (SequenceNumber s = 2; s <= kCount; ++s) {
    parts[(s - 1) / 30].push_back(Operand("k", s, std::to_string(s)));
  }
  parts[1].push_back(Tombstone("m", 31));
  parts[1].push_back(Operand("m", 32, "32"));
  for (SequenceNumber s = 61; s <= kCount; ++s) {
    parts[2].push_back(Operand("m", s, std::to_string(s)));
  }
  world_.AddTables(5, parts[0]);
  world_.AddTables(0, parts[1]);
  world_.AddMemtable(parts[2]);
  std::string k;
  std::string m = "32";
  for (SequenceNumber s = 1; s <= kCount; ++s) {
    absl::StrAppend(&k, s == 1 ? "" : ",", s);
    ASSERT_EQ(Get("k", s), k);
    if (s <= 60) continue;
    absl::StrAppend(&m, ",", s);
    ASSERT_EQ(Get("m", s), m);
  }
}

TEST_F(MergedLookupTest, ManyOperandsInMemoryTakeNoLongerThanTheDeadline) {
  std::vector<TestEntry> operands;
  for (SequenceNumber s = 1; s <= 1000; ++s) {
    operands.push_back(Operand("k", s, "x"));
  }
  world_.AddMemtable(std::move(operands));
  ManualClock clock;
  clock.Advance(absl::Seconds(2));
  const TableReadOptions late = {
      .clock = &clock,
      .io = {.kind = IoContext::Kind::kTable, .deadline = absl::Seconds(1)}};
  EXPECT_THAT(Answer(*world_.NewView(), "k", kMaxSequence, &Append(), late),
              HasSubstr("DEADLINE_EXCEEDED"));
}

TEST_F(MergedLookupTest, StopsAtAPutAndAtATombstone) {
  world_.AddTables(
      1, {Put("a", 1, "old"), Put("b", 1, "old"), Operand("c", 1, "first")});
  world_.AddMemtable({Put("a", 2, "put"), Tombstone("b", 2)});
  world_.AddMemtable({Operand("a", 3, "x"), Operand("b", 3, "x")});
  EXPECT_EQ(Get("a"), "put,x");
  EXPECT_EQ(Get("b"), "x");
  EXPECT_EQ(Get("c"), "first");
}

TEST_F(MergedLookupTest, WithoutTheOperatorOnlySuchKeysCannotBeRead) {
  world_.AddTables(1, {Put("a", 1, "1"), Put("b", 1, "1")});
  world_.AddMemtable({Operand("b", 2, "2")});
  const Ref<const View> view = world_.NewView();
  EXPECT_EQ(Answer(*view, "a", kMaxSequence, nullptr), "1");
  EXPECT_EQ(Answer(*view, "b", 1, nullptr), "1");
  EXPECT_THAT(Answer(*view, "b", kMaxSequence, nullptr),
              HasSubstr("INVALID_ARGUMENT: cannot merge key 'b'"));
}

// However many operands there are: after some, an iterator finds the others.
TEST_F(MergedLookupTest, ARangeDeleteEndsTheOperands) {
  for (const int count : {1, 40}) {
    ViewWorld world;
    world.AddTables(6, {Put("k", 1, "old"), Operand("k", 2, "old")});
    world.AddTables(0, {RangeDeletion("a", "z", 3)});
    std::vector<TestEntry> operands;
    std::string expected;
    for (int i = 0; i < count; ++i) {
      const auto sequence = 10 + static_cast<SequenceNumber>(i);
      operands.push_back(Operand("k", sequence, absl::StrCat(i)));
      absl::StrAppend(&expected, i == 0 ? "" : ",", i);
    }
    world.AddMemtable(operands);
    EXPECT_EQ(Answer(*world.NewView(), "k"), expected);
    EXPECT_EQ(Answer(*world.NewView(), "k", 2), "old,old");
    EXPECT_EQ(Answer(*world.NewView(), "k", 3), "-");
  }
}

TEST_F(MergedLookupTest, AnErrorOnTheWayIsNotTheEndOfTheKey) {
  world_.AddTables(1, {Put("k", 1, "1")});
  world_.AddMemtable({Operand("k", 2, "2")});
  const Ref<const View> view = world_.NewView();  // The table is not open.
  world_.tables().failing().FailAt(0, /*sticky=*/true);
  EXPECT_THAT(Answer(*view, "k"), HasSubstr("INTERNAL"));
  world_.tables().failing().FailAt(UINT64_MAX, false);
  EXPECT_EQ(Answer(*view, "k"), "1,2");
}

TEST_F(MergedLookupTest, AnOperandThatCannotBeIsNotAMissingKey) {
  world_.AddTables(1, {Operand("k", 0, "x")});
  EXPECT_THAT(Get("k"), HasSubstr("DATA_LOSS"));
}

TEST_F(MergedLookupTest, AgreesWithRandomHistories) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  const std::vector<std::string> keys = {"a", "b", "c", "d"};
  for (uint64_t round = 0; round < Scaled(30, 3); ++round) {
    ViewWorld world;
    const std::vector<TestEntry> history =
        AddRandomHistory(random, keys, 200, world, /*merges=*/true,
                         /*range_deletes=*/round % 2 * 15);
    const Ref<const View> view = world.NewView();
    for (SequenceNumber s = 0; s <= history.size(); ++s) {
      for (const std::string& key : keys) {
        ASSERT_EQ(Answer(*view, key, s),
                  MergedAt(history, key, s).value_or("-"))
            << key << " at " << s;
      }
    }
  }
}

}  // namespace
}  // namespace lissom::merged_lookup_test
