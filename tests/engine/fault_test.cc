// I/O errors. A scripted run meets an error at every one of its file operations
// in turn, once or from then on, with the operation not done, half done, or
// done and reported as failed; a failed sync loses the dirty pages. What must
// hold:
//   a write after the failure of a log, manifest, directory or flush is refused
//   (P6); every read is right or an error (P5); no file is touched again after
//   its sync failed; and the next open, after a power cut or without one, finds
//   a prefix that holds everything acknowledged as durable (P1, P3, P7).
// Each batch changes two column families. The keys of the second one are in the
// history as "other/key". Those of the first one expire or are filtered, and
// its largest values are in blob files.
// Batches are written in all ways of write_ways.h. The script also makes a
// checkpoint, a backup and a repair, changes options, and reads a prefix, a
// feed and a follower.
#include <cerrno>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/option_sets.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/manual_clock.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/feed_read.h"
#include "tests/support/operations/junk_filter.h"
#include "tests/support/operations/new_options.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/operations/prefix_read.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::fault_test {
namespace {

// Two scripts, because the work grows with the square of their length.
enum class Script : uint8_t { kWrites, kUpkeep };

// The writes in each of the two sessions of a script.
int WritesOf(Script script) {
  return script == Script::kWrites ? static_cast<int>(Scaled(100, 100)) : 12;
}

class FaultyRun {
 public:
  // `counts` is borrowed.
  FaultyRun(uint64_t seed, OperationCounts& counts)
      : random_(seed),
        counts_(counts),
        memory_(std::make_shared<MemoryFileSystem>(
            MemoryFileSystem::Options{.record_operations = false})),
        faulty_(std::make_shared<FaultInjectionFileSystem>(memory_)) {}

  FaultInjectionFileSystem& faulty() { return *faulty_; }

  void Arm(Fault fault) {
    corrupts_reads_ = fault.effect == Fault::Effect::kCorruptRead ||
                      fault.effect == Fault::Effect::kShortRead;
    fault.on_hit = [this, op = fault.op](const std::string& path) {
      failed_path_ = path;
      // What a real fsync failure does. Harmless for other operations' paths:
      // only a sync makes the pages count as clean.
      if (op == FileOp::kSync) memory_->DropUnsynced(path).IgnoreError();
    };
    faulty_->Arm(std::move(fault));
  }

  // The script: opens twice, writes, syncs, flushes, compacts, copies, reads.
  void Execute(Script script) {
    const int writes = WritesOf(script);
    for (int session = 0; session < 2; ++session) {
      options_ = MakeOptions();
      absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options_, "/db");
      if (!db.ok()) {
        ExpectPlausible(db.status());
        continue;
      }
      db_ = *std::move(db);
      FindOther();
      for (int i = 0; i < writes; ++i) {
        if (script == Script::kUpkeep) Upkeep(session, i);
        if (session == 1 && i == 60) CheckCopy(CopyWay::kCheckpoint, "/copy");
        Step(i);
      }
      CheckReads();
      if (db_->Close().ok()) durable_ = history_.batches();
      db_.reset();
    }
  }

  // The fault is over. Opens what a power cut, or nothing worse than the end of
  // the process, would have left.
  void CheckRecovery() {
    faulty_->DisarmAll();
    EXPECT_EQ(faulty_->uses_after_failed_sync(), 0u);
    CheckImage(memory_->CrashImageNow(CrashPolicy::SyncedOnly()), durable_);
    CheckImage(memory_->CrashImageNow(CrashPolicy::Torn(1)), durable_);
    // A sync that failed and dropped its pages lost acknowledged but not yet
    // durable writes as well, in the page cache's eyes: only P1 is left then.
    CheckImage(memory_->Clone(), durable_);
  }

 private:
  Options MakeOptions() {
    Options options;
    options.create_if_missing = true;
    options.file_system = faulty_;
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    options.random_seed = ++sessions_;
    // Without it, each of the many opens would ask the system for its limits.
    options.memory_budget = size_t{1} << 30;
    options.write_buffer_size = size_t{64} << 10;
    options.target_file_size_base = size_t{32} << 10;
    options.max_bytes_for_level_base = uint64_t{64} << 10;
    options.level0_file_num_compaction_trigger = 2;
    options.block_cache_size = 0;  // Every read is one.
    options.keep_wal_bytes = uint64_t{64} << 10;
    options.prefix_extractor = PrefixExtractor::FixedLength(4);
    options.compaction_filter_factory = std::make_shared<JunkFilter>(counts_);
    ColumnFamilyOptions& other = options.column_families["other"];
    other = static_cast<const ColumnFamilyOptions&>(options);
    other.block_cache_size.reset();
    other.merge_operator = MergeOperator::StringAppend(',');
    options.min_blob_size = 1500;
    return options;
  }

