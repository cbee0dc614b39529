// What an ingestion means for reads, and how it meets memtables, compactions
// and other calls.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <functional>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "tests/db/ingest/ingest_world.h"
#include "tests/support/counting_file_system.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::ingester_test {
namespace {

TEST(Ingester, FilesAreNewerThanTheDatabaseAndThanEarlierFiles) {
  IngestWorld world;
  for (const char* key : {"a", "b", "c", "d", "e", "f"}) world.Put(key, "0");
  auto snapshot = world.db->GetSnapshot();
  world.Must(world.Ingest(
      {{world.first, world.File("-a c=1 b..d g=1 h=1")},
       {world.second, world.File("a=2")},
       {world.first, world.File("e=3 g=3 h..i")}},
      {.replace = {{world.first, {"e", "g"}}, {world.second, {"a", "a"}}}}));
  world.Must(world.db->Merge({}, "c", "4"));
  const std::string now = "c=1+4 d=0 e=3 g=3 |a=2 ";
  for (int step = 0; step < 2; ++step) {
    EXPECT_EQ(world.State(), now);
    EXPECT_EQ(world.db->Get("c").value_or("?"), "1+4");
    EXPECT_EQ(world.StateOf(*world.db, {.snapshot = snapshot.get()}),
              "a=0 b=0 c=0 d=0 e=0 f=0 |");
    EXPECT_EQ(world.StateOf(*DB::OpenReadOnly(world.options, "/db").value()),
              now);
    world.Must(world.db->VerifyChecksums());
    world.Must(world.db->CompactRange({}, std::nullopt, std::nullopt));
  }
  EXPECT_EQ(world.db->GetMetrics().ingested_tables, 4u);
  snapshot.reset();
  world.Reopen();
  EXPECT_EQ(world.State(), now);
}

TEST(Ingester, AMemtableIsFlushedOnlyIfItIsInTheWay) {
  struct Case {
    const char* table = "";  // Ingested first.
    KeyRange deleted = {};
    const char* file = "";
    const char* shape = "";
  };
  const Case cases[] = {{"z=0", {}, "m=1 n=1", "6:m-n 6:z-z"},
                        {"z=0", {}, "a=1", "0:a-a 0:a-x 6:z-z"},
                        {"z=0", {}, "m..x", "6:m-x 6:z-z"},
                        {"m=0", {}, "m=1", "0:a-x 0:m-m 6:m-m"},
                        {"z=0", {"c", "m"}, "m=1", "6:m-m 6:z-z"},
                        {"z=0", {"c", "n"}, "m=1", "0:a-x 0:m-m 6:z-z"},
                        {"z=0", {"n", "o"}, "m=1 n=1", "0:a-x 0:m-n 6:z-z"}};
  for (const Case& each : cases) {
    SCOPED_TRACE(each.shape);
    IngestWorld world;
    world.options.disable_auto_compactions = true;
    world.Reopen();
    world.Add(each.table);
    world.Put("a", "0");
    world.Put("x", "0");
    world.Must(world.db->DeleteRange({}, each.deleted.begin, each.deleted.end));
    world.Add(each.file);
    EXPECT_EQ(world.Shape(), each.shape);
    // Replay puts changes from before and after the ingestion into one table.
    world.Must(world.db->Merge({}, "m", "2"));
    const std::string state = world.State();
    world.Reopen();
    world.Must(world.db->CompactRange({}, std::nullopt, std::nullopt));
    EXPECT_EQ(world.State(), state);
  }
}

TEST(Ingester, ItIsDurableAfterWritesWithoutALog) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  world.Put("a", "logged");
  world.Must(world.db->Put({.disable_wal = true}, "b", "unlogged"));
  world.Add("c=1");
  IngestWorld after(disk->CrashImageNow(CrashPolicy::SyncedOnly()));
  EXPECT_EQ(after.State(), "a=logged c=1 |");
  EXPECT_GE(after.db->LatestSequence(), world.db->LatestSequence());
}

// Returns the files of a database whose manifest has lost the edit of an
// acknowledged ingestion.
std::shared_ptr<MemoryFileSystem> WithLostEdit(bool writes_later, bool closes) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  std::string manifest;
  size_t edit = 0;  // Its offset.
  SyncPoints::Set("Ingester:BeforeEdit", [&] {
    for (const std::string& path : disk->Files()) {
      if (path.starts_with("/db/MANIFEST")) manifest = path;
    }
    edit = disk->GetBytes(manifest).value().size();
  });
  world.Must(world.Ingest({{world.first, world.File("price=new")}},
                          {.move_files = true}));
  SyncPoints::ClearAll();
  if (writes_later) world.Must(world.db->Put({.sync = true}, "later", "1"));
  if (closes) world.Must(world.db->Close());
  auto image = disk->CrashImageNow(CrashPolicy::SyncedOnly());
  world.Must(closes ? image->Truncate(manifest, edit)
                    : image->FlipBit(manifest, 8 * (edit + 40)));
  return image;
}

