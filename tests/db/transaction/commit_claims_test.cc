#include "db/transaction/commit_claims.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string_view>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "util/threads/sync_point.h"

namespace lissom::commit_claims_test {
namespace {

using ::testing::ElementsAre;

absl::Status Pass() { return absl::OkStatus(); }
absl::Status Conflict() { return absl::AbortedError("conflict"); }

CommitClaims::Keys Writes(std::string_view key) {
  CommitClaims::Keys keys;
  keys.Add(0, key, /*is_written=*/true);
  return keys;
}

class CommitClaimsTest : public testing::Test {
 protected:
  struct Blocking final : Executor {
    void Schedule(Priority, std::function<void()>) override {}
  };
  CommitClaimsTest() {
    SyncPoints::Set("CommitClaims:Waits", [this] { ++waits_; });
    // This thread may have lost in an earlier test.
    EXPECT_OK(claims_.Commit(Writes("k"), {}, Pass, Pass));
  }
  ~CommitClaimsTest() override { SyncPoints::ClearAll(); }

  static void Lose(CommitClaims& claims, uint32_t times) {
    for (uint32_t i = 0; i < times; ++i) {
      EXPECT_EQ(claims.Commit(Writes("k"), {}, Conflict, Pass), Conflict());
    }
  }
  static void CommitInAnotherThread(CommitClaims& claims, std::string_view key,
                                    const WriteOptions& options = {}) {
    std::thread([&] {
      EXPECT_OK(claims.Commit(Writes(key), options, Pass, Pass));
    }).join();
  }

  std::atomic<int> waits_ = 0;
  Blocking executor_;
  ManualClock clock_;
  CommitClaims claims_{executor_, clock_, /*retry_wait=*/absl::Hours(1)};
};

TEST_F(CommitClaimsTest, TheRetryOfAFrequentLoserGoesFirst) {
  Lose(claims_, CommitClaims::kLossesForPriority - 1);
  CommitInAnotherThread(claims_, "k");
  Lose(claims_, 1);
  CommitInAnotherThread(claims_, "other");
  EXPECT_EQ(waits_, 0);

  std::vector<std::string_view> order;  // The claim guards it.
  const auto commit = [&](std::string_view name) {
    EXPECT_OK(claims_.Commit(Writes("k"), {}, Pass, [&] {
      order.push_back(name);
      return Pass();
    }));
  };
  std::thread newcomer(commit, "newcomer");
  while (waits_ == 0) std::this_thread::yield();
  commit("retry");
  newcomer.join();
  EXPECT_THAT(order, ElementsAre("retry", "newcomer"));
}

TEST_F(CommitClaimsTest, ALoserThatDoesNotRetryDelaysOnlyOneCommit) {
  CommitClaims claims(executor_, clock_, /*retry_wait=*/absl::Nanoseconds(1));
  Lose(claims, CommitClaims::kLossesForPriority);
  CommitInAnotherThread(claims, "k");
  CommitInAnotherThread(claims, "k");
  EXPECT_EQ(waits_, 1);
}

TEST_F(CommitClaimsTest, ACommitIsWokenOnlyWhenAllItsKeysAreFree) {
  for (const bool a_first : {false, true}) {
    CommitClaims::Keys both = Writes(a_first ? "a" : "b");
    both.Add(0, a_first ? "b" : "a", /*is_written=*/false);
    waits_ = 0;
    std::thread waiter;
    const auto write_b = [&] {
      waiter =
          std::thread([&] { EXPECT_OK(claims_.Commit(both, {}, Pass, Pass)); });
      while (waits_ == 0) std::this_thread::yield();
      return Pass();
    };
    EXPECT_OK(claims_.Commit(Writes("a"), {}, Pass, [&] {
      return claims_.Commit(Writes("b"), {}, Pass, write_b);
    }));
    waiter.join();
    EXPECT_EQ(waits_, 1);
  }
}

TEST_F(CommitClaimsTest, ACommitWithAWaitLimitDoesNotWait) {
  EXPECT_OK(claims_.Commit(Writes("k"), {}, Pass, [&] {
    CommitInAnotherThread(claims_, "k", {.no_slowdown = true});
    CommitInAnotherThread(claims_, "k", {.timeout = absl::Seconds(1)});
    return Pass();
  }));
  EXPECT_EQ(waits_, 0);
}

TEST_F(CommitClaimsTest, AWriteThatThrowsReleasesItsKeys) {
  const auto fail = []() -> absl::Status { throw 7; };
  EXPECT_FALSE(claims_.Commit(Writes("k"), {}, Pass, fail).ok());
  CommitInAnotherThread(claims_, "k");
  EXPECT_EQ(waits_, 0);
}

}  // namespace
}  // namespace lissom::commit_claims_test
