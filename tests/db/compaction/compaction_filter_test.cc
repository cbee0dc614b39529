// Which values a compaction filter gets, and what becomes of its decisions.
#include "lissom/compaction_filter.h"

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "db/compaction/compaction_scheduler.h"
#include "db/version/version_builder.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "tests/support/small_disk.h"
#include "util/error.h"
#include "util/threads/sync_point.h"

namespace lissom::compaction_filter_test {
namespace {

// Removes values that end with `removes`, and changes "small" into "LARGE".
struct Rules final : CompactionFilterFactory {
  struct Run final : CompactionFilter {
    Decision Filter(std::string_view key, std::string_view value,
                    std::string* new_value) override {
      rules->asked += std::string(key) + "=" + std::string(value) + " ";
      if (rules->during != nullptr) std::exchange(rules->during, nullptr)();
      if (value.ends_with(removes)) return Decision::kRemove;
      if (value != "small") return Decision::kKeep;
      *new_value = "LARGE";
      return Decision::kChangeValue;
    }
    Rules* rules = nullptr;
    std::string removes;
  };

  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) override {
    last = context;
    if (on_run != nullptr) on_run();
    auto run = std::make_unique<Run>();
    run->rules = this;
    run->removes = removes;
    return run;
  }

  bool IgnoresSnapshots() const override { return ignores_snapshots; }

  bool ignores_snapshots = false;
  std::string removes = "junk";
  std::function<void()> during;  // Called once, by the filter.
  std::function<void()> on_run;  // Called before each compaction.
  std::string asked;
  CompactionFilter::Context last;
};

class FilteredDb : public ExpiryWorld {
 protected:
  FilteredDb() {
    options_.compaction_filter_factory = rules_;
    Open();
  }
  // What the filter was asked since the last call.
  std::string Asked() { return std::exchange(rules_->asked, ""); }

  const std::shared_ptr<Rules> rules_ = std::make_shared<Rules>();
};

TEST_F(FilteredDb, GetsEachValueThatAReaderSeesOnce) {
  Put("a", "replaced");
  Put("deleted", "1");
  Put("in range", "2");
  Flush();
  Put("a", "junk");
  Put("b", "small", 20);
  Put("c", "");
  Put("expired", "3", 10);
  Ok(db_->Delete({}, "deleted"));
  Ok(db_->DeleteRange({}, "i", "j"));
  time_->SetNow(At(10));
  Compact();
  EXPECT_EQ(Asked(), "a=junk b=small c= ");
  EXPECT_EQ(Scan(), "b=LARGE c= ");
  EXPECT_EQ(db_->GetExpiry({}, "b").value_or(At(0)), At(20));
  const CompactionFilter::Context& context = rules_->last;
  EXPECT_EQ(context.family, "default");
  EXPECT_EQ(context.output_level, 6);
  EXPECT_TRUE(context.bottommost);
}

TEST_F(FilteredDb, NeitherAMoveNorTheLastLevelEscapesCompactRange) {
  Put("a", "1");
  Put("b", "2");
  Compact();
  EXPECT_EQ(Asked(), "a=1 b=2 ");
  rules_->removes = "1";
  Compact();
  EXPECT_EQ(Scan(), "b=2 ");
  EXPECT_TRUE(rules_->last.manual);
}

TEST_F(FilteredDb, ASnapshotThatIsTakenMeanwhileKeepsItsState) {
  Put("a", "junk");
  Put("b", "small");
  std::unique_ptr<const Snapshot> snapshot;
  rules_->during = [&] { snapshot = db_->GetSnapshot(); };
  Compact();
  EXPECT_EQ(Get("a", snapshot.get()), "junk");
  EXPECT_EQ(Get("b", snapshot.get()), "small");
  snapshot.reset();
  IdleUntil(10);
  EXPECT_EQ(Scan(), "b=LARGE ");
}

TEST_F(FilteredDb, ASnapshotBetweenTwoStepsKeepsItsState) {
  options_.target_file_size_base = 64 << 10;
  options_.disable_auto_compactions = true;
  Open();
  for (int n = 0; n < 800; ++n) Put(Key(n), std::string(2000, 'o'));
  Compact();
  Put(Key(0), "junk");
  Put(Key(1), "small");
  Put(Key(799), "small");
  Flush();
  Ok(db_->SetOptions({{"max_space_bytes", "1700000"}}));  // Steps are small.
  std::unique_ptr<const Snapshot> snapshot;
  int steps = 0;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (++steps != 2) return;
    snapshot = db_->GetSnapshot();
    EXPECT_EQ(Get(Key(0), snapshot.get()), "-");
  });
  Compact();
  SyncPoints::ClearAll();
  EXPECT_EQ(Get(Key(0), snapshot.get()), "-");
  EXPECT_EQ(Get(Key(1), snapshot.get()), "LARGE");
  EXPECT_EQ(Get(Key(799), snapshot.get()), "small");
  snapshot.reset();
  Compact();
  EXPECT_EQ(Get(Key(0)) + Get(Key(799)), "-LARGE");
}

