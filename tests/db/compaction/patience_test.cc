// Which compactions the adaptive policy postpones, and which ones reads start.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/shape.h"

namespace lissom::patience_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

// Returns levels 5 and 6, with ten entries in each MiB.
std::string Levels(int level5, int level6 = 300) {
  return absl::StrCat("L5: 2[a-z]@500001-", 500'000 + 10 * level5, ":", level5,
                      "M\nL6: 1[a-z]@1-", 10 * level6, ":", level6, "M");
}

// Level 0 has tables of 1 MiB. `suffix` changes each of them (shape.h).
std::shared_ptr<const Version> Tree(int level0,
                                    const std::string& levels = Levels(30),
                                    std::string_view suffix = "") {
  std::string shape = "L0:";
  for (int i = level0; i > 0; --i)
    absl::StrAppend(&shape, " ", 100'000 + i, "[a-z]", std::string(suffix));
  return testing::ParseShape(absl::StrCat(shape, "\n", levels));
}

class PatienceTest : public testing::Test, protected RuleWorld {
 protected:
  PatienceTest() {
    options.compression = {Compression::None()};
    options.filter_policy = FilterPolicy::None();
    options.max_bytes_for_level_base = 70 * kMiB;
    conditions.allows_postponing = true;
  }

  // Returns "L0 -> L5 (level0-count)" and so on, or "nothing".
  std::string Pick(const std::shared_ptr<const Version>& tree) {
    const MaybePlan plan = PickOf(kAllRules, tree);
    if (!plan.has_value()) return "nothing";
    return absl::StrCat("L", plan->start_level, " -> L", plan->output_level,
                        " (", std::string(ReasonName(plan->reason)), ")");
  }
  LevelTargets Bounds(const std::shared_ptr<const Version>& tree) {
    return state.patience.Bounds(*tree, options);
  }
  // Level 0 is compacted when it is due, and more tables arrive meanwhile.
  int LimitAfter(double arrivals_per_input) {
    const int limit = Bounds(Tree(0)).level0_tables;
    CompactionPlan plan;
    plan.output_level = 5;
    plan.inputs = Tree(limit)->level(0);
    state.patience.NoteCompaction(
        plan, *Tree(static_cast<int>(arrivals_per_input * limit)), options);
    return Bounds(Tree(0)).level0_tables;
  }
  static void Charge(const Version& tree, int level, uint64_t time) {
    for (const auto& table : tree.level(level)) {
      if (table->AddLostTime(time)) tree.summary(level).slows_reads = true;
    }
  }
};

TEST_F(PatienceTest, Level0AndDeeperLevelsWaitForTheirBounds) {
  EXPECT_EQ(Pick(Tree(11)), "nothing");
  EXPECT_EQ(Pick(Tree(12)), "L0 -> L5 (level0-count)");
  EXPECT_EQ(Pick(Tree(0, Levels(56))), "nothing");
  EXPECT_EQ(Pick(Tree(0, Levels(62))), "L5 -> L6 (level-size)");
}

TEST_F(PatienceTest, PostponedWorkIsDueWhenPostponingEnds) {
  conditions.allows_postponing = false;
  EXPECT_EQ(Pick(Tree(4)), "L0 -> L5 (level0-count)");
  EXPECT_EQ(Pick(Tree(0, Levels(56))), "L5 -> L6 (level-size)");
}

TEST_F(PatienceTest, DeeperLevelsGoFirstUntilLevel0IsUrgent) {
  const std::string due = Levels(80);
  EXPECT_EQ(Pick(Tree(19, due)), "L5 -> L6 (level-size)");
  EXPECT_EQ(Pick(Tree(20, due)), "L0 -> L5 (level0-count)");
}

TEST_F(PatienceTest, Level0GoesFirstBeforeItReachesLowTriggers) {
  const std::string due = Levels(62);
  options.level0_slowdown_writes_trigger = 10;
  EXPECT_EQ(Pick(Tree(9, due)), "L0 -> L5 (level0-count)");
  options.level0_slowdown_writes_trigger = 20;
  options.level0_stop_writes_trigger = 12;
  EXPECT_EQ(Pick(Tree(11, due)), "L0 -> L5 (level0-count)");
}

TEST_F(PatienceTest, PostponedTablesLeaveRoomBelowTheStopTrigger) {
  options.level0_stop_writes_trigger = 24;
  EXPECT_EQ(Bounds(Tree(0)).level0_tables, 7);
  options.level0_stop_writes_trigger = 20;
  EXPECT_EQ(Bounds(Tree(0)).level0_tables, 4);
}

TEST_F(PatienceTest, ALevelThatIsNotNeededIsEmptiedWhenWritesContinue) {
  const std::string levels = "L4: 60000[a-z]\n" + Levels(30);
  EXPECT_EQ(Pick(Tree(3, levels)), "nothing");
  EXPECT_EQ(Pick(Tree(4, levels)), "L4 -> L5 (level-size)");
}

TEST_F(PatienceTest, ASmallColumnFamilyPostponesNothing) {
  EXPECT_EQ(Pick(Tree(4, "L6: 1[a-z]:11M")), "L0 -> L6 (level0-count)");
}

// Each flush leads to such a search, which holds the database's mutex.
TEST_F(PatienceTest, ASearchDoesNotRankALargeLevelThatIsPostponed) {
  struct CountingComparator final : Comparator {
    int Compare(std::string_view a, std::string_view b) const override {
      ++calls;
      return a.compare(b);
    }
    std::string_view Name() const override { return "counting"; }
    mutable uint64_t calls = 0;
  };
  const auto comparator = std::make_shared<CountingComparator>();
  const KeyOrder order(comparator);
  options.target_file_size_base = kMiB / 8;
  const auto comparisons = [&](int tables) {
    std::string shape;
    for (const int level : {5, 6}) {
      absl::StrAppend(&shape, "\nL", level, ":");
      for (int i = 100'000; i < 100'000 + tables; ++i) {
        absl::StrAppend(&shape, " ", (7 - level) * 100'000 + i, "[", i, "a-", i,
                        "z]", level == 5 ? "@9-9:150K" : "@1-7:1M");
      }
    }
    options.max_bytes_for_level_base = static_cast<uint64_t>(tables) * kMiB / 4;
    options.soft_pending_compaction_bytes_limit = 1'000'000 * kMiB;
    const auto tree = testing::ParseShape(shape, order);
    EXPECT_GT(CompactionDebt(*tree, ComputeLevelTargets(*tree, options)), 0u);
    comparator->calls = 0;
    EXPECT_EQ(Pick(tree), "nothing");
    return comparator->calls;
  };
  EXPECT_EQ(comparisons(3000), comparisons(300));
}

TEST_F(PatienceTest, DeletesAndMergeOperandsDoNotWaitInLevel0) {
  const LevelTargets plain = Bounds(Tree(4));
  for (const char* const suffix : {"!3", "*1", "+1"}) {
    const LevelTargets bounds = Bounds(Tree(4, Levels(30), suffix));
    EXPECT_EQ(bounds.level0_tables, 4) << suffix;
    EXPECT_EQ(bounds.bytes, plain.bytes) << "the other levels still wait";
  }
}

TEST_F(PatienceTest, OnlyOptionsThatConflictWithPostponingEndIt) {
  const ColumnFamilyOptions defaults = options;
  const auto tree = Tree(0);
  const auto is_fixed = [&] {
    const bool result = Bounds(tree) == ComputeLevelTargets(*tree, options);
    options = defaults;
    return result;
  };
  EXPECT_FALSE(is_fixed());
  options.level0_file_num_compaction_trigger = 5;
  EXPECT_FALSE(is_fixed());
  options.max_bytes_for_level_multiplier = 8;
  EXPECT_FALSE(is_fixed());
  options.adaptive_compaction = false;
  EXPECT_TRUE(is_fixed());
  options.disable_auto_compactions = true;
  EXPECT_TRUE(is_fixed());
  options.ttl = absl::Hours(1);
  EXPECT_TRUE(is_fixed());
  options.soft_pending_compaction_bytes_limit = 100 * kMiB;
  EXPECT_TRUE(is_fixed());
  options.max_bytes_for_level_base = 10 * kMiB;
  options.soft_pending_compaction_bytes_limit = 200 * kMiB;
  EXPECT_EQ(LimitAfter(0), 5);
  options = defaults;
  options.level0_slowdown_writes_trigger = 10;
  EXPECT_EQ(Bounds(tree).level0_tables, 8);
}

TEST_F(PatienceTest, TheBoundsAddAtMostAQuarterOfTheLiveData) {
  for (const double multiplier : {2, 10, 50}) {
    options.max_bytes_for_level_multiplier = multiplier;
    for (int live = 16; live < 20'000; live += live / 3) {
      LimitAfter(0);
      const auto tree =
          Tree(4, absl::StrCat("L6: 1[a-z]@1-", 10 * live, ":", live, "M"));
      const LevelTargets fixed = ComputeLevelTargets(*tree, options);
      const LevelTargets bounds = Bounds(tree);
      double more = 2 * (bounds.level0_tables - fixed.level0_tables);
      for (size_t n = 1; n < kLastLevel; ++n) {
        more += (static_cast<double>(bounds.bytes[n]) -
                 static_cast<double>(fixed.bytes[n])) /
                kMiB;
      }
      EXPECT_LE(more, live / 4.0 + 0.01) << live << " MiB, " << multiplier;
    }
  }
}

TEST_F(PatienceTest, SmallEntriesCountWithTheSizeOfThoseThatTheyMayReplace) {
  EXPECT_EQ(Bounds(Tree(4, Levels(30), ":1K")).level0_tables, 12);
  EXPECT_EQ(Pick(Tree(4, "L6: 1[a-z]@1-100:60M", ":1K")),
            "L0 -> L0 (level0-count)");
  EXPECT_EQ(Pick(Tree(0, "L5: 200[a-z]@2000-3999:40M\nL6: 1[a-z]@1-1999:300M")),
            "L5 -> L6 (level-size)");
}

TEST_F(PatienceTest, Level0WaitsOnlyAsLongAsThatCausesNoSlowdown) {
  for (const double arrivals : {0.0, 1.0, 0.5, 3.0, 0.25}) {
    int limit = LimitAfter(arrivals);
    for (int i = 0; i < 10; ++i) {
      EXPECT_LT(limit * (1 + arrivals), 20) << arrivals;
      limit = LimitAfter(arrivals);
    }
    EXPECT_GE(limit * (1 + arrivals), 15) << arrivals;
  }
}

// Another release, or other options, must not stop the writes to such a tree.
TEST_F(PatienceTest, PostponedWorkStaysBelowTheSoftLimitInATreeOfAnySize) {
  options.max_bytes_for_level_base = 256 * kMiB;
  for (const int gigabytes : {1, 30, 100, 1000, 10000}) {
    const std::string last = absl::StrCat("L6: 1[a-z]:", gigabytes, "G");
    const LevelTargets bounds = Bounds(Tree(0, last));
    std::string levels;
    for (int n = bounds.base_level; n < kLastLevel; ++n) {
      absl::StrAppend(&levels, "L", n, ": ", 8 - n,
                      "[a-z]:", bounds.bytes[static_cast<size_t>(n)], "B\n");
    }
    const auto tree = Tree(15, levels + last);
    EXPECT_LT(CompactionDebt(*tree, ComputeLevelTargets(*tree, options)),
              options.soft_pending_compaction_bytes_limit)
        << gigabytes;
  }
}

TEST_F(PatienceTest, ARunIsMergedWhenReadsHaveLostAsMuchAsThatCosts) {
  const auto tree = Tree(0);
  const uint64_t cost = TimeOfMerging(3300, 330 * kMiB);
  Charge(*tree, 5, cost - 1);
  EXPECT_EQ(Pick(tree), "nothing");
  Charge(*tree, 5, 1);
  EXPECT_EQ(Pick(tree), "L5 -> L6 (reads)");
  conditions.space.shortage = 0.1;
  EXPECT_NE(Pick(tree), "L5 -> L6 (reads)");
  conditions.space.shortage = 0;
  options.adaptive_compaction = false;
  EXPECT_EQ(Pick(tree), "nothing");
}

TEST_F(PatienceTest, OfManySlowTablesTheSlowestIsMergedFirst) {
  options.target_file_size_base = kMiB / 8;
  options.max_bytes_for_level_base = 100 * kMiB;
  std::string shape;
  for (const int level : {5, 6}) {
    absl::StrAppend(&shape, "\nL", level, ":");
    for (int i = 1000; i < 1400; ++i) {
      const char* const size = level == 6 ? "1M" : i == 1300 ? "104K" : "100K";
      absl::StrAppend(&shape, " ", (7 - level) * 1000 + i, "[", i, "a-", i,
                      "z]:", size);
    }
  }
  const auto tree = testing::ParseShape(shape);
  Charge(*tree, 5, TimeOfMerging(10, 104 << 10));
  EXPECT_EQ(Pick(tree), "nothing");
  tree->level(5)[300]->AddLostTime(TimeOfMerging(10, kMiB));
  EXPECT_EQ(Pick(tree), "L5 -> L6 (reads)");
}

TEST_F(PatienceTest, ARunKeepsItsLostTimeWhenReadsMergeAnotherRunIntoIt) {
  const auto before = Tree(1);
  Charge(*before, 5, 9000);
  CompactionPlan plan;
  plan.reason = CompactionPlan::Reason::kReads;
  plan.version = before;
  plan.output_level = 5;
  plan.inputs = before->level(0);
  plan.overlapping = before->level(5);
  const auto after = Tree(0, "L5: 3[a-m]:3M 4[n-z]:6M\nL6: 1[a-z]:90M");
  HandLostTimeOn(plan, *after);
  EXPECT_NEAR(static_cast<double>(after->level(5)[0]->lost_time()), 3000, 1);
  EXPECT_NEAR(static_cast<double>(after->level(5)[1]->lost_time()), 6000, 1);
}

TEST_F(PatienceTest, TheTablesOfLevel0ShareTheCostOfTheirCompaction) {
  const auto tree = Tree(5);
  const uint64_t cost = TimeOfMerging(350, 35 * kMiB);
  Charge(*tree, 0, cost / 6);
  EXPECT_EQ(Pick(tree), "nothing");
  Charge(*tree, 0, cost / 6);
  EXPECT_EQ(Pick(tree), "L0 -> L5 (reads)");
  options.adaptive_compaction = false;
  EXPECT_EQ(Pick(tree), "L0 -> L5 (level0-count)");
}

}  // namespace
}  // namespace lissom::patience_test
