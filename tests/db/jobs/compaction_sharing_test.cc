// How the column families of a database share its compactions: whose is next,
// and what the failures of one mean for the others.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::compaction_sharing_test {
namespace {

#ifdef LISSOM_CHECKS  // The tests need sync points.

using ::testing::ElementsAre;

class Recorder final : public EventListener {
 public:
  void OnStallConditionChanged(const StallEvent& event) override {
    stalls.push_back(event);
  }
  void OnBackgroundError(const BackgroundErrorEvent& event) override {
    failed.push_back(event.family);
  }
  std::vector<StallEvent> stalls;
  std::vector<std::string> failed;  // The families.
};

// Level 0 is compacted from two tables on.
class DbCompactionsTest : public testing::Test {
 protected:
  DbCompactionsTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options.clock = clock_;
    options.executor = executor_;
    options.info_log = std::make_shared<NullLogger>();
    options.listeners = {events_};
    options.write_buffer_size = size_t{64} << 10;
    options.max_write_buffer_number = 4;  // The families share this memory.
    options.level0_file_num_compaction_trigger = 2;
    db_ = *DB::Open(options, "/db");
  }
  ~DbCompactionsTest() override { SyncPoints::ClearAll(); }

  ColumnFamily Create(std::string_view name,
                      const ColumnFamilyOptions& options = TwoTables()) {
    absl::StatusOr<ColumnFamily> family =
        db_->CreateColumnFamily(options, name);
    EXPECT_OK(family);
    return family.value_or(ColumnFamily());
  }
  static ColumnFamilyOptions TwoTables() {
    ColumnFamilyOptions options;
    options.level0_file_num_compaction_trigger = 2;
    return options;
  }
  // Puts "key" and writes the memtable of the family to a table of level 0.
  void AddTable(const ColumnFamily& family) {
    ASSERT_OK(db_->Put({}, family, "key", "value"));
    ASSERT_OK(db_->Flush({}, family));
  }
  uint64_t TablesOfLevel0(const ColumnFamily& family) {
    return db_->GetMetrics(family)->levels[0].tables;
  }
  // Calls `action` whenever a compaction is about to install its tables. If it
  // throws an exception, the compaction fails.
  static void AtEachCompaction(std::function<void()> action) {
    SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                    std::move(action));
  }
  static void FailCompactions() {
    AtEachCompaction([] { throw std::runtime_error("it fails"); });
  }
  void RunAll() {
    while (executor_->RunOne()) {
    }
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed(), clock_);
  const std::shared_ptr<Recorder> events_ = std::make_shared<Recorder>();
  std::unique_ptr<DB> db_;
};

TEST_F(DbCompactionsTest, LookingForWorkTakesTimeForEachFamilyOnce) {
  constexpr int kFamilies = 100;
  for (int i = 0; i < kFamilies; ++i) Create(std::to_string(i));
  RunAll();
  int visits = 0;
  SyncPoints::Set("CompactionScheduler:RunningBudget", [&] { ++visits; });
  ASSERT_OK(db_->WaitForIdle());  // It looks once.
  EXPECT_GE(visits, kFamilies);
  EXPECT_LT(visits, 5 * kFamilies);
}

// Level 0 of the first family is full, and cannot be compacted. Meanwhile the
// second one is compacted as usual.
TEST_F(DbCompactionsTest, AFamilyThatCannotBeCompactedDoesNotStopTheOthers) {
  ColumnFamilyOptions options = TwoTables();
  options.level0_slowdown_writes_trigger = 2;
  options.level0_stop_writes_trigger = 3;
  const ColumnFamily broken = Create("broken", options);
  const ColumnFamily other = Create("other");
  FailCompactions();
  for (int i = 0; i < 3; ++i) AddTable(broken);
  RunAll();
  for (const int seconds : {1, 2}) {
    clock_->Advance(absl::Seconds(seconds));
    RunAll();
  }
  ASSERT_EQ(TablesOfLevel0(broken), 3u);
  ASSERT_THAT(events_->failed, ElementsAre("broken", "broken", "broken"));

  // Larger than a memtable should be, so the leader looks whether it must wait.
  const std::string value(100'000, 'v');
  const auto put = [&](const ColumnFamily& family) {
    return db_->Put({.no_slowdown = true}, family, "large", value);
  };
  int compactions = 0;
  AtEachCompaction([&] {
    if (++compactions > 1) return;
    const absl::Status refused = put(broken);
    EXPECT_TRUE(absl::IsResourceExhausted(refused)) << refused;
    EXPECT_OK(put(other));
    // The next attempt is due, but the only thread is busy.
    clock_->Advance(absl::Minutes(5));
    EXPECT_OK(put(other));
  });
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(db_->Put({}, other, "key", "value"));
    ASSERT_OK(db_->Flush({.wait = false}, other));
  }
  RunAll();
  EXPECT_GT(compactions, 1) << "in the end both are compacted";
  EXPECT_EQ(TablesOfLevel0(broken), 0u);
}

