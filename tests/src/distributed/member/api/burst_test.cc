// A burst of asynchronous calls on real servers, with the default timeout.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/clock.h"
#include "lissom/cluster.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/distributed/member/await.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::burst_test {
namespace {

// While it counts work, each reading advances it by the same step, so the
// servers seem equally fast on all machines. Real time then counts so little
// that only a stall of kDeadline uses up a timeout.
class WorkClock final : public Clock {
 public:
  void CountWork(bool counts) { counts_work_ = counts; }

  absl::Time Now() override { return begin_ + Monotonic(); }
  // A stronger memory order would hide data races from the thread sanitizer.
  absl::Duration Monotonic() override {
    constexpr int64_t kStepNanos = 5000;
    constexpr auto kRelaxed = std::memory_order_relaxed;
    const int64_t real = RealNanos();
    int64_t last = last_real_nanos_.load(kRelaxed);
    while (last < real &&
           !last_real_nanos_.compare_exchange_weak(last, real, kRelaxed)) {
    }
    int64_t step = std::max<int64_t>(0, real - last);
    if (counts_work_) step = std::max(kStepNanos, step / slowdown_);
    return absl::Nanoseconds(nanos_.fetch_add(step, kRelaxed) + step);
  }

 private:
  int64_t RealNanos() { return absl::ToInt64Nanoseconds(real_->Monotonic()); }

  const std::shared_ptr<Clock> real_ = Clock::System();
  const absl::Time begin_ = real_->Now();
  const int64_t slowdown_ = kDeadline / CallOptions().timeout;
  std::atomic<bool> counts_work_ = false;
  std::atomic<int64_t> last_real_nanos_ = RealNanos();
  std::atomic<int64_t> nanos_ = 0;
};

TEST(ABurstOfCalls, SucceedsOnThreeServers) {
  constexpr size_t kUpdates = 500;
  const auto count = static_cast<size_t>(Scaled(100'000, kUpdates));
  const auto clock = std::make_shared<WorkClock>();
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
    options.db.clock = clock;
    servers.push_back(Cluster::Open(options, "/db").value());
  }
  for (const auto& each : servers) ASSERT_OK(each->WaitUntilSettled(kDeadline));
  Cluster& server = *servers[0];
  const auto note = [&](const absl::Status& status) {
    if (!status.ok() && ++failed == 1) ADD_FAILURE() << status;
    ++ended;
  };
  const auto append = [](Cluster::Entry& entry) {
    entry.value = entry.value.value_or("") + "x";
    return absl::OkStatus();
  };
  clock->CountWork(true);
  const absl::Duration begin = clock->Monotonic();
  for (size_t i = 0; i < count; ++i) {
    server.PutAsync(std::to_string(i), "v", [&, i](const absl::Status& status) {
      if (!status.ok() || i >= kUpdates) return note(status);
      server.UpdateAsync("all", append, note);
    });
  }
  size_t seen = 0;
  while (seen < count && Await([&] { return ended > seen; })) seen = ended;
  EXPECT_EQ(seen, count);
  EXPECT_EQ(failed, 0U);
  // The full burst must outlast a timeout, or it would need no queue.
  EXPECT_GT(clock->Monotonic() - begin,
            CallOptions().timeout * count / 100'000);
  clock->CountWork(false);
  EXPECT_OK(server.Close());
}

}  // namespace
}  // namespace lissom::burst_test
