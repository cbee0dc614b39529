// Calls that become the leader of the writes, while background work does not
// advance. Either writes go on, or the metrics count a stall, which writes with
// no_slowdown or a timeout do not wait for.
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/executor.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/latch.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::leader_waits_test {
namespace {

constexpr WriteOptions kHasty = {.no_slowdown = true};
constexpr WriteOptions kUnlogged = {.disable_wal = true, .no_slowdown = true};
constexpr WriteOptions kBrief = {.timeout = absl::Milliseconds(1)};
constexpr WriteOptions kWithoutWaiting = {.no_slowdown = true,
                                          .timeout = absl::Nanoseconds(1)};

// Is set in the threads of calls that a test expects to wait.
thread_local std::atomic<bool>* has_waited = nullptr;

class WatchedPool final : public Executor {
 public:
  void Schedule(Priority priority, std::function<void()> task) override {
    pool_->Schedule(priority, std::move(task));
  }
  void Await(Wait& wait) override {
    if (has_waited != nullptr && !wait.Done()) has_waited->store(true);
    pool_->Await(wait);
  }

 private:
  const std::shared_ptr<Executor> pool_ = Executor::NewThreadPool(1);
};

class LeaderWaits : public testing::Test {
 protected:
  explicit LeaderWaits(bool is_strict = false) {
    Options options;
    options.strict_no_slowdown = is_strict;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = std::make_shared<WatchedPool>();
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{64} << 10;
    options.max_write_buffer_number = 4;
    db_ = *DB::Open(options, "/db");
  }
  ~LeaderWaits() override { Release(); }

  // Starts a flush, which stays in the sync of a file of this kind until
  // Release.
  void HoldFlush(IoContext::Kind kind, const WriteOptions& options = {}) {
    ASSERT_OK(db_->Put(options, "early", ""));
    Hold(kind);
    ASSERT_OK(db_->Flush({.wait = false}));
    held_.wait();
  }
  void Hold(IoContext::Kind kind, FileOp op = FileOp::kSync) {
    files_->Arm(
        {.op = op,
         .kind = kind,
         .sticky = true,
         .effect = Fault::Effect::kShortRead,  // The call goes well.
         .on_hit = [this,
                    test = std::this_thread::get_id()](const std::string&) {
           if (std::this_thread::get_id() == test || holds_.exchange(true))
             return;
           held_.count_down();
           released_.wait();
         }});
  }
  // Runs `call` in another thread, and returns when it waits.
  void Begin(std::function<absl::Status()> call,
             absl::StatusCode expected = absl::StatusCode::kOk) {
    waits_.store(false);
    calls_.emplace_back([this, expected, call = std::move(call)] {
      has_waited = &waits_;
      const absl::Status status = call();
      EXPECT_EQ(status.code(), expected) << status;
      if (status.code() != expected) waits_.store(true);
    });
    while (!waits_.load()) std::this_thread::yield();
  }
  void Release() {
    if (!std::exchange(is_released_, true)) released_.count_down();
    calls_.clear();
  }
  // Requires: the leader stalls.
  void ExpectStall(StallCause cause) {
    const uint64_t before = db_->GetMetrics().stall(cause).count;
    const absl::Status refused = db_->Put(kHasty, "refused", "");
    EXPECT_TRUE(IsUnavailable(refused));
    EXPECT_NE(refused.ToString().find(StallCauseName(cause)), std::string::npos)
        << refused;
    EXPECT_TRUE(IsDeadlineExceeded(db_->Put(kBrief, "refused", "")));
    Release();
    EXPECT_GT(db_->GetMetrics().stall(cause).count, before);
    EXPECT_TRUE(IsNotFound(db_->Get("refused").status()));
  }
  uint64_t Stalls() const {
    uint64_t count = 0;
    for (const StallMetrics& stall : db_->GetMetrics().stalls) {
      count += stall.count;
    }
    return count;
  }

  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>());
  std::atomic<bool> holds_{false};
  Latch held_{1};
  Latch released_{1};
  bool is_released_ = false;
  std::atomic<bool> waits_{false};
  std::unique_ptr<DB> db_;
  std::vector<std::jthread> calls_;
};

TEST_F(LeaderWaits, FamiliesWaitForACheckpointWhileWritesGoOn) {
  const ColumnFamily old = *db_->CreateColumnFamily({}, "old");
  ASSERT_OK(db_->Put({}, old, "key", "kept"));
  Hold(IoContext::Kind::kTable);
  calls_.emplace_back([&] { EXPECT_OK(db_->CreateCheckpoint({}, "/copy")); });
  held_.wait();
  ASSERT_OK(db_->Put({}, "later", ""));  // The checkpoint has led.
  Begin([&] { return db_->CreateColumnFamily({}, "new").status(); });
  Begin([&] { return db_->DropColumnFamily(old); });
  EXPECT_OK(db_->Put(kHasty, "later", ""));
  Release();
  EXPECT_EQ(Stalls(), 0u);
  Options options;
  options.file_system = files_;
  const auto copy = *DB::OpenReadOnly(options, "/copy");
  ASSERT_EQ(copy->ColumnFamilyNames(),
            (std::vector<std::string>{"default", "old"}));
  EXPECT_EQ(copy->Get(*copy->GetColumnFamily("old"), "key").value_or("?"),
            "kept");
  EXPECT_TRUE(IsNotFound(copy->Get("later").status()));
}

TEST_F(LeaderWaits, AFamilyWaitsForTheManifestWhileWritesGoOn) {
  HoldFlush(IoContext::Kind::kManifest);
  Begin([&] { return db_->CreateColumnFamily({}, "new").status(); });
  EXPECT_OK(db_->Put(kHasty, "key", ""));
}

TEST_F(LeaderWaits, WritesContinueWhileAFlushWaitsForRoom) {
  HoldFlush(IoContext::Kind::kTable);
  for (int sealed = 1; sealed < 3; ++sealed) {
    ASSERT_OK(db_->Put({}, "key", ""));
    ASSERT_OK(db_->Flush({.wait = false}));
  }
  ASSERT_OK(db_->Put({}, "key", ""));
  Begin([&] { return db_->Flush(); });
  EXPECT_OK(db_->Put(kHasty, "later", ""));
  EXPECT_OK(db_->Put(kBrief, "later", ""));
  Release();
  EXPECT_EQ(Stalls(), 0u);
}

TEST_F(LeaderWaits, ASealThatWaitsForTheManifestStalls) {
  HoldFlush(IoContext::Kind::kManifest);
  ASSERT_OK(db_->Put({}, "full", std::string(70 << 10, 'v')));
  // These lead, and would seal the memtable.
  EXPECT_TRUE(IsUnavailable(db_->Put(kHasty, "refused", "")));
  EXPECT_TRUE(IsDeadlineExceeded(db_->Put(kBrief, "refused", "")));
  Begin([&] { return db_->Flush(); });
  ExpectStall(StallCause::kManifest);
}

TEST_F(LeaderWaits, ANewFeatureThatWaitsForTheManifestStalls) {
  HoldFlush(IoContext::Kind::kManifest);
  EXPECT_TRUE(IsUnavailable(db_->DeleteRange(kHasty, "a", "b")));
  EXPECT_TRUE(IsDeadlineExceeded(db_->DeleteRange(kBrief, "a", "b")));
  Begin([&] { return db_->DeleteRange({}, "a", "b"); });
  ExpectStall(StallCause::kManifest);
}

// The leader has found the manifest free, and creates the log that it will name
// there. So it must get the manifest first.
TEST_F(LeaderWaits, OthersWaitForTheManifestWhileASealCreatesItsLog) {
  ASSERT_OK(db_->Put({}, "full", std::string(70 << 10, 'v')));
  Hold(IoContext::Kind::kWal);
  calls_.emplace_back([&] { EXPECT_OK(db_->Put({}, "key", "")); });
  held_.wait();
  Begin([&] { return db_->VerifyChecksums(); });
}

TEST_F(LeaderWaits, ACheckpointCreatesItsLogWhileWritesGoOn) {
  ASSERT_OK(db_->Put({}, "key", ""));
  Hold(IoContext::Kind::kWal);
  calls_.emplace_back([&] { EXPECT_OK(db_->CreateCheckpoint({}, "/copy")); });
  held_.wait();
  EXPECT_OK(db_->Put(kBrief, "key", ""));
}

TEST_F(LeaderWaits, AConflictDuringTheEditLeavesTheLogReusable) {
  const auto transaction = db_->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic});
  ASSERT_OK(transaction->Put("conflict", ""));
  HoldFlush(IoContext::Kind::kManifest, kUnlogged);
  // Only the check in the write queue can find this write.
  SyncPoints::Set("Transaction:Checked",
                  [&] { EXPECT_OK(db_->Put(kUnlogged, "conflict", "")); });
  EXPECT_TRUE(IsAborted(transaction->Commit()));
  SyncPoints::ClearAll();
  Release();
  ASSERT_OK(db_->Put(kUnlogged, "later", ""));
  ASSERT_OK(db_->Flush());
  Options options;
  options.file_system = files_;
  const auto reader = DB::OpenReadOnly(options, "/db");
  ASSERT_OK(reader);
  EXPECT_OK((*reader)->Get("later"));
}