TEST(Ingester, ALostEditIsReportedAndItsTableStays) {
  Options options = IngestWorld().options;
  for (const bool writes_later : {false, true}) {
    for (const bool closes : {false, true}) {
      SCOPED_TRACE(testing::Message() << writes_later << closes);
      const auto image = WithLostEdit(writes_later, closes);
      options.file_system = image;
      const std::vector<std::string> files = image->Files();
      EXPECT_TRUE(absl::IsDataLoss(DB::OpenReadOnly(options, "/db").status()));
      EXPECT_TRUE(absl::IsDataLoss(DB::Open(options, "/db").status()));
      EXPECT_EQ(image->Files(), files);
    }
  }
}

TEST(Ingester, ARepairReportsALostEditEvenIfItsTableIsGone) {
  Options options = IngestWorld().options;
  for (const bool is_gone : {false, true}) {
    const auto image = WithLostEdit(/*writes_later=*/true, /*closes=*/false);
    options.file_system = image;
    for (const std::string& path : image->Files()) {
      if (!is_gone || !path.ends_with(".sst")) continue;
      IngestWorld::Must(image->RemoveFile(path, {}));
    }
    const RepairReport report = DB::Repair(options, "/db").value();
    EXPECT_THAT(report.hurt, testing::Contains(testing::Field(
                                 &HurtRange::kind, HurtRange::Kind::kLost)));
    EXPECT_EQ(IngestWorld(image).State(), "later=1 |");
  }
}

TEST(Ingester, SucceedsIfOnlyItsLastRecordFails) {
  for (const FileOp op : {FileOp::kAppend, FileOp::kSync}) {
    for (const int error : {EIO, ENOSPC}) {
      SCOPED_TRACE(testing::Message() << ToString(op) << " " << error);
      IngestWorld world;
      SyncPoints::Set("Ingester:BeforeVisible", [&] {
        world.faults->Arm({.op = op, .error_number = error});
      });
      world.Must(world.Ingest({{world.first, world.File("a=1")}},
                              {.move_files = true}));
      SyncPoints::ClearAll();
      EXPECT_EQ(world.Count("/in"), 1u) << "the source must stay";
      world.Must(world.db->Resume());
      world.Put("b", "2");
      world.Reopen();
      EXPECT_EQ(world.State(), "a=1 b=2 |");
    }
  }
}

TEST(Ingester, ReplacedTablesAreRemovedUnread) {
  IngestWorld world;
  world.Add("b=0 c=0");
  world.Must(world.Ingest({{world.first, world.File("c=1")}},
                          {.replace = {{world.first, {"a", "d"}}}}));
  world.Must(world.db->WaitForIdle());
  EXPECT_EQ(world.db->GetMetrics().hidden_tables_removed, 1u);
  EXPECT_EQ(world.State(), "c=1 |");
}

TEST(Ingester, ItWaitsForLocksAndConflictsWithTransactions) {
  IngestWorld world;
  const IngestWorld::Files files = {{world.first, world.File("a=1 c=1")}};
  auto locking = world.db->BeginTransaction();
  world.Must(locking->Put("b", "0"));
  EXPECT_TRUE(absl::IsDeadlineExceeded(world.Ingest(files)));
  locking.reset();
  const auto late = world.db->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic});
  world.Must(late->Put("c", "0"));
  world.Must(world.Ingest(files));
  EXPECT_TRUE(absl::IsAborted(late->Commit()));
}

