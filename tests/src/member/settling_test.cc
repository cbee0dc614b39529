#include "src/member/settling.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "util/os/manual_clock.h"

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

}  // namespace
}  // namespace lissom::settling_test
