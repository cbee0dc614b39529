#include "src/distributed/member/api/call_queue.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "gtest/gtest.h"
#include "tests/src/distributed/member/await.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/scheduling.h"

namespace lissom::call_queue_test {
namespace {

using Code = absl::StatusCode;
constexpr size_t kWindow = CallQueue::kWindowCalls;

// The test answers the calls itself.
class QueuedCalls : public testing::Test {
 protected:
  explicit QueuedCalls(bool jumps_are_pauses = false)
      : queue_(*clock_, callbacks_,
               jumps_are_pauses ? clock_ : std::make_shared<ManualClock>()) {}

  void TearDown() override {
    queue_.Close(absl::ZeroDuration());
    Answer(CountBegun(), cluster::Reply());
    callbacks_.Close();
  }

  void Add(size_t count, absl::Duration timeout = absl::Seconds(2),
           size_t bytes = 10) {
    const auto start = [this](absl::Duration, CallQueue::Done finish) {
      MutexLock lock(mu_);
      begun_.push_back(std::move(finish));
    };
    const auto done = [this](const absl::StatusOr<cluster::Reply>& reply) {
      ++ended_[static_cast<size_t>(reply.status().code())];
    };
    for (size_t i = 0; i < count; ++i) {
      ASSERT_OK(queue_.Add(bytes, timeout, start, done));
    }
  }
  size_t CountBegun() {
    MutexLock lock(mu_);
    return begun_.size();
  }
  bool AwaitBegun(size_t count) {
    return Await([&] { return CountBegun() >= count; });
  }
  // Answers `count` calls, a window after each `delay`.
  void AnswerSlowly(size_t count, absl::Duration delay,
                    const absl::StatusOr<cluster::Reply>& reply) {
    while (count > 0) {
      ASSERT_TRUE(AwaitBegun(std::min(count, kWindow)));
      clock_->Advance(delay);
      const size_t begun = CountBegun();
      Answer(begun, reply);
      count -= begun;
    }
  }
  void AnswerNewest() {
    MutexLock lock(mu_);
    begun_.back()(cluster::Reply());
    begun_.pop_back();
  }
  // Answers the oldest calls.
  void Answer(size_t count, const absl::StatusOr<cluster::Reply>& reply) {
    MutexLock lock(mu_);
    for (size_t i = 0; i < count; ++i, begun_.pop_front())
      begun_.front()(reply);
  }
  size_t CountEnded(Code code) { return ended_[static_cast<size_t>(code)]; }
  bool AwaitEnded(Code code, size_t count) {
    return Await([&] { return CountEnded(code) == count; });
  }

  Mutex mu_;
  std::deque<CallQueue::Done> begun_ ABSL_GUARDED_BY(mu_);
  std::array<std::atomic<size_t>, 17> ended_ = {};  // By their code.
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  CallbackThread callbacks_;
  CallQueue queue_;
};

TEST_F(QueuedCalls, WaitAsLongAsOthersAreAnswered) {
  Add(5 * kWindow);
  AnswerSlowly(5 * kWindow, absl::Seconds(1), cluster::Reply());
  EXPECT_TRUE(AwaitEnded(Code::kOk, 5 * kWindow));
}

#ifdef __linux__
TEST_F(QueuedCalls, ThreadsInheritFromTheOpenerAndNotFromACaller) {
  const std::pair<int, int> of_opener = PriorityAndCpus();
  std::atomic<bool> is_done = false;
  const auto start = [&](absl::Duration, const CallQueue::Done& finish) {
    EXPECT_EQ(PriorityAndCpus(), of_opener);
    finish(cluster::Reply());
  };
  const auto done = [&](const absl::StatusOr<cluster::Reply>&) {
    EXPECT_EQ(PriorityAndCpus(), of_opener);
    is_done = true;
  };
  RunOnOneCpu(19, [&] {
    Add(kWindow);
    EXPECT_OK(queue_.Add(10, absl::Seconds(2), start, done));
  });
  Answer(kWindow, cluster::Reply());
  EXPECT_TRUE(Await([&] { return is_done.load(); }));
}
#endif

TEST_F(QueuedCalls, EndTogetherIfNoneIsAnswered) {
  Add(kWindow + 2, absl::InfiniteDuration());  // One becomes a probe.
  Add(3 * kWindow);
  clock_->Advance(absl::Seconds(2));
  EXPECT_TRUE(AwaitEnded(Code::kUnavailable, 3 * kWindow));
  queue_.Close(absl::ZeroDuration());
  Add(1);
  EXPECT_TRUE(AwaitEnded(Code::kCancelled, 2));
}

TEST_F(QueuedCalls, WaitAsLongAsOthersAreRefusedQuickly) {
  Add(50 * kWindow);
  AnswerSlowly(50 * kWindow, absl::Milliseconds(50),
               absl::UnavailableError("the disk is full"));
}

TEST_F(QueuedCalls, OvertakeThoseThatGetNoAnswer) {
  Add(3 * kWindow);
  EXPECT_EQ(CountBegun(), kWindow);
  clock_->Advance(CallQueue::kShortWait);
  ASSERT_TRUE(AwaitBegun(kWindow + 1));  // The probe.
  AnswerNewest();
  ASSERT_TRUE(AwaitBegun(2 * kWindow));
  EXPECT_EQ(CountBegun(), 2 * kWindow);
}

TEST_F(QueuedCalls, HaveALimitOfBytes) {
  Add(20, absl::Seconds(2), CallQueue::kWindowBytes);
  EXPECT_EQ(CountBegun(), 1U);
  EXPECT_TRUE(AwaitEnded(Code::kUnavailable, 4));
}

TEST_F(QueuedCalls, DoNotOvertakeThoseThatAreOnlySlow) {
  Add(kWindow);
  clock_->Advance(3 * CallQueue::kShortWait);
  AnswerNewest();
  Add(kWindow);
  // When this call has ended, the queue has looked at all before it.
  Add(1, CallQueue::kShortWait / 2);
  clock_->Advance(CallQueue::kShortWait / 2);
  ASSERT_TRUE(AwaitEnded(Code::kUnavailable, 1));
  EXPECT_EQ(CountBegun(), kWindow);
}

class PausedCalls : public QueuedCalls {
 protected:
  PausedCalls() : QueuedCalls(/*jumps_are_pauses=*/true) {}
};

TEST_F(PausedCalls, KeepTheirTimeouts) {
  Add(3 * kWindow);
  clock_->Advance(absl::Seconds(10));
  ASSERT_TRUE(AwaitBegun(kWindow + 1));  // The probe.
  AnswerSlowly(3 * kWindow, absl::ZeroDuration(), cluster::Reply());
  EXPECT_TRUE(AwaitEnded(Code::kOk, 3 * kWindow));
}

}  // namespace
}  // namespace lissom::call_queue_test
