// A log without records outlasts the flushes of writes with disable_wal: what
// that saves, and that all who read logs still find their way.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/bindings.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::reused_log_test {
namespace {

constexpr WriteOptions kUnlogged = {.disable_wal = true};

Options OptionsOn(std::shared_ptr<FileSystem> files) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.write_buffer_size = size_t{1} << 20;
  options.max_write_buffer_number = 4;
  return options;
}

struct World {
  explicit World(void (*change)(Options&) = [](Options&) {}) {
    Options options = OptionsOn(files);
    options.executor = executor;
    change(options);
    db = *bindings::Open(options, "/db", {.can_hold_files = true});
    other = *db->CreateColumnFamily(options, "other");
  }
  void RunTasks() const {
    while (executor->RunOne()) {
    }
  }
  void FlushUnlogged(const std::string& key, bool wait = true) const {
    ASSERT_OK(db->Put(kUnlogged, key, ""));
    ASSERT_OK(db->Flush({.wait = wait}));
  }
  // A logged write that is refused after its admission to the log.
  void Conflict(const ColumnFamily& family) const {
    const auto transaction = db->BeginTransaction(
        {.concurrency = TransactionOptions::Concurrency::kOptimistic});
    ASSERT_OK(transaction->Put(family, "refused", ""));
    ASSERT_OK(transaction->Put(family, "conflict", ""));
    // Only the check in the write queue can find this write.
    SyncPoints::Set("Transaction:Checked", [&] {
      EXPECT_OK(db->Put(kUnlogged, family, "conflict", ""));
    });
    const absl::Status status = transaction->Commit();
    SyncPoints::ClearAll();
    ASSERT_TRUE(absl::IsAborted(status));
  }
  uint64_t TakeSyncs() const {
    const uint64_t syncs =
        files->count(FileOp::kSync) + files->count(FileOp::kSyncDirectory);
    files->ResetCounters();
    return syncs;
  }
  Options AfterPowerCut() const {
    return OptionsOn(memory->CrashImageNow(CrashPolicy::SyncedOnly()));
  }

  std::shared_ptr<MemoryFileSystem> memory =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> files =
      std::make_shared<FaultInjectionFileSystem>(memory);
  std::shared_ptr<SimulatedExecutor> executor =
      std::make_shared<SimulatedExecutor>(1);
  std::unique_ptr<DB> db;
  ColumnFamily other;
};

void ExpectKeys(const Options& options, const std::vector<std::string>& keys,
                const std::string& path = "/db") {
  const auto db = DB::Open(options, path);
  ASSERT_OK(db);
  for (const std::string& key : keys) EXPECT_OK((*db)->Get(key)) << key;
}

TEST(ReusedLog, AFlushTakesFourSyncsAndACheckpointTen) {
  const World w;
  w.TakeSyncs();
  w.FlushUnlogged("a");
  EXPECT_EQ(w.TakeSyncs(), 4u);
  ASSERT_OK(w.db->Put(kUnlogged, w.other, "b", ""));
  ASSERT_OK(w.db->CreateCheckpoint({}, "/copy"));
  EXPECT_EQ(w.TakeSyncs(), 10u);  // One is for the copy of OPTIONS.
  ASSERT_OK(w.db->Put({}, "logged", ""));
  EXPECT_EQ(w.TakeSyncs(), 0u);
}

