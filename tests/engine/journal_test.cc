// A journal that is appended in key order and cut at its front is written about
// once (db/compaction/dead_tables.h).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/write_batch.h"
#include "tests/engine/range_delete_fixture.h"
#include "util/random.h"

namespace lissom::journal_test {
namespace {

constexpr int kKeysOfFlush = 100;
constexpr size_t kValueBytes = 400;

class JournalTest : public RangeDeleteTest {
 protected:
  JournalTest() {
    options_.write_buffer_size = size_t{1} << 20;
    options_.target_file_size_base = size_t{48} << 10;
  }

  void Put(int i) {
    std::string value = std::to_string(++puts_);
    value.resize(kValueBytes, 'v');
    ASSERT_OK(db_->Put({}, Key(i), value));
    model_[Key(i)] = value;
  }
  void Append(int keys) {
    for (int i = 0; i < keys; ++i) Put(end_++);
  }
  void Cut(int begin, int end) {
    if (begin >= end) return;
    ASSERT_OK(db_->DeleteRange({}, Key(begin), Key(end)));
    model_.erase(model_.lower_bound(Key(begin)), model_.lower_bound(Key(end)));
    front_ = end;
  }
  void Settle() {
    ASSERT_OK(db_->Flush());
    RunTasks();
  }
  void AppendTables(int tables) {
    for (int i = 0; i < tables; ++i) {
      Append(kKeysOfFlush);
      Settle();
    }
  }
  void Ingest(int i) {
    const std::string paths[] = {"/file"};
    const auto file = SstFileWriter::Create(options_, paths[0]);
    ASSERT_OK(file);
    ASSERT_OK((*file)->Put(Key(i), model_[Key(i)] = "ingested"));
    ASSERT_OK((*file)->Finish());
    ASSERT_OK(db_->IngestExternalFiles({}, paths));
    ASSERT_OK(options_.file_system->RemoveFile(paths[0], {}));
  }
  Entries Expected() const { return {model_.begin(), model_.end()}; }

  void RepairWithoutManifest(const std::shared_ptr<FileSystem>& image,
                             bool keeps_logs = true) {
    db_.reset();
    const auto names = image->ListDirectory("/db");
    ASSERT_OK(names);
    for (const std::string& name : *names) {
      const bool is_lost = name.starts_with("MANIFEST") ||
                           (!keeps_logs && name.ends_with(".log"));
      if (!is_lost) continue;
      ASSERT_OK(image->RemoveFile("/db/" + name, {}));
    }
    options_.file_system = image;
    const auto report = DB::Repair(options_, "/db");
    ASSERT_OK(report);
    reports_half_ = std::ranges::any_of(report->hurt, [](const auto& hurt) {
      return hurt.reason.find("half of the output of a flush") !=
             std::string::npos;
    });
    Open();
  }

