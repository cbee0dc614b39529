// The fixture for the tests of automatic blob files (docs/large-values.md). It
// has a database on a simulated disk, and a model of that database's content.
#ifndef LISSOM_TESTS_ENGINE_AUTOMATIC_BLOB_FIXTURE_H_
#define LISSOM_TESTS_ENGINE_AUTOMATIC_BLOB_FIXTURE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::automatic_blob {

inline constexpr uint64_t kMiB = uint64_t{1} << 20;
inline constexpr uint64_t kLargeDisk = uint64_t{1} << 40;
// A usual flush has so many keys with values of this size.
inline constexpr int kKeys = 100;
inline constexpr size_t kValueBytes = 4000;
inline constexpr uint64_t kTableBytes = 512 << 10;  // For UseSmallTables.

// Where a flush has put its large values.
inline constexpr std::string_view kInTable = "the table";
inline constexpr std::string_view kCopied = "a copy";
inline constexpr std::string_view kAdopted = "the WAL";

using Content = std::map<std::string, std::string>;
using Names = std::set<std::string>;

inline std::string Key(int number) {
  return absl::StrCat("key", 1'000'000 + number);
}

inline Content ContentOf(DB& db, const ReadOptions& options = {},
                         bool forward = true) {
  Content content;
  const std::unique_ptr<Iterator> it = db.NewIterator(options);
  for (forward ? it->SeekToFirst() : it->SeekToLast(); it->Valid();
       forward ? it->Next() : it->Prev()) {
    content.emplace(it->key(), it->value());
  }
  EXPECT_OK(it->status());
  return content;
}

inline Names BlobFilesOf(DB& db) {
  Names names;
  const std::vector<LiveTable> tables = db.GetLiveTables().value();
  for (const LiveTable& table : tables) {
    names.insert(table.blob_files.begin(), table.blob_files.end());
  }
  return names;
}

// The directory has exactly the tables and blob files that the database uses.
inline void ExpectNoLeftovers(DB& db, FileSystem& files) {
  ASSERT_OK(db.WaitForIdle());
  Names live = BlobFilesOf(db);
  const std::vector<LiveTable> tables = db.GetLiveTables().value();
  for (const LiveTable& table : tables) live.insert(table.file_name);
  Names found;
  const std::vector<std::string> names = files.ListDirectory("/db").value();
  for (const std::string& name : names) {
    if (name.ends_with(".sst") || name.ends_with(".blob")) found.insert(name);
  }
  EXPECT_EQ(found, live);
}

// A test can replace the way in which this file system makes hard links.
class OwnLinks final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    return link != nullptr ? link(from, to)
                           : base().LinkFile(from, to, context);
  }

  std::function<absl::Status(const std::string&, const std::string&)> link;
};

// Nothing is compacted unless a test asks for it.
class AutomaticBlobTest : public testing::Test {
 protected:
  AutomaticBlobTest() {
    options_.create_if_missing = true;
    options_.clock = clock_;
    options_.executor = executor_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.random_seed = seed_ | 1;
    options_.memory_budget = 256 * kMiB;
    options_.write_buffer_size = 4 * kMiB;
    options_.merge_operator = MergeOperator::StringAppend(',');
    options_.disable_auto_compactions = true;
  }