TEST(Ingester, ValuesExpireOnRequestOrTheLogSaysThatTheyDoNot) {
  struct Warnings final : Logger {
    void Log(LogLevel level, std::string_view line) override {
      if (level == LogLevel::kWarning) text += line;
    }
    std::string text;
  };
  for (const bool applies : {false, true}) {
    IngestWorld world;
    world.clock->Advance(absl::Seconds(1));  // No expiry counts from time 0.
    world.Add("a=0 b=0 d=0 e=0 f=0");
    const auto warnings = std::make_shared<Warnings>();
    world.options.info_log = warnings;
    world.options.merge_operator = nullptr;
    world.options.expire_after = absl::Hours(1);
    world.Reopen();
    world.Must(
        world.Ingest({{world.first, world.File("-a b..d c=1 d=1")},
                      {world.first, world.File("e..f")},
                      {world.second, world.File("a=2")}},
                     {.move_files = true, .apply_expire_after = applies}));
    EXPECT_EQ(world.Count("/in"), 1u);
    EXPECT_EQ(warnings->text.find("2 ingested values never expire") ==
                  std::string::npos,
              applies);
    world.Reopen();
    world.Must(world.db->VerifyChecksums());
    world.clock->Advance(absl::Minutes(59));
    EXPECT_EQ(world.State(), "c=1 d=1 f=0 |a=2 ");
    world.clock->Advance(absl::Minutes(1));
    EXPECT_EQ(world.State(), applies ? "f=0 |" : "c=1 d=1 f=0 |a=2 ");
    world.Must(world.db->WaitForIdle());
    EXPECT_EQ(world.Shape().find("6:a-a") == std::string::npos, applies);
  }
}

TEST(Ingester, AfterAClockWasAheadExpiringValuesLiveLikePuts) {
  IngestWorld world;
  world.options.merge_operator = nullptr;
  world.options.expire_after = absl::Hours(1);
  world.Reopen();
  world.clock->SetNow(absl::FromUnixSeconds(1'000'000));
  world.Put("a", "1");
  world.clock->Advance(absl::Hours(2));
  EXPECT_EQ(world.State(), "|");
  world.clock->SetNow(absl::FromUnixSeconds(1000));
  world.Must(world.Ingest({{world.first, world.File("b=2 c=2")}},
                          {.apply_expire_after = true}));
  EXPECT_EQ(world.State(), "b=2 c=2 |");
  world.Must(world.Ingest({{world.first, world.File("-a b..c")}},
                          {.apply_expire_after = true}));
  world.Reopen();
  EXPECT_EQ(world.State(), "c=2 |");
  world.clock->Advance(absl::Hours(1));
  EXPECT_EQ(world.State(), "|");
}

class CountingOrder final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    ++calls;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.Counting"; }
  mutable double calls = 0;
};

