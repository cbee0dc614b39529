// A slow file operation delays only the calls that need its result.
//
// For each actor, the test holds each kind of file operation that the actor
// causes, one at a time. Meanwhile it runs every kind of call: on the same
// column family, on another one, and on another database of the process.
// MayWait is the table "What waits for what" of docs/internals/testing.md.
// Memory and obsolete files must still be freed, too.
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/resource_manager.h"
#include "lissom/sst_file.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/poll_again.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom::isolation_test {
namespace {

// Only a failing test waits for so long.
constexpr std::chrono::seconds kPatience(60);

// Names each operation, as in "sync wal", and holds the first one with a
// given name.
class HoldingDisk final : public ForwardingFileSystem {
 public:
  HoldingDisk() : ForwardingFileSystem(std::make_shared<MemoryFileSystem>()) {}

  void Hold(std::string name) {
    MutexLock lock(mu_);
    names_.clear();
    wanted_ = std::move(name);
  }
  // Returns whether an operation is held. False: Release came first.
  bool AwaitHeld() {
    MutexLock lock(mu_);
    while (!is_held_ && !is_released_) changed_.Wait(mu_);
    return !is_released_;
  }
  void Release() {
    MutexLock lock(mu_);
    is_released_ = true;
    changed_.SignalAll();
  }
  // The operations since Hold.
  std::set<std::string> names() {
    MutexLock lock(mu_);
    return names_;
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(auto file,
                            ForwardingFileSystem::OpenForRead(path, context));
    MutexLock lock(mu_);
    return std::make_unique<Reader>(std::move(file), *this, path,
                                    /*is_new=*/!wanted_.empty());
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    Pass(By(context, "create"), path, /*is_new=*/true);
    LISSOM_ASSIGN_OR_RETURN(auto file,
                            ForwardingFileSystem::Create(path, context));
    return std::make_unique<Writer>(std::move(file), *this, path);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    Pass("remove", path);
    return ForwardingFileSystem::RemoveFile(path, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    Pass("stat", path);
    return ForwardingFileSystem::GetFileInfo(path);
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    Pass("link", to);
    return ForwardingFileSystem::LinkFile(from, to, context);
  }
  absl::Status SyncDirectory(const std::string& path) override {
    Pass("sync", path);
    return ForwardingFileSystem::SyncDirectory(path);
  }

 private:
  class Reader final : public ForwardingRandomAccessFile {
   public:
    Reader(std::unique_ptr<RandomAccessFile> base, HoldingDisk& disk,
           std::string path, bool is_new)
        : ForwardingRandomAccessFile(std::move(base)),
          disk_(disk),
          path_(std::move(path)),
          is_new_(is_new) {}
    absl::StatusOr<std::string_view> Read(
        uint64_t offset, size_t size, char* scratch,
        const IoContext& context) const override {
      disk_.Pass(By(context, "read"), path_, is_new_);
      return ForwardingRandomAccessFile::Read(offset, size, scratch, context);
    }
    void ReadBatch(std::span<ReadRequest> requests,
                   const IoContext& context) const override {
      disk_.Pass(By(context, "read"), path_, is_new_);
      ForwardingRandomAccessFile::ReadBatch(requests, context);
    }

   private:
    HoldingDisk& disk_;
    const std::string path_;
    const bool is_new_;  // It was opened after Hold.
  };
  class Writer final : public ForwardingWritableFile {
   public:
    Writer(std::unique_ptr<WritableFile> base, HoldingDisk& disk,
           std::string path)
        : ForwardingWritableFile(std::move(base)),
          disk_(disk),
          path_(std::move(path)) {}
    absl::Status Append(std::span<const std::string_view> pieces,
                        const IoContext& context) override {
      disk_.Pass(By(context, "append"), path_, /*is_new=*/size() == 0);
      return ForwardingWritableFile::Append(pieces, context);
    }
    absl::Status Sync(const IoContext& context) override {
      disk_.Pass(By(context, "sync"), path_, std::exchange(is_new_, false));
      return ForwardingWritableFile::Sync(context);
    }

   private:
    HoldingDisk& disk_;
    const std::string path_;
    bool is_new_ = true;
  };

  static std::string By(const IoContext& context,
                        const std::string& operation) {
    return context.priority == IoContext::Priority::kCompaction
               ? "compaction: " + operation
               : operation;
  }
  static std::string_view KindOf(const std::string& path, bool is_new) {
    if (path == "/db") return "directory";
    if (!path.starts_with("/db/")) return "outside";
    if (path.ends_with(".sst")) return is_new ? "new table" : "table";
    if (path.ends_with(".log")) return is_new ? "new wal" : "wal";
    return path.starts_with("/db/MANIFEST") ? "manifest" : "other";
  }
  void Pass(std::string_view operation, const std::string& path,
            bool is_new = false) {
    const std::string name =
        std::string(operation).append(" ").append(KindOf(path, is_new));
    MutexLock lock(mu_);
    names_.insert(name);
    if (name != wanted_ || std::exchange(is_held_, true)) return;
    changed_.SignalAll();
    while (!is_released_) changed_.Wait(mu_);
  }

  Mutex mu_;
  CondVar changed_;
  std::set<std::string> names_ ABSL_GUARDED_BY(mu_);
  std::string wanted_ ABSL_GUARDED_BY(mu_);
  bool is_held_ ABSL_GUARDED_BY(mu_) = false;
  bool is_released_ ABSL_GUARDED_BY(mu_) = false;
};

// Churn writes and reads so many bytes.
constexpr size_t kChurnBytes = size_t{1} << 20;

// Returns a memory budget whose block cache holds only half of those bytes.
std::shared_ptr<ResourceManager> SmallCache() {
  std::shared_ptr<ResourceManager> resources =
      *ResourceManager::Create(16 * kChurnBytes);
  EXPECT_OK(resources->SetBlockCacheCapacity(kChurnBytes / 2));
  EXPECT_OK(resources->SetMemtableLimit(16 * kChurnBytes));
  return resources;
}

// A database with two column families. Each has a table and a memtable.
struct Database {
  explicit Database(std::shared_ptr<ResourceManager> resources) {
    options.resources = std::move(resources);
    options.write_buffer_size = 2 * kChurnBytes;
    options.create_if_missing = true;
    options.file_system = disk;
    options.info_log = std::make_shared<NullLogger>();
    options.compression = {Compression::None()};
    options.max_background_jobs = 4;
    db = OpenDb(options);
    families = {db->DefaultColumnFamily(),
                *db->CreateColumnFamily(options, "other")};
    for (const ColumnFamily& family : families) {
      for (int i = 100; i < 200; ++i) {
        EXPECT_OK(
            db->Put({}, family, absl::StrCat("old", i), std::string(500, 'v')));
      }
      EXPECT_OK(db->Flush({}, family));
      EXPECT_OK(db->Get(family, "old199"));  // Opens the table.
    }
    for (const ColumnFamily& family : families) {
      EXPECT_OK(db->Put({}, family, "old150", "new"));
    }
    EXPECT_OK(db->WaitForIdle());
  }

