// ColumnFamiliesTest: a database on files in memory, whose background work runs
// in the thread of the test, with short calls for what a column family has.
#ifndef LISSOM_TESTS_ENGINE_COLUMN_FAMILIES_WORLD_H_
#define LISSOM_TESTS_ENGINE_COLUMN_FAMILIES_WORLD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom {

// Calls `on_open` before a table is opened, and `on_create` before one is
// created.
class WatchedFiles final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    if (on_open && context.kind == IoContext::Kind::kTable) {
      std::exchange(on_open, nullptr)();
    }
    return ForwardingFileSystem::OpenForRead(path, context);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    if (on_create && context.kind == IoContext::Kind::kTable) {
      std::exchange(on_create, nullptr)();
    }
    return ForwardingFileSystem::Create(path, context);
  }
  std::function<void()> on_open;
  std::function<void()> on_create;
};

class ColumnFamiliesTest : public ::testing::Test {
 protected:
  ColumnFamiliesTest() { Open(); }

  Options MakeOptions(std::shared_ptr<FileSystem> files) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::move(files);
    options.executor = std::make_shared<SimulatedExecutor>(++seed_);
    options.info_log = std::make_shared<NullLogger>();
    options.random_seed = seed_;
    options.write_buffer_size = size_t{64} << 10;
    options.max_write_buffer_number = 3;
    options.block_cache_size = size_t{1} << 20;
    options.column_families = saved_options_;
    return options;
  }
  void Open() {
    db_ = OpenDb(MakeOptions(files_));
    ASSERT_NE(db_, nullptr);
  }
  void Reopen() {
    ASSERT_OK(db_->Close());
    db_.reset();
    Open();
  }
  ColumnFamily Create(std::string_view name) {
    absl::StatusOr<ColumnFamily> family = db_->CreateColumnFamily({}, name);
    EXPECT_OK(family);
    return family.value_or(ColumnFamily());
  }
  void Put(const ColumnFamily& family, std::string_view key,
           std::string_view value) {
    const absl::Status status = db_->Put({}, family, key, value);
    ASSERT_OK(status);
  }

  // What a Get returns; "none" if there is no such key.
  static std::string Get(DB& db, const ColumnFamily& family,
                         std::string_view key,
                         const Snapshot* snapshot = nullptr) {
    std::string value;
    ReadOptions options;
    options.snapshot = snapshot;
    const absl::Status status = db.Get(options, family, key, &value);
    if (IsNotFound(status)) return "none";
    EXPECT_OK(status);
    return value;
  }
  std::string Get(const ColumnFamily& family, std::string_view key) {
    return Get(*db_, family, key);
  }
  // "none" also if the family does not exist.
  static std::string GetByName(DB& db, std::string_view family,
                               std::string_view key) {
    const absl::StatusOr<ColumnFamily> handle = db.GetColumnFamily(family);
    return handle.ok() ? Get(db, *handle, key) : "none";
  }
  std::vector<std::string> Keys(const ColumnFamily& family) {
    std::vector<std::string> keys;
    const std::unique_ptr<Iterator> it = db_->NewIterator({}, family);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      keys.emplace_back(it->key());
    }
    EXPECT_OK(it->status());
    return keys;
  }

  // Calls check(db) for what a power cut could leave after each file operation
  // from `begin` on.
  void ForEachCrash(size_t begin, const std::function<void(DB&)>& check) {
    CrashReplayer replayer(*memory_);
    for (size_t n = begin; n <= memory_->operation_count(); ++n) {
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy :
           {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
            CrashPolicy::RandomSubset(n), CrashPolicy::Torn(n)}) {
        SCOPED_TRACE(::testing::Message()
                     << "after operation " << n << ", " << ToString(policy));
        const auto db = DB::Open(MakeOptions(replayer.Image(policy)), "/db");
        ASSERT_OK(db);
        check(**db);
        EXPECT_OK((*db)->Close());
        if (HasFailure()) return;
      }
    }
  }

  uint64_t seed_ = 0;
  std::map<std::string, ColumnFamilyOptions> saved_options_;
  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<WatchedFiles> files_ =
      std::make_shared<WatchedFiles>(memory_);
  std::unique_ptr<DB> db_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_ENGINE_COLUMN_FAMILIES_WORLD_H_