  Target target() { return {*db_, options_, "/scratch", counts_}; }

  // Creates the second column family, unless the fault is in the way.
  void FindOther() {
    absl::StatusOr<ColumnFamily> other = db_->GetColumnFamily("other");
    if (!other.ok()) {
      ColumnFamilyOptions options;
      options.merge_operator = MergeOperator::StringAppend(',');
      other = db_->CreateColumnFamily(options, "other");
    }
    has_other_ = other.ok();
    if (has_other_) {
      other_ = *other;
    } else {
      ExpectPlausible(other.status());
    }
  }

  void Upkeep(int session, int i) {
    if (i == 5) CheckReaders();
    if (i == 7 && session == 0) {
      ExpectDoneOrPlausible(SetRandomOptions(
          target(), db_->DefaultColumnFamily(), random_, /*pause=*/false));
    }
    if (i == 9 && session == 0) CheckCopy(CopyWay::kBackup, "/restored");
    if (i == 9 && session == 1)
      CheckCopy(CopyWay::kRepairFromTables, "/repaired");
  }

  void Step(int i) {
    const WriteWay way = i % 48 == 35 ? WriteWay::kIngestion
                         : i % 7 < 4  ? static_cast<WriteWay>(i % 7)
                                      : WriteWay::kBatch;
    const bool ingest = way == WriteWay::kIngestion;
    const bool sync = i % 10 == 0 || ingest;
    const bool delete_range = i % 12 == 11;
    const bool expire = i % 9 == 4;
    const std::string key = "key" + std::to_string(random_.Uniform(60));
    const std::string value = std::to_string(history_.batches()) +
                              std::string(random_.Uniform(2000), 'v');
    WriteBatch batch;
    batch.Put(key, value);
    if (expire) batch.PutWithExpiry(key, value, absl::FromUnixSeconds(i));
    batch.Put("always", value);
    batch.Put(kJunk, "for the filter");
    if (has_other_) {
      if (delete_range) batch.DeleteRange(other_, "key2", "key4");
      if (!ingest) batch.Merge(other_, key, std::to_string(i));
    }
    const auto apply_to = [&](History& history) {
      expire ? history.Delete(key) : history.Put(key, value);
      history.Put("always", value);
      if (!has_other_) return;
      if (delete_range) history.DeleteRange("other/key2", "other/key4");
      if (!ingest) history.Merge("other/" + key, std::to_string(i));
    };
    const absl::Status status = WriteBy(way, target(), {.sync = sync}, batch);
    if (status.ok()) {
      if (expire) counts_.Add(OperationKind::kPutWithExpiry);
      EXPECT_FALSE(refused_) << "acknowledged after a latched failure";
      apply_to(history_);
      history_.EndBatch();
      if (sync) durable_ = history_.batches();
    } else if (way != WriteWay::kBatch && !db_->GetMetrics().writes_refused) {
      // A read or a file to ingest has failed: nothing was written. A file
      // with wrong bytes may look like a foreign one.
      if (!(ingest && corrupts_reads_ && absl::IsInvalidArgument(status))) {
        ExpectPlausible(status);
      }
    } else if (absl::IsResourceExhausted(status) &&
               DetailOf(status)->error_number == 0) {
      // The disk has no room for the reserve: nothing was written.
      EXPECT_FALSE(refused_) << status;
    } else {
      ExpectPlausible(status);
      if (refused_ && way == WriteWay::kBatch) {
        EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
      }
      refused_ = true;
      if (!unacknowledged_.has_value()) {
        // It may be found after the next open, but nothing may follow it.
        unacknowledged_ = history_;
        apply_to(*unacknowledged_);
      }
    }
    if (i % 50 == 49) {
      const absl::Status flushed = db_->Flush();
      if (flushed.ok()) durable_ = history_.batches();
      if (!flushed.ok()) {
        ExpectPlausible(flushed);
        refused_ = true;
      }
      db_->WaitForIdle().IgnoreError();  // A failed compaction is no harm.
    }
  }

