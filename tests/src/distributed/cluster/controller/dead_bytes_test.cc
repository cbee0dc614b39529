#include "src/distributed/cluster/controller/dead_bytes.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace lissom::cluster::dead_bytes_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

class DeadBytesTest : public testing::Test {
 protected:
  // Frees `bytes` in each second. Returns whether a compaction has begun.
  bool Run(int seconds, uint64_t bytes) {
    for (int i = 0; i < seconds; ++i) {
      now_ += absl::Seconds(1);
      dead_.Add(bytes);
      if (!dead_.IsDue(now_, [] { return 1000 * kMiB; })) continue;
      dead_.NoteCompaction(now_);
      return true;
    }
    return false;
  }

  DeadBytes dead_;
  Time now_;
};

TEST_F(DeadBytesTest, ATenthOfTheDatabaseIsCompactedOnce) {
  EXPECT_FALSE(Run(9, 10 * kMiB));
  EXPECT_FALSE(Run(100, 0));
  EXPECT_FALSE(Run(1, 10 * kMiB));
  EXPECT_TRUE(Run(6, 0));
  EXPECT_FALSE(Run(100, 0));
}

TEST_F(DeadBytesTest, SteadyDeletesAreLeftToTheDatabase) {
  EXPECT_FALSE(Run(10'000, 10 * kMiB));
  EXPECT_TRUE(Run(6, kMiB / 2));
}

TEST_F(DeadBytesTest, ALongCompactionIsFollowedByALongerRest) {
  EXPECT_FALSE(Run(1, 200 * kMiB));
  EXPECT_TRUE(Run(6, 0));
  now_ += absl::Seconds(60);
  EXPECT_FALSE(Run(30, 10 * kMiB));
  EXPECT_FALSE(Run(550, 0));
  EXPECT_TRUE(Run(50, 0));
}

TEST_F(DeadBytesTest, AFailedCompactionIsRepeatedAfterARest) {
  EXPECT_FALSE(Run(1, 200 * kMiB));
  EXPECT_TRUE(Run(6, 0));
  dead_.NoteFailure(now_);
  EXPECT_TRUE(dead_.AreMany([] { return 1000 * kMiB; }));
  EXPECT_FALSE(Run(590, 0));
  EXPECT_TRUE(Run(20, 0));
}

}  // namespace
}  // namespace lissom::cluster::dead_bytes_test
