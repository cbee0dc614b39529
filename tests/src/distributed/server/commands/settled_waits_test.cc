#include "src/distributed/server/commands/settled_waits.h"

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "util/threads/mutex.h"

namespace lissom::server::settled_waits_test {
namespace {

// Somebody who waits.
class Waiter {
 public:
  SettledWaits::Done Done() {
    return [answer = answer_](absl::Status status) {
      answer->set_value(std::move(status));
    };
  }
  absl::Status Await() { return future_.get(); }
  bool is_answered() const {
    return future_.wait_for(std::chrono::seconds(0)) ==
           std::future_status::ready;
  }

 private:
  const std::shared_ptr<std::promise<absl::Status>> answer_ =
      std::make_shared<std::promise<absl::Status>>();
  std::future<absl::Status> future_ = answer_->get_future();
};

class SettledWaitsTest : public testing::Test {
 protected:
  void Set(absl::Status status) {
    MutexLock lock(mu_);
    status_ = std::move(status);
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  Mutex mu_;
  absl::Status status_ ABSL_GUARDED_BY(mu_) =
      absl::UnavailableError("7 copies are missing");
  SettledWaits waits_{[this](absl::Duration /*timeout*/) {
                        MutexLock lock(mu_);
                        return status_;
                      },
                      clock_};
};

TEST_F(SettledWaitsTest, EachIsAnsweredWhenItsTimeIsOver) {
  Waiter first;
  Waiter second;
  waits_.Add(absl::Seconds(2), second.Done());
  waits_.Add(absl::Seconds(1), first.Done());
  clock_->Advance(absl::Seconds(1));
  EXPECT_EQ(first.Await(), absl::UnavailableError("7 copies are missing"));
  EXPECT_FALSE(second.is_answered());
  Set(absl::OkStatus());
  EXPECT_OK(second.Await());
}

TEST_F(SettledWaitsTest, AnErrorEndsAllWaits) {
  Waiter first;
  Waiter second;
  waits_.Add(absl::Seconds(1), first.Done());
  waits_.Add(absl::Seconds(2), second.Done());
  Set(absl::CancelledError("the server has stopped"));
  EXPECT_TRUE(absl::IsCancelled(first.Await()));
  EXPECT_TRUE(absl::IsCancelled(second.Await()));
}

TEST_F(SettledWaitsTest, CanEndWhileSomebodyWaits) {
  waits_.Add(absl::Hours(1), [](const absl::Status&) { FAIL(); });
}

// The cluster may have changed since that look began.
TEST(SettledWaits, WhoComesDuringALookWaitsForTheNext) {
  std::promise<void> looks;
  std::promise<void> goes_on;
  int looked = 0;
  SettledWaits waits(
      [&](absl::Duration /*timeout*/) {
        if (++looked > 1) return absl::CancelledError("the second look");
        looks.set_value();
        goes_on.get_future().wait();
        return absl::OkStatus();
      },
      std::make_shared<ManualClock>());
  Waiter early;
  Waiter late;
  waits.Add(absl::Seconds(1), early.Done());
  looks.get_future().wait();
  waits.Add(absl::Seconds(1), late.Done());
  goes_on.set_value();
  EXPECT_OK(early.Await());
  EXPECT_EQ(late.Await(), absl::CancelledError("the second look"));
}

}  // namespace
}  // namespace lissom::server::settled_waits_test