  // If the call succeeds, the copy has everything. If it fails, no backup is
  // harmed, and a repair can be repeated.
  void CheckCopy(CopyWay way, const std::string& path) {
    bool is_damaged = false;
    const absl::Status status =
        CopyBy(way, target(), path, [&] { is_damaged = true; });
    Options options = MakeOptions();
    options.file_system = memory_;  // Without faults.
    if (way == CopyWay::kBackup) {
      EXPECT_EQ(VerifyBackups(options, path), absl::OkStatus());
    }
    if (!status.ok()) {
      // A repair takes wrong bytes for damage, and reports a loss. If all are
      // wrong, it finds no file of lissom.
      if (is_damaged && corrupts_reads_ && absl::IsInvalidArgument(status)) {
        return;
      }
      ExpectPlausible(status);
      if (!is_damaged || corrupts_reads_) return;
      ASSERT_EQ(DB::Repair(options, path).status(), absl::OkStatus());
    }
    durable_ = history_.batches();
    const auto copy = DB::OpenReadOnly(options, path);
    ASSERT_OK(copy);
    const absl::StatusOr<uint64_t> hash = History::HashOf(**copy);
    ASSERT_OK(hash);
    EXPECT_TRUE(history_.Find(*hash, durable_, durable_)) << "in " << path;
  }

  // A prefix, the feed of the last write, and a follower.
  void CheckReaders() {
    ExpectDoneOrPlausible(
        CheckPrefixRead(target(), db_->DefaultColumnFamily(), "key2"));
    ExpectDoneOrPlausible(
        CheckFeed(target(), db_->LatestSequence(), db_->LatestSequence()));
    if (follower_ == nullptr) {
      auto opened = DB::OpenReadOnly(options_, "/db");
      if (!opened.ok()) return ExpectDoneOrPlausible(opened.status());
      follower_ = *std::move(opened);
    }
    const absl::Status status = follower_->CatchUp();
    if (!status.ok()) return ExpectDoneOrPlausible(status);
    counts_.Add(OperationKind::kCatchUp);
    const absl::StatusOr<uint64_t> hash = History::HashOf(*follower_);
    if (!hash.ok()) return ExpectDoneOrPlausible(hash.status());
    // Wrong bytes at the end of a log look like a write that is not finished.
    EXPECT_TRUE(IsLegal(*hash, corrupts_reads_ ? 0 : history_.batches()))
        << "in the follower";
  }

  absl::StatusOr<std::string> Get(const std::string& key) {
    constexpr std::string_view kOther = "other/";
    return key.starts_with(kOther) ? db_->Get(other_, key.substr(kOther.size()))
                                   : db_->Get(key);
  }

  // Right or an error, never wrong.
  void CheckReads() {
    for (const auto& [key, value] : history_.map()) {
      const absl::StatusOr<std::string> got = Get(key);
      if (got.ok()) {
        EXPECT_EQ(*got, value) << key;
      } else {
        EXPECT_FALSE(IsNotFound(got.status())) << key;
        ExpectPlausible(got.status());
      }
    }
    const absl::StatusOr<uint64_t> hash = History::HashOf(*db_);
    if (hash.ok()) {
      EXPECT_TRUE(history_.Find(*hash, history_.batches(), history_.batches()));
    } else {
      ExpectPlausible(hash.status());
    }
    refused_ = false;  // A new session may begin.
    AdoptUnacknowledged();
  }

  // After a reopen the write that failed may be there.
  void AdoptUnacknowledged() {
    if (!unacknowledged_.has_value()) return;
    pending_ = unacknowledged_;
    unacknowledged_.reset();
    absl::Status closed = db_->Close();
    db_.reset();
    faulty_->DisarmAll();
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(MakeOptions(), "/db");
    ASSERT_OK(db) << db.status() << " after a close with " << closed;
    db_ = *std::move(db);
    FindOther();
    Reconcile();
  }

  // Takes over what the reopened database holds, if it is legal.
  void Reconcile() {
    const absl::StatusOr<uint64_t> hash = History::HashOf(*db_);
    ASSERT_OK(hash);
    EXPECT_TRUE(IsLegal(*hash, durable_));
    absl::StatusOr<History> found = History::Of(*db_);
    ASSERT_OK(found);
    history_ = *std::move(found);
    durable_ = history_.batches();  // Recovery made it durable.
    pending_.reset();
  }

  bool IsLegal(uint64_t hash, size_t least) {
    if (history_.Find(hash, least, history_.batches()).has_value()) return true;
    for (std::optional<History>* other : {&unacknowledged_, &pending_}) {
      if (!other->has_value()) continue;
      History with_it = **other;
      const size_t n = with_it.EndBatch();
      if (with_it.Find(hash, n, n).has_value()) return true;
    }
    return false;
  }

