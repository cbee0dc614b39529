// Compactions of random trees: whole, in steps and in parts, with faults,
// damage and cancellations. compaction_job_test has small trees made by hand.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/compaction/compaction_job.h"
#include "db/compaction/fit_plan.h"
#include "db/filename.h"
#include "gtest/gtest.h"
#include "tests/db/compaction/compaction_job_world.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::compaction_job_random_test {
namespace {

// A history of changes to few keys, spread over the levels by age, some of it
// compacted at random with random snapshots: no snapshot sees a difference.
class RandomTree : public CompactionJob {
 protected:
  static constexpr uint64_t kKeys = 60;
  static std::string Key(uint64_t k) { return absl::StrFormat("key%03d", k); }

  std::vector<TestEntry> RandomEntries(uint64_t count) {
    std::vector<TestEntry> entries;
    const uint64_t first = random_.Uniform(kKeys / 2);
    const uint64_t keys = 1 + random_.Uniform(kKeys - first);
    for (uint64_t i = 0; i < count; ++i) {
      const std::string key = Key(first + random_.Uniform(keys));
      ++last_sequence_;
      if (range_deletes_ && random_.OneIn(30)) {
        entries.push_back(
            RangeDeletion(key, Key(random_.Uniform(kKeys)), last_sequence_));
        continue;
      }
      entries.push_back(
          random_.OneIn(3)
              ? Tombstone(key, last_sequence_)
              : Put(key, last_sequence_,
                    absl::StrCat(last_sequence_, std::string(50, 'v'))));
    }
    return entries;
  }

  void Build() {
    for (int n = 6; n >= 1; --n) {
      if (random_.OneIn(2)) continue;
      level(n) = world_.MakeLevel(RandomEntries(150), options_, n, 2000);
    }
    for (uint64_t n = 1 + random_.Uniform(4); n > 0; --n) {
      level(0).insert(level(0).begin(),
                      world_.Make(RandomEntries(40), options_));
    }
  }

  std::vector<SequenceNumber> RandomSnapshots() {
    std::set<SequenceNumber> snapshots = {last_sequence_};
    for (uint64_t n = random_.Uniform(5); n > 0; --n) {
      snapshots.insert(random_.Uniform(last_sequence_ + 1));
    }
    return {snapshots.begin(), snapshots.end()};
  }

  // Any compaction that the tree allows; nullopt if a blind guess found none.
  std::optional<CompactionPlan> RandomPlan() {
    const int start = static_cast<int>(random_.Uniform(6));
    if (level(start).empty()) return std::nullopt;
    int output = start + 1;
    while (output < 6 && level(output).empty() && random_.OneIn(2)) ++output;
    const TableMetadata& seed =
        level(start)[random_.Uniform(level(start).size())]->meta();
    CompactionPlan plan =
        PlanOf(start, output, Shape()->Overlapping(start, SpanOf(seed)));
    if (!CheckPlan(plan).ok()) return std::nullopt;
    return plan;
  }

  void RemoveOutput(const CompactionResult& result) {
    for (const auto& added : result.edit.added) {
      ASSERT_OK(world_.disk().RemoveFile(
          TableFileName("/db", added.table.number), {}));
    }
  }

  // The next compaction opens them again.
  void CloseTables() {
    for (Version::Level& tables : levels_) {
      for (auto& table : tables) table = world_.Open(table->meta());
    }
  }

  std::vector<std::vector<TestEntry>> AllEntries() const {
    std::vector<std::vector<TestEntry>> all;
    for (const Version::Level& tables : levels_) {
      for (const auto& table : tables) all.push_back(world_.Read({table}));
    }
    return all;
  }

  // What each snapshot reads of each key.
  std::map<std::pair<SequenceNumber, std::string>, std::optional<std::string>>
  ReadEverything(const std::vector<SequenceNumber>& snapshots) const {
    std::map<std::pair<SequenceNumber, std::string>, std::optional<std::string>>
        reads;
    const auto entries = AllEntries();
    for (const SequenceNumber s : snapshots) {
      for (uint64_t k = 0; k < kKeys; ++k) {
        reads[{s, Key(k)}] = ReadAt(entries, Key(k), s);
      }
    }
    return reads;
  }

