// Which ranges get shortcuts, what their plans claim, and what a database
// reads and writes with them.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/compaction/compaction_scheduler.h"
#include "db/compaction/steps.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/event_listener.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::shortcuts_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

// --- Trees drawn as text ----------------------------------------------------

// Level 5 has a target of 6M above this.
constexpr char kLast[] = "L6: 1[a-f]:20M 2[g-m]:20M 3[n-z]:20M";
constexpr char kBase[] = "L5: 11[a-f]:1M 12[g-m]:4M 13[n-z]:1M";
constexpr char kNew[] = "L0: 22[a-z] 21[a-z]";

struct Planner {
  Planner() {
    options.target_file_size_base = 20 * kMiB;
    options.max_bytes_for_level_base = 10 * kMiB;
    options.level0_file_num_compaction_trigger = 2;
    conditions.allows_shortcuts = true;
  }
  CompactionPlan Next(const char* level0 = kNew, const char* base = kBase,
                      const char* below = kLast) {
    version =
        testing::ParseShape(absl::StrCat(level0, "\n", base, "\n", below));
    return scheduler.Next(version, conditions).value_or(CompactionPlan());
  }

  ColumnFamilyOptions options;
  CompactionScheduler scheduler{options};
  CompactionScheduler::Conditions conditions;
  std::shared_ptr<const Version> version;
};

// "11 L5 -> L5; g: 12 L5 + 2 L6 -> L6": what each step merges with level 0.
std::string Steps(CompactionPlan plan) {
  std::string out;
  while (true) {
    const CompactionPlan step = FirstStep(plan);
    EXPECT_OK(CheckPlan(step));
    const std::string all = DebugString(step);
    const size_t from = all.find_first_not_of(" +", all.find("L0") + 2);
    absl::StrAppend(&out, all.substr(from));
    if (!step.end.has_value()) return out;
    absl::StrAppend(&out, "; ", *step.end, ": ");
    std::array<Version::Level, Version::kLevels> levels;
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const TablePtr& table : plan.version->level(n)) {
        if (std::ranges::count(step.overlapping, table) == 0)
          levels[static_cast<size_t>(n)].push_back(table);
      }
    }
    DropStep(plan, *step.end,
             std::make_shared<Version>(plan.version->order(), levels));
  }
}

TEST(Shortcuts, AreForTheRangesThatWouldBeCompactedNext) {
  constexpr char kNone[] = "11 12 13 L5 -> L5";
  constexpr char kDensest[] =
      "11 L5 -> L5; g: 12 L5 + 2 L6 -> L6; n: 13 L5 -> L5";
  const struct {
    const char* what;
    const char* level0;
    const char* base;
    const char* below;
    const char* steps;
  } cases[] = {
      {"the densest range", kNew, kBase, kLast, kDensest},
      {"no more than the level has too much", kNew,
       "L5: 11[a-f]:3M 12[g-m]:2M 13[n-z]:1M", kLast,
       "11 L5 + 1 L6 -> L6; g: 12 13 L5 -> L5"},
      {"neighbours share a step", "L0: 22[a-z]@300-339:5M 21[a-z]@200-239:5M",
       "L5: 11[a-f]:1M 12[g-m]:3M 13[n-z]:2M", kLast,
       "11 L5 -> L5; g: 12 13 L5 + 2 3 L6 -> L6"},
      {"a step may have no table below level 0", "L0: 22[a-z]:9M 21[a-z]:9M",
       "L5: 11[a-f]:3M 13[n-z]:3M", kLast,
       "11 L5 + 1 L6 -> L6; g: -> L5; n: 13 L5 + 3 L6 -> L6"},
      {"no table is cut", kNew, "L5: 11[a-h]:4M 12[i-m]:1M 13[n-z]:1M", kLast,
       "11 12 L5 + 1 2 L6 -> L6; n: 13 L5 -> L5"},
      {"one common key ties two tables", kNew, "L5: 11[a-g]:5M 13[n-z]:1M",
       kLast, "11 L5 + 1 2 L6 -> L6; n: 13 L5 -> L5"},
      {"the base level may reach further than level 0", "L0: 22[a-b] 21[a-b]",
       "L5: 11[a-z]:6M", kLast, "11 L5 + 1 2 3 L6 -> L6"},
      {"into a level that is not the last", kNew, "L4: 11[a-f]:1M 12[g-z]:5M",
       "L5: 4[a-f]:30M 5[g-z]:30M\nL6: 1[a-z]:600M",
       "11 L4 -> L4; g: 12 L4 + 5 L5 -> L5"},
      {"the level stays within its target", kNew, "L5: 12[g-m]:4M", kLast,
       "12 L5 -> L5"},
      {"the level is far from its target", "L0: 22[a-z]:9M 21[a-z]:9M",
       "L5: 12[g-m]:2M", kLast, "12 L5 -> L5"},
      {"no range is dense", kNew,
       "L5: 11[a-f]:1900K 12[g-m]:1900K 13[n-z]:1900K", kLast, kNone},
      {"operands in level 0", "L0: 22[a-z]+1 21[a-z]", kBase, kLast, kDensest},
      {"range deletes in level 0", "L0: 22[a-z]*1 21[a-z]", kBase, kLast,
       kDensest},
      {"range deletes in the range", kNew, kBase,
       "L6: 1[a-f]:20M 2[g-m]:20M*1 3[n-z]:20M", kDensest},
  };
  for (const auto& c : cases) {
    EXPECT_EQ(Steps(Planner().Next(c.level0, c.base, c.below)), c.steps)
        << c.what;
  }
}