TEST_F(LeaderWaits, TheFirstRecordOfAReusedLogDoesNotWaitForTheFlush) {
  HoldFlush(IoContext::Kind::kManifest, kUnlogged);
  EXPECT_OK(db_->Put(kWithoutWaiting, "logged", ""));
  EXPECT_OK(db_->Put({.sync = true}, "synced", ""));
  EXPECT_EQ(Stalls(), 0u);
}

TEST_F(LeaderWaits, TheEndOfAReusedLogStallsLikeThatOfAnyOther) {
  const std::string full(70 << 10, 'v');
  ASSERT_OK(db_->Put(kUnlogged, "full", full));
  ASSERT_OK(db_->Put(kUnlogged, "seals", ""));
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(db_->Put({}, "full", full.substr(30 << 10)));
  ASSERT_OK(db_->Put({}, "full", full.substr(30 << 10)));
  Hold(IoContext::Kind::kManifest, FileOp::kRead);
  calls_.emplace_back([&] { db_->VerifyChecksums().IgnoreError(); });
  held_.wait();
  Begin([&] { return db_->Put({}, "seals", ""); });
  ExpectStall(StallCause::kManifest);
}

class StrictProgram : public LeaderWaits {
 protected:
  StrictProgram() : LeaderWaits(/*is_strict=*/true) {}
};

