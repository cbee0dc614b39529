// What concerns one column family costs the same beside few other families and
// beside ten times as many.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::family_cost_test {
namespace {

constexpr int kFew = 20;

// A database whose families have the names "0", "1", ...
class Tenants {
 public:
  explicit Tenants(int count) {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.clock = clock_;
    options_.executor = executor_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.level0_file_num_compaction_trigger = 2;
    options_.level0_slowdown_writes_trigger = 2;
    Reopen();
    for (int i = 0; i < count; ++i) all_.push_back(Create(std::to_string(i)));
  }

  DB& db() { return *db_; }
  Options& options() { return options_; }
  const std::vector<ColumnFamily>& all() const { return all_; }

  ColumnFamily Create(const std::string& name) {
    return db_->CreateColumnFamily(options_, name).value();
  }
  void Reopen() {
    db_.reset();
    db_ = DB::Open(options_, "/db").value();
    for (ColumnFamily& family : all_) {
      family = db_->GetColumnFamily(family.name()).value();
    }
  }
  void PutIntoAll() {
    for (const ColumnFamily& family : all_) {
      ASSERT_OK(db_->Put({}, family, "key", "value"));
    }
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }
  int DirectorySyncs() const {
    int syncs = 0;
    for (size_t i = 0; i < files_->operation_count(); ++i) {
      syncs +=
          files_->operation(i).kind == MemoryOperation::Kind::kSyncDirectory;
    }
    return syncs;
  }
  void Advance(absl::Duration time) { clock_->Advance(time); }

 private:
  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1, clock_);
  Options options_;
  std::unique_ptr<DB> db_;
  std::vector<ColumnFamily> all_;
};

// Returns the allocations of `step`, and how often it has visited a family or
// asked its scheduler.
double CostOf(const std::function<void()>& step) {
  unsigned long looks = 0;
#ifdef LISSOM_CHECKS
  SyncPoints::Set("CompactionScheduler:RunningBudget", [&looks] { ++looks; });
  SyncPoints::Set("FamilyRegistry:Visit", [&looks] { ++looks; });
#endif
  const unsigned long allocations = CountAllocations(step);
#ifdef LISSOM_CHECKS
  SyncPoints::ClearAll();
#endif
  return static_cast<double>(allocations + looks);
}

// By the name of the step. Each of the `count` other families has a table.
std::map<std::string, double> CostsBeside(int count) {
  Tenants tenants(count);
  DB& db = tenants.db();
  tenants.PutIntoAll();
  EXPECT_OK(db.Flush());
  tenants.RunTasks();
  std::map<std::string, double> costs;
  const auto measure = [&](const char* name,
                           const std::function<void()>& step) {
    costs[name] = CostOf([&] {
      step();
      tenants.RunTasks();
    });
  };
  ColumnFamily family;
  const auto add_table = [&] {
    EXPECT_OK(db.Put({}, family, "key", "value"));
    EXPECT_OK(db.Flush({}, family));
  };
  measure("create", [&] { family = tenants.Create("new"); });
  measure("find", [&] { EXPECT_OK(db.GetColumnFamily("new")); });
  measure("flush", add_table);
  measure("flush and compaction", add_table);
  measure("metrics",
          [&] { EXPECT_EQ(db.GetMetrics(family)->levels[0].tables, 0u); });
  measure("drop", [&] { EXPECT_OK(db.DropColumnFamily(family)); });
  EXPECT_EQ(db.GetMetrics().obsolete_bytes, 0u);
  // Here every family is due at once, and slows writes down.
  tenants.PutIntoAll();
  measure("compaction of each", [&] { EXPECT_OK(db.Flush()); });
  EXPECT_EQ(db.GetMetrics().levels[0].tables, 0u);
  tenants.PutIntoAll();
  measure("checkpoint of each",
          [&] { EXPECT_OK(db.CreateCheckpoint({}, "/copy")); });
  tenants.PutIntoAll();
  measure("close and open of each", [&] { tenants.Reopen(); });
  costs["checkpoint of each"] /= count;
  costs["compaction of each"] /= count;
  costs["close and open of each"] /= count;
  return costs;
}

TEST(FamilyCost, NoStepCostsMoreBesideTenTimesTheFamilies) {
  const std::map<std::string, double> few = CostsBeside(kFew);
  for (const auto& [step, cost] : CostsBeside(10 * kFew)) {
    EXPECT_LE(cost, 1.2 * few.at(step)) << step;
  }
}