TEST(Shortcuts, YieldToSpaceStallsAndOtherPlans) {
  void (*const reasons[])(Planner&) = {
      [](Planner& p) { p.conditions.allows_shortcuts = false; },
      [](Planner& p) { p.conditions.space.target_budget = 28 * kMiB - 1; },
      [](Planner& p) { p.options.level0_slowdown_writes_trigger = 3; },
      [](Planner& p) {
        Claims claims;
        claims.tables.insert(2);
        p.scheduler.SetIngestionClaims(claims);
      },
      [](Planner& p) {
        Claims claims;
        claims.outputs.push_back({.level = 6, .begin = "m0", .end = "m1"});
        p.scheduler.SetIngestionClaims(claims);
      },
  };
  for (const auto& reason : reasons) {
    Planner planner;
    reason(planner);
    EXPECT_EQ(Steps(planner.Next()), "11 12 13 L5 -> L5") << &reason - reasons;
  }
}

TEST(Shortcuts, ClaimTheirTablesTheirSpaceAndBothLevels) {
  Planner planner;
  planner.conditions.space.target_budget = 28 * kMiB;
  const CompactionPlan plan = planner.Next();
  EXPECT_EQ(plan.budget, 28 * kMiB);
  EXPECT_EQ(testing::ToString(plan.grandparents), "1[a-f] 3[n-z]");
  const Claims claims = planner.scheduler.AllClaims();
  EXPECT_EQ(claims.tables, (std::set<uint64_t>{2, 11, 12, 13, 21, 22}));
  std::string ranges;
  for (const Claims::Output& output : claims.outputs) {
    absl::StrAppend(&ranges, "L", output.level, output.begin, output.end, " ");
  }
  EXPECT_EQ(ranges, "L5az L6az ");
}

TEST(Shortcuts, CheckPlanRefusesAStepThatLeavesOrCutsATable) {
  const CompactionPlan plan =
      Planner().Next(kNew, "L5: 11[a-h]:4M 12[i-m]:1M 13[n-z]:1M");
  void (*const mistakes[])(CompactionPlan&) = {
      [](CompactionPlan& step) { step.overlapping.pop_back(); },
      [](CompactionPlan& step) {
        step.overlapping.erase(step.overlapping.begin());
        --step.passed;
      },
      [](CompactionPlan& step) { step.passed = 0; },
      [](CompactionPlan& step) { step.passed = 9; },
      [](CompactionPlan& step) { step.end = "k"; },
      [](CompactionPlan& step) { step.end = "o"; },
  };
  for (const auto& mistake : mistakes) {
    CompactionPlan step = FirstStep(plan);
    mistake(step);
    EXPECT_EQ(CheckPlan(step).code(), absl::StatusCode::kInternal)
        << &mistake - mistakes;
  }
}

// --- A database -------------------------------------------------------------

// Counts the compactions of level 0 that wrote into two levels.
struct TwoLevels final : EventListener {
  void OnTableCreated(const TableEvent& event) override {
    if (event.level > 0) levels[event.job].insert(event.level);
  }
  void OnCompactionCompleted(const CompactionEvent& event) override {
    if (levels[event.job].size() > 1) ++count;
    levels.erase(event.job);
  }
  std::map<uint64_t, std::set<int>> levels;  // By job.
  int count = 0;
};