// Otherwise the tables of that plan would count as filtered by the request.
TEST(FilteredRange, WaitsForThePlansThatBeganBeforeIt) {
  ColumnFamilyOptions options;
  options.compaction_filter_factory = std::make_shared<Rules>();
  CompactionScheduler scheduler(options);
  const auto before = testing::ParseShape("L6: 1[a-c]!10 2[d-f]");
  const CompactionScheduler::Conditions conditions = {
      .now = absl::ZeroDuration(), .oldest_snapshot = 100};
  const std::optional<CompactionPlan> running =
      scheduler.Next(before, conditions);
  ASSERT_TRUE(running.has_value());
  const auto request = scheduler.AddManual({}, before);
  EXPECT_FALSE(request->done() || scheduler.HasWork(before, conditions));
  const auto after = testing::ParseShape("L6: 3[a-c] 2[d-f]");
  scheduler.Finished(*running, absl::OkStatus(), after, conditions);
  EXPECT_EQ(DebugString(scheduler.Next(after, conditions).value()),
            "rewrite 3 2 L6");
}

// Returns a tree with two tables, the first one in level 5. The tables with the
// numbers 1 and 2 have a value that expires at `expiry`; 0: none does.
CompactionScheduler::VersionPtr TwoTables(const char* first, int second_level,
                                          const char* second,
                                          ExpiryTime expiry) {
  VersionEdit edit;
  edit.added.push_back({.level = 5, .table = testing::ParseTable(first)});
  edit.added.push_back(
      {.level = second_level, .table = testing::ParseTable(second)});
  for (VersionEdit::NewTable& added : edit.added) {
    if (expiry == 0 || added.table.number > 2) continue;
    added.table.first_expiry = expiry;
    added.table.last_expiry = kNeverExpires;
  }
  const auto source = std::make_shared<const TableSource>(
      TableSource{nullptr, "/db", KeyOrder(BytewiseComparator()), nullptr});
  VersionBuilder builder(source, nullptr);
  EXPECT_OK(builder.Apply(ChangesByFamily(edit.removed, edit.added)[0]));
  return builder.Finish().value();
}

