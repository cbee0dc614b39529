// The log of the next memtable is made in the background, so that no writer
// waits for its syncs; and by the writer, where that has not come to be.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/latch.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::next_log_test {
namespace {

constexpr IoContext::Kind kWal = IoContext::Kind::kWal;
constexpr WriteOptions kHasty = {.no_slowdown = true};

class NextLog : public testing::Test {
 protected:
  NextLog() { Open(WalRecoveryMode::kPointInTime); }

  void Open(WalRecoveryMode mode) { Open(mode, executor_, nullptr); }
  void Open(WalRecoveryMode mode, std::shared_ptr<Executor> executor,
            std::shared_ptr<Clock> clock) {
    db_.reset();
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = std::move(executor);
    options.clock = std::move(clock);
    options.write_buffer_size = size_t{64} << 10;
    options.max_write_buffer_number = 20;
    options.wal_recovery_mode = mode;
    options.strict_no_slowdown = is_strict_;
    options.level0_file_num_compaction_trigger = 100;  // No other job.
    options.level0_slowdown_writes_trigger = 200;
    options.level0_stop_writes_trigger = 300;
    auto opened = DB::Open(options, "/db");
    ASSERT_OK(opened);
    db_ = *std::move(opened);
  }

  void OpenStrict() {
    is_strict_ = true;
    Open(WalRecoveryMode::kPointInTime);
  }

  // Nothing of the background runs meanwhile.
  void WriteUntilSealed() {
    const auto sealed = [this] {
      return *db_->GetIntProperty("lissom.num-immutable-mem-table");
    };
    for (const uint64_t before = sealed(); sealed() == before; ++written_) {
      ASSERT_OK(db_->Put({}, Key(written_), std::string(100, 'v')));
    }
  }
  absl::Status WriteUntilRefused(const ColumnFamily& family) {
    absl::Status status;
    for (uint64_t i = 0; i < 100'000 && status.ok(); ++i) {
      status = db_->Put(kHasty, family, Key(i), std::string(100, 'v'));
    }
    return status;
  }
  void RunBackground() {
    while (executor_->RunOne()) {
    }
  }
  void ExpectAllThere() {
    for (uint64_t i = 0; i < written_; ++i) {
      ASSERT_OK(db_->Get(Key(i))) << i;
    }
  }
  uint64_t Syncs() const {
    return files_->count(FileOp::kSync) + files_->count(FileOp::kSyncDirectory);
  }
  static std::string Key(uint64_t i) { return absl::StrFormat("key%06d", i); }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed());
  std::unique_ptr<DB> db_;
  uint64_t written_ = 0;
  bool is_strict_ = false;
};

TEST_F(NextLog, NoWriterSyncsAnythingForIt) {
  WriteUntilSealed();  // The first one pays.
  for (int round = 0; round < 5; ++round) {
    RunBackground();
    files_->ResetCounters();
    WriteUntilSealed();
    EXPECT_EQ(Syncs(), 0u);
    EXPECT_EQ(files_->count(FileOp::kCreate), 0u);
  }
  ExpectAllThere();
}

