// A whole database in one thread and in simulated time, for the tests of expiry
// and of compaction filters.
#ifndef LISSOM_TESTS_DB_READ_EXPIRY_WORLD_H_
#define LISSOM_TESTS_DB_READ_EXPIRY_WORLD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/epoch.h"

namespace lissom {

// Runs a function once, at the next reading of the wall clock.
struct InterruptedClock final : Clock {
  absl::Time Now() override {
    Interrupt(before_now);
    const absl::Time now = time->Now();
    Interrupt(after_now);
    return now;
  }
  absl::Duration Monotonic() override { return time->Monotonic(); }

  // A read asks for the time inside its epoch, where its thread may use no
  // file.
  static void Interrupt(std::function<void()>& pending) {
    const std::function<void()> call = std::exchange(pending, nullptr);
    if (call == nullptr) return;
    EpochGuard::IsActive() ? std::thread(call).join() : call();
  }

  std::shared_ptr<ManualClock> time;
  std::function<void()> before_now;
  std::function<void()> after_now;
};

class ExpiryWorld : public ::testing::Test {
 protected:
  ExpiryWorld() {
    clock_->time = time_;
    options_.create_if_missing = true;
    options_.info_log = std::make_shared<NullLogger>();
    options_.executor = executor_;
    options_.clock = clock_;
    options_.compression = {Compression::None()};
    options_.write_buffer_size = 1 << 20;
    options_.max_subcompactions = 1;
  }

  // Times are seconds after the beginning of the test.
  static absl::Time At(int64_t seconds) {
    return absl::FromUnixSeconds(1'800'000'000 + seconds);
  }
  static std::string Key(int n) { return std::to_string(100'000 + n); }
  static void Ok(const absl::Status& status) { EXPECT_OK(status); }

  // Opens the database on `disk`, or on an empty one.
  void Open(const std::shared_ptr<MemoryFileSystem>& disk = nullptr) {
    db_.reset();
    disk_ = disk != nullptr ? disk : std::make_shared<MemoryFileSystem>();
    files_ = std::make_shared<FaultInjectionFileSystem>(disk_);
    options_.file_system = files_;
    db_ = OpenDb(options_);
  }
  void Put(std::string_view key, std::string_view value) {
    Ok(db_->Put({}, key, value));
  }
  void Put(std::string_view key, std::string_view value, int64_t until) {
    Ok(db_->PutWithExpiry({}, key, value, At(until)));
  }
  void Flush() { Ok(db_->Flush({})); }
  void Compact() { Ok(db_->CompactRange({}, {}, {})); }
  // Lets the time pass, and runs what its timers start.
  void IdleUntil(int64_t seconds) {
    RunTasks();
    time_->Advance(At(seconds) - time_->Now());
    RunTasks();
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }

  // The value, "-" if there is none, or the error.
  std::string Get(std::string_view key, const Snapshot* snapshot = nullptr) {
    std::string value;
    const absl::Status status = db_->Get({.snapshot = snapshot}, key, &value);
    if (status.ok()) return value;
    return absl::IsNotFound(status) ? "-" : status.ToString();
  }
  // "a=1 b=2 ", which a scan in each direction must find.
  static std::string Scan(Iterator& it) {
    std::string forward;
    std::string backward;
    const auto entry = [&it] {
      return std::string(it.key()) + "=" + std::string(it.value()) + " ";
    };
    for (it.SeekToFirst(); it.Valid(); it.Next()) forward += entry();
    Ok(it.status());
    for (it.SeekToLast(); it.Valid(); it.Prev()) backward.insert(0, entry());
    Ok(it.status());
    EXPECT_EQ(forward, backward);
    return forward;
  }
  std::string Scan(const Snapshot* snapshot = nullptr) {
    return Scan(*db_->NewIterator({.snapshot = snapshot}));
  }

  const std::shared_ptr<ManualClock> time_ =
      std::make_shared<ManualClock>(At(0));
  const std::shared_ptr<InterruptedClock> clock_ =
      std::make_shared<InterruptedClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1, time_);
  Options options_;
  std::shared_ptr<MemoryFileSystem> disk_;
  std::shared_ptr<FaultInjectionFileSystem> files_;
  std::unique_ptr<DB> db_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_READ_EXPIRY_WORLD_H_
