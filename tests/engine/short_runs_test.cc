// A program that opens a database for a moment, writes a record and ends, again
// and again: background work gets no time while it runs, and the number of
// tables must stay small all the same.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::short_runs_test {
namespace {

class ShortRuns : public testing::TestWithParam<bool> {
 protected:
  static constexpr int kRuns = 200;

  void Open() {
    Options options;
    options.create_if_missing = true;
    options.file_system = file_system_;
    options.clock = clock_;
    // Its tasks run only while a call waits for them.
    options.executor = std::make_shared<SimulatedExecutor>(seed_, clock_);
    auto opened = DB::Open(options, "/db");
    ASSERT_OK(opened);
    db_ = *std::move(opened);
  }
  uint64_t Tables() const {
    uint64_t count = 0;
    for (const auto& level : db_->GetMetrics().levels) count += level.tables;
    return count;
  }

  const uint64_t seed_ = TestSeed();
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<MemoryFileSystem> file_system_ =
      std::make_shared<MemoryFileSystem>();
  std::unique_ptr<DB> db_;
};

TEST_P(ShortRuns, LeaveFewTables) {
  const bool mixed = GetParam();
  const auto key = [&](int run) {
    return absl::StrFormat("key%06d", mixed ? run * 7919 % 100'003 : run);
  };
  uint64_t most = 0;
  for (int run = 0; run < kRuns; ++run) {
    Open();
    if (HasFatalFailure()) return;
    most = std::max(most, Tables());
    ASSERT_OK(db_->Put({}, key(run), absl::StrCat(run)));
    ASSERT_OK(db_->Close());
    db_.reset();
  }
  EXPECT_LE(most, 20u);

  Open();
  if (HasFatalFailure()) return;
  for (int run = 0; run < kRuns; ++run) {
    const absl::StatusOr<std::string> value = db_->Get(key(run));
    ASSERT_OK(value) << key(run);
    EXPECT_EQ(*value, absl::StrCat(run));
  }
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(Tables(), 1u);
}

INSTANTIATE_TEST_SUITE_P(Keys, ShortRuns, testing::Bool(),
                         [](const auto& keys) {
                           return keys.param ? "InNoOrder" : "ThatGrow";
                         });

}  // namespace
}  // namespace lissom::short_runs_test
