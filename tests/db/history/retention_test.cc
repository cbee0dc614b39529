// What a flush or a compaction keeps, by example. history_test.cc compares all
// of it with a model.
#include "db/history/retention.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/table/vector_iterator.h"

namespace lissom::retention_test {
namespace {

using Verdict = Retention::Verdict;
using testing::ElementsAre;

// The verdicts about all versions of one key, newest first.
std::vector<Verdict> Judge(const std::vector<TestEntry>& versions,
                           std::vector<SequenceNumber> snapshots,
                           bool may_lie_deeper = false) {
  Retention retention(std::move(snapshots));
  retention.StartKey();
  std::vector<Verdict> verdicts;
  verdicts.reserve(versions.size());
  for (const TestEntry& e : versions) {
    verdicts.push_back(
        retention.Judge(e.key.view(), [&] { return may_lie_deeper; }));
  }
  return verdicts;
}

TEST(Retention, KeepsTheNewestVersionOfEachStripe) {
  EXPECT_THAT(
      Judge({Put("k", 35, ""), Put("k", 33, ""), Put("k", 28, ""),
             Put("k", 21, ""), Put("k", 15, ""), Put("k", 7, "")},
            {20, 30, 40}),
      ElementsAre(Verdict::kKeep, Verdict::kShadowed, Verdict::kKeep,
                  Verdict::kShadowed, Verdict::kKeep, Verdict::kShadowed));
}

TEST(Retention, ASnapshotSeesTheVersionOfItsOwnSequence) {
  EXPECT_THAT(Judge({Put("k", 21, ""), Put("k", 20, "")}, {20, 40}),
              ElementsAre(Verdict::kKeep, Verdict::kKeep));
}

TEST(Retention, KeepsEverythingAboveNow) {
  EXPECT_THAT(
      Judge({Put("k", 12, ""), Tombstone("k", 11), Put("k", 9, "")}, {10}),
      ElementsAre(Verdict::kKeep, Verdict::kKeep, Verdict::kKeep));
}

TEST(Retention, DropsATombstoneOnlyIfNothingLiesDeeper) {
  const std::vector<TestEntry> versions = {Tombstone("k", 9), Put("k", 5, "")};
  EXPECT_THAT(Judge(versions, {10}, /*may_lie_deeper=*/true),
              ElementsAre(Verdict::kKeep, Verdict::kShadowed));
  EXPECT_THAT(Judge(versions, {10}, /*may_lie_deeper=*/false),
              ElementsAre(Verdict::kObsolete, Verdict::kShadowed));
}

// Pebble once removed a key that a snapshot needed together with the tombstone
// above it, and RocksDB let a deleted key come back.
TEST(Retention, KeepsATombstoneAboveAVersionThatASnapshotSees) {
  EXPECT_THAT(Judge({Tombstone("k", 9), Put("k", 5, "")}, {6, 10}),
              ElementsAre(Verdict::kKeep, Verdict::kKeep));
}

// +3, +2 and put 5 become put 10. Put 4 is shadowed.
TEST(Retention, FoldsMergeOperandsWithWhatTheyChange) {
  EXPECT_THAT(Judge({Operand("k", 9, ""), Operand("k", 8, ""), Put("k", 7, ""),
                     Put("k", 6, "")},
                    {10}),
              ElementsAre(Verdict::kKeep, Verdict::kFold, Verdict::kFold,
                          Verdict::kShadowed));
  const std::vector<TestEntry> deleted = {Operand("k", 9, ""),
                                          Tombstone("k", 8), Put("k", 7, "")};
  EXPECT_THAT(Judge(deleted, {10}, /*may_lie_deeper=*/true),
              ElementsAre(Verdict::kKeep, Verdict::kFold, Verdict::kShadowed));
  EXPECT_THAT(
      Judge(deleted, {10}, /*may_lie_deeper=*/false),
      ElementsAre(Verdict::kKeep, Verdict::kObsolete, Verdict::kShadowed));
}

TEST(Retention, FoldsNoMergeOperandsThatASnapshotSeparates) {
  EXPECT_THAT(Judge({Operand("k", 9, ""), Operand("k", 8, ""),
                     Operand("k", 7, ""), Put("k", 6, "")},
                    {7, 10}),
              ElementsAre(Verdict::kKeep, Verdict::kFold, Verdict::kKeep,
                          Verdict::kFold));
  // Above now every sequence may be read.
  EXPECT_THAT(Judge({Operand("k", 9, ""), Operand("k", 8, "")}, {7}),
              ElementsAre(Verdict::kKeep, Verdict::kKeep));
}

TEST(Retention, LeavesOneVersionIfThereIsNoSnapshot) {
  constexpr SequenceNumber kMaxVersions = 4;
  for (SequenceNumber count = 1; count <= kMaxVersions; ++count) {
    // Bit s of `puts` says whether the version with sequence s is a put.
    for (uint32_t puts = 0; puts < 2u << count; puts += 2) {
      std::vector<TestEntry> versions;
      for (SequenceNumber s = count; s > 0; --s) {
        versions.push_back((puts >> s & 1) != 0 ? Put("k", s, "")
                                                : Tombstone("k", s));
      }
      const std::vector<Verdict> verdicts = Judge(versions, {kMaxVersions});
      EXPECT_EQ(verdicts[0],
                (puts >> count & 1) != 0 ? Verdict::kKeep : Verdict::kObsolete);
      EXPECT_EQ(
          std::count(verdicts.begin(), verdicts.end(), Verdict::kShadowed),
          static_cast<ptrdiff_t>(count - 1));
    }
  }
}

}  // namespace
}  // namespace lissom::retention_test