  // Carries the plan out, perhaps in steps, and perhaps only some of them.
  void Carry(const CompactionPlan& plan,
             const std::vector<SequenceNumber>& snapshots) {
    CompactionPlan rest = plan;
    rest.budget = random_.OneIn(3) ? 1 : UINT64_MAX;
    step_bytes_ = random_.Uniform(2) * (1 + random_.Uniform(5000));
    while (!rest.inputs.empty()) {
      const CompactionPlan step = FirstStep(rest);
      const auto result = Run(step, snapshots);
      ASSERT_OK(result);
      Apply(result->edit);
      if (!result->end.has_value() || random_.OneIn(4)) return;
      DropStep(rest, *result->end, Shape());
    }
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  SequenceNumber last_sequence_ = 0;
  bool range_deletes_ = false;  // Are there any among the entries?
};

TEST_F(RandomTree, ReadsTheSameAfterAnyCompactions) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  for (int round = 0; round < 25; ++round) {
    levels_ = {};
    last_sequence_ = 0;
    range_deletes_ = round % 2 == 1;
    max_parts_ = 1 + static_cast<int>(random_.Uniform(3));
    options_.target_file_size_base = 500 + random_.Uniform(4000);
    options_.compression = {random_.OneIn(2) ? Compression::None()
                                             : Compression::Zstd(1)};
    Build();
    const std::vector<SequenceNumber> snapshots = RandomSnapshots();
    const auto before = ReadEverything(snapshots);
    for (int step = 0; step < 12; ++step) {
      const std::optional<CompactionPlan> plan = RandomPlan();
      if (!plan.has_value()) continue;
      ASSERT_NO_FATAL_FAILURE(Carry(*plan, snapshots));
      ASSERT_EQ(ReadEverything(snapshots), before) << DebugString(*plan);
    }
    Shape();  // Checks the invariants.
  }
}

// The picker and the job together: the tree settles and reads the same.
TEST_F(RandomTree, SettlesByThePolicyAndReadsTheSame) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  options_.target_file_size_base = 2000;
  options_.max_bytes_for_level_base = 4000;
  options_.max_bytes_for_level_multiplier = 3;
  options_.compression = {Compression::None(), Compression::Zstd(-1)};
  RuleWorld rules;
  rules.options = options_;
  for (int round = 0; round < 60; ++round) {
    range_deletes_ = round >= 20;
    level(0).insert(level(0).begin(), world_.Make(RandomEntries(60), options_));
    const std::vector<SequenceNumber> snapshots = RandomSnapshots();
    const auto before = ReadEverything(snapshots);
    int steps = 0;
    while (const auto plan = rules.PickDue(Shape())) {
      ASSERT_LT(++steps, 200);
      const auto result = Run(*plan, snapshots);
      ASSERT_OK(result);
      Apply(result->edit);
    }
    ASSERT_EQ(ReadEverything(snapshots), before);
  }
}

// --- Parts -------------------------------------------------------------------

class Parts : public RandomTree {
 protected:
  Parts() {
    max_parts_ = 4;
    options_.target_file_size_base = 1500;
    for (const int n : {6, 5, 4}) {
      level(n) = world_.MakeLevel(EntriesOfAllKeys(), options_, n, 2000);
    }
    snapshots_ = RandomSnapshots();
  }

  std::vector<TestEntry> EntriesOfAllKeys() {
    std::vector<TestEntry> entries;
    for (uint64_t i = 0; i < 3 * kKeys; ++i) {
      ++last_sequence_;
      entries.push_back(
          random_.OneIn(4)
              ? Tombstone(Key(i % kKeys), last_sequence_)
              : Put(Key(i % kKeys), last_sequence_, std::string(60, 'v')));
    }
    return entries;
  }

  // What the tables of a result hold, table by table.
  std::vector<std::vector<TestEntry>> Tables(const CompactionResult& result) {
    std::vector<std::vector<TestEntry>> tables;
    tables.reserve(result.edit.added.size());
    for (const auto& added : result.edit.added) {
      tables.push_back(world_.Read({world_.Open(added.table)}));
    }
    return tables;
  }
  // Runs the plan without an executor, so one part after the other, and returns
  // the same.
  std::vector<std::vector<TestEntry>> TablesOneByOne(
      const CompactionPlan& plan) {
    const auto result = Run(plan, snapshots_);
    if (result.ok()) return Tables(*result);
    ADD_FAILURE() << result.status();
    return {};
  }
  std::vector<TestEntry> Flat(
      const std::vector<std::vector<TestEntry>>& tables) {
    std::vector<TestEntry> entries;
    for (const auto& table : tables) {
      entries.insert(entries.end(), table.begin(), table.end());
    }
    return entries;
  }

  std::vector<SequenceNumber> snapshots_;
};

