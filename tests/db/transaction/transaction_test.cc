#include "lissom/transaction.h"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/merge_operator.h"
#include "lissom/sst_file.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/expect_ok.h"

namespace lissom::transaction_test {
namespace {

using Code = absl::StatusCode;

void Must(const absl::Status& status) { EXPECT_OK(status); }
void Expect(Code code, const absl::Status& status) {
  EXPECT_EQ(status.code(), code) << status;
}
void Expect(ErrorKind kind, const absl::Status& status) {
  Expect(Code::kAborted, status);
  EXPECT_EQ(DetailOf(status).value_or(ErrorDetail()).kind, kind) << status;
}

absl::Status Ingest(SmallDb& db, std::string_view key, std::string_view end) {
  const auto file = SstFileWriter::Create(db.options, "/file").value();
  Must(end.empty() ? file->Put(key, "ingested") : file->DeleteRange(key, end));
  Must(file->Finish());
  const std::pair<ColumnFamily, std::string> files[] = {
      {db->DefaultColumnFamily(), "/file"}};
  return db->IngestExternalFiles({.move_files = true}, files);
}

TEST(Transaction, GetForUpdateWithoutAValueOnlyClaimsTheKey) {
  SmallDb db;
  Must(db->Put({}, "a", "1"));
  std::string* const no_value = nullptr;
  const auto optimistic = db->BeginTransaction(kOptimistically);
  Must(optimistic->GetForUpdate({}, "a", no_value));
  const auto locking = db->BeginTransaction();
  for (const char* key : {"a", "absent"}) {
    Must(locking->GetForUpdate({}, key, no_value));
    Expect(Code::kDeadlineExceeded, db->Put({}, key, "2"));
  }
  Must(locking->Get({}, "a", no_value));
  Must(locking->Commit());
  Must(db->Put({}, "a", "2"));
  Expect(Code::kAborted, optimistic->Commit());
}

// Removes the value "filtered".
struct Filters final : CompactionFilterFactory {
  struct Remover final : CompactionFilter {
    Decision Filter(std::string_view, std::string_view value,
                    std::string*) override {
      return value == "filtered" ? Decision::kRemove : Decision::kKeep;
    }
  };
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return std::make_unique<Remover>();
  }
};

// Writes to the key `k` or to [k, end), in the way that `how` names.
void WriteBeside(SmallDb& db, char how, const std::string& k) {
  const std::string end = k + "0";
  switch (how) {
    case 'p':
      return Must(db->Put({}, k, "put"));
    case 'f':
      return Must(db->Put({}, k, "filtered"));
    case 'd':
      return Must(db->Delete({}, k));
    case 'r':
      return Must(db->DeleteRange({}, k, end));
    case 'e':
      return Must(db->PutWithExpiry({}, k, "expired", db.clock->Now()));
    default:
      return Must(Ingest(db, k, how == 'i' ? "" : end));
  }
}

// A transaction depends on the key "m" in this way, and not on `outside`.
struct Use {
  const char* name;
  const char* outside;
  void (*use)(Transaction& t);
};
std::string scratch;
const Use kUses[] = {
    {"put", "l", [](Transaction& t) { t.Put("m", "").IgnoreError(); }},
    {"range", "n",
     [](Transaction& t) { t.DeleteRange("c", "n").IgnoreError(); }},
    {"for update", "n",
     [](Transaction& t) { t.GetForUpdate({}, "m", &scratch).IgnoreError(); }},
    {"get", "n",
     [](Transaction& t) { t.Get({}, "m", &scratch).IgnoreError(); }},
    {"seek", "k", [](Transaction& t) { t.NewIterator()->Seek("l"); }},
    {"next", "y",
     [](Transaction& t) {
       const auto it = t.NewIterator();
       it->SeekToFirst();
       it->Next();
     }},
    {"prev", "a",
     [](Transaction& t) {
       const auto it = t.NewIterator();
       it->SeekForPrev("x");
       it->Prev();
     }},
    {"empty prefix", "n",
     [](Transaction& t) { t.NewIterator({.prefix = "m"})->SeekToLast(); }},
};

// `place`: the write stays in memory, is flushed, or is compacted. `late`: it
// comes between the first check of the commit and that of the leader.
void CheckConflicts(SmallDb& db, TransactionOptions options, char how,
                    int place, bool late) {
  options.track_reads = true;
  for (const Use& use : kUses) {
    for (const bool inside : {false, true}) {
      Must(db->DeleteRange({}, "a", "z"));
      Must(db->Put({}, "b", ""));
      Must(db->Put({}, "x", ""));
      const auto t = db->BeginTransaction(options);
      const auto write = [&] {
        WriteBeside(db, how, inside ? "m" : use.outside);
        if (place == 1) Must(db->Flush());
        if (place == 2) {
          Must(db->CompactRange({.rewrite_last_level = true}, {}, {}));
        }
      };
      if (!late) write();
      SyncPoints::Set("Transaction:Checked", [&] {
        if (late) write();
      });
      use.use(*t);
      t->Put("zz", "").IgnoreError();
      EXPECT_EQ(t->Commit().code(), inside ? Code::kAborted : Code::kOk)
          << use.name << ", write " << how << ", place " << place << ", late "
          << late;
      SyncPoints::ClearAll();
    }
  }
}

TEST(Transaction, ConflictsWithExactlyTheWritesToItsKeys) {
  Options options;
  options.compaction_filter_factory = std::make_shared<Filters>();
  SmallDb db(options);
  for (const char how : std::string_view("pfdreiI")) {
    for (int place = 0; place < 3; ++place) {
      CheckConflicts(db, kWithLocks, how, place, /*late=*/false);
      CheckConflicts(db, kOptimistically, how, place, /*late=*/true);
    }
  }
}

TEST(Transaction, ExpiryAndFiltersAreNoConflict) {
  Options options;
  options.compaction_filter_factory = std::make_shared<Filters>();
  options.expire_after = absl::Seconds(5);
  SmallDb db(options);
  Must(db->Put({}, "a", "filtered"));
  Must(db->Put({}, "large", std::string(300000, 'v')));
  const auto t = db->BeginTransaction(kOptimistically);
  db.clock->Advance(absl::Seconds(5));
  Must(db->Put({}, "other", ""));
  Must(db->CompactRange({.rewrite_last_level = true}, {}, {}));
  Expect(Code::kNotFound, db->Get("large").status());
  for (const char* key : {"a", "large"}) {
    Must(t->GetForUpdate({}, key, &scratch));
    Must(t->Put(key, "new"));
  }
  Must(t->Commit());
  EXPECT_EQ(db->GetExpiry({}, "a").value(), db.clock->Now() + absl::Seconds(5));
}

TEST(Transaction, ATableThatCannotBeReadNeverHidesAConflict) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>());
  Options options;
  options.file_system = files;
  SmallDb db(options);
  const auto t = db->BeginTransaction();
  Must(Ingest(db, "k", ""));
  files->Arm({.op = FileOp::kRead, .sticky = true});
  Expect(Code::kInternal, t->Put("k", ""));
  Expect(Code::kInternal, t->DeleteRange("a", "z"));
  files->DisarmAll();
  Expect(Code::kAborted, t->Put("k", ""));  // Although it has the lock.
}