  bool reports_half_ = false;
  std::map<std::string, std::string> model_;
  int front_ = 0;
  int end_ = 0;
  int puts_ = 0;
};

// Do the cuts begin at key 0, how many keys are between them, how many keys do
// they leave, and is there always a snapshot?
class JournalCost
    : public JournalTest,
      public testing::WithParamInterface<std::tuple<bool, int, int, bool>> {};

TEST_P(JournalCost, IsWrittenOnceAndNothingPilesUp) {
  const auto [from_zero, distance, kept, has_snapshot] = GetParam();
  Open();
  std::unique_ptr<const Snapshot> snapshot;
  while (end_ < 30 * kKeysOfFlush) {
    Append(1);
    if (end_ % distance == 0) Cut(from_zero ? 0 : front_, end_ - kept);
    if (has_snapshot && end_ % 130 == 0) snapshot = db_->GetSnapshot();
    if (end_ % kKeysOfFlush == 0) Settle();
  }
  snapshot.reset();
  ASSERT_OK(db_->WaitForIdle());
  const Metrics metrics = db_->GetMetrics();
  EXPECT_LT(metrics.compaction_written_bytes, metrics.flush_bytes / 10);
  EXPECT_LT(metrics.compaction_read_bytes, metrics.flush_bytes / 5);
  EXPECT_LT(metrics.table_bytes,
            (model_.size() + kKeysOfFlush) * kValueBytes * 11 / 10);
  EXPECT_LE(metrics.tables, model_.size() / kKeysOfFlush + 5);
  EXPECT_LE(metrics.range_deletes,
            static_cast<uint64_t>(3 + 6 * kKeysOfFlush / distance));
  EXPECT_EQ(All(), Expected());
  EXPECT_OK(db_->VerifyChecksums());
}

INSTANTIATE_TEST_SUITE_P(All, JournalCost,
                         testing::Combine(testing::Bool(),
                                          testing::Values(7, 78, 340),
                                          testing::Values(390, 1050),
                                          testing::Bool()));

TEST_F(JournalTest, ManyCutsWithinOneTableDoNotRewriteIt) {
  Open();
  for (int i = 0; i < 5; ++i) {
    Append(4 * kKeysOfFlush);
    Settle();
  }
  for (int i = 0; i < 40; ++i) {
    Cut(front_, front_ + 33);
    AppendTables(1);
  }
  const Metrics metrics = db_->GetMetrics();
  EXPECT_LT(metrics.compaction_written_bytes, kKeysOfFlush * kValueBytes);
  EXPECT_GE(metrics.hidden_tables_removed, 3u);
  EXPECT_EQ(All(), Expected());
}

TEST_F(JournalTest, AFrontThatIsMuchOfTheFamilyDoesNotWait) {
  Open();
  AppendTables(2);
  Append(10);
  Cut(0, 90);
  Settle();
  EXPECT_LT(db_->GetMetrics().table_bytes, 140 * kValueBytes);
  EXPECT_EQ(db_->GetMetrics().range_deletes, 0u);
}

TEST_F(JournalTest, AKeyBetweenTwoCutsKeepsItsTable) {
  Open();
  AppendTables(8);
  Cut(0, 50);
  AppendTables(1);
  Cut(51, 150);
  AppendTables(1);
  EXPECT_EQ(All(), Expected());
}

TEST_F(JournalTest, ARepairWithoutAManifestCompletesHalfAFlush) {
  const auto files = std::make_shared<MemoryFileSystem>();
  options_.file_system = files;
  Open();
  AppendTables(2);
  Append(10);
  Cut(0, 20);
  ASSERT_OK(db_->SyncWal());
  const size_t first = files->operation_count();
  Settle();
  ASSERT_EQ(db_->GetMetrics().tables, 4u);
  for (size_t i = first, last = files->operation_count(); i <= last; ++i) {
    for (const CrashPolicy& crash :
         {CrashPolicy::Everything(), CrashPolicy::RandomSubset(i)}) {
      RepairWithoutManifest(files->CrashImage(i, crash));
      ASSERT_TRUE(All() == Expected()) << i << " " << ToString(crash);
    }
  }
}

// A compaction of ingested files makes a table that is newer than the flush.
TEST_F(JournalTest, ARepairTakesNoIngestionForTheSecondHalf) {
  const auto files = std::make_shared<MemoryFileSystem>();
  options_.file_system = files;
  Open();
  AppendTables(2);
  Append(10);
  Cut(0, 20);
  for (int i = 1000; db_->GetMetrics().compaction_written_bytes == 0; ++i) {
    ASSERT_LT(i, 1200) << "the small tables are not joined";
    ASSERT_NO_FATAL_FAILURE(Ingest(i));
    RunTasks();
  }
  ASSERT_OK(db_->SyncWal());
  ASSERT_EQ(db_->GetMetrics().range_deletes, 0u) << "nothing is flushed yet";
  const size_t first = files->operation_count();
  ASSERT_OK(db_->Flush());
  for (size_t i = first, last = files->operation_count(); i <= last; ++i) {
    RepairWithoutManifest(files->CrashImage(i, CrashPolicy::Everything()));
    ASSERT_TRUE(All() == Expected()) << i;
    ASSERT_FALSE(reports_half_) << i;
  }
}

TEST_F(JournalTest, AfterAnIngestionARepairReportsOnlyAHalfThatNoLogHas) {
  for (const bool is_logged : {true, false}) {
    db_.reset();
    const auto files = std::make_shared<MemoryFileSystem>();
    options_.file_system = files;
    end_ = 0;
    Open();
    AppendTables(2);
    Append(10);
    ASSERT_OK(db_->DeleteRange({.disable_wal = !is_logged}, Key(0), Key(20)));
    ASSERT_NO_FATAL_FAILURE(Ingest(1000));
    const size_t first = files->operation_count();
    ASSERT_OK(db_->Flush());
    ASSERT_EQ(db_->GetMetrics().tables, 5u);
    bool has_reported = false;
    for (size_t i = first, last = files->operation_count(); i <= last; ++i) {
      RepairWithoutManifest(files->CrashImage(i, CrashPolicy::Everything()));
      has_reported = has_reported || reports_half_;
      ASSERT_TRUE(!is_logged || All().size() == model_.size() - 20) << i;
    }
    EXPECT_EQ(has_reported, !is_logged);
  }
}

TEST_F(JournalTest, ARepairFindsASecondHalfThatHasLostItsFirstKey) {
  Open();
  AppendTables(2);
  Cut(0, 20);
  const int first = end_;
  Append(10);
  ASSERT_OK(db_->Delete({}, Key(first)));
  model_.erase(Key(first));
  Settle();
  ASSERT_OK(db_->CompactRange({}, Key(first), Key(end_)));
  RunTasks();
  ASSERT_EQ(db_->GetMetrics().range_deletes, 1u);
  RepairWithoutManifest(files_->CrashImageNow(CrashPolicy::Everything()));
  EXPECT_FALSE(reports_half_);
  EXPECT_TRUE(All() == Expected());
}

TEST_F(JournalTest, ARepairNeverKeepsHalfAnUnloggedBatch) {
  const auto files = std::make_shared<MemoryFileSystem>();
  options_.file_system = files;
  Open();
  AppendTables(2);
  WriteBatch batch;
  batch.Put(Key(end_), "new");
  batch.DeleteRange(Key(0), Key(20));
  ASSERT_OK(db_->Write({.disable_wal = true}, batch));
  const size_t first = files->operation_count();
  Settle();
  ASSERT_EQ(db_->GetMetrics().tables, 4u);
  int reports = 0;
  for (size_t i = first, last = files->operation_count(); i <= last; ++i) {
    for (const CrashPolicy& crash :
         {CrashPolicy::RandomSubset(i), CrashPolicy::Everything()}) {
      for (const bool keeps_logs : {false, true}) {
        RepairWithoutManifest(files->CrashImage(i, crash), keeps_logs);
        ASSERT_NE(db_->Get(Key(0)).ok(), db_->Get(Key(end_)).ok())
            << i << " " << ToString(crash) << " " << keeps_logs;
        reports += reports_half_ ? 1 : 0;
      }
    }
  }
  EXPECT_GT(reports, 0);
  EXPECT_OK(db_->Get(Key(end_)));
  EXPECT_FALSE(reports_half_);
}

TEST_F(JournalTest, ARepairKeepsAFlushOfOnlyAnUnloggedRangeDelete) {
  Open();
  AppendTables(2);
  ASSERT_OK(db_->DeleteRange({.disable_wal = true}, Key(0), Key(20)));
  Settle();
  RepairWithoutManifest(files_->CrashImageNow(CrashPolicy::Everything()));
  EXPECT_EQ(All().size(), model_.size() - 20);
}

TEST_F(JournalTest, AFailedFlushNeverLeavesOnlyItsSecondHalf) {
  const auto files = std::make_shared<MemoryFileSystem>();
  const auto faults = std::make_shared<FaultInjectionFileSystem>(files);
  options_.file_system = faults;
  Open();
  AppendTables(2);
  Cut(0, 20);
  Append(10);
  ASSERT_OK(db_->SyncWal());
  const size_t first = files->operation_count();
  faults->Arm(
      {.op = FileOp::kSync, .kind = IoContext::Kind::kTable, .skip = 1});
  ASSERT_EQ(db_->Flush().code(), absl::StatusCode::kFailedPrecondition);
  for (size_t i = first, last = files->operation_count(); i <= last; ++i) {
    RepairWithoutManifest(files->CrashImage(i, CrashPolicy::Everything()));
    ASSERT_TRUE(All() == Expected()) << i;
  }
}

class JournalModel : public JournalTest,
                     public testing::WithParamInterface<unsigned> {};

TEST_P(JournalModel, ReadersSeeWhatAMapHas) {
  Random random(GetParam());
  const auto below = [&](int n) {
    return static_cast<int>(random.Uniform(static_cast<uint64_t>(n)));
  };
  Open();
  AppendTables(6);
  std::deque<std::pair<std::unique_ptr<const Snapshot>, Entries>> snapshots;
  for (int step = 0; step < 120; ++step) {
    Append(below(50));
    // Some cuts leave a gap, and some reach into the memtable.
    const int begin = below(8) == 0 ? 0 : front_ + (below(15) == 0 ? 1 : 0);
    Cut(begin, below(100) == 0 ? end_ - 3 : std::min(end_, front_ + below(45)));
    if (below(40) == 0) Put(std::max(0, front_ - 20 + below(40)));
    if (below(10) == 0) snapshots.emplace_back(db_->GetSnapshot(), Expected());
    if (below(3) == 0) {
      ASSERT_OK(db_->Flush());
    }
    for (int tasks = below(6); tasks > 0; --tasks) executor_->RunOne();
    if (below(5) != 0) continue;
    ASSERT_TRUE(All() == Expected()) << step;
    for (int i = std::max(0, front_ - 20); i < front_ + 20; ++i) {
      ASSERT_EQ(db_->Get(Key(i)).ok(), model_.contains(Key(i))) << step;
    }
    if (!snapshots.empty()) {
      const auto& [snapshot, seen] = snapshots.front();
      ASSERT_TRUE(All(snapshot.get()) == seen) << step;
      snapshots.pop_front();
    } else if (below(5) == 0) {
      Reopen();
    }
  }
  snapshots.clear();
  ASSERT_OK(db_->SyncWal());
  db_ = OpenAfter(CrashPolicy::Torn(GetParam()));
  EXPECT_TRUE(All() == Expected());
}

INSTANTIATE_TEST_SUITE_P(Seeds, JournalModel, testing::Range(0u, 8u));

}  // namespace
}  // namespace lissom::journal_test