class ShortcutDb : public ExpiryWorld {
 protected:
  ShortcutDb() {
    options_.target_file_size_base = 16 << 10;
    options_.max_bytes_for_level_base = 32 << 10;
    options_.max_bytes_for_level_multiplier = 5;
    options_.level0_file_num_compaction_trigger = 2;
    options_.disable_auto_compactions = true;
    options_.listeners = {seen_};
  }

  // Fills the last level.
  void Begin() {
    Open();
    random_ = Random(1);
    for (int n = 0; n < kKeys; ++n) Set(n);
    Ok(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  }
  void Set(int n) {
    model_[Key(n)] = absl::StrCat(++changes_ % 10, std::string(200, 'v'));
    Put(Key(n), model_[Key(n)]);
  }
  // Fills level 0 up to its trigger.
  void Change() {
    Ok(db_->SetOptions({{"disable_auto_compactions", "true"}}));
    for (int i = 1; i <= 140; ++i) {
      const auto n = static_cast<int>(random_.Uniform(kKeys));
      if (random_.OneIn(8)) {
        model_.erase(Key(n));
        Ok(db_->Delete({}, Key(n)));
      } else {
        Set(n);
      }
      if (i % 70 == 0) Flush();
    }
  }
  void AllowCompactions() {
    Ok(db_->SetOptions({{"disable_auto_compactions", "false"}}));
  }
  void Settle() {
    AllowCompactions();
    Ok(db_->WaitForIdle());
    RunTasks();
  }
  std::string Expected() const {
    std::string all;
    for (const auto& [key, value] : model_) {
      absl::StrAppend(&all, key, "=", value, " ");
    }
    return all;
  }
  // Scans merge the levels by sequence, and Gets take the first that has a key.
  bool IsRight() {
    for (int n = 0; n < kKeys; n += 7) {
      const auto it = model_.find(Key(n));
      if (Get(Key(n)) != (it == model_.end() ? "-" : it->second)) return false;
    }
    return Scan() == Expected();
  }
  uint64_t CompactedBytes() const {
    const Metrics metrics = db_->GetMetrics();
    uint64_t bytes = 0;
    for (size_t n = 1; n < Metrics::kLevels; ++n) {
      bytes += metrics.levels[n].written_bytes;
    }
    return bytes;
  }
  // Returns a database whose next compaction writes into two levels.
  std::shared_ptr<MemoryFileSystem> BeforeAShortcut() {
    Begin();
    std::shared_ptr<MemoryFileSystem> image;
    for (int round = 0; round < 20 && seen_->count == 0; ++round) {
      Change();
      image = disk_->Clone();
      Settle();
    }
    EXPECT_EQ(seen_->count, 1);
    return image;
  }

  static constexpr int kKeys = 600;
  const std::shared_ptr<TwoLevels> seen_ = std::make_shared<TwoLevels>();
  Random random_{1};
  std::map<std::string, std::string> model_;
  int changes_ = 0;
};

TEST_F(ShortcutDb, WritesLessAndKeepsWhatSnapshotsSee) {
  uint64_t written[3] = {};
  const int slowdown = options_.level0_slowdown_writes_trigger;
  for (const int parts : {0, 1, 2}) {
    options_.max_subcompactions = std::max(parts, 1);
    // The first run is always near the slowdown, and so has no shortcuts.
    options_.level0_slowdown_writes_trigger =
        parts == 0 ? options_.level0_file_num_compaction_trigger : slowdown;
    seen_->count = 0;
    Begin();
    for (int round = 0; round < 30; ++round) {
      const std::string before = Expected();
      const auto snapshot = round % 5 == 0 ? db_->GetSnapshot() : nullptr;
      Change();
      Settle();
      ASSERT_TRUE(IsRight()) << round;
      ASSERT_TRUE(snapshot == nullptr || Scan(snapshot.get()) == before);
    }
    EXPECT_EQ(seen_->count > 0, parts > 0);
    written[parts] = CompactedBytes();
  }
  EXPECT_LT(written[1], written[0] * 9 / 10);
  EXPECT_LT(written[2], written[0]);
}

TEST_F(ShortcutDb, SurvivesAPowerCutAfterEachOperation) {
  Open(BeforeAShortcut());
  CrashReplayer replayer(*disk_);
  const size_t first = disk_->operation_count();
  Settle();
  ASSERT_EQ(seen_->count, 2);
  for (size_t n = first, last = disk_->operation_count(); n <= last; ++n) {
    replayer.AdvanceTo(n);
    Open(replayer.Image(CrashPolicy::Torn(n)));
    ASSERT_NE(db_, nullptr) << n;
    ASSERT_TRUE(IsRight()) << n;
    Settle();
    ASSERT_TRUE(IsRight()) << n;
  }
}

TEST_F(ShortcutDb, SurvivesAnErrorOfEachOperation) {
  const std::shared_ptr<MemoryFileSystem> image = BeforeAShortcut();
  for (uint64_t n = 0, hits = 1; hits > 0; n += ScaledStride()) {
    Open(image->Clone());
    AllowCompactions();
    const uint64_t fault = files_->Arm({.skip = n});
    RunTasks();
    hits = files_->hits(fault);
    files_->DisarmAll();
    ASSERT_TRUE(hits > 0 || n > 20);
    ASSERT_TRUE(IsRight()) << n;
    time_->Advance(absl::Minutes(1));  // The compaction is tried again.
    RunTasks();
    ASSERT_TRUE(IsRight()) << n;
    ASSERT_EQ(db_->GetMetrics().levels[0].tables, 0u) << n;
  }
}

struct RemovesSevens final : CompactionFilter, CompactionFilterFactory {
  Decision Filter(std::string_view, std::string_view value,
                  std::string*) override {
    return value[0] == '7' ? Decision::kRemove : Decision::kKeep;
  }
  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<RemovesSevens>();
  }
};