// The first family has failed, too, but nothing is due there any more.
TEST_F(DbCompactionsTest, EachFamilyIsTriedAgainAfterItsOwnFailure) {
  const ColumnFamily first = Create("first");
  const ColumnFamily second = Create("second");
  FailCompactions();
  AddTable(first);
  EXPECT_EQ(db_->CompactRange({}, first, {}, {}).code(),
            absl::StatusCode::kInternal);
  clock_->Advance(absl::Seconds(2));
  RunAll();
  for (int i = 0; i < 2; ++i) AddTable(second);
  RunAll();
  ASSERT_EQ(db_->GetMetrics().background_errors, 2u);
  ASSERT_EQ(TablesOfLevel0(second), 2u);
  SyncPoints::ClearAll();
  clock_->Advance(absl::Seconds(2));
  RunAll();
  EXPECT_EQ(TablesOfLevel0(second), 0u);
}

TEST_F(DbCompactionsTest, EventsNameTheFamilyThatSlowsWritesDown) {
  ColumnFamilyOptions options = TwoTables();
  options.level0_slowdown_writes_trigger = 1;
  const ColumnFamily slow = Create("slow", options);
  AtEachCompaction([this] { RunAll(); });  // Delivers the events.
  for (int i = 0; i < 2; ++i) AddTable(slow);
  RunAll();
  ASSERT_EQ(events_->stalls.size(), 2u);
  EXPECT_EQ(events_->stalls[0].now, StallCondition::kDelayed);
  EXPECT_EQ(events_->stalls[1].now, StallCondition::kNormal);
  for (const StallEvent& event : events_->stalls) {
    EXPECT_EQ(event.cause, StallCause::kLevel0Files);
    EXPECT_EQ(event.family, "slow");
  }
}

// Both are due at the same moment. Without urgency it would be the turn of the
// first one, because the second one came last.
TEST_F(DbCompactionsTest, AFamilyAtTheLimitOfItsLevel0IsCompactedFirst) {
  const ColumnFamily due = Create("due");
  ColumnFamilyOptions options = TwoTables();
  options.level0_stop_writes_trigger = 3;
  const ColumnFamily urgent = Create("urgent", options);
  FailCompactions();
  for (int i = 0; i < 2; ++i) AddTable(due);
  RunAll();
  for (int i = 0; i < 3; ++i) AddTable(urgent);
  RunAll();
  std::vector<std::string_view> order;
  AtEachCompaction([&] {
    for (const ColumnFamily* const family : {&due, &urgent}) {
      if (db_->GetMetrics(*family)->running_compactions > 0) {
        order.push_back(family->name());
      }
    }
  });
  clock_->Advance(absl::Seconds(10));
  RunAll();
  EXPECT_THAT(order, ElementsAre("urgent", "due"));
}

// The oldest snapshot stays, but it has never seen the table.
TEST_F(DbCompactionsTest, AHiddenTableOfAnIdleFamilyGoesAfterItsLastSnapshot) {
  const ColumnFamily idle = Create("idle", ColumnFamilyOptions());
  const ColumnFamily other = Create("other");
  const auto oldest = db_->GetSnapshot();
  AddTable(idle);
  auto sees_table = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, idle, "a", "z"));
  ASSERT_OK(db_->Flush({}, idle));
  RunAll();
  ASSERT_EQ(TablesOfLevel0(idle), 2u);
  sees_table.reset();
  AddTable(other);
  RunAll();
  EXPECT_EQ(TablesOfLevel0(idle), 1u);
}