TEST_F(NextLog, AWriterThatIsFasterMakesItsOwn) {
  for (int round = 0; round < 5; ++round) {
    files_->ResetCounters();
    WriteUntilSealed();
    EXPECT_EQ(files_->count(FileOp::kCreate, kWal), 1u);
  }
  files_->ResetCounters();
  RunBackground();
  EXPECT_EQ(files_->count(FileOp::kCreate, kWal), 1u) << "but one is wanted";
  ExpectAllThere();
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

TEST_F(NextLog, AWriterWithNoSlowdownMakesItsOwnIfNoTaskRuns) {
  while (db_->GetMetrics().memtables < 6) {
    ASSERT_OK(db_->Put(kHasty, Key(written_++), std::string(100, 'v')));
  }
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

TEST_F(NextLog, StrictWritersNeverMakeIt) {
  OpenStrict();
  int refusals = 0;
  for (int i = 0; i < 5000; ++i) {
    if (i % 50 == 0) RunBackground();
    if (i == 2500) {
      ASSERT_OK(db_->Flush());  // It prepares no further log.
    }
    files_->ResetCounters();
    const absl::Status status =
        db_->Put(kHasty, Key(written_), std::string(100, 'v'));
    ASSERT_EQ(Syncs(), 0u) << i;
    ASSERT_EQ(files_->count(FileOp::kCreate, kWal), 0u) << i;
    if (absl::IsUnavailable(status)) {
      ++refusals;
      RunBackground();
    } else {
      ASSERT_OK(status) << i;
      ++written_;
    }
  }
  EXPECT_GE(refusals, 1);
  EXPECT_LE(refusals, 2) << "only after Open and after Flush";
  EXPECT_GT(db_->GetMetrics().tables, 5u);
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

TEST_F(NextLog, AStrictWriterThatIsRefusedMayRepeatTheWriteAndWait) {
  OpenStrict();
  const ColumnFamily other = *db_->CreateColumnFamily({}, "other");
  for (const ColumnFamily& family : {db_->DefaultColumnFamily(), other}) {
    ASSERT_OK(db_->Put({}, family, "first", ""));  // It may name a feature.
    files_->ResetCounters();
    EXPECT_TRUE(absl::IsUnavailable(WriteUntilRefused(family)));
    EXPECT_EQ(Syncs(), 0u);
    EXPECT_OK(db_->Put({}, family, "next", ""));
    EXPECT_LT(db_->GetMetrics(family)->active_memtable_bytes, 32u << 10);
  }
}

TEST_F(NextLog, AStrictWriterDoesNotSyncTheManifestForANewFeature) {
  OpenStrict();
  files_->ResetCounters();
  EXPECT_TRUE(absl::IsUnavailable(db_->DeleteRange(kHasty, "a", "b")));
  EXPECT_EQ(Syncs(), 0u);
  EXPECT_OK(db_->Put(kHasty, "plain", ""));
  ASSERT_OK(db_->DeleteRange({}, "a", "b"));
  EXPECT_OK(db_->DeleteRange(kHasty, "c", "d"));
}

TEST_F(NextLog, AStrictWriterDoesNotSyncAfterTheClockHasGoneBack) {
  const auto clock =
      std::make_shared<ManualClock>(absl::FromUnixSeconds(1'800'000'000));
  is_strict_ = true;
  Open(WalRecoveryMode::kPointInTime, executor_, clock);
  const auto put = [&](const WriteOptions& options) {
    return db_->PutWithExpiry(options, "key", "",
                              clock->Now() + absl::Minutes(1));
  };
  ASSERT_OK(put({}));
  clock->Advance(absl::Minutes(2));
  ASSERT_TRUE(absl::IsNotFound(db_->Get("key").status()));
  clock->SetNow(clock->Now() - absl::Minutes(5));

  files_->ResetCounters();
  EXPECT_TRUE(absl::IsUnavailable(put(kHasty)));
  EXPECT_EQ(Syncs(), 0u);
  ASSERT_OK(put({}));
  EXPECT_OK(put(kHasty));
}

// Its header must not promise the unsynced writes of the log before it.
TEST_F(NextLog, OneThatWasMadeOnRequestSurvivesAPowerCut) {
  OpenStrict();
  ASSERT_OK(db_->Put({.sync = true}, "synced", ""));
  WriteUntilRefused(db_->DefaultColumnFamily()).IgnoreError();
  RunBackground();
  Options options;
  options.file_system = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  options.wal_recovery_mode = WalRecoveryMode::kAbsolute;
  const auto opened = DB::Open(options, "/db");
  ASSERT_OK(opened);
  EXPECT_OK((*opened)->Get("synced"));
}

// Otherwise they would get kUnavailable for ever, and Resume would not run.
TEST_F(NextLog, StrictWritersLearnThatThereIsNoRoomForIt) {
  OpenStrict();
  files_->Arm({.op = FileOp::kCreate,
               .kind = kWal,
               .sticky = true,
               .error_number = ENOSPC});
  WriteUntilRefused(db_->DefaultColumnFamily()).IgnoreError();
  RunBackground();
  EXPECT_TRUE(absl::IsFailedPrecondition(db_->Put(kHasty, "refused", "")));
  files_->DisarmAll();
  ASSERT_OK(db_->Resume());
  EXPECT_OK(db_->Put(kHasty, "resumed", ""));
}

TEST_F(NextLog, StrictWritersAskAgainIfTheExecutorRefusesTheTask) {
  is_strict_ = true;
  const auto hooked = std::make_shared<HookedExecutor>(executor_);
  Open(WalRecoveryMode::kPointInTime, hooked, nullptr);
  hooked->set_refuses(true);
  EXPECT_TRUE(
      absl::IsUnavailable(WriteUntilRefused(db_->DefaultColumnFamily())));
  hooked->set_refuses(false);
  EXPECT_TRUE(absl::IsUnavailable(db_->Put(kHasty, "refused", "")));
  RunBackground();
  EXPECT_OK(db_->Put(kHasty, "accepted", ""));
}

TEST_F(NextLog, AWriterMakesItIfTheExecutorRefusesTheTask) {
  const auto hooked = std::make_shared<HookedExecutor>(executor_);
  Open(WalRecoveryMode::kPointInTime, hooked, nullptr);
  hooked->RefuseNext();
  WriteUntilSealed();
  RunBackground();
  files_->ResetCounters();
  WriteUntilSealed();
  EXPECT_EQ(files_->count(FileOp::kCreate, kWal), 1u);
  ExpectAllThere();
}

TEST_F(NextLog, AFailureOfTheDiskIsLatchedAsAWritersWouldBe) {
  const struct {
    FileOp op;
    IoContext::Kind kind;
    int error_number = EIO;
  } rows[] = {// Not even without room: see LogSet::CreateNext.
              {FileOp::kSyncDirectory, IoContext::Kind::kDirectory, ENOSPC},
              {FileOp::kCreate, kWal},
              {FileOp::kAppend, kWal},
              {FileOp::kSync, kWal},
              {FileOp::kSyncDirectory, IoContext::Kind::kDirectory},
              {FileOp::kSync, IoContext::Kind::kManifest}};
  for (const auto& row : rows) {
    SCOPED_TRACE(ToString(row.op));
    WriteUntilSealed();
    const uint64_t fault = files_->Arm(
        {.op = row.op, .kind = row.kind, .error_number = row.error_number});
    RunBackground();
    EXPECT_EQ(files_->hits(fault), 1u);
    EXPECT_EQ(db_->Put({}, "refused", "value").code(),
              absl::StatusCode::kFailedPrecondition);
    ASSERT_OK(db_->Resume());
  }
  ExpectAllThere();
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

// The job that makes the log fails on another thread while a writer waits for
// it, and the executor gives the writer's thread the task that resumes writes.
// That task must not queue behind the writer.
TEST_F(NextLog, AWriterThatWaitsForItMayRunTheTaskThatResumes) {
  const auto clock = std::make_shared<ManualClock>();
  const auto simulated = std::make_shared<SimulatedExecutor>(TestSeed(), clock);
  const auto hooked = std::make_shared<HookedExecutor>(simulated);
  const auto run_all = [&] {
    while (simulated->RunOne()) {
    }
  };
  Open(WalRecoveryMode::kPointInTime, hooked, clock);
  run_all();
  WriteUntilSealed();

  Latch begun(1), go_on(1);
  const uint64_t fault = files_->Arm({.op = FileOp::kSyncDirectory,
                                      .kind = IoContext::Kind::kDirectory,
                                      .error_number = ENOSPC,
                                      .on_hit = [&](const std::string&) {
                                        begun.count_down();
                                        go_on.wait();
                                      }});
  std::thread job([&] { simulated->RunOne(); });
  begun.wait();
  hooked->OnNextWait([&](Wait& wait) {
    wait.Unlock();
    go_on.count_down();
    job.join();
    clock->Advance(absl::Minutes(1));
    run_all();
    wait.Lock();
  });
  db_->Flush({.wait = false}).IgnoreError();
  EXPECT_EQ(files_->hits(fault), 1u);
  ASSERT_FALSE(job.joinable()) << "the writer has not waited";

  clock->Advance(absl::Minutes(1));
  run_all();
  EXPECT_OK(db_->Put({}, Key(written_++), "resumed"));
  ExpectAllThere();
  db_.reset();  // Before what it uses.
}

TEST_F(NextLog, WithoutRoomTheWriterTriesAgain) {
  for (const FileOp op :
       {FileOp::kCreate, FileOp::kAppend, FileOp::kSync, FileOp::kAllocate}) {
    SCOPED_TRACE(ToString(op));
    WriteUntilSealed();
    const bool is_repeated = op == FileOp::kCreate;  // With reserved space.
    const uint64_t fault = files_->Arm({.op = op,
                                        .kind = kWal,
                                        .sticky = is_repeated,
                                        .error_number = ENOSPC});
    RunBackground();
    EXPECT_EQ(std::min<uint64_t>(files_->hits(fault), 2),
              is_repeated ? 2u : 1u);
    files_->DisarmAll();
    files_->ResetCounters();
    WriteUntilSealed();
    // A refusal of room is none of a log.
    EXPECT_EQ(files_->count(FileOp::kCreate, kWal),
              op == FileOp::kAllocate ? 0u : 1u);
    RunBackground();
  }
  ExpectAllThere();
}

TEST_F(NextLog, OneThatWasNeverUsedIsClosedAndReadBackLikeTheOthers) {
  WriteUntilSealed();
  RunBackground();
  ASSERT_OK(db_->Put({}, Key(written_++), "the last"));
  ASSERT_OK(db_->Close());
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

// Its header was written while the log before it was to go on; what that was
// not given is no gap.
TEST_F(NextLog, OneThatWasNeverUsedFollowsUnloggedWrites) {
  WriteUntilSealed();
  ASSERT_OK(db_->Put({.disable_wal = true}, "unlogged", "value"));
  RunBackground();
  const auto killed = memory_->CrashImageNow(CrashPolicy::Everything());
  Options options;
  options.file_system = killed;
  options.wal_recovery_mode = WalRecoveryMode::kAbsolute;
  const auto opened = DB::Open(options, "/db");
  ASSERT_OK(opened);
  for (uint64_t i = 0; i < written_; ++i) {
    ASSERT_OK((*opened)->Get(Key(i))) << i;
  }
}

// The job that would make it has not begun. The log would follow those that
// Resume has replaced.
TEST_F(NextLog, AResumeMakesItNeedless) {
  WriteUntilSealed();
  files_->Arm({.op = FileOp::kAppend, .kind = kWal});
  EXPECT_EQ(db_->Put({}, "lost", "value").code(), absl::StatusCode::kInternal);
  ASSERT_OK(db_->Resume());
  files_->ResetCounters();
  RunBackground();
  EXPECT_EQ(files_->count(FileOp::kCreate, kWal), 0u);
  ExpectAllThere();
}

TEST_F(NextLog, AResumeForgetsIt) {
  WriteUntilSealed();
  RunBackground();
  files_->Arm({.op = FileOp::kAppend, .kind = kWal});
  EXPECT_EQ(db_->Put({}, "lost", "value").code(), absl::StatusCode::kInternal);
  ASSERT_OK(db_->Resume());
  for (int round = 0; round < 3; ++round) {
    WriteUntilSealed();
    RunBackground();
  }
  Open(WalRecoveryMode::kAbsolute);
  ExpectAllThere();
}

}  // namespace
}  // namespace lissom::next_log_test