TEST_F(Parts, GiveWhatOneWouldInOtherTables) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  const CompactionPlan plan = PlanOf(4, 5, level(4));
  max_parts_ = 1;
  const auto whole = Run(plan, snapshots_);
  ASSERT_OK(whole);
  for (const int parts : {2, 3, 4, 64}) {
    max_parts_ = parts;
    const auto cut = Run(plan, snapshots_);
    ASSERT_OK(cut);
    EXPECT_EQ(Flat(Tables(*cut)), Flat(Tables(*whole)));
    EXPECT_EQ(cut->counts.entries_in, plan.input_entries());
    EXPECT_EQ(cut->counts.entries_out, whole->counts.entries_out);
    EXPECT_EQ(cut->counts.shadowed, whole->counts.shadowed);
    EXPECT_EQ(cut->counts.obsolete_tombstones,
              whole->counts.obsolete_tombstones);
    EXPECT_EQ(cut->edit.removed, whole->edit.removed);
    EXPECT_EQ(cut->counts.bytes_written,
              std::accumulate(cut->edit.added.begin(), cut->edit.added.end(),
                              uint64_t{0}, [](uint64_t sum, const auto& added) {
                                return sum + added.table.size;
                              }));
  }
}

// Another thread's part gets its turn at any poll: the tables are the same.
TEST_F(Parts, MakeTheSameTablesInWhateverOrderTheyRun) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  const CompactionPlan plan = PlanOf(4, 5, level(4));
  const auto one_by_one = TablesOneByOne(plan);
  ASSERT_GT(one_by_one.size(), 3u);
  bool mixed = false;
  for (uint64_t round = 0; round < 20; ++round) {
    SimulatedExecutor executor(seed_ + round);
    executor_ = &executor;
    cancelled_ = [&] {
      while (random_.OneIn(2) && executor.RunOne()) {
      }
      return false;
    };
    const auto result = Run(plan, snapshots_);
    ASSERT_OK(result);
    EXPECT_EQ(Tables(*result), one_by_one);
    // File numbers tell the order in which tables were begun.
    mixed |=
        !std::is_sorted(result->edit.added.begin(), result->edit.added.end(),
                        [](const auto& a, const auto& b) {
                          return a.table.number < b.table.number;
                        });
    cancelled_ = nullptr;
    while (executor.RunOne()) {  // Late: nothing happens.
    }
  }
  EXPECT_TRUE(mixed);
}

TEST_F(Parts, AreDurableTogether) {
  const auto result = Run(PlanOf(4, 5, level(4)), snapshots_);
  ASSERT_OK(result);
  const auto image = world_.disk().CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_EQ(image->Files(), world_.disk().Files());
}

TEST_F(Parts, FailTogetherAndLeaveNoFile) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  const std::vector<std::string> files = world_.disk().Files();
  for (const bool nested : {false, true}) {
    for (uint64_t n = 0;; ++n) {
      CloseTables();
      SimulatedExecutor executor(n);
      executor_ = &executor;
      if (nested) {
        cancelled_ = [&] {
          executor.RunOne();
          return false;
        };
      }
      const CompactionPlan plan = PlanOf(4, 5, level(4));
      world_.failing().FailAt(n, true);
      const auto result = Run(plan, snapshots_);
      const bool failed = world_.failing().failed();
      world_.failing().FailAt(UINT64_MAX, false);
      ASSERT_EQ(result.ok(), !failed) << result.status();
      if (result.ok()) {
        RemoveOutput(*result);
        EXPECT_GT(n, 10u);
        break;
      }
      ASSERT_EQ(result.status().code(), absl::StatusCode::kInternal);
      ASSERT_EQ(world_.disk().Files(), files) << n;
    }
  }
}

TEST_F(Parts, LoseNoEntryUnseen) {
  TableMetadata meta = level(5)[1]->meta();
  ++meta.entries;
  level(5)[1] = world_.Open(meta);
  const std::vector<std::string> files = world_.disk().Files();
  EXPECT_EQ(Run(PlanOf(4, 5, level(4)), snapshots_).status().code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(world_.disk().Files(), files);
}

TEST_F(Parts, RunOnThreadsAsTheyDoOnOne) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  const CompactionPlan plan = PlanOf(4, 5, level(4));
  const auto one_by_one = TablesOneByOne(plan);
  const auto pool = Executor::NewThreadPool(3);
  std::atomic<uint64_t> number{1000};
  std::atomic<uint64_t> calls{0};
  OutputDeps deps = world_.Deps();
  deps.new_file_number = [&] { return number.fetch_add(1); };
  deps.new_file_id = [&] { return FileId{7, number.load()}; };
  for (int round = 0; round < 30; ++round) {
    const bool cancels = round % 5 == 4;
    const uint64_t before = calls.load();
    const auto result = RunCompaction(
        deps, {.plan = plan,
               .options = options_,
               .snapshots = snapshots_,
               .cancelled =
                   [&] { return calls.fetch_add(1) - before == 2 && cancels; },
               .max_parts = 4,
               .executor = pool.get()});
    if (cancels) {
      EXPECT_EQ(result.status().code(), absl::StatusCode::kCancelled);
      continue;
    }
    ASSERT_OK(result);
    EXPECT_EQ(Tables(*result), one_by_one);
    RemoveOutput(*result);
  }
}

