#include "src/distributed/net/sockets/refusal_log.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/support/manual_clock.h"

namespace lissom::net::refusal_log_test {
namespace {

using ::testing::ElementsAre;

TEST(RefusalLog, TellsEachCauseOnce) {
  links::RecordingLogger lines;
  ManualClock clock;
  RefusalLog log(lines, clock);
  for (int i = 0; i < 3; ++i) {
    log.Tell(2, "a");
    log.Tell(2, "b");
    log.Tell(3, "a");
  }
  EXPECT_THAT(lines.lines(), ElementsAre("a", "b", "a"));
  log.Forget(2);
  log.Tell(2, "b");
  log.Tell(3, "a");
  EXPECT_THAT(lines.lines(), ElementsAre("a", "b", "a", "b"));
  clock.Advance(absl::Hours(1));
  log.Tell(3, "a");
  EXPECT_THAT(lines.lines(), ElementsAre("a", "b", "a", "b", "a"));
}

TEST(RefusalLog, HasALimitForEachHour) {
  links::RecordingLogger lines;
  ManualClock clock;
  RefusalLog log(lines, clock);
  for (size_t i = 0; i < 2 * RefusalLog::kMaxLines; ++i) {
    log.Tell(0, absl::StrCat(i));
    log.Forget(0);
  }
  EXPECT_EQ(lines.lines().size(), RefusalLog::kMaxLines + 1);
  clock.Advance(absl::Hours(1));
  log.Tell(0, "next");
  EXPECT_EQ(lines.lines().back(), "next");
}

}  // namespace
}  // namespace lissom::net::refusal_log_test