  // Opens it with other sizes than it was written with.
  void CheckImage(const std::shared_ptr<MemoryFileSystem>& image,
                  size_t least) {
    Options options = MakeOptions();
    options.file_system = image;
    if (random_.OneIn(3)) SetSizes(OptionSet::kDrawn, random_, &options);
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db);
    const absl::StatusOr<uint64_t> hash = History::HashOf(**db);
    ASSERT_OK(hash);
    EXPECT_TRUE(IsLegal(*hash, least)) << "least durable: " << least;
    EXPECT_OK((*db)->Put({.sync = true}, "it goes on", ""));
    EXPECT_OK((*db)->Close());
  }

  static void ExpectDoneOrPlausible(const absl::Status& status) {
    // A follower and a feed take a file that they cannot find for a removed
    // one.
    if (!status.ok() && !absl::IsUnavailable(status)) ExpectPlausible(status);
  }

  // An error that a user can make sense of, and never "no such key".
  static void ExpectPlausible(const absl::Status& status) {
    EXPECT_TRUE(absl::IsInternal(status) || absl::IsResourceExhausted(status) ||
                absl::IsFailedPrecondition(status) || absl::IsDataLoss(status))
        << status;
  }

  Random random_;
  OperationCounts& counts_;
  uint64_t sessions_ = 0;
  bool corrupts_reads_ = false;
  std::shared_ptr<MemoryFileSystem> memory_;
  std::shared_ptr<FaultInjectionFileSystem> faulty_;
  std::string failed_path_;
  Options options_;  // Of db_.
  std::unique_ptr<DB> db_;
  std::unique_ptr<DB> follower_;
  ColumnFamily other_;  // If it could be created.
  bool has_other_ = false;
  History history_;                        // Of acknowledged batches.
  std::optional<History> unacknowledged_;  // And with the one that failed.
  std::optional<History> pending_;
  size_t durable_ = 0;
  bool refused_ = false;
};

struct Plan {
  FileOp op;
  Fault::Effect effect;
  int error_number;
};

class FaultTest : public testing::TestWithParam<Plan> {};

void FailEachOperation(const Plan& plan, Script script, uint64_t offset,
                       OperationCounts& counts) {
  const uint64_t seed = 7;  // The script is fixed; the fault moves.
  uint64_t operations = 0;
  {
    FaultyRun run(seed, counts);
    run.Execute(script);
    operations = run.faulty().count(plan.op);
    run.CheckRecovery();
    ASSERT_FALSE(testing::Test::HasFailure()) << "without a fault";
  }
  // Sanitizers make a run much slower than their scale says.
  const uint64_t step = 3 * ScaledStride() - 2;
  // In the upkeep script the two kinds of faults take turns, unless
  // LISSOM_SCALE asks for more than usual.
  const bool takes_turns = script == Script::kUpkeep && Scaled(100) <= 100;
  uint64_t runs = 0;
  for (uint64_t at = offset % step; at < operations; at += step) {
    for (const bool sticky : {false, true}) {
      const bool has_turn = sticky == ((at + offset / step) % 2 == 0);
      if (takes_turns && !has_turn) continue;
      SCOPED_TRACE(testing::Message() << ToString(plan.op) << " number " << at
                                      << (sticky ? " and all later ones" : ""));
      FaultyRun run(seed, counts);
      run.Arm({.op = plan.op,
               .skip = at,
               .sticky = sticky,
               .error_number = plan.error_number,
               .effect = plan.effect});
      run.Execute(script);
      run.CheckRecovery();
      ++runs;
      if (testing::Test::HasFailure()) return;
    }
  }
  std::printf("%s: 2 x %d writes, %llu operations, %llu runs\n",
              ToString(plan.op), WritesOf(script),
              static_cast<unsigned long long>(operations),
              static_cast<unsigned long long>(runs));
}

TEST_P(FaultTest, AtEveryOperation) {
  const RaisingSmallJobs raising;
  const uint64_t offset = TestSeed();
  OperationCounts counts;
  for (const Script script : {Script::kWrites, Script::kUpkeep}) {
    SCOPED_TRACE(script == Script::kWrites ? "writes" : "upkeep");
    FailEachOperation(GetParam(), script, offset, counts);
    if (HasFailure()) return;
  }
  std::printf("%s", counts.ToString().c_str());
  EXPECT_EQ(counts.Missing(), "");
}