// --- Faults ------------------------------------------------------------------

TEST_F(RandomTree, FailsWithoutATraceWhateverOperationFails) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  options_.target_file_size_base = 1500;
  level(6) = world_.MakeLevel(RandomEntries(150), options_, 6, 2000);
  level(0) = {world_.Make(RandomEntries(80), options_)};
  const std::vector<std::string> files = world_.disk().Files();
  std::vector<std::string> bytes;
  bytes.reserve(files.size());
  for (const std::string& file : files) {
    bytes.push_back(world_.disk().GetBytes(file).value());
  }
  const auto unharmed = Run(PlanOf(0, 6, level(0)), {last_sequence_});
  ASSERT_OK(unharmed);
  const std::vector<TestEntry> expected = SortedOutput(*unharmed);
  RemoveOutput(*unharmed);
  for (const bool sticky : {false, true}) {
    for (uint64_t n = 0;; ++n) {
      CloseTables();  // Opening and reading them may fail, too.
      const CompactionPlan plan = PlanOf(0, 6, level(0));
      world_.failing().FailAt(n, sticky);
      const auto result = Run(plan, {last_sequence_});
      const bool failed = world_.failing().failed();
      world_.failing().FailAt(UINT64_MAX, false);
      if (result.ok()) {
        // Nothing failed, or a read that was tried again (read-ahead).
        ASSERT_TRUE(!failed || !sticky);
        EXPECT_EQ(SortedOutput(*result), expected);
        RemoveOutput(*result);
      } else {
        ASSERT_EQ(result.status().code(), absl::StatusCode::kInternal);
      }
      ASSERT_EQ(world_.disk().Files(), files) << n;
      for (size_t i = 0; i < files.size(); ++i) {
        ASSERT_EQ(world_.disk().GetBytes(files[i]).value(), bytes[i]);
      }
      if (!failed) {
        EXPECT_GT(n, 5u);
        break;
      }
    }
  }
}

TEST_F(RandomTree, NamesADamagedInputAndLeavesNoFile) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  level(6) = world_.MakeLevel(RandomEntries(150), options_, 6, 2000);
  level(0) = {world_.Make(RandomEntries(80), options_)};
  const std::vector<std::string> files = world_.disk().Files();
  int silent = 0;
  for (int flip = 0; flip < 300; ++flip) {
    const CompactionPlan plan = PlanOf(0, 6, level(0));
    const auto& victim = plan.overlapping.empty() || random_.OneIn(2)
                             ? plan.inputs[0]
                             : plan.overlapping[0];
    const std::string path = TableFileName("/db", victim->meta().number);
    const uint64_t bit = random_.Uniform(victim->meta().size * 8);
    ASSERT_OK(world_.disk().FlipBit(path, bit));
    CloseTables();
    const auto result = Run(PlanOf(0, 6, level(0)), {last_sequence_});
    if (result.ok()) {  // Of the filter, which a scan does not read.
      ++silent;
      RemoveOutput(*result);
    } else {
      EXPECT_EQ(result.status().code(), absl::StatusCode::kDataLoss);
      const auto detail = DetailOf(result.status());
      ASSERT_TRUE(detail.has_value());
      EXPECT_EQ(detail->file, path);
    }
    ASSERT_EQ(world_.disk().Files(), files);
    ASSERT_OK(world_.disk().FlipBit(path, bit));
  }
  EXPECT_LT(silent, 100);
}

TEST_F(RandomTree, StopsWhenItIsCancelledAtAnyPoll) {
  for (int i = 0; i < 3; ++i) {
    level(0).insert(level(0).begin(),
                    world_.Make(RandomEntries(1500), options_));
  }
  const std::vector<std::string> files = world_.disk().Files();
  for (int at = 1; at <= 4; ++at) {
    int polls = 0;
    cancelled_ = [&] { return ++polls == at; };
    EXPECT_EQ(Run(PlanOf(0, 6, level(0)), {last_sequence_}).status().code(),
              absl::StatusCode::kCancelled);
    EXPECT_EQ(world_.disk().Files(), files);
  }
}

}  // namespace
}  // namespace lissom::compaction_job_random_test
