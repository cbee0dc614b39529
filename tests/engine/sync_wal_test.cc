// SyncWal lets writes continue, and is no less safe for it. After any sync,
// corruption of the synced writes is an error.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom::sync_wal_test {
namespace {

// Lets a test act in the middle of the next sync of a WAL.
class WatchedDisk final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                            ForwardingFileSystem::Create(path, context));
    if (context.kind != IoContext::Kind::kWal) return file;
    return std::make_unique<File>(std::move(file), *this);
  }

  // It runs after the bytes have become durable, so that the sync covers none
  // of the writes that it makes. Its result is the result of the sync.
  std::function<absl::Status()> during_sync;
  bool allows_appends = true;
  int write_backs = 0;

 private:
  class File final : public ForwardingWritableFile {
   public:
    File(std::unique_ptr<WritableFile> base, WatchedDisk& disk)
        : ForwardingWritableFile(std::move(base)), disk_(disk) {}
    absl::Status Sync(const IoContext& context) override {
      LISSOM_RETURN_IF_ERROR(ForwardingWritableFile::Sync(context));
      const auto during = std::exchange(disk_.during_sync, nullptr);
      return during == nullptr ? absl::OkStatus() : during();
    }
    bool MayAppendDuringSync() const override { return disk_.allows_appends; }
    void StartWriteBack() override { ++disk_.write_backs; }

   private:
    WatchedDisk& disk_;
  };
};

class SyncWal : public testing::Test {
 protected:
  SyncWal() {
    options_.create_if_missing = true;
    options_.file_system = disk_;
    options_.executor = std::make_shared<SimulatedExecutor>(seed_);
    options_.info_log = std::make_shared<NullLogger>();
  }

