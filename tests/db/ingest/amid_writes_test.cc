// An ingestion while other writes go on: which of them wait, and that readers,
// recovery and copies agree on its place among them.
#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "tests/db/ingest/ingest_world.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::amid_writes_test {
namespace {

// Here compactions run only while a call waits.
TEST(Ingester, ManyOverlappingFilesDoNotSlowDownWrites) {
  IngestWorld world;
  for (int i = 0; i < 60; ++i) {
    world.Add("a=1 z=1");
    ASSERT_OK(world.db->Put({.no_slowdown = true}, world.second, "a", "0"))
        << i;
  }
}

constexpr WriteOptions kHasty = {.no_slowdown = true};

TEST(Ingester, ThreadsThatWriteOtherKeysAreNeverRefused) {
  IngestWorld world;
  world.options.executor = nullptr;
  world.options.clock = Clock::System();
  world.options.write_buffer_size = 256 << 20;
  world.options.level0_slowdown_writes_trigger = 100;
  world.options.level0_stop_writes_trigger = 200;
  world.Reopen();
  const auto snapshot = world.db->GetSnapshot();
  std::atomic<bool> done{false};
  std::thread writer([&] {
    for (int i = 0; i < 500'000 && !done.load(); ++i) {
      const std::string key = absl::StrCat(i % 2 == 0 ? "a" : "z", i);
      ASSERT_OK(world.db->Put(kHasty, key, ""));
    }
  });
  for (int i = 0; i < 20; ++i) {
    world.Put("m", "old");
    world.Add(absl::StrCat("m=", i));
    EXPECT_EQ(world.db->Get("m").value_or("?"), std::to_string(i));
  }
  done.store(true);
  writer.join();
}

TEST(Ingester, ThreadsThatReadAmongOtherWritesSeeItWholeAndInOrder) {
  IngestWorld world;
  world.options.executor = nullptr;
  world.options.clock = Clock::System();
  world.options.write_buffer_size = 64 << 10;
  world.Reopen();
  DB& db = *world.db;
  world.Add("m=1000 o=1000");
  std::atomic<bool> done{false};
  std::thread writer([&] {
    for (int i = 0; !done.load(); ++i) {
      ASSERT_OK(db.Put({}, absl::StrCat(i % 2 == 0 ? "a" : "z", i % 99), ""));
      if (i % 16 == 0) std::this_thread::yield();
    }
  });
  std::thread reader([&] {
    for (std::string last; !done.load(); std::this_thread::yield()) {
      const std::string got = db.Get("o").value_or("");
      ASSERT_GE(got, last);
      const auto snapshot = got.back() < '3' ? db.GetSnapshot() : nullptr;
      const auto it = db.NewIterator({.snapshot = snapshot.get()});
      it->Seek("m");
      ASSERT_TRUE(it->Valid());
      last = it->value();
      ASSERT_GE(last, got);
      std::this_thread::yield();
      it->Seek("o");
      ASSERT_TRUE(it->Valid());
      ASSERT_EQ(it->value(), last);
      if (snapshot == nullptr) continue;
      std::string again;
      ASSERT_OK(db.Get({.snapshot = snapshot.get()}, "m", &again));
      ASSERT_EQ(again, last);
    }
  });
  for (int i = 1001; i < 1050; ++i) {
    world.Put("n", "old");
    world.Add(absl::StrCat("m..p m=", i, " o=", i));
    EXPECT_TRUE(absl::IsNotFound(db.Get("n").status()));
  }
  done.store(true);
  writer.join();
  reader.join();
  const std::string state = world.State();
  world.Reopen();
  EXPECT_EQ(world.State(), state);
}

#ifdef LISSOM_CHECKS
TEST(Ingester, OnlyWritesToItsFamilyWaitAndOnlyForTheLastFlush) {
  const std::string large(1100 << 10, 'v');
  // For each flush: is a write accepted? All but the last memtable are large.
  for (const std::string_view expected : {"-", "+-", "++-"}) {
    for (const bool into_default : {false, true}) {
      IngestWorld world;
      world.options.write_buffer_size = 32 << 20;
      world.Reopen();
      const ColumnFamily own = into_default ? world.first : world.second;
      const ColumnFamily other = into_default ? world.second : world.first;
      const auto put = [&](const ColumnFamily& family, bool is_large) {
        return world.db->Put({.no_slowdown = true}, family, "a",
                             is_large ? large : "0");
      };
      std::string writes;
      SyncPoints::Set("FlushManager:BeforeFlushInstall", [&] {
        writes += put(own, expected.size() > 2).ok() ? "+" : "-";
        world.Must(put(other, true));
        world.Must(put(other, false));
      });
      world.Must(put(own, expected.size() > 1));
      world.Must(world.Ingest({{own, world.File("a=1")}}));
      SyncPoints::ClearAll();
      EXPECT_EQ(writes, expected);
      EXPECT_EQ(world.State(), into_default ? "a=1 |a=0 " : "a=0 |a=1 ");
    }
  }
}

// Calls `action` in each flush, with its number from 1 on.
class InFlushes {
 public:
  explicit InFlushes(std::function<void(int)> action) {
    SyncPoints::Set("FlushManager:BeforeFlushInstall",
                    [this, action = std::move(action)] { action(++count_); });
  }
  ~InFlushes() { SyncPoints::ClearAll(); }
  InFlushes(const InFlushes&) = delete;
  InFlushes& operator=(const InFlushes&) = delete;