// The only thread for compactions is busy with one plan of CompactRange.
class LongCompactionTest : public DbCompactionsTest {
 protected:
  static constexpr int kKeys = 20'480;
  static constexpr int kSlowdown = 8;

  LongCompactionTest() {
    options_.level0_slowdown_writes_trigger = kSlowdown;
    options_.level0_stop_writes_trigger = 1000;
    other_ = Create("other", options_);
    options_.compaction_filter_factory = filters_;
    large_ = Create("large", options_);
    WriteBatch batch;
    for (int i = 0; i < kKeys; ++i) batch.Put(large_, std::to_string(i), "v");
    EXPECT_OK(db_->Write({}, batch));
    EXPECT_OK(db_->Flush({}, large_));
  }

  // Runs CompactRange, and calls `action` 40 times during its first plan.
  void CompactRangeWith(std::function<void()> action) {
    filters_->action = std::move(action);
    EXPECT_OK(db_->CompactRange({}, large_, {}, {}));
    EXPECT_GE(filters_->values, kKeys);
    for (int i = 0; i < kKeys; i += 100) {
      EXPECT_EQ(db_->Get(large_, std::to_string(i)).value_or(""), "v");
    }
  }
  uint64_t MaxLevel0WhileWriting(const ColumnFamily& family) {
    uint64_t max = 0;
    CompactRangeWith([&] {
      AddTable(family);
      max = std::max(max, TablesOfLevel0(family));
    });
    return max;
  }

  struct Filters final : CompactionFilterFactory {
    struct Counting final : CompactionFilter {
      explicit Counting(Filters& given) : filters(given) {}
      Decision Filter(std::string_view, std::string_view,
                      std::string*) override {
        if (++filters.values % 512 == 0) filters.action();
        return Decision::kKeep;
      }
      Filters& filters;
    };
    std::unique_ptr<CompactionFilter> Create(
        const CompactionFilter::Context& context) override {
      if (!context.manual || values >= kKeys) return nullptr;
      return std::make_unique<Counting>(*this);
    }
    std::function<void()> action;
    int values = 0;
  };

  const std::shared_ptr<Filters> filters_ = std::make_shared<Filters>();
  ColumnFamilyOptions options_ = TwoTables();
  ColumnFamily other_;
  ColumnFamily large_;
};

TEST_F(LongCompactionTest, LetsLevel0OfItsOwnFamilyGoFirst) {
  EXPECT_LT(MaxLevel0WhileWriting(large_), uint64_t{kSlowdown});
}

TEST_F(LongCompactionTest, LetsLevel0OfAnotherFamilyGoFirst) {
  EXPECT_LT(MaxLevel0WhileWriting(other_), uint64_t{kSlowdown});
}

// CompactRange needs 40 s, and each pause takes 45 s. So it pauses after 1 s,
// and then every 15 s, although level 0 is always urgent.
TEST_F(LongCompactionTest, KeepsAQuarterOfTheTime) {
  int pauses = 0;
  AtEachCompaction([&] {
    if (db_->GetMetrics(other_)->running_compactions == 0 ||
        filters_->values == kKeys)
      return;
    ++pauses;
    clock_->Advance(absl::Seconds(45));
  });
  CompactRangeWith([&] {
    clock_->Advance(absl::Seconds(1));
    for (int i = 0; i < kSlowdown / 2; ++i) AddTable(other_);
  });
  EXPECT_EQ(pauses, 3);
}

TEST_F(DbCompactionsTest, OneIsPendingUntilItsTaskHasPickedAPlan) {
  for (int table = 0; table < 2; ++table) {
    EXPECT_OK(db_->Put({}, "key", "value"));
    // Only the flush runs, so the compaction's task stays in its queue.
    EXPECT_OK(db_->Flush({.wait = false}));
    while (executor_->RunOne(Executor::Priority::kHigh)) {
    }
  }
  std::vector<bool> is_shown;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    const Metrics metrics = db_->GetMetrics();
    is_shown.push_back(metrics.compaction_pending ||
                       metrics.running_compactions > 0);
  });
  RunAll();
  SyncPoints::ClearAll();
  ASSERT_FALSE(is_shown.empty());
  EXPECT_TRUE(is_shown.front());
  EXPECT_EQ(db_->GetMetrics().levels[0].tables, 0u);
  EXPECT_FALSE(db_->GetMetrics().compaction_pending);
}

#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::compaction_sharing_test
