#include "src/member/api/call_queue.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/cluster.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/member/await.h"
#include "tests/src/member/reserved_port.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/os/manual_clock.h"

namespace lissom::call_queue_test {
namespace {

using Code = absl::StatusCode;
constexpr size_t kWindow = CallQueue::kWindowCalls;

// The test answers the calls itself.
class QueuedCalls : public testing::Test {
 protected:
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
      clock_.Advance(delay);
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
  ManualClock clock_;
  CallbackThread callbacks_;
  CallQueue queue_{clock_, callbacks_};
};

TEST_F(QueuedCalls, WaitAsLongAsOthersAreAnswered) {
  Add(5 * kWindow);
  AnswerSlowly(5 * kWindow, absl::Seconds(1), cluster::Reply());
  EXPECT_TRUE(AwaitEnded(Code::kOk, 5 * kWindow));
}

TEST_F(QueuedCalls, EndTogetherIfNoneIsAnswered) {
  Add(kWindow + 2, absl::InfiniteDuration());  // One becomes a probe.
  Add(3 * kWindow);
  clock_.Advance(absl::Seconds(2));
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
  clock_.Advance(CallQueue::kShortWait);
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

TEST(ABurstOfCalls, SucceedsOnThreeServers) {
  const auto count = static_cast<size_t>(Scaled(100'000));
  // The whole burst takes longer than the usual timeout.
  const CallOptions call = {.timeout = count < 100'000 ? kDeadline
                                                       : CallOptions().timeout};
  std::atomic<size_t> ended = 0;
  std::atomic<size_t> failed = 0;
  const ReservedPort ports[] = {ReservedPort("127.0.0.1"),
                                ReservedPort("127.0.0.2"),
                                ReservedPort("127.0.0.3")};
  std::vector<std::unique_ptr<Cluster>> servers;
  for (const ReservedPort& port : ports) {
    ClusterOptions options;
    options.address = port.address();
    options.servers = {ports[0].address(), ports[1].address(),
                       ports[2].address()};
    options.partitions = 64;
    options.db.file_system = std::make_shared<MemoryFileSystem>();
    servers.push_back(Cluster::Open(options, "/db").value());
  }
  for (const auto& each : servers) ASSERT_OK(each->WaitUntilSettled(kDeadline));
  Cluster& server = *servers[0];
  const auto note = [&](const absl::Status& status) {
    if (!status.ok()) ++failed;
    ++ended;
  };
  const auto append = [](Cluster::Entry& entry) {
    entry.value = entry.value.value_or("") + "x";
    return absl::OkStatus();
  };
  // If the machine stalls for a timeout, the rest of a burst fails, and is sent
  // again. Without the queue only some hundred calls of each burst succeed.
  size_t left = count;
  for (int burst = 0; burst < 5 && left > 0; ++burst) {
    for (size_t i = 0; i < left; ++i) {
      const auto done = [&, i](const absl::Status& status) {
        if (!status.ok() || i >= 500) return note(status);
        server.UpdateAsync("all", append, note, call);
      };
      server.PutAsync(std::to_string(i), "v", done, call);
    }
    size_t seen = 0;
    while (seen < left && Await([&] { return ended > seen; })) seen = ended;
    if (seen < left) break;
    ended = 0;
    left = failed.exchange(0);
  }
  EXPECT_EQ(left, 0U);
  EXPECT_OK(server.Close());
}

}  // namespace
}  // namespace lissom::call_queue_test