// A move does not rewrite the table, so it drops no expired value either.
TEST(FilteredRange, RewritesATableThatWasMovedDownMeanwhile) {
  for (const ExpiryTime expiry : {0U, 7U}) {
    ColumnFamilyOptions options;
    options.disable_auto_compactions = true;
    options.target_file_size_base = uint64_t{1} << 20;
    CompactionScheduler scheduler(options);
    const CompactionScheduler::Conditions conditions = {
        .now = absl::ZeroDuration()};
    const CompactionScheduler::VersionPtr versions[] = {
        TwoTables("1[a-b]:60M", 5, "2[c-d]", expiry),
        TwoTables("3[a-b]:60M", 6, "2[c-d]", expiry),
        TwoTables("3[a-b]:60M", 6, "4[c-d]", expiry)};
    const auto request = scheduler.AddManual(
        {.rewrite_last_level = expiry == 0, .expired_by = expiry}, versions[0]);
    std::string plans;
    for (size_t i = 0; i < 2 && !request->done(); ++i) {
      const CompactionPlan plan =
          scheduler.Next(versions[i], conditions).value();
      plans += DebugString(plan) + "; ";
      scheduler.Finished(plan, absl::OkStatus(), versions[i + 1], conditions);
    }
    EXPECT_EQ(plans, "rewrite 1 L5; rewrite 2 L6; ") << expiry;
    ASSERT_TRUE(request->done()) << expiry;
    EXPECT_OK(request->status()) << expiry;
  }
}

// Table 3 is newer than the values above it, so the first plan must assume that
// it has copies of them, and does not filter them. Then table 3 disappears, for
// example because all its values have expired.
TEST(FilteredRange, FiltersWhatItSkippedBecauseOfATableThatIsGone) {
  ColumnFamilyOptions options;
  options.disable_auto_compactions = true;
  options.compaction_filter_factory = std::make_shared<Rules>();
  CompactionScheduler scheduler(options);
  const CompactionScheduler::Conditions conditions = {.now =
                                                          absl::ZeroDuration()};
  auto version = testing::ParseShape("L3: 2[b-c]\nL4: 1[b-c]\nL5: 3[a-d]");
  const auto request = scheduler.AddManual({}, version);
  std::string last_plan;
  for (const char* after : {"L4: 4[b-c]", "L5: 4[b-c]", "L6: 5[b-c]"}) {
    ASSERT_FALSE(request->done()) << after;
    const CompactionPlan plan = scheduler.Next(version, conditions).value();
    last_plan = DebugString(plan);
    version = testing::ParseShape(after);
    scheduler.Finished(plan, absl::OkStatus(), version, conditions);
  }
  EXPECT_EQ(last_plan, "compact 4 L5 -> L6");
  ASSERT_TRUE(request->done());
  EXPECT_OK(request->status());
}