  int count() const { return count_; }

 private:
  int count_ = 0;
};

TEST(Ingester, OnlyWritesBetweenTheEndsOfAFileWait) {
  IngestWorld world;
  world.options.write_buffer_size = 32 << 20;
  world.Reopen();
  world.Must(world.db->DeleteRange({}, "x", "y"));  // Names the feature.
  world.Put("d", "0");
  const std::string large(1 << 20, 'v');
  DB& db = *world.db;
  {
    const InFlushes flushes([&](int) {
      for (const char* key : {"c", "d", "e", "m", "n"}) {
        for (const std::string& value : {std::string(), large}) {
          EXPECT_THAT(db.Put(kHasty, key, value).ToString(),
                      testing::HasSubstr("(ingestion)"));
          EXPECT_OK(db.Put(kHasty, "z", value));
        }
      }
      EXPECT_TRUE(absl::IsUnavailable(db.DeleteRange(kHasty, "a", "ca")));
      WriteBatch batch;
      batch.Put("b", "2");
      batch.Delete("c");
      EXPECT_TRUE(absl::IsUnavailable(db.Write(kHasty, batch)));
      EXPECT_OK(db.DeleteRange(kHasty, "a", "c"));
      for (const char* key : {"a", "f", "o", "z"}) {
        EXPECT_OK(db.Put(kHasty, key, "2"));
      }
      EXPECT_OK(db.Put(kHasty, world.second, "d", "2"));
    });
    world.Must(world.Ingest({{world.first, world.File("c=1 e=1")},
                             {world.first, world.File("m=1 m..o")}}));
    EXPECT_EQ(flushes.count(), 1);
  }
  EXPECT_EQ(world.State(), "a=2 c=1 d=0 e=1 f=2 m=1 o=2 z=2 |d=2 ");
}

TEST(Ingester, ItsPlaceAmongOtherWritesSurvivesEveryPowerCut) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  world.Put("m", "0");
  const std::string file = world.File("m=1 n=1");
  world.Must(world.db->SyncWal());
  const size_t begin = disk->operation_count();
  {
    const InFlushes flushes([&](int) {
      EXPECT_OK(world.db->Put(kHasty, "a", "2"));
      EXPECT_OK(world.db->Put(kHasty, "z", "2"));
    });
    world.Must(world.Ingest({{world.first, file}}));
  }
  world.Must(world.db->Merge({.sync = true}, "m", "3"));
  const std::vector<std::string> history = {
      "m=0 |", "a=2 m=0 |", "a=2 m=0 z=2 |", "a=2 m=1 n=1 z=2 |",
      "a=2 m=1+3 n=1 z=2 |"};
  auto reached = history.begin();
  for (size_t cut = begin; cut <= disk->operation_count(); ++cut) {
    IngestWorld after(disk->CrashImage(cut, CrashPolicy::SyncedOnly()));
    reached = std::find(reached, history.end(), after.State());
    ASSERT_NE(reached, history.end()) << cut << ": " << after.State();
    after.Must(after.db->CompactRange({}, std::nullopt, std::nullopt));
    EXPECT_EQ(after.State(), *reached);
  }
  EXPECT_EQ(*reached, history.back());
}