  size_t CountTables() {
    size_t count = 0;
    const auto names = disk->ListDirectory("/db");
    for (const std::string& name : *names)
      count += name.ends_with(".sst") ? 1 : 0;
    return count;
  }

  const std::shared_ptr<HoldingDisk> disk = std::make_shared<HoldingDisk>();
  Options options;
  std::unique_ptr<DB> db;
  std::vector<ColumnFamily> families;
};

// What a call needs. Each includes those before it.
enum class Needs : uint8_t {
  kReads,
  kWriteQueue,
  kWalSync,
  kManifest,
  kFlushes,
  kCompactions
};

struct Call {
  std::string name;
  Needs needs;
  // `tag` makes its keys and paths unique.
  std::function<absl::Status(Database&, const ColumnFamily&,
                             const std::string& tag)>
      run;
};

absl::Status Transact(Database& in, const ColumnFamily& family,
                      const std::string& tag, bool optimistic) {
  using Concurrency = TransactionOptions::Concurrency;
  const auto transaction = in.db->BeginTransaction(
      {.concurrency =
           optimistic ? Concurrency::kOptimistic : Concurrency::kLocks});
  std::string value;
  LISSOM_RETURN_IF_ERROR(transaction->Get({}, family, "old120", &value));
  LISSOM_RETURN_IF_ERROR(transaction->Put(family, "key" + tag, value));
  return transaction->Commit();
}

// Fills a memtable and flushes it, which must free its memory. Then it reads
// more blocks than the cache holds, each of which must get into the cache.
absl::Status Churn(Database& in, const ColumnFamily& family,
                   const std::string& /*tag*/) {
  constexpr size_t kKeys = 256;
  const auto deadline = std::chrono::steady_clock::now() + kPatience / 2;
  const auto is_late = [&] {
    return std::chrono::steady_clock::now() > deadline;
  };
  const ResourceManager& resources = *in.options.resources;
  std::string value(kChurnBytes / kKeys, 'v');
  for (size_t i = 0; i < kKeys; ++i)
    LISSOM_RETURN_IF_ERROR(
        in.db->Put({}, family, absl::StrCat("churn", i), value));
  EXPECT_GT(resources.memtable_bytes(), kChurnBytes * 3 / 4);
  LISSOM_RETURN_IF_ERROR(in.db->Flush({}, family));
  while (resources.memtable_bytes() > kChurnBytes / 2) {
    if (is_late())
      return absl::InternalError("a flushed memtable stays in memory");
    PollAgain();
  }
  for (size_t i = 0; i < kKeys; ++i) {
    const std::string key = absl::StrCat("churn", i);
    // A full cache may admit a block only at its second miss.
    while (!in.db->Get({.read_tier = ReadTier::kCacheOnly}, family, key, &value)
                .ok()) {
      if (is_late())
        return absl::InternalError("the cache takes no new blocks");
      LISSOM_RETURN_IF_ERROR(in.db->Get({}, family, key, &value));
    }
  }
  EXPECT_GT(in.db->GetMetrics().block_cache_evictions, 0u);
  return absl::OkStatus();
}

const std::vector<Call>& Calls() {
  static const auto* const calls = new std::vector<Call>{
      {"Get", Needs::kReads,
       [](Database& in, const auto& family, const auto&) {
         std::string value;
         return in.db->Get({.fill_cache = false}, family, "old100", &value);
       }},
      {"MultiGet", Needs::kReads,
       [](Database& in, const auto& family, const auto&) {
         const std::array<std::string_view, 2> keys = {"old110", "old160"};
         std::array<PinnedValue, 2> values;
         std::array<absl::Status, 2> statuses;
         in.db->MultiGet({.fill_cache = false}, family, keys, values, statuses);
         return statuses[0].ok() ? statuses[1] : statuses[0];
       }},
      {"Scan", Needs::kReads,
       [](Database& in, const auto& family, const auto&) {
         const auto snapshot = in.db->GetSnapshot();
         const auto iterator = in.db->NewIterator(
             {.snapshot = snapshot.get(), .fill_cache = false}, family);
         for (iterator->Seek("old"); iterator->Valid();) iterator->Next();
         return iterator->status();
       }},
      {"Metrics", Needs::kReads,
       [](Database& in, const auto& family, const auto&) {
         return in.db->GetProperty(family, "lissom.stats").status();
       }},
      {"Put", Needs::kWriteQueue,
       [](Database& in, const auto& family, const auto& tag) {
         return in.db->Put({}, family, "key" + tag, "");
       }},
      {"OptimisticCommit", Needs::kWriteQueue,
       [](Database& in, const auto& family, const auto& tag) {
         return Transact(in, family, tag, /*optimistic=*/true);
       }},
      {"LockingCommit", Needs::kWriteQueue,
       [](Database& in, const auto& family, const auto& tag) {
         return Transact(in, family, tag, /*optimistic=*/false);
       }},
      {"SyncWal", Needs::kWalSync,
       [](Database& in, const auto&, const auto&) { return in.db->SyncWal(); }},
      {"SyncedPut", Needs::kWalSync,
       [](Database& in, const auto& family, const auto& tag) {
         return in.db->Put({.sync = true}, family, "key" + tag, "");
       }},
      {"CreateColumnFamily", Needs::kManifest,
       [](Database& in, const auto&, const auto& tag) {
         return in.db->CreateColumnFamily({}, tag).status();
       }},
      {"Flush", Needs::kFlushes,
       [](Database& in, const auto& family, const auto&) {
         return in.db->Flush({}, family);
       }},
      {"Checkpoint", Needs::kFlushes,
       [](Database& in, const auto&, const auto& tag) {
         return in.db->CreateCheckpoint({}, "/checkpoint" + tag).status();
       }},
      {"Backup", Needs::kFlushes,
       [](Database& in, const auto&, const auto& tag) -> absl::Status {
         LISSOM_ASSIGN_OR_RETURN(
             const auto backups,
             BackupEngine::Open({.file_system = in.disk}, "/backups" + tag));
         return backups->CreateBackup(*in.db).status();
       }},
      {"Ingestion", Needs::kFlushes,
       [](Database& in, const auto& family, const auto& tag) -> absl::Status {
         const std::pair<ColumnFamily, std::string> file(family, "/file" + tag);
         LISSOM_ASSIGN_OR_RETURN(
             const auto writer, SstFileWriter::Create(in.options, file.second));
         LISSOM_RETURN_IF_ERROR(writer->Put("zone" + tag, ""));
         LISSOM_RETURN_IF_ERROR(writer->Finish());
         return in.db->IngestExternalFiles({}, {&file, 1});
       }},
      {"CompactRange", Needs::kCompactions,
       [](Database& in, const auto& family, const auto&) {
         return in.db->CompactRange({}, family, std::nullopt, std::nullopt);
       }},
  };
  return *calls;
}

// May a call on the same database wait while `actor` is held in `operation`?
bool MayWait(const Call& actor, const std::string& operation, Needs needs) {
  const auto is = [&](std::string_view file) {
    return operation.ends_with(file);
  };
  // Reads hold nothing back, and neither do files outside the database.
  if (actor.needs == Needs::kReads || is("outside")) return false;
  if (actor.needs <= Needs::kWalSync && operation == "read table") return false;
  // Only one thread opens a table, and reads may need it, too.
  if (operation.ends_with("read new table")) return true;
  // These calls have a place in the order of the writes, from their first
  // record to the end of their edit. No write may be readable before it has
  // succeeded, so later writes also wait for a synced one.
  const bool leads =
      operation == "append wal" || actor.name == "SyncedPut" ||
      ((actor.name == "Ingestion" || actor.name == "CreateColumnFamily") &&
       (operation == "sync wal" || is("manifest") || is("other") ||
        is("directory")));
  if (leads) return needs >= Needs::kWriteQueue;
  // WALs are synced oldest first, by one thread at a time.
  if (operation == "sync wal") return needs >= Needs::kWalSync;
  if (!is("table") && !is("wal")) return needs >= Needs::kManifest;
  if (is("new wal")) return needs >= Needs::kManifest;  // An edit follows.
  if (operation.starts_with("compaction")) return needs >= Needs::kCompactions;
  // Flushes are installed in order. A copy must not get later column families.
  const bool is_copy = actor.name == "Checkpoint" || actor.name == "Backup";
  return needs >= (is_copy ? Needs::kManifest : Needs::kFlushes);
}

class Isolation : public testing::TestWithParam<size_t> {
 protected:
  const Call& actor() const { return Calls()[GetParam()]; }
  absl::Status Act(Database& in) {
    absl::Status status = actor().run(in, in.families[0], "actor");
    status.Update(in.db->WaitForIdle());
    in.disk->Release();
    return status;
  }
  // Returns whether the call has finished.
  bool Start(const Call& call, Database& in, size_t family, bool may_wait) {
    running_.push_back(std::async(std::launch::async, call.run, std::ref(in),
                                  in.families[family],
                                  absl::StrCat(running_.size())));
    return may_wait ||
           running_.back().wait_for(kPatience) == std::future_status::ready;
  }
  void RunCallsDuring(const std::string& operation);

