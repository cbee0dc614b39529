// A database in memory whose background work runs only when a test says so.
#ifndef LISSOM_TESTS_DB_CONTROL_TUNED_DB_H_
#define LISSOM_TESTS_DB_CONTROL_TUNED_DB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "db/version/manifest.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom {

class TunedDb : public ::testing::Test {
 protected:
  TunedDb() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.clock = clock_;
    options_.executor = executor_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.memory_budget = size_t{16} << 20;
    options_.level0_file_num_compaction_trigger = 2;
    options_.level0_slowdown_writes_trigger = 3;
    options_.level0_stop_writes_trigger = 4;
  }

  void Open() {
    db_.reset();
    db_ = OpenDb(options_);
  }
  void Set(const std::map<std::string, std::string>& changes) {
    const absl::Status status = db_->SetOptions(changes);
    EXPECT_OK(status);
  }
  // Leaves the closed database as a release up to 0.7.0 would: only the file
  // OPTIONS has the settings.
  void RemoveSettingsFromManifest() {
    db_.reset();
    ManifestState state = ReadManifest(*memory_, "/db").value();
    for (VersionEdit::Family& family : state.families) family.settings.reset();
    const uint64_t number = state.NewFileNumber();
    const auto manifest = ManifestWriter::Install(
        *memory_, "/db", number, state.manifest_id, SnapshotOf(state).Encode());
    ASSERT_OK(manifest);
    ASSERT_OK((*manifest)->Append(VersionEdit().Encode()));
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  const std::shared_ptr<ManualClock> clock_ =
      std::make_shared<ManualClock>(absl::FromUnixSeconds(1'000'000));
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed(), clock_);
  Options options_;
  std::unique_ptr<DB> db_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_CONTROL_TUNED_DB_H_
