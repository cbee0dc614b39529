#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/control/tuned_db.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::tuner_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr const char* kPause = "disable_auto_compactions";

class TunerTest : public TunedDb {
 protected:
  ~TunerTest() override { SyncPoints::ClearAll(); }

  // Tables that overlap. No write may be slowed down or wait.
  void AddTables(int count, const ColumnFamily& family) {
    for (int i = 0; i < count; ++i) {
      ASSERT_OK(
          db_->Put({.no_slowdown = true}, family, "key", absl::StrCat(i)));
      ASSERT_OK(db_->Flush({}, family));
    }
  }
  void AddTables(int count) { AddTables(count, db_->DefaultColumnFamily()); }
  // Values of 10 KiB with new keys. Returns the first error.
  absl::Status Fill(int count) {
    absl::Status status;
    for (int i = 0; i < count && status.ok(); ++i) {
      status = db_->Put({}, absl::StrCat(keys_++), std::string(10 << 10, 'v'));
      RunTasks();
    }
    return status;
  }
  uint64_t Level0() { return db_->GetMetrics().levels[0].tables; }

  int keys_ = 0;
};

TEST_F(TunerTest, ACallIsAllOrNothing) {
  options_.max_write_buffer_number = 4;
  Open();
  const std::string before = db_->GetOptions()->ToText();
  const size_t operations = memory_->operation_count();
  const struct {
    const char* name;
    const char* value;
    const char* message;
  } cases[] = {
      {"tll", "1h", "the closest match is ttl"},
      {"ttl", "soon", "ttl takes a time"},
      {"level0_stop_writes_trigger", "2", "must be above"},
      {"max_space_bytes", "1", "at least 1 MiB"},
      {"min_blob_size", "15", "must be auto, 0, or 16 bytes to 1 GiB"},
      {"min_blob_size", "1025M", "must be auto, 0, or 16 bytes to 1 GiB"},
      {"min_blob_size", "-1", "min_blob_size takes a size"},
      {"min_blob_size", "", "min_blob_size takes a size"},
      {"write_buffer_size", "2M", "the 4 MiB that Open has set aside"},
      {"memory_budget", "1G", "cannot change while the database is open"},
      {"merge_operator", "lissom.Max", "cannot change"},
      {"file_system", "", "cannot change"},
  };
  for (const auto& c : cases) {
    const absl::Status status = db_->SetOptions(
        {{"block_size", "8K"}, {"max_subcompactions", "2"}, {c.name, c.value}});
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << c.name;
    EXPECT_THAT(std::string(status.message()), HasSubstr(c.message));
  }
  EXPECT_EQ(db_->GetOptions()->ToText(), before);
  EXPECT_EQ(memory_->operation_count(), operations);
  // Each of these alone would be refused.
  Set({{"write_buffer_size", "2M"},
       {"max_write_buffer_number", "2"},
       {"level0_file_num_compaction_trigger", "9"},
       {"level0_stop_writes_trigger", "10"}});
  const Options now = *db_->GetOptions();
  EXPECT_EQ(now.write_buffer_size, 2u << 20);
  EXPECT_EQ(now.file_system, files_);
  EXPECT_EQ(now.executor, executor_);
  EXPECT_OK(now.Validate());
}

TEST_F(TunerTest, EachFamilyHasItsOwnOptions) {
  Open();
  const ColumnFamily other = *db_->CreateColumnFamily(options_, "other");
  ASSERT_OK(db_->SetOptions(other, {{kPause, "true"}}));
  AddTables(5, other);
  AddTables(2);
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(Level0(), 5u);
  EXPECT_EQ(db_->GetMetrics().paused_families, 1u);
  EXPECT_TRUE(db_->GetOptions(other)->disable_auto_compactions);
  EXPECT_TRUE(absl::IsInvalidArgument(
      db_->SetOptions(other, {{"max_space_bytes", "1G"}})));
  ASSERT_OK(db_->DropColumnFamily(other));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(db_->SetOptions(other, {{kPause, "false"}})));
  ASSERT_OK(db_->Close());
  EXPECT_TRUE(absl::IsCancelled(db_->SetOptions({{kPause, "true"}})));
}

