#include "src/distributed/cluster/threads/failed_calls.h"

#include "gtest/gtest.h"
#include "src/distributed/cluster/threads/open_calls.h"
#include "tests/support/manual_clock.h"

namespace lissom::cluster::failed_calls_test {
namespace {

TEST(FailedCalls, RaiseAnAlarmOnlyWhileTheyLast) {
  ManualClock clock;
  FailedCalls failed(clock);
  const auto call = [&](const absl::Status& result, int seconds) {
    for (int i = 0; i < seconds; ++i) {
      clock.Advance(absl::Seconds(1));
      failed.Note(result, clock.Monotonic());
    }
    return failed.LastingError();
  };
  EXPECT_EQ(call(absl::UnknownError("silent"), 6), "");
  EXPECT_EQ(call(absl::InvalidArgumentError("the client's fault"), 20), "");
  EXPECT_EQ(call(absl::UnknownError("silent"), 6), "");
  EXPECT_EQ(call(absl::OkStatus(), 2), "");
  EXPECT_EQ(call(absl::UnavailableError("too few"), 2), "too few");
  EXPECT_EQ(call(absl::OkStatus(), 5), "");
}

TEST(FailedCalls, AreNotToldOfOffers) {
  ManualClock clock;
  FailedCalls failed(clock);
  OpenCalls calls(&failed);
  const auto fail = [&](Call::Kind kind) {
    ClientCall request;
    request.call.kind = kind;
    request.timeout = FailedCalls::kAlarmAfter;
    OpenCalls::Done done = [](const absl::StatusOr<Reply>&) {};
    calls.Add({.call = {0, 1}, .body = request}, clock.Monotonic(), &done);
    clock.Advance(request.timeout);
    const absl::Status error = absl::UnknownError("silent");
    calls.EndOverdue(clock.Monotonic(), error, error);
    return failed.LastingError();
  };
  EXPECT_EQ(fail(Call::Kind::kOffer), "");
  EXPECT_EQ(fail(Call::Kind::kOffer), "");
  EXPECT_EQ(fail(Call::Kind::kSet), "") << "one call may have met a pause";
  EXPECT_EQ(fail(Call::Kind::kSet), "silent");
}

}  // namespace
}  // namespace lissom::cluster::failed_calls_test