TEST(Transaction, MergesConflictAndAreReadThrough) {
  Options options;
  options.merge_operator = MergeOperator::StringAppend(',');
  SmallDb db(options);
  Must(db->Put({}, "k", "a"));
  const auto first = db->BeginTransaction(kOptimistically);
  const auto second = db->BeginTransaction(kOptimistically);
  const auto undone = db->BeginTransaction(kOptimistically);
  Must(undone->SetSavePoint());
  for (Transaction* t : {first.get(), second.get(), undone.get()}) {
    Must(t->Merge("k", "b"));
  }
  Must(first->GetForUpdate({}, "k", &scratch));
  EXPECT_EQ(scratch, "a,b");
  Expect(Code::kInvalidArgument, first->PutWithExpiry("k", "", {}));
  Must(undone->RollbackToSavePoint());
  Must(undone->Put("other", ""));
  Must(first->Commit());
  Expect(Code::kAborted, second->Commit());
  Must(undone->Commit());
  EXPECT_EQ(db->Get("k").value(), "a,b");
}

TEST(Transaction, AllWritesHonourLocks) {
  SmallDb db;
  auto t = db->BeginTransaction();
  Expect(Code::kNotFound, t->GetForUpdate({}, "k", &scratch));
  Must(t->DeleteRange("p", "r"));
  const auto optimistic = db->BeginTransaction(kOptimistically);
  const auto other = db->BeginTransaction();
  Must(optimistic->Put("q", ""));
  for (const absl::Status& status :
       {db->Put({}, "k", ""), db->Put({}, "q", std::string(300000, 'v')),
        db->DeleteRange({.timeout = absl::Seconds(1)}, "a", "l"),
        Ingest(db, "k", ""), optimistic->Commit(), other->Delete("p")}) {
    Expect(Code::kDeadlineExceeded, status);
  }
  Expect(Code::kUnavailable, db->Put({.no_slowdown = true}, "k", ""));
  EXPECT_EQ(db->LatestSequence(), 0u);
  Must(db->Put({}, "r", ""));
  t.reset();
  Must(other->Delete("p"));
  Must(other->Commit());
}