TEST_F(TunerTest, APauseStopsCompactionsButNeitherWritesNorCompactRange) {
  options_.disable_auto_compactions = true;
  options_.ttl = absl::Seconds(1);
  Open();
  AddTables(6);
  clock_->Advance(absl::Hours(1));
  ASSERT_OK(db_->WaitForIdle());
  Open();  // Close does not compact either.
  const Metrics paused = db_->GetMetrics();
  EXPECT_EQ(paused.levels[0].tables, 6);
  EXPECT_EQ(paused.delayed_write_rate, 0);
  EXPECT_GT(paused.pending_compaction_bytes, 0);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(Level0(), 0u);
  AddTables(6);
  Set({{kPause, "false"}});
  EXPECT_TRUE(absl::IsUnavailable(db_->Put({.no_slowdown = true}, "a", "")));
  RunTasks();  // Nothing but SetOptions has started the compaction.
  EXPECT_EQ(Level0(), 0u);
}

// Each of its tables needs a descriptor.
TEST_F(TunerTest, AfterALongPauseLevel0IsCompactedInParts) {
  options_.disable_auto_compactions = true;
  Open();
  for (const bool by_request : {true, false}) {
    AddTables(270);
    const uint64_t before = db_->GetMetrics().compactions;
    Set({{kPause, by_request ? "true" : "false"}});
    ASSERT_OK((by_request ? db_->CompactRange({}, std::nullopt, std::nullopt)
                          : db_->WaitForIdle()));
    EXPECT_GE(db_->GetMetrics().compactions, before + 2);
    EXPECT_EQ(Level0(), 0u);
    EXPECT_EQ(*db_->Get("key"), "269");
  }
}

TEST_F(TunerTest, APutIsRefusedAtTheSpaceLimitUntilThatIsRaised) {
  Open();
  Set({{kPause, "true"}, {"max_space_bytes", "1M"}, {"compression", "none"}});
  for (const char* const limit : {"2M", "0"}) {
    EXPECT_TRUE(absl::IsResourceExhausted(Fill(300)));
    Set({{"max_space_bytes", limit}});
    EXPECT_EQ(db_->GetMetrics().delayed_write_rate, 0u);
    EXPECT_OK(Fill(10));
  }
}

TEST_F(TunerTest, NewSizesHoldAfterTheNextWrite) {
  Open();
  const auto flushes_of = [this](int values) {
    const uint64_t before = db_->GetMetrics().flushes;
    EXPECT_OK(Fill(values));
    return db_->GetMetrics().flushes - before;
  };
  EXPECT_EQ(flushes_of(30), 0u);
  Set({{"write_buffer_size", "64K"}});
  EXPECT_EQ(flushes_of(2), 1u);
  EXPECT_GE(flushes_of(30), 3u);
  Set({{"write_buffer_size", "auto"}});
  flushes_of(1);
  EXPECT_EQ(flushes_of(30), 0u);
  Set({{"max_total_wal_size", "64K"}});
  EXPECT_GE(flushes_of(30), 3u);
}

TEST_F(TunerTest, NewTablesHaveTheNewOptions) {
  Open();
  Set({{kPause, "true"}});
  for (const char* const compression : {"none", "zstd:1"}) {
    Set({{"compression", compression}});
    ASSERT_OK(Fill(4));
    ASSERT_OK(db_->Flush());
  }
  const std::vector<LiveTable> tables = *db_->GetLiveTables();
  ASSERT_EQ(tables.size(), 2u);
  EXPECT_LT(10 * tables[0].bytes, tables[1].bytes);
  Set({{"compression", "none"}, {"target_file_size_base", "16K"}});
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_GE(db_->GetLiveTables()->size(), 3u);
}