  // Begins with an empty disk and an empty model.
  void Create(uint64_t disk_bytes = kLargeDisk) {
    db_.reset();
    model_.clear();
    memory_ = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = records_operations_});
    disk_ = std::make_shared<SmallDisk>(disk_bytes, memory_);
    disk_->set_keeps_space(true);
    links_ = std::make_shared<OwnLinks>(disk_);
    faults_ = std::make_shared<FaultInjectionFileSystem>(links_);
    options_.file_system = faults_;
    Reopen();
  }
  void Reopen() {
    db_.reset();
    db_ = DB::Open(options_, "/db").value();
  }
  // Each flush is merged with the older tables at once.
  void CompactEagerly() {
    options_.disable_auto_compactions = false;
    options_.adaptive_compaction = false;
    options_.level0_file_num_compaction_trigger = 1;
  }

  // Returns a new value, which the model has from now on.
  const std::string& NewValue(int number, size_t bytes = kValueBytes) {
    return model_[Key(number)] = IncompressibleBytes(random_, bytes);
  }
  void Put(int first, int count = kKeys, size_t bytes = kValueBytes,
           const WriteOptions& options = {}) {
    for (int i = first; i < first + count; ++i) {
      ASSERT_OK(db_->Put(options, Key(i), NewValue(i, bytes)));
    }
  }
  void Delete(int number) {
    ASSERT_OK(db_->Delete({}, Key(number)));
    model_.erase(Key(number));
  }

  // Flushes, and returns where the newest table of the default family has its
  // large values.
  std::string_view Flush() {
    EXPECT_OK(db_->Flush());
    const std::vector<LiveTable> tables =
        db_->GetLiveTablesOf(db_->DefaultColumnFamily()).value();
    if (tables.empty()) return "nowhere";
    const LiveTable& newest =
        *std::ranges::max_element(tables, {}, &LiveTable::file_name);
    if (newest.blob_files.empty()) return kInTable;
    if (!newest.blob_files.back().ends_with(".sst")) return "a requested file";
    return BytesOf(newest.blob_files.back()).starts_with(kWalMagic) ? kAdopted
                                                                    : kCopied;
  }
  void Settle() {
    ASSERT_OK(db_->Flush());
    ASSERT_OK(db_->WaitForIdle());
  }
  std::string BytesOf(const std::string& name) const {
    return memory_->GetBytes("/db/" + name).value();
  }
  uint64_t AutomaticFiles() { return db_->GetMetrics().automatic_blob_files; }

  // The bytes that were written to tables and blob files.
  uint64_t Written() const {
    return faults_->bytes_appended(IoContext::Kind::kTable);
  }
  // The most blob files that a table refers to.
  size_t Depth() {
    size_t depth = 0;
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    for (const LiveTable& table : tables)
      depth = std::max(depth, table.blob_files.size());
    return depth;
  }
  bool IsOnDisk(std::string_view bytes) const {
    return std::ranges::any_of(memory_->Files(), [&](const std::string& path) {
      return memory_->GetBytes(path)->find(bytes) != std::string::npos;
    });
  }
  void RunJobs() {
    while (executor_->RunOne()) {
    }
  }
  // A table has the values of about one flush, as with the default options.
  void UseSmallTables() {
    options_.disable_auto_compactions = false;
    options_.target_file_size_base = kTableBytes;
    options_.max_bytes_for_level_base = 4 * kTableBytes;
  }

  // Reads everything in each way, from the files.
  void ExpectContent(const Content& expected,
                     const Snapshot* snapshot = nullptr) {
    const ReadOptions options = {.snapshot = snapshot, .fill_cache = false};
    EXPECT_TRUE(ContentOf(*db_, options) == expected);
    EXPECT_TRUE(ContentOf(*db_, options, /*forward=*/false) == expected);
    std::vector<std::string_view> keys;
    keys.reserve(expected.size());
    for (const auto& entry : expected) keys.emplace_back(entry.first);
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet(options, keys, values, statuses);
    size_t i = 0;
    for (const auto& [key, value] : expected) {
      ASSERT_OK(statuses[i]) << key;
      ASSERT_TRUE(values[i++].view() == value) << key;
      std::string found;
      ASSERT_OK(db_->Get(options, key, &found)) << key;
      ASSERT_TRUE(found == value) << key;
    }
  }
  void ExpectIntact() {
    ExpectContent(model_);
    EXPECT_OK(db_->VerifyChecksums());
    ExpectNoLeftovers(*db_, *memory_);
    Reopen();
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }

  // Begins with `files` automatic files, each of which has keys from the whole
  // range, and returns their bytes.
  uint64_t LoadInterleaved(int files, size_t value_bytes = kValueBytes) {
    Create();
    for (int file = 0; file < files; ++file) {
      const auto keys = static_cast<int>(kKeys * kValueBytes / value_bytes);
      for (int i = 0; i < keys; ++i) Put(i * files + file, 1, value_bytes);
      Settle();
    }
    return db_->GetMetrics().blob_file_bytes;
  }

  // Loads new keys in a scattered order with `files` flushes, and returns the
  // bytes that were written to all files for each byte of a value.
  double WriteAmplificationOfLoad(int files) {
    constexpr int kValues = 17;  // Of each flush.
    constexpr size_t kBytes = 16'000;
    options_.disable_auto_compactions = false;
    Create();
    for (int file = 0; file < files && !HasFailure(); ++file) {
      for (int i = 0; i < kValues; ++i) Put(i * files + file, 1, kBytes);
      Settle();
    }
    EXPECT_GT(db_->GetMetrics().compactions, 0u);
    EXPECT_OK(db_->VerifyChecksums());
    using Kind = IoContext::Kind;
    return static_cast<double>(faults_->bytes_appended(Kind::kWal) +
                               faults_->bytes_appended(Kind::kTable) +
                               faults_->bytes_appended(Kind::kManifest)) /
           static_cast<double>(model_.size() * kBytes);
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_, clock_);
  bool records_operations_ = false;
  std::shared_ptr<MemoryFileSystem> memory_;
  std::shared_ptr<SmallDisk> disk_;
  std::shared_ptr<OwnLinks> links_;
  std::shared_ptr<FaultInjectionFileSystem> faults_;
  Options options_;
  Content model_;
  std::unique_ptr<DB> db_;
};

}  // namespace lissom::automatic_blob

#endif  // LISSOM_TESTS_ENGINE_AUTOMATIC_BLOB_FIXTURE_H_
