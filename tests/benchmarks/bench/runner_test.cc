// What the runner does beside counting operations, on a lissom in memory.
#include "benchmarks/bench/runner.h"

#include <atomic>
#include <memory>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "benchmarks/bench/lissom_engine.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/rate_limiter.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::bench::runner_test {
namespace {

using Priority = IoContext::Priority;

std::unique_ptr<Engine> OpenInMemory(std::shared_ptr<RateLimiter> limiter) {
  LissomSettings settings;
  settings.options.create_if_missing = true;
  settings.options.file_system = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  settings.options.write_buffer_size = size_t{64} << 10;
  settings.options.rate_limiter = std::move(limiter);
  absl::StatusOr<std::unique_ptr<Engine>> engine = OpenLissom(settings, "/db");
  EXPECT_OK(engine);
  return *std::move(engine);
}

// What works beside is no part of the result, but who compares must know how
// much it was.
TEST(Runner, CountsWhatIsDoneBesideApart) {
  const Workload workload = {.name = "both",
                             .help = "",
                             .run = [](Worker& worker) -> absl::Status {
                               while (worker.shared.inserted < 5)
                                 std::this_thread::yield();
                               worker.Done(Op::kRead, 3, 0);
                               return absl::OkStatus();
                             },
                             .beside = [](Worker& worker) -> absl::Status {
                               worker.Done(Op::kWrite, 5, 0);
                               worker.shared.inserted = 5;
                               return absl::OkStatus();
                             }};
  const std::unique_ptr<Engine> engine = OpenInMemory(nullptr);
  const absl::StatusOr<RunResult> result = RunWorkload(
      {.engine = *engine, .workload = workload, .settings = Settings()});
  ASSERT_OK(result);
  EXPECT_EQ(result->operations, 3U);
  EXPECT_EQ(result->beside_operations, 5U);
}

// Grants nothing to one kind of work, for ever, and says that it was asked.
class Blocks final : public RateLimiter {
 public:
  explicit Blocks(Priority blocked) : blocked_(blocked) {}

  uint64_t MostBytes() const override { return 1 << 20; }
  bool Request(uint64_t, Priority priority, Waiter& waiter) override {
    if (priority != blocked_) return true;
    asked_ = true;
    while (waiter.WaitFor(absl::Hours(1))) {
    }
    return false;
  }

  const std::atomic<bool>& asked() const { return asked_; }

 private:
  const Priority blocked_;
  std::atomic<bool> asked_{false};
};

// They wait for work that never ends, in one call.
TEST(Runner, AnInterruptEndsWhatWaitsForTheEngine) {
  struct Row {
    std::string_view workload;
    Priority blocked;
    std::vector<std::string_view> before;
  };
  const Row rows[] = {
      {"flush", Priority::kFlush, {"fillseq"}},
      {"waitforidle", Priority::kFlush, {"fillseq"}},
      // Two tables of the same keys: a single one would only be moved.
      {"compact", Priority::kCompaction, {"fillseq", "flush", "overwrite"}},
  };
  Settings settings;
  settings.num = 700;  // More than a memtable takes, and less than two.
  for (const Row& row : rows) {
    const auto limiter = std::make_shared<Blocks>(row.blocked);
    const std::unique_ptr<Engine> engine = OpenInMemory(limiter);
    for (const std::string_view name : row.before) {
      ASSERT_OK(RunWorkload({.engine = *engine,
                             .workload = *FindWorkload(name),
                             .settings = settings}))
          << name;
    }
    EXPECT_EQ(RunWorkload({.engine = *engine,
                           .workload = *FindWorkload(row.workload),
                           .settings = settings,
                           .interrupted = &limiter->asked()})
                  .status(),
              absl::CancelledError("interrupted"))
        << row.workload;
    EXPECT_OK(engine->Close());
  }
}

}  // namespace
}  // namespace lissom::bench::runner_test