TEST(Ingester, FollowersFeedsAndCopiesAgreeOnItsPlaceAmongOtherWrites) {
  IngestWorld world;
  world.options.keep_wal_bytes = 1 << 20;
  world.Reopen();
  world.Put("m", "0");
  const auto feed =
      world.db->GetUpdatesSince(world.db->LatestSequence() + 1).value();
  const auto follower = DB::OpenReadOnly(world.options, "/db").value();
  std::unique_ptr<const Snapshot> snapshot;
  {
    const InFlushes flushes([&](int) {
      EXPECT_OK(world.db->Put(kHasty, "a", "2"));
      EXPECT_OK(world.db->Put(kHasty, "z", "2"));
    });
    SyncPoints::Set("Ingester:BeforeEdit", [&] {
      EXPECT_OK(follower->CatchUp());
      snapshot = follower->GetSnapshot();
    });
    world.Add("k..p n=1");
    EXPECT_EQ(flushes.count(), 1);
  }
  const std::string state = "a=2 n=1 z=2 |";
  ASSERT_OK(follower->CatchUp());
  EXPECT_EQ(world.StateOf(*follower), state);
  EXPECT_EQ(world.StateOf(*follower, {.snapshot = snapshot.get()}),
            "a=2 m=0 z=2 |");
  std::string updates;
  for (Update update; feed->Next(&update).value();) {
    if (update.kind == Update::Kind::kIngestion) updates += "ingestion ";
    if (update.kind == Update::Kind::kBatch) updates += "batch ";
    if (update.kind == Update::Kind::kNotLogged) {
      EXPECT_FALSE(update.may_have_writes);
    }
  }
  EXPECT_EQ(updates, "batch batch ingestion ");
  ASSERT_OK(follower->CreateCheckpoint({}, "/its_copy").status());
  ASSERT_OK(world.db->CreateCheckpoint({}, "/copy").status());
  for (const char* path : {"/copy", "/its_copy"}) {
    EXPECT_EQ(world.StateOf(*DB::Open(world.options, path).value()), state);
  }
}

TEST(Ingester, AnIteratorOfABatchSeesAllOfItAmongOtherWritesOrNothing) {
  IngestWorld world;
  IndexedBatch batch;
  for (int i = 10; i < 40; ++i) {
    world.Put(absl::StrCat("m", i), "0");
    batch.Delete(absl::StrCat("m", i));
  }
  const auto keys = [&] {
    std::string text;
    const auto it = batch.NewIterator(*world.db, {});
    for (it->SeekToFirst(); it->Valid(); it->Next()) text += it->key();
    EXPECT_OK(it->status());
    return text;
  };
  const InFlushes flushes([&](int) { world.Put("a", "2"); });
  SyncPoints::Set("Ingester:BeforeEdit", [&] { EXPECT_EQ(keys(), "a"); });
  SyncPoints::Set("Ingester:BeforeVisible", [&] { EXPECT_EQ(keys(), "a"); });
  world.Add("m25x=1 n=1");
  EXPECT_EQ(keys(), "am25xn");
}

TEST(Ingester, ASnapshotAmongOtherWritesNeverSeesIt) {
  IngestWorld world;
  world.Put("m", "0");
  std::unique_ptr<const Snapshot> snapshot;
  const InFlushes flushes([&](int) {
    EXPECT_OK(world.db->Put(kHasty, "a", "2"));
    snapshot = world.db->GetSnapshot();
  });
  world.Add("m=1");
  EXPECT_EQ(flushes.count(), 1);
  EXPECT_EQ(world.StateOf(*world.db, {.snapshot = snapshot.get()}),
            "a=2 m=0 |");
  EXPECT_EQ(world.State(), "a=2 m=1 |");
}

TEST(Ingester, ASnapshotNeverSeesItAfterItsViewsHaveFailed) {
  IngestWorld world;
  world.Put("m", "0");
  {
    const InFlushes flushes([&](int) { world.Put("a", "2"); });
    SyncPoints::Set("Ingester:BeforeViews", [] { throw std::bad_alloc(); });
    EXPECT_EQ(world.Ingest({{world.first, world.File("m=1")}}).code(),
              absl::StatusCode::kResourceExhausted);
  }
  const auto snapshot = world.db->GetSnapshot();
  const ReadOptions then = {.snapshot = snapshot.get()};
  EXPECT_EQ(world.StateOf(*world.db, then), "a=2 m=0 |");
  ASSERT_OK(world.db->Resume());
  EXPECT_EQ(world.StateOf(*world.db, then), "a=2 m=0 |");
  EXPECT_EQ(world.State(), "a=2 m=1 |");
}