  std::vector<std::future<absl::Status>> running_;
};

void Isolation::RunCallsDuring(const std::string& operation) {
  Database same(SmallCache());
  Database other(same.options.resources);
  std::vector<Call> calls = Calls();
  calls.push_back({"Churn", Needs::kFlushes, Churn});
  same.disk->Hold(operation);
  running_.push_back(std::async(std::launch::async, [&] { return Act(same); }));
  // Some operations depend on a race, and do not occur in each run.
  bool is_isolated = same.disk->AwaitHeld();
  const auto expect_finishes = [&](const Call& call, Database& in,
                                   size_t family, const char* where) {
    if (!is_isolated) return;  // The call that waits may hold others back.
    is_isolated = Start(call, in, family, /*may_wait=*/false);
    EXPECT_TRUE(is_isolated) << call.name << " on " << where << " waits for '"
                             << operation << "' of " << actor().name;
  };
  for (const Call& call : calls)
    expect_finishes(call, other, 0, "another database");
  if (is_isolated) {
    EXPECT_OK(other.db->WaitForIdle());
    EXPECT_EQ(other.CountTables(), other.db->GetLiveTables()->size())
        << "obsolete tables of another database stay during " << operation;
  }
  for (const Call& call : calls) {
    if (MayWait(actor(), operation, call.needs)) continue;
    expect_finishes(call, same, 1, "another column family");
    expect_finishes(call, same, 0, "the same column family");
  }
  for (const Call& call : Calls()) {
    if (MayWait(actor(), operation, call.needs))
      Start(call, same, 0, /*may_wait=*/true);
  }
  same.disk->Release();
  for (std::future<absl::Status>& result : std::exchange(running_, {}))
    EXPECT_OK(result.get()) << operation;
  EXPECT_OK(same.db->WaitForIdle());
  // A timer removes the tables that a Get was the last to use.
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (same.CountTables() != same.db->GetLiveTables()->size()) {
    ASSERT_LT(std::chrono::steady_clock::now(), deadline)
        << "obsolete tables stay after " << operation;
    PollAgain();
  }
}

TEST_P(Isolation, DelaysOnlyTheCallsThatNeedIt) {
  Database trial(SmallCache());
  trial.disk->Hold("nothing");
  ASSERT_OK(Act(trial));
  const std::set<std::string> operations = trial.disk->names();
  EXPECT_EQ(operations.empty(), actor().name == "Metrics");
  for (const std::string& operation : operations) RunCallsDuring(operation);
}

INSTANTIATE_TEST_SUITE_P(, Isolation, testing::Range<size_t>(0, Calls().size()),
                         [](const auto& test) {
                           return Calls()[test.param].name;
                         });

}  // namespace
}  // namespace lissom::isolation_test
