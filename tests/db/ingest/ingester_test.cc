// What an ingestion means for reads, and how it meets memtables, compactions
// and other calls.
#include <atomic>
#include <cerrno>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/repair.h"
#include "lissom/transaction.h"
#include "tests/db/ingest/ingest_world.h"
#include "tests/support/counting_file_system.h"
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

TEST(Ingester, ValuesExpireByDefaultOrTheLogSaysThatTheyDoNot) {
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
    IngestOptions options = {.move_files = true};
    if (!applies) options.apply_expire_after = false;
    world.Must(world.Ingest({{world.first, world.File("-a b..d c=1 d=1")},
                             {world.first, world.File("e..f")},
                             {world.second, world.File("a=2")}},
                            options));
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
    std::thread([&] {  // This thread is inside an epoch, so it may use no file.
      world.Add("a=1");
      world.Must(world.db->Merge({}, "a", "2"));
    })
        .join();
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
    while (world.db->SetOptions({}).ok()) std::this_thread::yield();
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