  // Writes the next of the keys 0, 1, 2 and so on. It fails instead of waiting
  // in the queue.
  absl::Status PutNext() {
    return db_->Put({.timeout = absl::ZeroDuration()}, absl::StrCat(keys_++),
                    std::string(3000, 'v'));
  }
  // Returns how many keys the image has. They must be the first ones.
  int KeysIn(std::shared_ptr<FileSystem> image) {
    Options options = options_;
    options.file_system = std::move(image);
    const std::unique_ptr<DB> db = OpenDb(options);
    int found = 0;
    for (int key = 0; key < keys_; ++key) {
      if (!db->Get(absl::StrCat(key)).ok()) continue;
      EXPECT_EQ(key, found++) << "an earlier write is missing";
    }
    return found;
  }
  int DurableKeys() {
    return KeysIn(memory_->CrashImageNow(CrashPolicy::SyncedOnly()));
  }
  // Checks what power loss at this moment may leave.
  void ExpectAtLeast(int keys) {
    EXPECT_GE(DurableKeys(), keys);
    for (uint64_t i = 0; i < 8; ++i) {
      EXPECT_GE(KeysIn(memory_->CrashImageNow(CrashPolicy::Torn(seed_ + i))),
                keys);
    }
  }
  // Returns options for what kill -9 leaves now, after `spoil` has changed the
  // WAL that has the first key.
  Options KilledAndSpoilt(const std::function<void(std::string&)>& spoil) {
    const std::shared_ptr<MemoryFileSystem> image = memory_->Clone();
    for (const std::string& path : image->Files()) {
      std::string bytes = *image->GetBytes(path);
      if (!path.ends_with(".log") || bytes.find("vvv") > 512) continue;
      spoil(bytes);
      EXPECT_OK(image->SetBytes(path, bytes));
    }
    Options options = options_;
    options.file_system = image;
    return options;
  }
  // Power loss can do this too, but only to writes that were not synced.
  static void ZeroASector(std::string& wal) { wal.replace(512, 512, 512, 0); }
  static void ExpectCorrupt(const Options& options) {
    for (const absl::Status& status :
         {DB::OpenReadOnly(options, "/db").status(),
          DB::Open(options, "/db").status()}) {
      EXPECT_TRUE(absl::IsDataLoss(status)) << status;
      EXPECT_THAT(std::string(status.message()),
                  testing::HasSubstr("lissom repair"));
    }
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  const std::shared_ptr<WatchedDisk> disk_ =
      std::make_shared<WatchedDisk>(files_);
  const uint64_t seed_ = TestSeed();
  Options options_;
  std::unique_ptr<DB> db_;
  int keys_ = 0;
};

// A record after the sync must not claim that those during it are durable:
// their loss would then look like corruption.
TEST_F(SyncWal, WritesContinueAndCountAsUnsynced) {
  db_ = OpenDb(options_);
  ASSERT_OK(PutNext());
  disk_->during_sync = [this] {
    for (int i = 0; i < 5; ++i) EXPECT_OK(PutNext());
    return absl::OkStatus();
  };
  ASSERT_OK(db_->SyncWal());
  ASSERT_OK(PutNext());
  EXPECT_EQ(DurableKeys(), 1);
  ExpectAtLeast(1);
  ASSERT_OK(db_->SyncWal());
  EXPECT_EQ(DurableKeys(), 7);
}

TEST_F(SyncWal, TheWalMayBeSwitchedAndRemovedDuringItsSync) {
  db_ = OpenDb(options_);
  for (const bool waits : {false, true}) {
    ASSERT_OK(PutNext());
    const int synced = keys_;
    disk_->during_sync = [&] {
      EXPECT_OK(PutNext());
      EXPECT_OK(db_->Flush({.wait = waits}));
      ExpectAtLeast(synced);
      EXPECT_OK(PutNext());
      ExpectAtLeast(synced);
      return absl::OkStatus();
    };
    ASSERT_OK(db_->SyncWal());
    ASSERT_OK(PutNext());
    ExpectAtLeast(synced);
    ASSERT_OK(db_->SyncWal());
    EXPECT_EQ(DurableKeys(), keys_);
    ASSERT_OK(db_->WaitForIdle());
  }
}

TEST_F(SyncWal, AFailureStopsLaterWritesAndResumeKeepsThoseDuringIt) {
  db_ = OpenDb(options_);
  ASSERT_OK(PutNext());
  disk_->during_sync = [this] {
    EXPECT_OK(PutNext());
    return absl::InternalError("the sync has failed");
  };
  EXPECT_EQ(db_->SyncWal().code(), absl::StatusCode::kInternal);
  files_->ResetCounters();
  EXPECT_EQ(db_->Put({}, "later", "").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(db_->SyncWal().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(files_->count(FileOp::kSync, IoContext::Kind::kWal), 0u);
  ASSERT_OK(db_->Resume());
  EXPECT_EQ(DurableKeys(), 2);
  ASSERT_OK(PutNext());
  ASSERT_OK(db_->SyncWal());
  EXPECT_EQ(DurableKeys(), 3);
}

TEST_F(SyncWal, AFileThatDoesNotAllowItGetsNoAppendDuringASync) {
  disk_->allows_appends = false;
  db_ = OpenDb(options_);
  ASSERT_OK(PutNext());
  absl::Status during;
  disk_->during_sync = [&] {
    during = PutNext();
    return absl::OkStatus();
  };
  ASSERT_OK(db_->SyncWal());
  EXPECT_EQ(during.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(DurableKeys(), 1);
}

TEST_F(SyncWal, ALostSectorIsCorruptionAsSoonAsItWasSynced) {
  for (const bool allows_appends : {true, false}) {
    for (const bool by_write : {true, false}) {
      disk_->allows_appends = allows_appends;
      db_.reset();
      db_ = OpenDb(options_);
      ASSERT_OK(PutNext());
      EXPECT_OK(DB::Open(KilledAndSpoilt(ZeroASector), "/db"));
      files_->ResetCounters();
      ASSERT_OK(by_write ? db_->Put({.sync = true}, "last", "")
                         : db_->SyncWal());
      ExpectCorrupt(KilledAndSpoilt(ZeroASector));
      ASSERT_OK(db_->SyncWal());
      EXPECT_EQ(files_->count(FileOp::kSync, IoContext::Kind::kWal), 1u);
    }
  }
}

#ifdef LISSOM_CHECKS
TEST_F(SyncWal, AWriteThatIsUnderWayLeavesTheMarkWhenItEnds) {
  db_ = OpenDb(options_);
  SyncPoints::Set("WritePath:Logged", [&] { EXPECT_OK(db_->SyncWal()); });
  EXPECT_OK(PutNext());
  SyncPoints::ClearAll();
  ExpectCorrupt(KilledAndSpoilt(ZeroASector));
}
#endif

TEST_F(SyncWal, AFlippedBitIsCorruptionAndARepairSavesTheOtherWrites) {
  db_ = OpenDb(options_);
  for (int i = 0; i < 10; ++i) ASSERT_OK(PutNext());
  for (const bool is_synced : {false, true}) {
    if (is_synced) {
      ASSERT_OK(db_->SyncWal());
    }
    const Options options =
        KilledAndSpoilt([](std::string& wal) { wal[600] ^= 1; });
    ExpectCorrupt(options);
    const absl::StatusOr<RepairReport> report = DB::Repair(options, "/db");
    ASSERT_OK(report);
    EXPECT_FALSE(report->hurt.empty());
    const std::unique_ptr<DB> db = OpenDb(options);
    for (int key = 1; key < keys_; ++key) EXPECT_OK(db->Get(absl::StrCat(key)));
  }
}

TEST_F(SyncWal, AWriteSucceedsEvenIfItsMarkFails) {
  db_ = OpenDb(options_);
  files_->Arm(
      {.op = FileOp::kAppend, .kind = IoContext::Kind::kWal, .skip = 1});
  ASSERT_OK(db_->Put({.sync = true}, absl::StrCat(keys_++), "v"));
  EXPECT_OK(db_->Get("0"));
  ExpectAtLeast(1);
  EXPECT_EQ(db_->Put({}, "later", "").code(),
            absl::StatusCode::kFailedPrecondition);
  ASSERT_OK(db_->Resume());
  ASSERT_OK(PutNext());
  ASSERT_OK(db_->SyncWal());
  EXPECT_EQ(DurableKeys(), 2);
}

TEST_F(SyncWal, AReadOnlyOpenAppliesTheRecoveryModeUnlessAWriterRuns) {
  db_ = OpenDb(options_);
  ASSERT_OK(PutNext());
  Options options = KilledAndSpoilt([](std::string& wal) { wal.resize(600); });
  EXPECT_OK(DB::OpenReadOnly(options, "/db"));
  options.wal_recovery_mode = WalRecoveryMode::kAbsolute;
  ExpectCorrupt(options);
  const auto writer = options.file_system->LockFile("/db/LOCK");
  EXPECT_OK(DB::OpenReadOnly(options, "/db"));
}

TEST_F(SyncWal, CloseWaitsForIt) {
  options_.executor = nullptr;
  db_ = OpenDb(options_);
  ASSERT_OK(PutNext());
  std::thread closer;
  std::atomic<bool> is_closed = false;
  disk_->during_sync = [&] {
    EXPECT_OK(PutNext());
    closer = std::thread([&] {
      EXPECT_OK(db_->Close());
      is_closed = true;
    });
    while (db_->SetOptions({}).ok()) std::this_thread::yield();
    EXPECT_FALSE(is_closed);
    return absl::OkStatus();
  };
  EXPECT_OK(db_->SyncWal());
  closer.join();
  EXPECT_EQ(DurableKeys(), 2);
}

TEST_F(SyncWal, WalBytesPerSyncStartsTheWriteBackEarly) {
  for (const uint64_t bytes : {0, 30'000}) {
    options_.wal_bytes_per_sync = bytes;
    db_.reset();
    db_ = OpenDb(options_);
    for (int wal = 0; wal < 2; ++wal) {
      disk_->write_backs = 0;
      for (int i = 0; i < 105; ++i) ASSERT_OK(PutNext());
      EXPECT_EQ(disk_->write_backs, bytes == 0 ? 0 : 10);
      ASSERT_OK(db_->Flush());
    }
  }
}

}  // namespace
}  // namespace lissom::sync_wal_test
