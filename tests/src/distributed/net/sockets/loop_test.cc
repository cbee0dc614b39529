// What must go on when memory runs out in the loop. What connections do is in
// the tests of the links. Also tests queued_log.h, which keeps a loop going.
#include "src/distributed/net/sockets/loop.h"

#include <sys/syscall.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/net/sockets/port.h"
#include "src/distributed/net/sockets/queued_log.h"
#include "tests/src/distributed/net/links/raw_peer.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"

#ifndef LISSOM_TEST_SANITIZED
// How many of the next calls of accept4 find a connection that was reset.
std::atomic<int> g_aborted_accepts{0};

// NOLINTNEXTLINE(readability-*): it takes the place of the C library's.
extern "C" int accept4(int port, sockaddr* peer, socklen_t* size, int flags) {
  if (g_aborted_accepts > 0) {
    --g_aborted_accepts;
    errno = ECONNABORTED;
    return -1;
  }
  return static_cast<int>(syscall(SYS_accept4, port, peer, size, flags));
}
#endif

namespace lissom::net::loop_test {
namespace {

class NullLogger final : public Logger {
 public:
  void Log(LogLevel, std::string_view) override {}
};

class LoopTest : public testing::Test {
 protected:
  LoopTest() { EXPECT_OK(loop_.Start()); }

  // False: it did not end.
  bool RunInLoop(const std::function<void()>& task) {
    const auto done = std::make_shared<std::promise<void>>();
    loop_.Post([task, done] {
      task();
      done->set_value();
    });
    return Await(done->get_future());
  }
  static bool Await(const std::future<void>& done) {
    return done.wait_for(absl::ToChronoNanoseconds(links::kDeadline)) ==
           std::future_status::ready;
  }

  NullLogger log_;
  Loop loop_{log_, "test"};
};

TEST_F(LoopTest, TimersRunWhateverAllocationFails) {
  constexpr size_t kTimers = 20;
  bool failed = true;
  for (long n = 0; failed; ++n) {
    std::vector<std::unique_ptr<Timer>> timers;
    std::promise<void> all_ran;
    size_t ran = 0;
    const auto count = [&] {
      if (++ran == kTimers) all_ran.set_value();
    };
    ASSERT_TRUE(RunInLoop([&] {
      for (size_t i = 0; i < kTimers; ++i) {
        timers.push_back(std::make_unique<Timer>(loop_, count));
      }
      failed = WithFailingAllocation(n, [&] {
        for (const auto& timer : timers) timer->Start(absl::ZeroDuration());
      });
    })) << "allocation "
        << n;
    ASSERT_TRUE(Await(all_ran.get_future())) << "allocation " << n;
    ASSERT_TRUE(RunInLoop([&] { timers.clear(); }));
  }
}

TEST_F(LoopTest, APortAcceptsWhateverAllocationFails) {
  const std::unique_ptr<Port> port =
      Port::Open(loop_, absl::StrCat(links::TestHost(), ":0")).value();
  std::promise<void>* accepted = nullptr;
  bool failed = true;
  const auto take = [&](const absl::StatusOr<std::unique_ptr<Socket>>& socket) {
    if (!socket.ok() || accepted == nullptr) return;
    failed = std::exchange(t_allocations_left, -1) < 0;
    std::exchange(accepted, nullptr)->set_value();
  };
  ASSERT_TRUE(RunInLoop([&] { port->Accept(take); }));
  for (long n = 0; failed; ++n) {
    std::promise<void> next;
    ASSERT_TRUE(RunInLoop([&] {
      accepted = &next;
      t_allocations_left = n;
    }));
    const links::RawPeer first(port->number());  // The failure may close it.
    const links::RawPeer second(port->number());
    ASSERT_TRUE(Await(next.get_future())) << "allocation " << n;
  }
  loop_.Stop();
}

#ifndef LISSOM_TEST_SANITIZED
TEST_F(LoopTest, APortGoesOnQuietlyAfterAConnectionThatWasReset) {
  const std::unique_ptr<Port> port =
      Port::Open(loop_, absl::StrCat(links::TestHost(), ":0")).value();
  g_aborted_accepts = 3;
  std::promise<void> accepted;
  ASSERT_TRUE(RunInLoop([&] {
    port->Accept([&](const absl::StatusOr<std::unique_ptr<Socket>>& socket) {
      ASSERT_OK(socket);
      accepted.set_value();
    });
  }));
  const links::RawPeer peer(port->number());
  EXPECT_TRUE(Await(accepted.get_future()));
  loop_.Stop();
  EXPECT_EQ(g_aborted_accepts, 0);
}
#endif

TEST(QueuedLog, KeepsTheFirstLinesWhileTheLogHangsAndCountsTheOthers) {
  const std::string large(QueuedLog::kMaxBytes, 'x');
  std::vector<std::string> lines;
  std::promise<void> thaw;
  {
    QueuedLog log([&lines, thawed = thaw.get_future().share()](
                      const QueuedLog::Line& line) {
      thawed.wait();
      lines.push_back(line.text.substr(0, 50));
    });
    log.Log(LogLevel::kInfo, "first");
    log.Log(LogLevel::kInfo, large);
    for (int i = 0; i < 3; ++i) log.Log(LogLevel::kInfo, "dropped");
    thaw.set_value();
  }
  const std::vector<std::string> expected = {
      "first", large.substr(0, 50), "the log was too slow; lines dropped: 3"};
  EXPECT_EQ(lines, expected);
}

}  // namespace
}  // namespace lissom::net::loop_test