// Returns "L5: 2[x-z], L6: 1[a-b]". Table 1 uses only 10% of its blob file.
CompactionScheduler::VersionPtr TreeWithBlobGarbage() {
  const auto source = std::make_shared<const TableSource>(
      TableSource{nullptr, "/db", KeyOrder(BytewiseComparator()), nullptr});
  TableMetadata meta = testing::ParseTable("1[a-b]:8K");
  meta.blob_files = {
      {.file = {.number = 11, .size = 100'000}, .bytes = 10'000}};
  meta.blob_bytes = 10'000;
  std::array<Version::Level, Version::kLevels> levels;
  levels[5] = {std::make_shared<const TableFile>(
      source, testing::ParseTable("2[x-z]:1K"))};
  levels[6] = {std::make_shared<const TableFile>(source, std::move(meta))};
  const std::array<const TableMetadata*, 1> added = {&levels[6][0]->meta()};
  return std::make_shared<const Version>(source->order, levels,
                                         *BlobSet().With(source, {}, added));
}

// Collecting blob garbage gives the table a new number, but filters nothing.
TEST(FilteredRange, RewritesATableWhoseBlobsWereMovedMeanwhile) {
  ColumnFamilyOptions options;
  options.compaction_filter_factory = std::make_shared<Rules>();
  CompactionScheduler scheduler(options);
  const CompactionScheduler::Conditions conditions = {.now =
                                                          absl::ZeroDuration()};
  auto version = TreeWithBlobGarbage();
  const auto request = scheduler.AddManual({}, version);
  const CompactionPlan down = scheduler.Next(version, conditions).value();
  ASSERT_EQ(DebugString(down), "compact 2 L5 -> L6");
  const CompactionPlan blobs = scheduler.Next(version, conditions).value();
  ASSERT_EQ(blobs.reason, CompactionPlan::Reason::kBlobGarbage);

  version = testing::ParseShape("L5: 2[x-z]:1K\nL6: 3[a-b]:8K");
  scheduler.Finished(blobs, absl::OkStatus(), version, conditions);
  version = testing::ParseShape("L6: 3[a-b]:8K 4[x-z]:1K");
  scheduler.Finished(down, absl::OkStatus(), version, conditions);
  ASSERT_FALSE(request->done());
  const CompactionPlan next = scheduler.Next(version, conditions).value();
  EXPECT_EQ(next.reason, CompactionPlan::Reason::kManual);
  EXPECT_EQ(next.inputs.front()->meta().number, 3u);
}

// Otherwise a request on a nearly full disk might never get past one table.
TEST(FilteredRange, KeepsItsProgressWhenItFindsTheDiskFull) {
  ColumnFamilyOptions options;
  options.target_file_size_base = uint64_t{1} << 20;
  ManualCompaction request(
      {.rewrite_last_level = true, .ends_in_last_level = true}, 0);
  const auto run_next = [&](const char* shape, const absl::Status& status) {
    const auto version = testing::ParseShape(shape);
    const std::set<uint64_t> quarantined;
    const PlanMaker maker(version, options, quarantined);
    request.CountAllTablesAsOld();
    request.Settle(maker);
    const CompactionPlan plan = request.Want(maker).value();
    request.NoteStarted(plan);
    request.NoteEnded(status);
    return plan.inputs.front()->meta().number;
  };
  const absl::Status full = WithDetail(absl::ResourceExhaustedError("full"),
                                       {.kind = ErrorKind::kNoSpace});
  EXPECT_EQ(run_next("L6: 1[a-b]:60M 2[x-z]:60M", absl::OkStatus()), 1u);
  EXPECT_EQ(run_next("L6: 3[a-b]:60M 2[x-z]:60M", full), 2u);
  EXPECT_EQ(run_next("L6: 3[a-b]:60M 2[x-z]:60M", absl::OkStatus()), 2u);
}

TEST_F(FilteredDb, ARemovalAboveTheLastLevelShowsNoOlderValue) {
  options_.max_bytes_for_level_base = 64 << 10;
  options_.level0_file_num_compaction_trigger = 1;
  Open();
  for (int n = 0; n < 100; ++n) Put(Key(n), std::string(2000, 'o'));
  Compact();
  Put(Key(5), "junk");
  for (int n = 10; n < 20; ++n) Put(Key(n), "new");
  Flush();
  RunTasks();
  Put(Key(15), "newer");  // The first table was only moved.
  Flush();
  RunTasks();
  EXPECT_FALSE(rules_->last.bottommost || rules_->last.manual);
  EXPECT_EQ(Get(Key(5)), "-");
}

TEST_F(FilteredDb, WhatASnapshotSeesStays) {
  Put("a", "junk");
  Put("b", "old");
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Compact();  // The snapshot has the newest sequence.
  Put("b", "junk");
  Compact();
  EXPECT_EQ(Asked(), "b=junk ");
  EXPECT_EQ(Scan(snapshot.get()) + "| " + Scan(), "a=junk b=old | a=junk ");
  snapshot.reset();
  Compact();
  EXPECT_EQ(Scan(), "");
}

TEST_F(FilteredDb, GetsWhatSnapshotsSawOnceTheyAreGone) {
  for (const bool reopens : {false, true}) {
    Open();
    Put("a", "junk");
    Put("b", "good");
    std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    Compact();
    IdleUntil(reopens ? 130 : 30);
    EXPECT_EQ(db_->GetMetrics().values_not_filtered, 2u);
    if (reopens) Open(std::shared_ptr(disk_));
    snapshot.reset();
    IdleUntil(reopens ? 141 : 41);
    EXPECT_EQ(Scan(), "b=good ");
    EXPECT_EQ(Asked(), "a=junk b=good ");
  }
}

TEST_F(FilteredDb, AFactoryCanAskForWhatSnapshotsSee) {
  rules_->ignores_snapshots = true;
  Put("a", "junk");
  Put("b", "small");
  const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Compact();
  EXPECT_EQ(Scan(snapshot.get()) + "| " + Scan(), "b=LARGE | b=LARGE ");
  EXPECT_EQ(db_->GetMetrics().values_not_filtered, 0u);
}

TEST_F(FilteredDb, GetsFoldedValuesAndNoOperands) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  Open();
  Put("b", "base");
  const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Put("a", "1");
  Flush();
  for (const char* key : {"a", "b", "c"}) Ok(db_->Merge({}, key, "junk"));
  Compact();
  EXPECT_EQ(Asked(), "a=1,junk c=junk ");
  EXPECT_EQ(Scan(), "b=base,junk ");
}