// Ingests into both families beside an open snapshot, while keys on both sides
// of the files are written. Their memtables then enclose the new tables.
void IngestAmidWrites(IngestWorld& world) {
  DB& db = *world.db;
  const auto each = {world.first, world.second};
  for (const ColumnFamily& family : each) {
    EXPECT_OK(db.DeleteRange({}, family, "x", "y"));
    for (const char* key : {"a", "b", "m"}) {
      EXPECT_OK(db.Put({.sync = true}, family, key, "0"));
    }
  }
  const auto snapshot = db.GetSnapshot();
  {
    const InFlushes flushes([&](int) {
      for (const ColumnFamily& family : each) {
        EXPECT_OK(db.Merge(kHasty, family, "a", "1"));
        EXPECT_OK(db.DeleteRange(kHasty, family, "b", "c"));
        EXPECT_OK(db.Put(kHasty, family, "z", "1"));
      }
    });
    EXPECT_OK(world.Ingest({{world.first, world.File("m=2 n=2 o=2")},
                            {world.second, world.File("m=2 n=2 o=2")}},
                           {.replace = {{world.first, {"l", "p"}}}}));
    EXPECT_EQ(flushes.count(), 1);
  }
  WriteBatch batch;
  for (const ColumnFamily& family : each) {
    batch.Merge(family, "a", "3");
    batch.Merge(family, "m", "3");
    batch.DeleteRange(family, "n", "o");
  }
  EXPECT_OK(db.Write({.sync = true}, batch));
  EXPECT_EQ(world.StateOf(db, {.snapshot = snapshot.get()}),
            "a=0 b=0 m=0 |a=0 b=0 m=0 ");
}
constexpr char kAmidWrites[] = "a=0+1+3 m=2+3 o=2 z=1 |a=0+1+3 m=2+3 o=2 z=1 ";

TEST(Ingester, WritesAroundItReachTablesOnEveryWay) {
  for (const std::string_view way :
       {"flush", "replay", "resume", "copy", "repair", "salvage", "close"}) {
    SCOPED_TRACE(way);
    const auto disk = std::make_shared<MemoryFileSystem>();
    IngestWorld world(disk);
    world.options.disable_auto_compactions = true;
    world.options.flush_on_close = way == "close";
    world.Reopen();
    world.Must(world.db->Merge({}, world.second, "a", ""));  // Names it.
    world.Must(world.db->Merge({}, "a", ""));
    IngestAmidWrites(world);
    if (way == "flush") world.Must(world.db->Flush());
    if (way == "replay" || way == "close") world.Reopen();
    if (way == "salvage") {  // A repair writes the logs to tables.
      world.Put("lost", "this value is damaged");
      world.db.reset();
      for (const std::string& path : disk->Files()) {
        const size_t at = disk->GetBytes(path).value().find("is damaged");
        if (at != std::string::npos) {
          ASSERT_OK(disk->FlipBit(path, 8 * at));
        }
      }
      ASSERT_OK(DB::Repair(world.options, "/db").status());
      world.Reopen();
    }
    if (way == "resume") {
      world.faults->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
      ASSERT_EQ(world.db->Put({}, "lost", "").code(),
                absl::StatusCode::kInternal);
      ASSERT_OK(world.db->Resume());
    }
    if (way == "repair") {  // It rewrites the ingested tables.
      const std::vector<LiveTable> tables = world.db->GetLiveTables().value();
      world.db.reset();
      for (const LiveTable& table : tables) {
        if (table.smallest_key != "m") continue;
        std::string bytes = disk->GetBytes("/db/" + table.file_name).value();
        bytes.back() = '?';
        ASSERT_OK(disk->SetBytes("/db/" + table.file_name, bytes));
      }
      ASSERT_OK(DB::Repair(world.options, "/db").status());
    }
    if (way == "copy" || way == "repair") {
      const auto reader = DB::OpenReadOnly(world.options, "/db").value();
      ASSERT_OK(reader->CreateCheckpoint({}, "/copy").status());
      EXPECT_EQ(world.StateOf(*DB::Open(world.options, "/copy").value()),
                kAmidWrites);
    }
    if (way == "repair") world.Reopen();
    EXPECT_EQ(world.State(), kAmidWrites);
    world.Must(world.db->CompactRange({}, {}, {}));
    EXPECT_EQ(world.State(), kAmidWrites);
  }
}