TEST_F(StrictProgram, LogsDuringAFlushOfUnloggedWrites) {
  HoldFlush(IoContext::Kind::kManifest, kUnlogged);
  files_->ResetCounters();
  EXPECT_OK(db_->Put(kWithoutWaiting, "logged", ""));
  EXPECT_EQ(files_->count(FileOp::kSync), 0u);
}

TEST_F(StrictProgram, TheFirstRecordOfAReusedLogJoinsAGroupWithoutASync) {
  HoldFlush(IoContext::Kind::kTable, kUnlogged);
  files_->ResetCounters();
  bool is_first = true;
  SyncPoints::Set("WritePath:Logged", [&] {
    if (!std::exchange(is_first, false)) return;
    Begin([&] { return db_->Put(kUnlogged, "leads", ""); });
    Begin([&] { return db_->Put(kHasty, "logged", ""); });
  });
  EXPECT_OK(db_->Put(kUnlogged, "first", ""));
  calls_.clear();
  SyncPoints::ClearAll();
  EXPECT_EQ(files_->count(FileOp::kSync, IoContext::Kind::kWal), 0u);
}

TEST_F(StrictProgram, NoWriteWaitsForTheEditOfAFlushThatReusesItsLog) {
  HoldFlush(IoContext::Kind::kManifest, kUnlogged);
  EXPECT_OK(db_->Put(kUnlogged, "full", std::string(70 << 10, 'v')));
  EXPECT_OK(db_->Put(kUnlogged, "seals", ""));
  EXPECT_OK(db_->Put(kHasty, "logged", ""));
  EXPECT_EQ(Stalls(), 0u);
}

TEST_F(LeaderWaits, AnIngestionWaitsForTheManifestWhileWritesGoOn) {
  Options options;
  options.file_system = files_;
  const std::vector<std::string> paths = {"/file"};
  const auto file = *SstFileWriter::Create(options, paths[0]);
  ASSERT_OK(file->Put("ingested", ""));
  ASSERT_OK(file->Finish());
  HoldFlush(IoContext::Kind::kManifest);
  Begin([&] { return db_->IngestExternalFiles({}, paths); });
  EXPECT_OK(db_->Put(kHasty, "key", ""));
  Release();
  EXPECT_EQ(Stalls(), 0u);
}

TEST_F(LeaderWaits, TheSealOfAnIngestionDoesNotStallForTheManifest) {
  Options options;
  options.file_system = files_;
  const std::vector<std::string> paths = {"/file"};
  const auto file = *SstFileWriter::Create(options, paths[0]);
  ASSERT_OK(file->Put("key", "ingested"));
  ASSERT_OK(file->Finish());
  ASSERT_OK(db_->Put({}, "key", ""));
  ASSERT_OK(db_->Flush());  // It uses the log that Open may have prepared.
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(db_->Put({}, "key", "in the way"));
  const uint64_t before = Stalls();
  // Another thread takes the manifest at the last moment.
  std::jthread verifier;
  SyncPoints::Set("Ingester:BeforeSeal", [&] {
    if (verifier.joinable()) return;
    Hold(IoContext::Kind::kManifest, FileOp::kRead);
    verifier = std::jthread([&] { db_->VerifyChecksums().IgnoreError(); });
    held_.wait();
  });
  Begin([&] { return db_->IngestExternalFiles({}, paths); });
  Release();
  SyncPoints::ClearAll();
  EXPECT_TRUE(verifier.joinable());
  EXPECT_EQ(Stalls(), before);
}

TEST_F(LeaderWaits, AResumeStalls) {
  HoldFlush(IoContext::Kind::kTable);
  files_->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
  ASSERT_EQ(db_->Put({}, "lost", "").code(), absl::StatusCode::kInternal);
  Begin([&] { return db_->Resume(); });
  ExpectStall(StallCause::kResume);
  EXPECT_OK(db_->Put(kHasty, "key", ""));
}

}  // namespace
}  // namespace lissom::leader_waits_test