// Ingests `count` files over a table of level 0, with few descriptors. Returns
// the comparisons of keys.
double CostOfFiles(int count) {
  const auto disk =
      std::make_shared<CountingFileSystem>(std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  IngestWorld world(disk);
  const auto order = std::make_shared<CountingOrder>();
  world.options.max_open_files = 64;
  world.options.disable_auto_compactions = true;
  world.Reopen();
  world.options.comparator = order;
  const ColumnFamily family = *world.db->CreateColumnFamily(world.options, "f");
  world.Must(world.db->Put({}, family, "0", "0"));
  world.Must(world.db->Put({}, family, "z", "0"));
  world.Must(world.db->Flush());
  IngestWorld::Files files;
  for (int i = 0; i < count; ++i) {
    files.emplace_back(family, world.File(absl::StrCat(i * 7 % count, "k=1")));
  }
  disk->SetLimit(64);
  order->calls = 0;
  world.Must(world.Ingest(files, {.move_files = true}));
  const double calls = order->calls;
  int keys = 0;
  const auto it = world.db->NewIterator({}, family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) ++keys;
  EXPECT_EQ(keys, count + 2) << it->status();
  return calls;
}

TEST(Ingester, TenTimesAsManyFilesCostLittleMoreEach) {
  EXPECT_LT(CostOfFiles(1000), 17 * CostOfFiles(100));
}

TEST(Ingester, ThreadsThatWriteTheSameKeysSeeWholeIngestions) {
  constexpr int kRounds = 12;
  IngestWorld world;
  world.options.executor = nullptr;
  world.options.clock = Clock::System();
  world.Reopen();
  std::atomic<bool> done{false};
  std::thread writer([&] {
    while (!done.load()) {
      world.Put("b", "w");
      const auto snapshot = world.db->GetSnapshot();
      const ReadOptions then = {.snapshot = snapshot.get()};
      std::string in_first;
      std::string in_second;
      world.db->Get(then, "a", &in_first).IgnoreError();
      world.db->Get(then, world.second, "a", &in_second).IgnoreError();
      EXPECT_EQ(in_first, in_second);
    }
  });
  for (int i = 0; i < kRounds; ++i) {
    const std::string file = world.File(absl::StrCat("a=", i, " c=", i));
    world.Must(world.Ingest({{world.first, file}, {world.second, file}}));
  }
  done.store(true);
  writer.join();
  EXPECT_EQ(world.db->Get("c").value_or("?"), std::to_string(kRounds - 1));
}

#ifdef LISSOM_CHECKS
// Runs `action` when the point is passed for the first time.
class Once {
 public:
  Once(const char* point, std::function<void()> action) {
    SyncPoints::Set(point, [this, action = std::move(action)] {
      if (!std::exchange(passed_, true)) action();
    });
  }
  ~Once() {
    SyncPoints::ClearAll();
    EXPECT_TRUE(passed_);
  }
  Once(const Once&) = delete;
  Once& operator=(const Once&) = delete;

 private:
  bool passed_ = false;
};

TEST(Ingester, AReadWithAnOldViewSeesNoLaterWrite) {
  IngestWorld world;
  const Once once("Reader:GotView", [&] {
    world.Add("a=1");
    world.Must(world.db->Merge({}, "a", "2"));
  });
  EXPECT_EQ(world.db->Get("a").value_or("?"), "1+2");
}

TEST(Ingester, CompactionsKeepWhatASnapshotSeesBeforeItIsVisible) {
  IngestWorld world;
  world.options.level0_file_num_compaction_trigger = 1;
  world.Reopen();
  world.Add("a=0 b=0");
  std::unique_ptr<const Snapshot> snapshot;
  const Once once("Ingester:BeforeVisible", [&] {
    world.Must(world.db->WaitForIdle());
    EXPECT_EQ(world.Shape().find("0:"), std::string::npos);
    snapshot = world.db->GetSnapshot();
  });
  world.Must(world.Ingest(
      {{world.first, world.File("a=1")}, {world.second, world.File("a=1")}},
      {.replace = {{world.first, {"a", "c"}}}}));
  EXPECT_EQ(world.StateOf(*world.db, {.snapshot = snapshot.get()}),
            "a=0 b=0 |");
  EXPECT_EQ(world.State(), "a=1 |a=1 ");
}

// The compaction joins a-b and y-z in the last level, over the new key m.
TEST(Ingester, ATableAndACompactionNeverTakeTheSamePlace) {
  for (const bool compaction_is_first : {true, false}) {
    IngestWorld world;
    for (const char* file : {"a=0", "b=0", "y=0", "z=0"}) {
      world.Must(world.db->SetOptions({{"disable_auto_compactions", "true"}}));
      world.Add(file);
    }
    const auto compact = [&] {
      world.Must(world.db->SetOptions({{"disable_auto_compactions", "false"}}));
      world.Must(world.db->WaitForIdle());
    };
    const auto ingest = [&] { world.Add("m=1"); };
    if (compaction_is_first) {
      const Once once("CompactionManager:BeforeCompactionInstall", ingest);
      compact();
    } else {
      const Once once("Ingester:Placed", compact);
      ingest();
    }
    world.Must(world.db->WaitForIdle());
    EXPECT_EQ(world.Shape(), compaction_is_first ? "0:m-m 6:a-z" : "6:a-z");
    EXPECT_EQ(world.State(), "a=0 b=0 m=1 y=0 z=0 |");
  }
}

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

constexpr WriteOptions kHasty = {.no_slowdown = true};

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
    EXPECT_FALSE(world.Ingest({{world.first, world.File("m=1")}}).ok());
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
        if (at != std::string::npos) ASSERT_OK(disk->FlipBit(path, 8 * at));
      }
      ASSERT_OK(DB::Repair(world.options, "/db").status());
      world.Reopen();
    }
    if (way == "resume") {
      world.faults->Arm({.op = FileOp::kAppend, .kind = IoContext::Kind::kWal});
      ASSERT_FALSE(world.db->Put({}, "lost", "").ok());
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

bool NamesAmidWrites(FileSystem& files, const std::string& path = "/db") {
  return (ReadManifest(files, path).value().features & kIngestedAmidWrites) !=
         0;
}

// Leaves "a=2 m=1", and the put of a in a memtable that is older than m.
void AddAmidOneWrite(IngestWorld& world) {
  world.Put("m", "0");
  const InFlushes flushes([&](int) { world.Put("a", "2"); });
  world.Add("m=1");
}

TEST(Ingester, OnlyOtherWritesNeedAFeatureAndOnlyUntilTheNextOpen) {
  IngestWorld world;
  world.options.disable_auto_compactions = true;
  world.options.flush_on_close = false;
  world.Reopen();
  for (int opens = 0; opens < 2; ++opens) {
    world.Put("m", "0");
    world.Add("m=1");
    world.Put("a", "0");
    world.Add("m=1");
    EXPECT_FALSE(NamesAmidWrites(*world.faults));
    AddAmidOneWrite(world);
    ASSERT_OK(world.db->Close());
    EXPECT_TRUE(NamesAmidWrites(*world.faults));
    world.Reopen();
    EXPECT_FALSE(NamesAmidWrites(*world.faults));
  }
}

TEST(Ingester, CloseAndCheckpointsLeaveTheFeatureOut) {
  for (const bool copies : {false, true}) {
    const auto disk = std::make_shared<MemoryFileSystem>();
    IngestWorld world(disk);
    world.options.disable_auto_compactions = true;
    world.options.flush_on_close = !copies;  // A checkpoint flushes, too.
    world.Reopen();
    AddAmidOneWrite(world);
    if (copies) {
      ASSERT_OK(world.db->CreateCheckpoint({}, "/copy").status());
      EXPECT_FALSE(NamesAmidWrites(*disk, "/copy"));
    }
    const size_t begin = disk->operation_count();
    ASSERT_OK(world.db->Close());
    EXPECT_FALSE(NamesAmidWrites(*disk));
    EXPECT_EQ(world.Count("/db", "MANIFEST"), 1u);
    for (size_t cut = begin; cut <= disk->operation_count(); ++cut) {
      IngestWorld after(disk->CrashImage(cut, CrashPolicy::SyncedOnly()));
      ASSERT_EQ(after.State(), "a=2 m=1 |") << cut;
    }
  }
}

TEST(Ingester, CloseSucceedsIfItCannotLeaveTheFeatureOut) {
  IngestWorld world;
  AddAmidOneWrite(world);
  world.faults->Arm({.op = FileOp::kRename});
  EXPECT_OK(world.db->Close());
  EXPECT_TRUE(NamesAmidWrites(*world.faults));
  world.Reopen();
  EXPECT_EQ(world.State(), "a=2 m=1 |");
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

TEST(Ingester, AHeldWriteEndsWithItsTimeout) {
  IngestWorld world;
  world.Put("a", "0");
  const Once once("FlushManager:BeforeFlushInstall", [&] {
    EXPECT_TRUE(absl::IsDeadlineExceeded(
        world.db->Put({.timeout = absl::Seconds(1)}, "a", "0")));
  });
  world.Add("a=1");
  world.Put("c", "0");
  world.Add("c=1");
  EXPECT_EQ(world.State(), "a=1 c=1 |");
}

// Here compactions run only while a call waits.
TEST(Ingester, ManyOverlappingFilesDoNotSlowDownWrites) {
  IngestWorld world;
  for (int i = 0; i < 60; ++i) {
    world.Add("a=1 z=1");
    ASSERT_OK(world.db->Put({.no_slowdown = true}, world.second, "a", "0"))
        << i;
  }
}

TEST(Ingester, AFamilyThatIsDroppedMeanwhileFailsTheWholeCall) {
  IngestWorld world;
  const Once once("Ingester:Staged", [&] {
    world.Must(world.db->DropColumnFamily(world.second));
  });
  EXPECT_TRUE(absl::IsFailedPrecondition(world.Ingest(
      {{world.first, world.File("a=1")}, {world.second, world.File("a=1")}})));
  EXPECT_EQ(world.Count("/db", ".sst"), 0u);
}

TEST(Ingester, ThreadsThatCloseWaitUntilItsFilesAreRemoved) {
  IngestWorld world;
  world.options.executor = nullptr;
  world.options.clock = Clock::System();
  world.Reopen();
  std::thread closer;
  const Once once("Ingester:Staged", [&] {
    closer = std::thread([&] { world.Must(world.db->Close()); });
    while (world.db->GetSnapshot() != nullptr) std::this_thread::yield();
  });
  EXPECT_TRUE(
      absl::IsCancelled(world.Ingest({{world.first, world.File("a=1")}})));
  closer.join();
  EXPECT_EQ(world.Count("/db", ".sst"), 0u);
}

TEST(Ingester, ACheckpointThatBeganEarlierDoesNotGetTheTables) {
  IngestWorld world;
  world.Put("a", "0");
  const Once once("Checkpointer:AwaitsPin", [&] { world.Add("m=1"); });
  world.Must(world.db->CreateCheckpoint({}, "/copy").status());
  const auto copy = DB::Open(world.options, "/copy").value();
  EXPECT_EQ(copy->GetLiveTables()->size(), 1u);
  EXPECT_EQ(world.StateOf(*copy), "a=0 |");
}
#endif

}  // namespace
}  // namespace lissom::ingester_test