// With a log, it is created in the background, also after Open and a Flush.
TEST(ReusedLog, NoPutSyncs) {
  for (const int logged : {0, 1, 400}) {
    for (const bool in_default : {true, false}) {
      const World w;
      const ColumnFamily family =
          in_default ? w.db->DefaultColumnFamily() : w.other;
      for (int i = 0; i < 400; ++i) {
        if (i == 150) {
          ASSERT_OK(w.db->Flush());
        }
        w.RunTasks();
        w.TakeSyncs();
        ASSERT_OK(w.db->Put({.disable_wal = i >= logged}, family, "key",
                            std::string(10'000, 'v')));
        ASSERT_EQ(w.TakeSyncs(), 0u) << logged << " " << i;
      }
    }
  }
}

TEST(ReusedLog, ItsFirstRecordNeedsNoSyncBeforeOrAfterTheFlush) {
  for (const bool is_flushed : {false, true}) {
    const World w([](Options& options) { options.strict_no_slowdown = true; });
    w.FlushUnlogged("a", /*wait=*/is_flushed);
    w.TakeSyncs();
    EXPECT_OK(w.db->Put({.no_slowdown = true}, "b", ""));
    EXPECT_EQ(w.TakeSyncs(), 0u);
    w.RunTasks();
    ExpectKeys(w.AfterPowerCut(), {"a"});
    ASSERT_OK(w.db->SyncWal());
    ExpectKeys(w.AfterPowerCut(), {"a", "b"});
  }
}

TEST(ReusedLog, ARequestedFlushIsForOneMemtable) {
  for (const bool in_default : {true, false}) {
    const World w(
        [](Options& options) { options.compression = {Compression::None()}; });
    const ColumnFamily family =
        in_default ? w.db->DefaultColumnFamily() : w.other;
    // The second request must not be taken for the first.
    for (int round = 0; round < 2; ++round) {
      ASSERT_OK(w.db->Put(kUnlogged, family, "b", std::string(2 << 20, 'v')));
      ASSERT_OK(w.db->Flush());
      ASSERT_OK(w.db->DeleteRange(kUnlogged, family, "a", "c"));
      w.RunTasks();
      EXPECT_LT(w.db->GetMetrics().table_bytes, 100'000u);
    }
  }
}

TEST(ReusedLog, NoRecordIsSyncedBeforeThoseOfAnOlderLog) {
  const World w;
  ASSERT_OK(w.db->Put({}, "a", ""));
  ASSERT_OK(w.db->Flush({.wait = false}));
  w.FlushUnlogged("b", /*wait=*/false);
  ASSERT_OK(w.db->Put({}, "c", ""));
  Options options = w.AfterPowerCut();
  options.wal_recovery_mode = WalRecoveryMode::kTornTailOnly;
  EXPECT_OK(DB::Open(options, "/db"));
}

TEST(ReusedLog, HeldLogsMayBeCopiedLaterThanTheManifest) {
  for (const bool is_flushing : {false, true}) {
    SCOPED_TRACE(is_flushing);
    const World w;
    w.FlushUnlogged("a");
    if (is_flushing) w.FlushUnlogged("b", /*wait=*/false);
    ASSERT_TRUE(bindings::HoldFiles(*w.db));
    const auto copy = w.memory->CrashImageNow(CrashPolicy::Everything());
    if (!is_flushing) w.FlushUnlogged("b");
    w.RunTasks();
    ASSERT_OK(w.db->Put({}, "c", ""));
    for (const std::string& path : copy->Files()) {
      if (!path.ends_with(".log")) continue;
      ASSERT_OK(copy->SetBytes(path, *w.memory->GetBytes(path)));
    }
    ExpectKeys(OptionsOn(copy), {"a"});
  }
}

TEST(ReusedLog, AHoldBetweenFlushesCostsNoNewLog) {
  const World w;
  w.FlushUnlogged("a");
  ASSERT_OK(w.db->Put(kUnlogged, "b", ""));
  w.TakeSyncs();
  ASSERT_TRUE(bindings::HoldFiles(*w.db));
  bindings::ReleaseFiles(*w.db, /*ends_all=*/false);
  // An edit that says that the log is empty, one that ends this, and its proof.
  EXPECT_EQ(w.TakeSyncs(), 3u);
  w.FlushUnlogged("c");
  EXPECT_EQ(w.TakeSyncs(), 4u);
}

TEST(ReusedLog, AFlushMayReuseItAtAnyStepOfAReader) {
  for (const bool follows : {false, true}) {
    bool has_moved = true;
    for (uint64_t step = 0; std::exchange(has_moved, false); ++step) {
      SCOPED_TRACE(testing::Message() << follows << " " << step);
      const World w;
      const auto files = std::make_shared<FaultInjectionFileSystem>(w.memory);
      auto reader = DB::OpenReadOnly(OptionsOn(files), "/db");
      w.FlushUnlogged("a");
      files->Arm({.op = FileOp::kOpen,
                  .skip = step,
                  .effect = Fault::Effect::kShortRead,  // The call goes well.
                  .on_hit = [&](const std::string&) {
                    w.FlushUnlogged("b");
                    EXPECT_OK(w.db->Put({}, "c", ""));
                    has_moved = true;
                  }});
      if (!follows) reader = DB::OpenReadOnly(OptionsOn(files), "/db");
      ASSERT_OK(reader);
      ASSERT_OK((*reader)->CatchUp());
      files->DisarmAll();
      ASSERT_OK((*reader)->CatchUp());
      EXPECT_EQ((*reader)->Get("b").ok(), has_moved);
      EXPECT_EQ((*reader)->Get("c").ok(), has_moved);
    }
  }
}

TEST(ReusedLog, AFlushMayGetItsLogOnlyAfterAnEarlierFlush) {
  const World w([](Options& options) { options.max_write_buffer_number = 2; });
  ASSERT_OK(w.db->Put({}, "a", ""));
  ASSERT_OK(w.db->Flush({.wait = false}));
  ASSERT_OK(w.db->Put({}, "b", ""));
  w.files->Arm({.op = FileOp::kCreate,
                .kind = IoContext::Kind::kWal,
                .sticky = true,
                .error_number = EMFILE});
  SyncPoints::Set("FlushManager:BeforePinTables",
                  [&] { w.files->DisarmAll(); });
  EXPECT_OK(w.db->Flush());
  SyncPoints::ClearAll();
}

// A put of its index, as the key.
struct Change {
  bool in_default = false;
  bool is_logged = false;
  // These count the operations of the file system.
  size_t acknowledged = 0;
  size_t durable = SIZE_MAX;
};

// `n`: how many operations came before. `is_whole`: none of them was lost.
void ExpectChanges(DB& db, const std::vector<Change>& changes, size_t n,
                   bool is_whole) {
  const ColumnFamily other = *db.GetColumnFamily("other");
  ASSERT_TRUE(IsNotFound(db.Get("refused").status()));
  ASSERT_TRUE(IsNotFound(db.Get(other, "refused").status()));
  bool lacks_logged = false;
  for (size_t i = 0; i < changes.size(); ++i) {
    const Change& change = changes[i];
    const bool has =
        db.Get(change.in_default ? db.DefaultColumnFamily() : other,
               std::to_string(i))
            .ok();
    const size_t due =
        is_whole && change.is_logged ? change.acknowledged : change.durable;
    ASSERT_TRUE(has || n < due) << i << " is lost";
    ASSERT_FALSE(has && lacks_logged) << i << " follows a gap";
    if (change.is_logged && !has) lacks_logged = true;
  }
}

// A draw of 0 is a synced put, 1 a logged one, and up to 7 one without the log.
// Up to 11 it begins a flush, up to 13 it runs a task, and up to 15 it flushes
// all. Up to 17 it is a conflict, and 18 a put that may be refused. 19 begins
// or ends a hold, and 20 drops a family during its flush.
constexpr uint64_t kDraws = 21;
void TakeStep(const World& w, uint64_t draw, bool in_default,
              std::vector<Change>& changes) {
  const auto note_durable = [&](bool only_logged) {
    for (Change& change : changes) {
      if (only_logged && !change.is_logged) continue;
      change.durable = std::min(change.durable, w.memory->operation_count());
    }
  };
  const ColumnFamily family =
      in_default ? w.db->DefaultColumnFamily() : w.other;
  if (draw < 8) {
    const WriteOptions options = {.sync = draw == 0, .disable_wal = draw > 1};
    ASSERT_OK(w.db->Put(options, family, std::to_string(changes.size()), ""));
    changes.push_back(
        {in_default, !options.disable_wal, w.memory->operation_count()});
    if (options.sync) note_durable(/*only_logged=*/true);
  } else if (draw < 12) {
    ASSERT_OK(w.db->Flush({.wait = false}, family));
  } else if (draw < 14) {
    w.executor->RunOne();
  } else if (draw < 16) {
    ASSERT_OK(w.db->Flush());
    note_durable(/*only_logged=*/false);
  } else if (draw < 18) {
    w.Conflict(family);
  } else if (draw == 18) {
    const absl::Status status = w.db->Put({.no_slowdown = true}, family,
                                          std::to_string(changes.size()), "");
    if (IsUnavailable(status)) return;
    ASSERT_OK(status);
    changes.push_back({in_default, true, w.memory->operation_count()});
  } else if (draw == 20) {
    const ColumnFamily brief = *w.db->CreateColumnFamily({}, "brief");
    ASSERT_OK(w.db->Put(kUnlogged, brief, "key", ""));
    ASSERT_OK(w.db->Flush({.wait = false}, brief));
    ASSERT_OK(w.db->DropColumnFamily(brief));
  } else if (bindings::HoldsFiles(*w.db)) {
    bindings::ReleaseFiles(*w.db, /*ends_all=*/true);
  } else {
    ASSERT_TRUE(bindings::HoldFiles(*w.db));
  }
}

TEST(ReusedLog, MixedWritesSurvivePowerCutsAndReachAFollower) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(8, 2) && !HasFailure(); ++round) {
    const World w([](Options& options) { options.strict_no_slowdown = true; });
    const size_t begin = w.memory->operation_count();
    const auto follower = *DB::OpenReadOnly(OptionsOn(w.memory), "/db");
    std::vector<Change> changes;
    // First two flushes reuse the WAL, with a conflict between them. A record
    // overtakes the next flush.
    std::vector<uint64_t> draws = {2,  15,        16, 15, 2, 8,
                                   18, round % 2, 12, 12, 12};
    const size_t planned = draws.size();
    while (draws.size() < 52) draws.push_back(random.Uniform(kDraws));
    for (size_t i = 0; i < draws.size(); ++i) {
      const uint64_t family = i < planned ? round / 2 % 2 : random.Uniform(2);
      TakeStep(w, draws[i], family == 0, changes);
      ASSERT_OK(follower->CatchUp());
      ExpectChanges(*follower, changes, w.memory->operation_count(), true);
    }
    ASSERT_OK(w.db->Close());
    const size_t end = w.memory->operation_count();
    for (Change& change : changes)
      change.durable = std::min(change.durable, end);
    CrashReplayer replayer(*w.memory);
    for (size_t n = begin; n <= end && !HasFailure(); ++n) {
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy :
           {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
            CrashPolicy::Torn(seed + n)}) {
        SCOPED_TRACE(testing::Message() << n << ", " << ToString(policy));
        const bool is_whole = policy.kind == CrashPolicy::Kind::kEverything;
        Options options = OptionsOn(replayer.Image(policy));
        if (is_whole) options.wal_recovery_mode = WalRecoveryMode::kAbsolute;
        if (policy.kind == CrashPolicy::Kind::kSyncedOnly) {
          options.wal_recovery_mode = WalRecoveryMode::kTornTailOnly;
        }
        const auto db =
            (n % 2 == 0 ? DB::Open : DB::OpenReadOnly)(options, "/db");
        ASSERT_OK(db);
        ExpectChanges(**db, changes, n, is_whole);
      }
    }
  }
}

TEST(ReusedLog, TheFirstRecordMayRaceWithFlushesAndOtherWrites) {
  const World w([](Options& options) { options.executor = nullptr; });
  for (int i = 0; i < 50 && !HasFailure(); ++i) {
    const std::string key = std::to_string(i);
    w.FlushUnlogged("ends the last log");
    w.FlushUnlogged("unlogged", /*wait=*/false);
    const std::jthread other([&] {
      for (int n = 0; n < 20; ++n) EXPECT_OK(w.db->Put(kUnlogged, "other", ""));
    });
    ASSERT_OK(w.db->Put({.sync = true}, key, ""));
    ExpectKeys(w.AfterPowerCut(), {key});
  }
}

TEST(ReusedLog, CloseFlushesWhatWasSealedBeforeARecordWithoutChanges) {
  const World w;
  w.FlushUnlogged("a", /*wait=*/false);
  ASSERT_OK(w.db->DropColumnFamily(w.other));
  ASSERT_OK(w.db->Close());
  ExpectKeys(w.AfterPowerCut(), {"a"});
}

TEST(ReusedLog, WritesResumeAfterTheEditOrTheFirstRecordHasFailed) {
  for (const auto kind : {IoContext::Kind::kManifest, IoContext::Kind::kWal}) {
    const World w;
    w.FlushUnlogged("a");
    w.FlushUnlogged("b", /*wait=*/false);
    w.files->Arm(
        {.op = FileOp::kSync, .kind = kind, .effect = Fault::Effect::kDone});
    if (kind == IoContext::Kind::kManifest) w.RunTasks();
    EXPECT_EQ(w.db->Put({.sync = true}, "refused", "").code(),
              kind == IoContext::Kind::kManifest
                  ? absl::StatusCode::kFailedPrecondition
                  : absl::StatusCode::kInternal);
    ExpectKeys(w.AfterPowerCut(), {"a"});
    ASSERT_OK(w.db->Resume());
    w.FlushUnlogged("c");
    ASSERT_OK(w.db->Put({.sync = true}, "d", ""));
    ExpectKeys(w.AfterPowerCut(), {"a", "b", "c", "d"});
  }
}

TEST(ReusedLog, AFeedGoesOnAfterTheGap) {
  for (const bool is_flushed : {false, true}) {
    const World w;
    const auto feed = *w.db->GetUpdatesSince(w.db->LatestSequence() + 1);
    w.FlushUnlogged("a", /*wait=*/false);
    Update update;
    ASSERT_TRUE(feed->Next(&update).value_or(false));
    EXPECT_TRUE(update.may_have_writes);
    if (is_flushed) w.RunTasks();
    ASSERT_OK(w.db->Put({}, "b", ""));
    w.RunTasks();
    ASSERT_TRUE(feed->Next(&update).value_or(false));
    EXPECT_EQ(update.kind, Update::Kind::kBatch);
    EXPECT_EQ(update.first_sequence, w.db->LatestSequence());
  }
}

TEST(ReusedLog, ItsFlushesMayPassTheBaseOfThePreparedNextLog) {
  const World w;
  const auto follower = *DB::OpenReadOnly(OptionsOn(w.memory), "/db");
  ASSERT_OK(w.db->Put({}, "full", std::string(1 << 20, 'v')));
  ASSERT_OK(w.db->Put(kUnlogged, "seals", ""));
  w.RunTasks();
  w.TakeSyncs();
  w.FlushUnlogged("a");
  ASSERT_EQ(w.TakeSyncs(), 4u);
  ASSERT_OK(follower->CatchUp());
  for (const std::string key : {"in the reused log", "in the next log"}) {
    ASSERT_OK(w.db->Put({.sync = true}, key, ""));
    ExpectKeys(w.AfterPowerCut(), {"a", key});
    ASSERT_OK(follower->CatchUp());
    EXPECT_OK(follower->Get(key));
    const auto feed = w.db->GetUpdatesSince(w.db->LatestSequence());
    ASSERT_OK(feed);
    Update update;
    ASSERT_TRUE((*feed)->Next(&update).value_or(false));
    EXPECT_EQ(update.kind, Update::Kind::kBatch);
    ASSERT_OK(w.db->Flush({.wait = false}));
  }
}

TEST(ReusedLog, LogsThatAreKeptForAFeedShowAFlushedGap) {
  const World w([](Options& options) { options.keep_wal_bytes = 1 << 20; });
  w.FlushUnlogged("a");
  EXPECT_OK(w.db->GetUpdatesSince(1));
}

TEST(ReusedLog, ABackupHasBothKindsOfWrites) {
  const World w;
  w.FlushUnlogged("a");
  w.FlushUnlogged("b", /*wait=*/false);
  ASSERT_OK(w.db->Put({}, "c", ""));
  w.RunTasks();
  const auto reader = *DB::OpenReadOnly(OptionsOn(w.memory), "/db");
  const auto backups =
      *BackupEngine::Open({.file_system = w.memory}, "/backups");
  for (DB* const db : {reader.get(), w.db.get()}) {
    const uint64_t id = backups->CreateBackup(*db)->id;
    const std::string path = "/restored" + std::to_string(id);
    ASSERT_OK(backups->RestoreBackup(id, path, w.memory));
    ExpectKeys(w.AfterPowerCut(), {"a", "b", "c"}, path);
  }
}

TEST(ReusedLog, ALostEditIsNoticedAndRepaired) {
  for (const std::string end : {"flush", "close", "logged"}) {
    SCOPED_TRACE(end);
    const World w;
    w.FlushUnlogged("a");
    const std::string manifest = "/db/MANIFEST-000001";
    const uint64_t size = w.memory->GetFileInfo(manifest)->size;
    ASSERT_OK(w.db->Put(kUnlogged, "b", ""));
    ASSERT_OK(end == "close" ? w.db->Close() : w.db->Flush());
    std::vector<std::string> keys = {"a", "b"};
    if (end == "logged") {
      ASSERT_OK(w.db->Put({.sync = true}, keys.emplace_back("c"), ""));
    }
    const auto image = w.memory->CrashImageNow(CrashPolicy::SyncedOnly());
    ASSERT_OK(image->Truncate(manifest, size));
    EXPECT_TRUE(IsDataLoss(DB::Open(OptionsOn(image), "/db").status()));
    ASSERT_OK(DB::Repair(OptionsOn(image), "/db"));
    ExpectKeys(OptionsOn(image), keys);
  }
}

}  // namespace
}  // namespace lissom::reused_log_test