TEST_F(TunerTest, ANewTtlSetsItsTimer) {
  Open();
  AddTables(1);
  Set({{"ttl", "1h"}});
  RunTasks();
  EXPECT_EQ(Level0(), 1u);
  clock_->Advance(absl::Hours(2));
  RunTasks();
  EXPECT_EQ(Level0(), 0u);
}

TEST_F(TunerTest, LiveTablesAreTheFilesOfAllFamilies) {
  Open();
  EXPECT_TRUE(db_->GetLiveTables()->empty());
  AddTables(2, *db_->CreateColumnFamily(options_, "other"));
  ASSERT_OK(db_->Put({}, "b", ""));
  ASSERT_OK(db_->Delete({}, "a"));
  ASSERT_OK(db_->DeleteRange({}, "c", "d"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  const std::unique_ptr<DB> reader = *DB::OpenReadOnly(options_, "/db");
  for (const DB* const db : {db_.get(), reader.get()}) {
    std::vector<std::string> lines;
    const std::vector<LiveTable> tables = *db->GetLiveTables();
    for (const LiveTable& t : tables) {
      EXPECT_EQ(memory_->GetFileInfo("/db/" + t.file_name)->size, t.bytes);
      lines.push_back(absl::StrCat(t.family, " L", t.level, " ", t.smallest_key,
                                   "..", t.largest_key, " ", t.entries, " ",
                                   t.deletions));
    }
    ASSERT_THAT(lines,
                ElementsAre("default L0 a..d 2 1", "other L6 key..key 1 0"));
    EXPECT_EQ(tables[0].largest_sequence, db->LatestSequence());
    EXPECT_EQ(db->GetOptions()->column_families.size(), 1u);
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(reader->SetOptions({{"ttl", "1"}})));
}

#ifdef LISSOM_CHECKS  // The test needs a sync point.
// The leader waits for a compaction that does not end before the call does.
TEST_F(TunerTest, ACallEndsAStallWithoutQueueingBehindIt) {
  options_.executor = nullptr;
  options_.clock = nullptr;
  options_.disable_auto_compactions = true;
  Open();
  std::atomic<bool> may_install{false};
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                  [&] { may_install.wait(false); });
  AddTables(4);
  Set({{kPause, "false"}});
  std::thread writer([this] { EXPECT_OK(db_->Put({}, "a", "")); });
  while (!db_->GetMetrics().writes_stopped) std::this_thread::yield();
  Set({{"level0_slowdown_writes_trigger", "20"},
       {"level0_stop_writes_trigger", "30"}});
  writer.join();
  may_install = true;
  may_install.notify_all();
  db_.reset();
}
#endif

// For ThreadSanitizer.
TEST_F(TunerTest, OptionsChangeWhileJobsRun) {
  options_.executor = nullptr;
  options_.clock = nullptr;
  options_.level0_slowdown_writes_trigger = 50;
  options_.level0_stop_writes_trigger = 60;
  Open();
  const auto tune = [this](bool odd) {
    Set({{"compression", odd ? "zstd:1, none" : "none"},
         {"write_buffer_size", odd ? "64K" : "100K"},
         {"max_subcompactions", odd ? "2" : "1"},
         {"max_space_bytes", odd ? "1G" : "0"},
         {"target_file_size_base", odd ? "16K" : "1M"}});
  };
  std::atomic<int> rounds{0};
  std::thread tuner([&] {
    for (int seen = 0; seen < 40; seen = rounds) {
      tune(seen % 2 == 0);
      db_->GetMetrics();
      rounds.wait(seen);
    }
  });
  for (int i = 0; i < 200; ++i) {
    EXPECT_OK(db_->Put({}, absl::StrCat(i % 50),
                       std::string(5000, 'v') + absl::StrCat(i)));
    if (i % 5 != 0) continue;
    tune(i % 2 == 0);
    ++rounds;
    rounds.notify_all();
  }
  tuner.join();
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(db_->VerifyChecksums());
  EXPECT_EQ(db_->Get("49")->substr(5000), "199");
}

}  // namespace
}  // namespace lissom::tuner_test