INSTANTIATE_TEST_SUITE_P(
    Operations, FaultTest,
    testing::Values(Plan{FileOp::kAppend, Fault::Effect::kNothing, ENOSPC},
                    Plan{FileOp::kAppend, Fault::Effect::kHalf, EIO},
                    Plan{FileOp::kAppend, Fault::Effect::kDone, EIO},
                    Plan{FileOp::kSync, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kSync, Fault::Effect::kDone, EIO},
                    Plan{FileOp::kSyncDirectory, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kCreate, Fault::Effect::kNothing, EMFILE},
                    Plan{FileOp::kCreate, Fault::Effect::kDone, EIO},
                    Plan{FileOp::kRename, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kRename, Fault::Effect::kDone, EIO},
                    Plan{FileOp::kLink, Fault::Effect::kDone, EIO},
                    Plan{FileOp::kRemove, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kClose, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kTrim, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kAllocate, Fault::Effect::kNothing, ENOSPC},
                    Plan{FileOp::kOpen, Fault::Effect::kNothing, EMFILE},
                    Plan{FileOp::kRead, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kRead, Fault::Effect::kShortRead, EIO},
                    Plan{FileOp::kRead, Fault::Effect::kCorruptRead, EIO},
                    Plan{FileOp::kList, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kInfo, Fault::Effect::kNothing, EIO},
                    Plan{FileOp::kLock, Fault::Effect::kNothing, EIO}));

TEST(BackgroundFault, AFailedCompactionIsAJobThatIsDoneAgain) {
  const RaisingSmallJobs raising;
  auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  auto clock = std::make_shared<ManualClock>();
  Options options;
  options.create_if_missing = true;
  options.file_system = files;
  options.clock = clock;
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.level0_file_num_compaction_trigger = 2;
  options.block_cache_size = 0;
  auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  const uint64_t fault = files->Arm(
      {.op = FileOp::kRead, .kind = IoContext::Kind::kTable, .sticky = true});
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK((*db)->Put({}, "key", std::to_string(i)));
    ASSERT_OK((*db)->Flush());
  }
  const absl::Status failed = (*db)->WaitForIdle();
  EXPECT_TRUE(absl::IsInternal(failed)) << failed;
  ASSERT_TRUE(DetailOf(failed).has_value());
  EXPECT_EQ(DetailOf(failed)->severity, Severity::kJob);
  EXPECT_GT(files->hits(fault), 0u);
  files->DisarmAll();
  EXPECT_EQ((*db)->WaitForIdle().code(), absl::StatusCode::kInternal)
      << "its wait is not over";
  clock->Advance(absl::Seconds(2));
  EXPECT_OK((*db)->WaitForIdle());
  EXPECT_OK((*db)->Put({}, "key", "2"));
}

class WithoutTimers final : public Executor {
 public:
  explicit WithoutTimers(std::shared_ptr<ManualClock> clock)
      : base_(/*seed=*/1, std::move(clock)) {}
  void Schedule(Priority priority, std::function<void()> task) override {
    base_.Schedule(priority, std::move(task));
  }
  void Await(Wait& wait) override { base_.Await(wait); }

 private:
  SimulatedExecutor base_;
};

// A writer that waits for level 0 has to begin its compaction.
TEST(BackgroundFault, AWriterBeginsTheCompactionThatItWaitsFor) {
  const RaisingSmallJobs raising;
  auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  auto clock = std::make_shared<ManualClock>();
  Options options;
  options.create_if_missing = true;
  options.file_system = files;
  options.clock = clock;
  options.executor = std::make_shared<WithoutTimers>(clock);
  options.info_log = std::make_shared<NullLogger>();
  options.write_buffer_size = size_t{64} << 10;
  options.level0_file_num_compaction_trigger = 2;
  options.level0_slowdown_writes_trigger = 3;
  options.level0_stop_writes_trigger = 3;
  options.block_cache_size = 0;
  auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  files->Arm(
      {.op = FileOp::kRead, .kind = IoContext::Kind::kTable, .sticky = true});
  for (int i = 0; i < 3; ++i) {
    ASSERT_OK((*db)->Put({}, "key", std::to_string(i)));
    ASSERT_OK((*db)->Flush());
  }
  EXPECT_EQ((*db)->WaitForIdle().code(), absl::StatusCode::kInternal);
  files->DisarmAll();
  clock->Advance(absl::Seconds(20));
  for (int i = 0; i < 200; ++i) {
    ASSERT_OK((*db)->Put({}, std::to_string(i), std::string(1000, 'v')));
  }
  EXPECT_LT((*db)->GetMetrics().levels[0].tables, 3u);
}

}  // namespace
}  // namespace lissom::fault_test