// Together the changes are more than write_buffer_size, but they were all in
// memory before.
TEST(FamilyCost, AReplayWritesOneTableForEachFamilyAndSeldomSyncsTheDirectory) {
  for (const int count : {kFew, 10 * kFew}) {
    Tenants tenants(count);
    const std::string value(100'000 / static_cast<size_t>(4 * count), 'v');
    for (const char* const key : {"a", "b", "c", "d"}) {
      for (const ColumnFamily& family : tenants.all()) {
        ASSERT_OK(tenants.db().Put({}, family, key, value));
      }
    }
    tenants.options().write_buffer_size = size_t{64} << 10;
    tenants.options().max_write_buffer_number = 4;
    const int syncs = tenants.DirectorySyncs();
    tenants.Reopen();
    EXPECT_LT(tenants.DirectorySyncs() - syncs, 10);
    EXPECT_EQ(tenants.db().GetMetrics().tables, static_cast<uint64_t>(count));
  }
}

// The first changes of a family are kept in another form than later ones.
TEST(FamilyCost, AReplayKeepsTheOrderOfFewChangesAndOfMany) {
  Tenants tenants(2);
  for (const ColumnFamily& family : tenants.all()) {
    WriteBatch batch;
    for (const char* const key : {"a", "b", "c", "d"}) {
      batch.Put(family, key, "old");
    }
    batch.DeleteRange(family, "a", "c");
    batch.Delete(family, "c");
    batch.Put(family, "b", "");
    if (family.name() == "1") batch.Put(family, "e", std::string(70'000, 'v'));
    batch.Put(family, "d", "new");
    ASSERT_OK(tenants.db().Write({}, batch));
  }
  tenants.Reopen();
  for (const ColumnFamily& family : tenants.all()) {
    std::string seen;
    const std::unique_ptr<Iterator> it = tenants.db().NewIterator({}, family);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      seen.append(it->key()).append("=").append(it->value().substr(0, 3));
    }
    EXPECT_EQ(seen, family.name() == "1" ? "b=d=newe=vvv" : "b=d=new");
  }
}

// No table changes, so the family has left the search for compactions.
TEST(FamilyCost, AnIdleFamilyIsCompactedWhenItsTablesAreOld) {
  Tenants tenants(kFew);
  tenants.options().ttl = absl::Hours(1);
  const ColumnFamily family = tenants.Create("aging");
  ASSERT_OK(tenants.db().Put({}, family, "key", "value"));
  tenants.Advance(absl::Hours(1));
  ASSERT_OK(tenants.db().Flush());
  tenants.RunTasks();
  ASSERT_EQ(tenants.db().GetMetrics(family)->levels[0].tables, 1u);
  tenants.Advance(absl::Hours(2));
  tenants.RunTasks();
  EXPECT_EQ(tenants.db().GetMetrics(family)->levels[0].tables, 0u);
}

TEST(FamilyCost, FamiliesAreFoundAfterOthersWereDropped) {
  Tenants tenants(10 * kFew);
  DB& db = tenants.db();
  for (const ColumnFamily& family : tenants.all()) {
    if (family.id() % 3 == 0) continue;
    ASSERT_OK(db.DropColumnFamily(family));
  }
  for (const ColumnFamily& family : tenants.all()) {
    const bool exists = family.id() % 3 == 0;
    WriteBatch batch;
    batch.Put(family, "key", "value");
    EXPECT_EQ(db.Write({}, batch).ok(), exists) << family.id();
    EXPECT_EQ(db.GetColumnFamily(family.name()).ok(), exists) << family.id();
  }
}

TEST(FamilyCost, AStepInTheReserveCostsTheSameForEachFlush) {
  const auto cost_of_each = [](int count) {
    Tenants tenants(count);
    EXPECT_OK(tenants.db().Put({.frees_space = true}, "key", ""));
    tenants.PutIntoAll();
    const auto flush_each = [&] {
      for (const ColumnFamily& family : tenants.all())
        EXPECT_OK(tenants.db().Flush({}, family));
    };
    return CostOf(flush_each) / count;
  };
  EXPECT_LE(cost_of_each(10 * kFew), 1.5 * cost_of_each(kFew));
}

}  // namespace
}  // namespace lissom::family_cost_test
