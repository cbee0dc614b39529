// Flushes and compactions that have succeeded stay so if the executor refuses
// the task that would come next.
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::refused_tasks_test {
namespace {

class DbBackgroundTest : public testing::Test {
 protected:
  DbBackgroundTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options.executor = hooked_;
    options.info_log = std::make_shared<NullLogger>();
    options.compression = {Compression::None()};
    options.write_buffer_size = size_t{1} << 20;
    options.target_file_size_base = size_t{32} << 10;
    options.level0_file_num_compaction_trigger = 2;
    options.max_background_jobs = 3;  // Two compactions at a time.
    db_ = *DB::Open(options, "/db");
  }

  static std::string Key(int i) { return absl::StrFormat("key%06d", i); }
  void PutEverySecond(int first) {
    for (int i = first; i < kKeys; i += 2) {
      ASSERT_OK(db_->Put({}, Key(i), std::string(1000, 'v')));
    }
  }
  void RunAll() {
    while (executor_->RunOne()) {
    }
  }

  static constexpr int kKeys = 200;
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed());
  const std::shared_ptr<HookedExecutor> hooked_ =
      std::make_shared<HookedExecutor>(executor_);
  std::unique_ptr<DB> db_;
};

TEST_F(DbBackgroundTest, AFlushDoesNotFailWithTheCompactionThatItMakesDue) {
  for (const int first : {0, 1}) {
    PutEverySecond(first);
    ASSERT_OK(db_->Flush({.wait = false}));
  }
  hooked_->set_refuses(true);
  RunAll();
  hooked_->set_refuses(false);
  EXPECT_OK(db_->Put({}, "a", "1"));
  EXPECT_EQ(db_->GetMetrics().levels[0].tables, 0u)
      << "the task of the flush compacts: a writer may wait for it";
}

// Two requests for ranges that are far apart. When the first one begins, the
// task for the second one is refused.
TEST_F(DbBackgroundTest, ACompactionDoesNotFailWithTheOneBesideIt) {
  PutEverySecond(0);
  ASSERT_OK(db_->Flush());
  PutEverySecond(1);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  const auto rewrite = [&](int first, int last) {
    return db_->CompactRange({.rewrite_last_level = true}, Key(first),
                             Key(last));
  };
  absl::Status second = absl::UnknownError("not called");
  // Each request first waits for a flush, though there is nothing to flush.
  hooked_->OnNextWait([&](Wait&) {
    hooked_->OnNextWait([&](Wait& wait) {
      wait.Unlock();
      hooked_->OnNextWait([&](Wait&) { hooked_->set_refuses(true); });
      second = rewrite(kKeys - 10, kKeys - 1);
      hooked_->set_refuses(false);
      wait.Lock();
    });
  });
  const absl::Status first = rewrite(0, 10);
  EXPECT_OK(first);
  EXPECT_OK(second);
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
}

}  // namespace
}  // namespace lissom::refused_tasks_test
