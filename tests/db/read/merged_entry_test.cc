// The value that FoldMergedEntry finds, and where it leaves its cursor.
// db_iterator_walk_test has random histories with operands.
#include "db/read/merged_entry.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "db/read/long_chain.h"
#include "gtest/gtest.h"
#include "lissom/merge_operator.h"
#include "tests/db/read/view_world.h"
#include "tests/support/manual_clock.h"

namespace lissom::merged_entry_test {
namespace {

class MergedEntryTest : public ::testing::Test {
 protected:
  // Returns the value of "k", which is the first key, or the error. Sets `at_`.
  std::string Fold(std::vector<TestEntry> entries) {
    const auto core = std::make_shared<IteratorCore>(world_.order());
    core->merge_operator = MergeOperator::StringAppend(',');
    const Ref<Memtable> memtable =
        MemtableOf(world_.order(), std::move(entries));
    EntryCursor versions(memtable->NewIterator());
    versions.SeekToFirst();
    std::string value;
    const absl::Status status = FoldMergedEntry(
        {versions, "k", *core, *world_.NewView(), options_},
        [] { return absl::DeadlineExceededError("late"); }, &value);
    at_ = versions.Valid() ? versions.key().user_key : "end";
    return status.ok() ? value : status.ToString();
  }

  ViewWorld world_;
  TableReadOptions options_;
  std::string at_;  // The key at which the cursor was left.
};

TEST_F(MergedEntryTest, EndsAtAPutAtATombstoneOrWithTheKey) {
  EXPECT_EQ(Fold({Operand("k", 4, "c"), Operand("k", 3, "b"), Put("k", 2, "a"),
                  Operand("k", 1, "old")}),
            "a,b,c");
  EXPECT_EQ(Fold({Operand("k", 3, "a"), Tombstone("k", 2), Put("k", 1, "old")}),
            "a");
  EXPECT_EQ(Fold({Operand("k", 2, "a"), Put("l", 1, "other")}), "a");
  EXPECT_EQ(at_, "l");
  EXPECT_EQ(Fold({Operand("k", 1, "a")}), "a");
  EXPECT_EQ(at_, "end");
}

TEST_F(MergedEntryTest, LeavesALongChainAtTheNextKey) {
  std::vector<TestEntry> entries = {Put("l", 1, "other"), Put("k", 2, "base")};
  std::string expected = "base";
  for (SequenceNumber s = 3; s < 3 * kMaxShortChain; ++s) {
    entries.push_back(Operand("k", s, std::to_string(s)));
    expected += "," + std::to_string(s);
  }
  EXPECT_EQ(Fold(entries), expected);
  EXPECT_EQ(at_, "l");
}

TEST_F(MergedEntryTest, StopsAtADeadline) {
  ManualClock clock(absl::UnixEpoch());
  options_.clock = &clock;
  EXPECT_EQ(Fold({Operand("k", 1, "a")}), "DEADLINE_EXCEEDED: late");
}

}  // namespace
}  // namespace lissom::merged_entry_test