TEST_F(FilteredDb, ARemovalIsNoConflictAndHidesNone) {
  const TransactionOptions optimistic = {
      .concurrency = TransactionOptions::Concurrency::kOptimistic};
  const std::unique_ptr<Transaction> before = db_->BeginTransaction(optimistic);
  Put("k", "junk");
  std::unique_ptr<Transaction> after;
  rules_->ignores_snapshots = true;
  rules_->during = [&] { after = db_->BeginTransaction(optimistic); };
  Compact();
  ASSERT_EQ(Get("k"), "-");
  Ok(before->Put("k", "1"));
  EXPECT_TRUE(absl::IsAborted(before->Commit({})));
  Ok(after->Put("k", "2"));
  Ok(after->Commit({}));
}

TEST_F(FilteredDb, GetsIdleValuesOfTheLastLevelOnceInEachTtl) {
  Ok(db_->SetOptions({{"ttl", "100s"}}));
  Put("a", "1");
  Put("b", "2");
  Compact();
  EXPECT_EQ(Asked(), "a=1 b=2 ");
  IdleUntil(90);
  EXPECT_EQ(Asked(), "");
  rules_->removes = "1";
  IdleUntil(110);
  EXPECT_EQ(Asked(), "a=1 b=2 ");
  EXPECT_EQ(Scan(), "b=2 ");
  IdleUntil(200);
  EXPECT_EQ(Asked(), "");
  IdleUntil(1000);
  EXPECT_EQ(Asked(), "b=2 ");
  time_->SetNow(At(0));  // A clock that goes back starts no endless rewrite.
  Put("c", "3");
  Compact();
  EXPECT_NE(Asked(), "");
  IdleUntil(50);
  EXPECT_EQ(Asked(), "");
}

// The last level has several tables, which a `ttl` of 100 s has rewritten.
class AgingDb : public FilteredDb {
 protected:
  static constexpr int kKeys = 400;

  ~AgingDb() override { db_.reset(); }  // Close may run compactions.

  void Fill(size_t table_bytes = 200 << 10) {
    db_.reset();
    small_ = std::make_shared<SmallDisk>(64 << 20);
    options_.file_system = small_;
    options_.target_file_size_base = table_bytes;
    options_.ttl = absl::Seconds(100);
    rules_->removes = "junk";
    db_ = OpenDb(options_);
    for (int n = 0; n < kKeys; ++n) Put(Key(n), value_);
    Compact();
    rules_->on_run = [this] {
      if (++runs_ < 100) time_->Advance(time_of_run_);
    };
  }