TEST(Transaction, RefusesWrongCallsAndEnds) {
  SmallDb db;
  const ColumnFamily family = db->CreateColumnFamily({}, "f").value();
  const auto snapshot = db->GetSnapshot();
  const auto t = db->BeginTransaction();
  for (const absl::Status& status :
       {t->Put(std::string(WriteBatch::kMaxKeyBytes + 1, 'k'), ""),
        t->DeleteRange("b", "a"), t->Merge("k", ""),
        t->Put(ColumnFamily(), "k", ""), t->RollbackToSavePoint(),
        t->GetForUpdate({.snapshot = snapshot.get()}, "k", &scratch)}) {
    Expect(Code::kInvalidArgument, status);
  }
  EXPECT_EQ(db->GetMetrics().transaction_locks, 0u);
  Must(t->Put("k", "v"));
  Must(t->Put(family, "k", "v"));
  Must(db->DropColumnFamily(family));
  Expect(Code::kFailedPrecondition, t->Commit());
  Expect(Code::kNotFound, db->Get("k").status());
  Expect(Code::kFailedPrecondition, t->Put("k", "v"));
  Expect(Code::kFailedPrecondition, t->Rollback());

  const auto aborted = db->BeginTransaction();
  Must(aborted->Put("a", ""));
  Must(db->Put({}, "k", ""));
  Expect(ErrorKind::kConflict, aborted->Put("k", ""));
  Must(db->Put({}, "a", "unlocked"));
  Expect(Code::kAborted, aborted->Commit());

  const auto late = db->BeginTransaction();
  Must(late->Put("k", ""));
  db.db.reset();
  Expect(Code::kCancelled, late->NewIterator()->status());
  Expect(Code::kCancelled, late->Commit());
  const auto read_only = DB::OpenReadOnly(db.options, "/db").value();
  Expect(Code::kFailedPrecondition, read_only->BeginTransaction()->Commit());
}

constexpr TransactionOptions kLatestWithLocks = {.read_latest = true};
constexpr TransactionOptions kLatestOptimistically = {
    .concurrency = kOptimistically.concurrency, .read_latest = true};

TEST(Transaction, ReadsTheLatestStateOrAGivenSnapshot) {
  SmallDb db;
  for (const auto& kind : {kLatestWithLocks, kLatestOptimistically}) {
    Must(db->Put({}, "k", "old"));
    const auto snapshot = db->GetSnapshot();
    const auto t = db->BeginTransaction(kind);
    Must(t->Put("own", ""));
    Must(db->Put({}, "k", "new"));
    for (const bool is_old : {false, true}) {
      const ReadOptions read = {.snapshot = is_old ? snapshot.get() : nullptr};
      Must(t->Get(read, "own", &scratch));
      Must(t->Get(read, "k", &scratch));
      EXPECT_EQ(scratch, is_old ? "old" : "new");
      const auto it = t->NewIterator(read);
      it->SeekToFirst();
      EXPECT_EQ(it->value(), scratch);
    }
    Must(db->Put({}, "k", "newest"));
    Must(t->GetForUpdate({}, "k", &scratch));
    Must(t->Put("k", scratch + "!"));
    Must(t->Commit());
    EXPECT_EQ(db->Get("k").value(), "newest!");
    EXPECT_EQ(db->GetMetrics().open_transactions, 0u);
  }
  Expect(Code::kInvalidArgument,
         db->BeginTransaction({.track_reads = true, .read_latest = true})
             ->Commit());
}

