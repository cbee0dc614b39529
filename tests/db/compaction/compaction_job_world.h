// CompactionJob: tables in the levels of a tree, and compactions of them
// without a database.
#ifndef LISSOM_TESTS_DB_COMPACTION_COMPACTION_JOB_WORLD_H_
#define LISSOM_TESTS_DB_COMPACTION_COMPACTION_JOB_WORLD_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "db/compaction/compaction_job.h"
#include "db/compaction/steps.h"
#include "gtest/gtest.h"
#include "tests/db/output/table_world.h"
#include "tests/support/expect_ok.h"

namespace lissom {

class CompactionJob : public ::testing::Test {
 protected:
  CompactionJob() {
    options_.compression = {Compression::None()};
    options_.target_file_size_base = 4096;
  }

  std::shared_ptr<const Version> Shape() const {
    auto version = std::make_shared<Version>(world_.order(), levels_);
    EXPECT_OK(version->CheckInvariants());
    return version;
  }

  Version::Level& level(int n) { return levels_[static_cast<size_t>(n)]; }

  // A plan of these tables: with what it must have besides.
  CompactionPlan PlanOf(int start_level, int output_level,
                        Version::Level inputs) {
    CompactionPlan plan;
    plan.version = Shape();
    plan.start_level = start_level;
    plan.output_level = output_level;
    plan.inputs = std::move(inputs);
    KeySpan span = SpanOf(plan.inputs[0]->meta());
    for (const auto& table : plan.inputs) {
      Extend(world_.order(), table->meta(), &span);
    }
    if (output_level > start_level) {
      plan.overlapping = plan.version->Overlapping(output_level, span);
    }
    if (output_level + 1 < Version::kLevels) {
      plan.grandparents = plan.version->Overlapping(output_level + 1, span);
    }
    return plan;
  }

  absl::StatusOr<CompactionResult> Run(const CompactionPlan& plan,
                                       std::vector<SequenceNumber> snapshots) {
    return RunCompaction(world_.Deps(), {.plan = plan,
                                         .options = options_,
                                         .snapshots = std::move(snapshots),
                                         .cancelled = cancelled_,
                                         .max_parts = max_parts_,
                                         .executor = executor_,
                                         .step_bytes = step_bytes_});
  }

  // Carries the edit out.
  void Apply(const VersionEdit& edit) {
    for (const VersionEdit::RemovedTable& removed : edit.removed) {
      Version::Level& tables = level(removed.level);
      const auto it =
          std::find_if(tables.begin(), tables.end(), [&](const auto& table) {
            return table->meta().number == removed.number;
          });
      ASSERT_NE(it, tables.end());
      tables.erase(it);
    }
    for (const VersionEdit::NewTable& added : edit.added) {
      level(added.level).push_back(world_.Open(added.table));
    }
    std::ranges::stable_sort(level(0), std::greater(), [](const auto& table) {
      return table->meta().largest_sequence;
    });
    for (int n = 1; n < Version::kLevels; ++n) {
      std::sort(
          level(n).begin(), level(n).end(), [](const auto& a, const auto& b) {
            return a->meta().smallest.user_key < b->meta().smallest.user_key;
          });
    }
  }

  // What a compaction wrote.
  std::vector<TestEntry> SortedOutput(const CompactionResult& result) const {
    Version::Level tables;
    for (size_t i = 0; i < result.outputs; ++i) {
      tables.push_back(world_.Open(result.edit.added[i].table));
    }
    return world_.Read(tables);
  }

  TableWorld world_;
  ColumnFamilyOptions options_;
  std::array<Version::Level, Version::kLevels> levels_;
  std::function<bool()> cancelled_;
  int max_parts_ = 1;
  uint64_t step_bytes_ = 0;
  Executor* executor_ = nullptr;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_COMPACTION_COMPACTION_JOB_WORLD_H_