// The tree gets another level, so the upper copies of entries meet the filter
// twice before they meet the lower ones.
TEST_F(ShortcutDb, GetsAndScansAgreeIfAFilterComesAfterAnInterruption) {
  Open(BeforeAShortcut());
  CrashReplayer replayer(*disk_);
  const size_t first = disk_->operation_count();
  Settle();
  options_.compaction_filter_factory = std::make_shared<RemovesSevens>();
  options_.max_bytes_for_level_base = 20 << 10;
  for (size_t n = first, last = disk_->operation_count(); n <= last; n += 3) {
    replayer.AdvanceTo(n);
    Open(replayer.Image(CrashPolicy::SyncedOnly()));
    Settle();
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      ASSERT_EQ(Get(it->key()), it->value()) << n;
    }
    Ok(it->status());
  }
}

// Both ends get shortcuts, and the step between them has no entries.
TEST_F(ShortcutDb, AStepMayHaveNothingToMerge) {
  Begin();
  int empty_steps = 0;
  for (int round = 0; round < 8; ++round) {
    const LevelMetrics before = db_->GetMetrics().levels[5];
    for (int table = 0; table < 2; ++table) {
      for (int n = 0; n < 50; ++n) {
        Set(n);
        Set(kKeys - 1 - n);
      }
      Flush();
    }
    Settle();
    ASSERT_TRUE(IsRight()) << round;
    const LevelMetrics after = db_->GetMetrics().levels[5];
    if (after.compactions > before.compactions &&
        after.written_bytes == before.written_bytes) {
      ++empty_steps;
    }
  }
  EXPECT_GT(empty_steps, 0);
}

TEST_F(ShortcutDb, SortedInputIsRewrittenOnlyToCompressIt) {
  options_.disable_auto_compactions = false;
  for (const bool compresses : {false, true}) {
    options_.compression = ColumnFamilyOptions().compression;
    if (compresses) options_.compression[0] = Compression::None();
    Open();
    for (int n = 0; n < 4000; ++n) {
      std::string value(100, 0);
      for (char& c : value) c = static_cast<char>('a' + random_.Uniform(26));
      Put(Key(n), value);
      if (n % 100 == 99) Flush();
    }
    Settle();
    const Metrics metrics = db_->GetMetrics();
    uint64_t in_levels = 0;
    for (size_t n = 1; n < Metrics::kLevels; ++n) {
      in_levels += metrics.levels[n].bytes;
    }
    EXPECT_GT(metrics.levels[6].moves, 20u);
    EXPECT_EQ(CompactedBytes(), compresses ? in_levels : 0);
  }
}

}  // namespace
}  // namespace lissom::shortcuts_test
