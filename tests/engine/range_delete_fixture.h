// RangeDeleteTest is the base of the tests of DeleteRange: a database in memory
// with small tables, whose background work runs when the test says so.
#ifndef LISSOM_TESTS_ENGINE_RANGE_DELETE_FIXTURE_H_
#define LISSOM_TESTS_ENGINE_RANGE_DELETE_FIXTURE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom {

using Entries = std::vector<std::pair<std::string, std::string>>;

class RangeDeleteTest : public testing::Test {
 protected:
  RangeDeleteTest() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.compression = {Compression::None()};
    options_.write_buffer_size = size_t{64} << 10;
    options_.target_file_size_base = size_t{32} << 10;
    options_.max_bytes_for_level_base = uint64_t{128} << 10;
  }

  void Open() {
    executor_ = std::make_shared<SimulatedExecutor>(++opens_);
    options_.executor = executor_;
    db_ = OpenDb(options_);
    ASSERT_NE(db_, nullptr);
  }
  void Reopen() {
    ASSERT_OK(db_->Close());
    db_.reset();
    Open();
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }

  // What a reader sees, in both directions.
  Entries All(const Snapshot* snapshot = nullptr) {
    ReadOptions options;
    options.snapshot = snapshot;
    const std::unique_ptr<Iterator> it = db_->NewIterator(options);
    Entries forward;
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      forward.emplace_back(it->key(), it->value());
    }
    EXPECT_OK(it->status());
    Entries backward;
    for (it->SeekToLast(); it->Valid(); it->Prev()) {
      backward.emplace_back(it->key(), it->value());
    }
    EXPECT_OK(it->status());
    std::reverse(backward.begin(), backward.end());
    EXPECT_EQ(forward, backward);
    return forward;
  }

  static std::string Key(int i) { return absl::StrFormat("k%06d", i); }

  // Puts Key(0) and the keys after it, and moves them to the last level.
  void Fill(int keys, size_t value_bytes) {
    for (int i = 0; i < keys; ++i) {
      ASSERT_OK(db_->Put({}, Key(i), std::string(value_bytes, 'v')));
    }
    ASSERT_OK(db_->CompactRange({}, {}, {}));
    RunTasks();
  }

  // A power cut now, or the end of the process.
  std::unique_ptr<DB> OpenAfter(const CrashPolicy& crash) {
    Options options = options_;
    options.file_system = files_->CrashImageNow(crash);
    options.executor = std::make_shared<SimulatedExecutor>(++opens_);
    return OpenDb(options);
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  Options options_;
  std::shared_ptr<SimulatedExecutor> executor_;
  std::unique_ptr<DB> db_;
  uint64_t opens_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_ENGINE_RANGE_DELETE_FIXTURE_H_