TEST(Transaction, WithReadLatestAKeyConflictsFromItsFirstUseOn) {
  Random random(TestSeed());
  SmallDb db;
  const auto key = [](uint64_t i) { return std::to_string(10 + i); };
  for (int round = 0; round < 500; ++round) {
    const auto t = db->BeginTransaction(kLatestOptimistically);
    uint64_t guarded = 0;  // A bit for each key.
    bool conflict = false;
    for (int step = 0; step < 10; ++step) {
      const uint64_t i = random.Uniform(10);
      const uint64_t call = random.Uniform(6);
      if (call == 0) Must(t->Put(key(i), ""));
      if (call == 1) t->GetForUpdate({}, key(i), &scratch).IgnoreError();
      if (call == 2) Must(t->DeleteRange(key(i), key(i + 3)));
      if (call < 3) {
        guarded |= (call == 2 ? 7u : 1u) << i;
      } else if (call == 3) {
        Must(t->PutLogData("no change"));
        Must(t->SetSavePoint());
        Must(t->Delete(key(i)));
        Must(t->RollbackToSavePoint());
      } else {
        WriteBeside(db, "pdre"[random.Uniform(4)], key(i));
        conflict = conflict || (guarded >> i & 1) != 0;
      }
    }
    if (random.OneIn(5)) Must(db->CompactRange({}, {}, {}));
    ASSERT_EQ(t->Commit().code(), conflict ? Code::kAborted : Code::kOk)
        << round;
  }
}

TEST(Transaction, WithReadLatestASecondReadHidesNoConflict) {
  SmallDb db;
  const auto t = db->BeginTransaction(kLatestOptimistically);
  for (int i = 0; i < 1000; ++i) {
    t->GetForUpdate({}, std::to_string(i % 20), &scratch).IgnoreError();
    if (i == 7) Must(db->Put({}, "7", ""));
  }
  Expect(ErrorKind::kConflict, t->Commit());
  Must(t->Rollback());
}

TEST(Transaction, APoppedSavePointLeavesItsChangesToTheOneBelow) {
  SmallDb db;
  const auto t = db->BeginTransaction();
  Expect(Code::kInvalidArgument, t->PopSavePoint());
  for (const char* key : {"a", "b", "c"}) {
    Must(t->Put(key, ""));
    Must(t->SetSavePoint());
  }
  Must(t->Put("d", ""));
  Must(t->PopSavePoint());
  Must(t->Get({}, "d", &scratch));
  Must(t->RollbackToSavePoint());
  Must(t->PopSavePoint());
  Expect(Code::kInvalidArgument, t->RollbackToSavePoint());
  Must(t->Commit());
  Must(db->Get("b").status());
  Expect(Code::kNotFound, db->Get("c").status());
}

TEST(Transaction, MultiGetReadsOneStateWithItsOwnChanges) {
  SmallDb db;
  const ColumnFamily plain = db->DefaultColumnFamily();
  const ColumnFamily other = db->CreateColumnFamily({}, "other").value();
  for (const auto& kind : {kWithLocks, kLatestWithLocks}) {
    Must(db->Put({}, other, "k", "old"));
    const auto t = db->BeginTransaction(kind);
    Must(t->Put("k", "own"));
    SyncPoints::Set("Transaction:ReadOneOfSeveral",
                    [&] { Must(db->Put({}, other, "k", "new")); });
    const std::string_view keys[] = {"k", "k", "absent"};
    const ColumnFamily families[] = {plain, other, plain};
    PinnedValue values[3];
    absl::Status statuses[3];
    t->MultiGet({}, families, keys, values, statuses);
    EXPECT_EQ(values[0].view(), "own");
    EXPECT_EQ(values[1].view(), "old");
    Expect(Code::kNotFound, statuses[2]);
    t->MultiGet({}, keys, values, statuses);
    EXPECT_EQ(values[1].view(), "own");
    t->MultiGet({}, keys, {}, statuses);
    Expect(Code::kInvalidArgument, statuses[0]);
    SyncPoints::ClearAll();
  }
}

