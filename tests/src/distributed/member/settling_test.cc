#include "src/distributed/member/settling.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::settling_test {
namespace {

// Under the first map nothing moves, but a server is down. The second replaces
// that server, which begins moves. It comes between the two questions.
TEST(Settling, JudgesMovesAndHealthOnOneMap) {
  ManualClock clock;
  const auto first = std::make_shared<const cluster::Map>();
  const auto second = std::make_shared<const cluster::Map>();
  std::shared_ptr<const cluster::Map> map = first;
  absl::Status moves = absl::UnavailableError("copies move");
  const SettlingParts parts = {.clock = clock,
                               .map = [&] { return map; },
                               .is_ready = [] { return true; },
                               .await_moves =
                                   [&](absl::Duration) {
                                     return map == first ? absl::OkStatus()
                                                         : moves;
                                   },
                               .describe_absent =
                                   [&] {
                                     map = second;
                                     return std::string();
                                   }};
  EXPECT_EQ(AwaitSettling(parts, absl::ZeroDuration()), moves);
  moves = absl::OkStatus();
  EXPECT_EQ(AwaitSettling(parts, absl::ZeroDuration()), moves);
}

// By its own map the server finds the cluster settled.
class ConfirmedSettling : public testing::Test {
 protected:
  absl::Status Await(absl::Duration timeout,
                     std::function<absl::Status()> confirm_map) {
    return AwaitSettling(
        {.clock = clock_,
         .map = [] { return nullptr; },
         .is_ready = [this] { return is_ready_; },
         .await_moves = [this](absl::Duration) { return moves_; },
         .describe_absent = [] { return std::string(); },
         .confirm_map = std::move(confirm_map)},
        timeout);
  }

  ManualClock clock_;
  bool is_ready_ = true;
  absl::Status moves_;
};

TEST_F(ConfirmedSettling, JudgesTheMapThatTheVotersBring) {
  const absl::Status status = Await(absl::ZeroDuration(), [this] {
    moves_ = absl::UnavailableError("copies move");
    return absl::OkStatus();
  });
  EXPECT_EQ(status.message(), "copies move");
}

TEST_F(ConfirmedSettling, AsksUntilTheTimeIsOver) {
  int asked = 0;
  const absl::Status status = Await(absl::Microseconds(3), [&] {
    ++asked;
    clock_.Advance(absl::Microseconds(1));
    return absl::UnavailableError("no answer");
  });
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_EQ(asked, 3);
}

TEST_F(ConfirmedSettling, AServerThatHasLeftDuringTheWaitGoesByItsLastMap) {
  is_ready_ = false;
  const absl::Status status = Await(absl::ZeroDuration(), [] {
    return absl::CancelledError("this server has left");
  });
  EXPECT_OK(status);
}

}  // namespace
}  // namespace lissom::settling_test