TEST(Ingester, SeveralFamiliesGetItAmongOtherWritesAfterEveryPowerCut) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  world.Must(world.db->Merge({}, world.second, "a", ""));
  world.Must(world.db->Merge({}, "a", ""));
  size_t begin = 0;
  SyncPoints::Set("Ingester:Placed", [&] { begin = disk->operation_count(); });
  IngestAmidWrites(world);
  world.Must(world.db->Flush());
  const std::vector<std::string> history = {
      "a=0 b=0 m=0 |a=0 b=0 m=0 ", "a=0+1 m=0 z=1 |a=0+1 m=0 z=1 ",
      "a=0+1 m=2 n=2 o=2 z=1 |a=0+1 m=2 n=2 o=2 z=1 ", kAmidWrites};
  auto reached = history.begin();
  for (size_t cut = begin; cut <= disk->operation_count(); ++cut) {
    IngestWorld after(disk->CrashImage(cut, CrashPolicy::SyncedOnly()));
    reached = std::find(reached, history.end(), after.State());
    ASSERT_NE(reached, history.end()) << cut << ": " << after.State();
  }
  EXPECT_EQ(*reached, kAmidWrites);
}

// Level 0 is due, and much smaller than the table below it.
TEST(Ingester, NoMergeWithinLevel0EnclosesTheWritesBeforeIt) {
  IngestWorld world;
  world.options.level0_file_num_compaction_trigger = 3;
  world.Reopen();
  world.Add("a=0 k=" + std::string(100'000, 'v') + " z=0");
  world.Add("a=1 k=1 m=1");
  world.Put("m", "2");
  {
    const InFlushes flushes([&](int) { world.Put("a", "3"); });
    world.Add("m=4");
  }
  world.Must(world.db->WaitForIdle());
  ASSERT_OK(world.db->Flush());
  world.Must(world.db->WaitForIdle());
  EXPECT_EQ(world.State(), "a=3 k=1 m=4 z=0 |");
}

// Leaves "a=2 m=1", and the put of a in a memtable that is older than m.
void AddAmidOneWrite(IngestWorld& world) {
  world.Put("m", "0");
  const InFlushes flushes([&](int) { world.Put("a", "2"); });
  world.Add("m=1");
}

TEST(Ingester, AWriteAmidItSurvivesACheckpointAndAPowerCutInClose) {
  for (const bool copies : {false, true}) {
    const auto disk = std::make_shared<MemoryFileSystem>();
    IngestWorld world(disk);
    world.options.disable_auto_compactions = true;
    world.options.flush_on_close = !copies;  // A checkpoint flushes, too.
    world.Reopen();
    AddAmidOneWrite(world);
    if (copies) {
      ASSERT_OK(world.db->CreateCheckpoint({}, "/copy").status());
    }
    const size_t begin = disk->operation_count();
    ASSERT_OK(world.db->Close());
    EXPECT_EQ(world.Count("/db", "MANIFEST"), 1u);
    for (size_t cut = begin; cut <= disk->operation_count(); ++cut) {
      IngestWorld after(disk->CrashImage(cut, CrashPolicy::SyncedOnly()));
      ASSERT_EQ(after.State(), "a=2 m=1 |") << cut;
    }
  }
}

TEST(Ingester, ATransactionAmongOtherWritesConflictsWithIt) {
  IngestWorld world;
  world.Put("m", "0");
  const auto transaction = world.db->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic,
       .read_latest = true});
  const InFlushes flushes([&](int flush) {
    if (flush > 1) return;
    EXPECT_OK(world.db->Put(kHasty, "a", "2"));
    EXPECT_OK(transaction->Put("m", "3"));
  });
  world.Add("m=1");
  EXPECT_TRUE(absl::IsAborted(transaction->Commit()));
}

TEST(Ingester, ThreadsThatTakeSnapshotsAmongOtherWritesReadTheSameTwice) {
  IngestWorld world;
  world.options.executor = nullptr;
  world.options.clock = Clock::System();
  world.Reopen();
  world.Put("m", "0");
  std::unique_ptr<const Snapshot> snapshot;
  std::string seen;
  std::thread reader;
  const InFlushes flushes([&](int) { world.Put("a", "2"); });
  SyncPoints::Set("Ingester:BeforeEdit", [&] {
    reader = std::thread([&] {
      snapshot = world.db->GetSnapshot();
      seen = world.StateOf(*world.db, {.snapshot = snapshot.get()});
    });
    for (int i = 0; i < 1000; ++i) std::this_thread::yield();
  });
  world.Add("m=1");
  reader.join();
  EXPECT_EQ(world.StateOf(*world.db, {.snapshot = snapshot.get()}), seen);
}
#endif

}  // namespace
}  // namespace lissom::amid_writes_test