TEST(Transaction, TheKeysOfMultiGetMayPointIntoItsValues) {
  SmallDb db;
  Must(db->Put({}, "a", "1"));
  Must(db->Put({}, "b", "2"));
  std::vector<PinnedValue> values(10'000);
  std::vector<std::string_view> keys(values.size());
  std::vector<absl::Status> statuses(values.size());
  values.front().CopyInline("b");
  values.back().CopyInline("a");
  keys.front() = values.back().view();
  keys.back() = values.front().view();
  db->BeginTransaction()->MultiGet({}, keys, values, statuses);
  EXPECT_EQ(values.front().view(), "1");
  EXPECT_EQ(values.back().view(), "2");
}

TEST(Transaction, AfterSetSnapshotEveryLaterWriteIsAConflict) {
  SmallDb db;
  Must(db->Put({}, "before", ""));
  const std::shared_ptr<const Snapshot> snapshot = db->GetSnapshot();
  Must(db->Delete({}, "k"));
  Must(db->CompactRange({}, {}, {}));
  Expect(Code::kInvalidArgument, db->BeginTransaction()->SetSnapshot(snapshot));
  const auto locking = db->BeginTransaction(kLatestWithLocks);
  const auto optimistic = db->BeginTransaction(kLatestOptimistically);
  Expect(Code::kInvalidArgument, locking->SetSnapshot(nullptr));
  Expect(Code::kInvalidArgument,
         locking->SetSnapshot(SmallDb()->GetSnapshot()));
  Must(locking->SetSnapshot(snapshot));
  Must(optimistic->SetSnapshot(snapshot));
  Must(db->Put({}, "later", ""));

  Must(locking->Get({}, "later", &scratch));
  Expect(Code::kNotFound,
         locking->Get({.snapshot = snapshot.get()}, "later", &scratch));
  Expect(ErrorKind::kConflict, locking->Put("k", ""));
  Expect(ErrorKind::kConflict, locking->DeleteRange("l", "m"));
  Must(db->Put({}, "later", "is not locked"));
  Must(locking->Put("before", "again"));
  Must(locking->Commit());

  Must(optimistic->Put("k", ""));
  Expect(ErrorKind::kConflict, optimistic->Commit());
}

// Counts the waits of threads, so that a test knows when one has begun.
struct WaitCounter final : Executor {
  void Schedule(Priority priority, std::function<void()> task) override {
    pool->Schedule(priority, std::move(task));
  }
  void Await(Wait& wait) override {
    if (counts_here) ++waits;
    pool->Await(wait);
  }
  // Runs `call` in a new thread, and returns when that waits.
  std::thread RunUntilItWaits(std::function<void()> call) {
    const int before = waits;
    std::thread thread([call = std::move(call)] {
      counts_here = true;
      call();
    });
    while (waits == before) std::this_thread::yield();
    return thread;
  }

  static inline thread_local bool counts_here = false;
  std::atomic<int> waits = 0;
  const std::shared_ptr<Executor> pool = NewThreadPool();
};

class TransactionThreads : public testing::Test {
 protected:
  static Options With(std::shared_ptr<Executor> executor) {
    Options options;
    options.executor = std::move(executor);
    return options;
  }
  // Runs `first`, a write. While that is only in the log, each of the others
  // runs until it waits.
  void Overlap(const std::function<void()>& first,
               const std::vector<std::function<void()>>& others) {
    std::vector<std::thread> threads;
    groups_ = 0;
    SyncPoints::Set("WritePath:Logged", [&] {
      if (groups_++ != 0) return;
      for (const auto& other : others) {
        threads.push_back(executor_->RunUntilItWaits(other));
      }
    });
    first();
    for (std::thread& thread : threads) thread.join();
    SyncPoints::ClearAll();
  }

  std::atomic<int> groups_ = 0;  // That were logged in the last Overlap.
  const std::shared_ptr<WaitCounter> executor_ =
      std::make_shared<WaitCounter>();
  SmallDb db_{With(executor_), /*threads=*/true};
};

TEST_F(TransactionThreads, AWriteDuringTheWaitConflictsWithASetSnapshot) {
  const auto t = db_->BeginTransaction(kLatestWithLocks);
  Must(t->SetSnapshot(db_->GetSnapshot()));
  Overlap([&] { Must(db_->Put({}, "k", "")); },
          {[&] { Expect(ErrorKind::kConflict, t->Put("k", "")); }});
}

// The first lock of a database waits for the queue, and later ones for a Pass.
TEST_F(TransactionThreads, ALockWaitsForAWriteThatSawNone) {
  for (const char* value : {"first", "later"}) {
    const auto t = db_->BeginTransaction({.move_snapshot = true});
    std::string read;
    Overlap([&] { Must(db_->Put({}, "k", value)); },
            {[&] { Must(t->GetForUpdate({}, "k", &read)); }});
    EXPECT_EQ(read, value);
  }
}

TEST_F(TransactionThreads, ACommitSeesTheWritesBeforeItInTheQueue) {
  const auto t = db_->BeginTransaction(kOptimistically);
  Must(t->Put("k", "second"));
  Overlap([&] { Must(db_->Put({}, "leader", "")); },
          {[&] { Must(db_->Put({}, "k", "first")); },
           [&] { Expect(Code::kAborted, t->Commit()); }});
  EXPECT_EQ(db_->Get("k").value(), "first");
}

TEST_F(TransactionThreads, ACommitSharesASyncAndIsCheckedAgainstItsGroup) {
  const WriteOptions synced = {.sync = true};
  WriteBatch no_change;
  no_change.PutLogData("");
  // The earlier write is a commit, a range delete or a large put.
  for (const char how : std::string_view("crl")) {
    for (const Use& use : kUses) {
      for (const bool inside : {false, true}) {
        SCOPED_TRACE(testing::Message() << how << inside << use.name);
        Must(db_->DeleteRange({}, "a", "z"));
        Must(db_->Put({}, "b", ""));
        Must(db_->Put({}, "x", ""));
        const std::string key = inside ? "m" : use.outside;
        const auto earlier = db_->BeginTransaction(kOptimistically);
        Must(earlier->Put(key, ""));
        const auto write = [&] {
          Must(how == 'c'   ? earlier->Commit(synced)
               : how == 'r' ? db_->DeleteRange(synced, key, key + "0")
                            : db_->Put(synced, key, std::string(300000, 'v')));
        };
        const auto t = db_->BeginTransaction(
            {.concurrency = kOptimistically.concurrency, .track_reads = true});
        use.use(*t);
        Must(t->Put("zz", ""));
        absl::Status status;
        const uint64_t syncs = db_->GetMetrics().wal_syncs;
        Overlap([&] { Must(db_->Write({}, no_change)); },
                {write, [&] { status = t->Commit(synced); }});
        Expect(inside ? Code::kAborted : Code::kOk, status);
        EXPECT_TRUE(how == 'l' || db_->GetMetrics().wal_syncs == syncs + 1);
      }
    }
  }
}

TEST_F(TransactionThreads, CommitsWithoutSyncFormAGroup) {
  std::vector<std::unique_ptr<Transaction>> open;
  std::vector<std::function<void()>> commits;
  for (const char* key : {"a", "b", "c"}) {
    Transaction& t = *open.emplace_back(db_->BeginTransaction(kOptimistically));
    Must(t.Put(key, ""));
    // A key that all of them only guard keeps none out of the group.
    Expect(Code::kNotFound, t.GetForUpdate({}, "shared", &scratch));
    commits.emplace_back([&t] { Must(t.Commit()); });
  }
  Overlap([&] { Must(db_->Put({}, "leader", "")); }, commits);
  EXPECT_EQ(groups_, 2);
}

TEST_F(TransactionThreads, APlainWriteWithoutSyncDoesNotWaitForALaterCheck) {
  const auto t = db_->BeginTransaction(kOptimistically);
  Must(t->Put("k", ""));
  Overlap(
      [&] { Must(db_->Put({}, "leader", "")); },
      {[&] { Must(db_->Put({}, "plain", "")); }, [&] { Must(t->Commit()); }});
  EXPECT_EQ(groups_, 3);
}

TEST_F(TransactionThreads, ACommitThatHasLostToAVisibleWriteWaitsForNothing) {
  const auto t = db_->BeginTransaction(kOptimistically);
  Must(t->Put("k", ""));
  Must(db_->Put({}, "k", ""));
  std::thread commit;
  SyncPoints::Set("WritePath:Logged", [&] {
    commit = executor_->RunUntilItWaits([&] {
      Expect(ErrorKind::kConflict, t->Commit());
      ++executor_->waits;  // So that RunUntilItWaits returns.
    });
  });
  Must(db_->Put({}, "leader", ""));
  commit.join();
  EXPECT_EQ(executor_->waits, 1);
}

TEST_F(TransactionThreads, ALoserWaitsOutsideTheQueueUntilItCanSeeTheWinner) {
  const auto winner = db_->BeginTransaction(kOptimistically);
  const auto loser = db_->BeginTransaction(kOptimistically);
  Must(winner->Put("k", "winner"));
  Must(loser->Put("k", "loser"));
  std::atomic<int> writes = 0;
  SyncPoints::Set("Transaction:Checked", [&] { ++writes; });
  Overlap([&] { Must(winner->Commit({.sync = true})); }, {[&] {
            Expect(ErrorKind::kConflict, loser->Commit({.sync = true}));
            EXPECT_EQ(db_->Get("k").value(), "winner");
          }});
  EXPECT_EQ(writes, 1);
}

TEST_F(TransactionThreads, ACommitThatWaitsForALockStopsOthersOnlyForAWhile) {
  const auto locking = db_->BeginTransaction();
  Must(locking->Put("locked", ""));
  const auto first = db_->BeginTransaction(kOptimistically);
  const auto second = db_->BeginTransaction(kOptimistically);
  Must(first->Put("locked", ""));
  Must(first->Put("k", "first"));
  Must(second->Put("k", "second"));
  std::thread stuck = executor_->RunUntilItWaits(
      [&] { Expect(ErrorKind::kConflict, first->Commit()); });
  std::thread other =
      executor_->RunUntilItWaits([&] { Must(second->Commit()); });
  db_.clock->Advance(absl::Milliseconds(200));
  other.join();
  Must(locking->Rollback());
  stuck.join();
  EXPECT_EQ(db_->Get("k").value(), "second");
}

TEST_F(TransactionThreads, ADeadlockAbortsOneAndReleasesItsLocks) {
  const auto a = db_->BeginTransaction();
  const auto b = db_->BeginTransaction();
  Must(a->Put("a", ""));
  Must(b->Put("b", ""));
  std::thread waiter =
      executor_->RunUntilItWaits([&] { Must(a->Put("b", "")); });
  Expect(ErrorKind::kDeadlock, b->Put("a", ""));
  waiter.join();
  Must(a->Commit());
}

TEST_F(TransactionThreads, WithReadLatestAFailedCallEndsNothing) {
  const auto a = db_->BeginTransaction(kLatestWithLocks);
  const auto b = db_->BeginTransaction(kLatestWithLocks);
  Must(a->Put("a", ""));
  Must(b->Put("b", "kept"));
  std::string read;
  std::thread waiter = executor_->RunUntilItWaits(
      [&] { Must(a->GetForUpdate({}, "b", &read)); });
  Expect(ErrorKind::kDeadlock, b->Put("a", ""));
  Expect(Code::kInvalidArgument,
         b->Commit({.sync = true, .disable_wal = true}));
  Must(b->Commit());
  waiter.join();
  EXPECT_EQ(read, "kept");
  Must(a->Commit());
}

TEST_F(TransactionThreads, CloseEndsWaitsForLocks) {
  const auto holder = db_->BeginTransaction();
  Must(holder->Put("k", ""));
  std::thread transaction = executor_->RunUntilItWaits(
      [&] { Expect(Code::kCancelled, db_->BeginTransaction()->Delete("k")); });
  std::thread write = executor_->RunUntilItWaits(
      [&] { Expect(Code::kCancelled, db_->Delete({}, "k")); });
  Must(db_->Close());
  transaction.join();
  write.join();
}

}  // namespace
}  // namespace lissom::transaction_test