  int KeysLeft() {
    int count = 0;
    for (int n = 0; n < kKeys; ++n) count += Get(Key(n)) == value_ ? 1 : 0;
    return count;
  }
  void Idle(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      time_->Advance(absl::Seconds(1));
      RunTasks();
    }
  }
  // The rewrites take longer than `ttl`, so one is always due.
  void ExpectEndsBesideSlowRewrites(const std::function<void()>& call) {
    time_of_run_ = absl::Seconds(150);
    time_->Advance(time_of_run_);
    runs_ = 0;
    call();
    EXPECT_LT(runs_, 20);
    time_of_run_ = absl::ZeroDuration();
  }
  void ExpectRefusedPut() {
    const absl::Status status = db_->Put({}, "new", std::string(1 << 20, 'v'));
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  }

  std::string value_ = std::string(2000, 'o');
  std::shared_ptr<SmallDisk> small_;
  int runs_ = 0;
  absl::Duration time_of_run_;
};

TEST_F(AgingDb, SlowRewritesDoNotKeepItFromBecomingIdle) {
  Fill();
  ExpectEndsBesideSlowRewrites([this] { Ok(db_->WaitForIdle()); });
  EXPECT_GT(runs_, 2);
  rules_->removes = "o";
  Idle(2);  // The tables that became old meanwhile are not forgotten.
  EXPECT_LT(KeysLeft(), kKeys);
}

TEST_F(AgingDb, AtTheSpaceLimitAPutEndsAndTheFilterCanMakeRoom) {
  Fill();
  Ok(db_->SetOptions({{"max_space_bytes", "1200000"}}));
  ExpectEndsBesideSlowRewrites([this] { ExpectRefusedPut(); });
  EXPECT_EQ(KeysLeft(), kKeys);
  rules_->removes = "o";
  Idle(110);
  EXPECT_EQ(KeysLeft(), 0);
  Put("new", std::string(1 << 20, 'v'));
}

TEST_F(AgingDb, OnANearlyFullDiskAPutEnds) {
  Fill();
  small_->set_capacity(small_->used() + (600 << 10));
  ExpectEndsBesideSlowRewrites([this] { ExpectRefusedPut(); });
  EXPECT_GT(runs_, 2);
  EXPECT_EQ(KeysLeft(), kKeys);
}

TEST_F(AgingDb, OnAFullDiskRewritesWaitForSpaceAndLoseNothing) {
  for (int variant = 0; variant < 4; ++variant) {
    SCOPED_TRACE(variant);
    const bool fits_reserve = variant < 2;
    value_.assign(fits_reserve ? 2000 : 10'000, 'o');
    Fill(fits_reserve ? 200 << 10 : 8 << 20);
    small_->set_tells_free_bytes(variant % 2 == 0);
    small_->set_capacity(small_->used());
    runs_ = 0;
    Idle(400);
    EXPECT_LT(runs_, 50);
    // After the first few, there is one attempt in eight seconds.
    EXPECT_LT(db_->GetMetrics().background_errors, 50u);
    EXPECT_EQ(db_->WaitForIdle().code(),
              fits_reserve ? absl::StatusCode::kOk
                           : absl::StatusCode::kResourceExhausted);
    ExpectRefusedPut();
    Ok(db_->Delete({}, Key(0)));
    EXPECT_EQ(KeysLeft(), kKeys - 1);
    small_->set_capacity(64 << 20);
    Put("new", "1");
    rules_->removes = "o";
    Idle(110);
    Ok(db_->WaitForIdle());
    EXPECT_EQ(Scan(), "new=1 ");
  }
}

TEST_F(FilteredDb, OneThatThrowsChangesNothingAndStopsNoWrites) {
  Put("a", "junk");
  Flush();
  const size_t files = disk_->Files().size();
  rules_->during = [] { throw std::runtime_error("no"); };
  EXPECT_TRUE(absl::IsInternal(db_->CompactRange({}, {}, {})));
  EXPECT_LE(disk_->Files().size(), files + 1);  // The next log may be new.
  Put("b", "1");
  EXPECT_EQ(Scan(), "a=junk b=1 ");
  Compact();
  EXPECT_EQ(Scan(), "b=1 ");
}

}  // namespace
}  // namespace lissom::compaction_filter_test
