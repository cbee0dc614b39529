#include "db/compaction/manual_compaction.h"

#include <algorithm>
#include <utility>

#include "db/compaction/rules.h"
#include "lissom/status.h"
#include "util/check.h"
#include "util/error.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

uint64_t LargestNumber(const Version& version) {
  uint64_t largest = 0;
  for (const auto& level : version.summaries()) {
    if (!level->numbers.empty())
      largest = std::max(largest, level->numbers.back());
  }
  return largest;
}

SequenceNumber NewestChange(const Version& version) {
  SequenceNumber newest = 0;
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version.level(n))
      newest = std::max(newest, table->meta().largest_sequence);
  }
  return newest;
}

}  // namespace

void ManualCompaction::Settle(const PlanMaker& maker) {
  const Version& version = maker.version();
  if (largest_number_ == 0) largest_number_ = LargestNumber(version);
  while (!done_ && running_ == 0) {
    if (stopped_) {
      done_ = true;
    } else if (!walk_.has_value()) {
      BeginStage(version);
    } else if (stage_ == Stage::kJoin ? !SmallRun(maker).empty()
                                      : !Rest(version).empty()) {
      return;
    } else {
      EndStage(version);
    }
  }
}

// Begins the stage of level_ or a later one. If there is none, the request is
// done.
void ManualCompaction::BeginStage(const Version& version) {
  const int deepest = DeepestLevel(version);
  if (stage_ == Stage::kDown && level_ != 0 && level_ >= deepest) {
    stage_ = Stage::kRewrite;
  }
  if (stage_ == Stage::kRewrite || stage_ == Stage::kJoin) {
    level_ = deepest;
    done_ = deepest == 0;
    if (done_) return;
  }
  walk_ = Walk();
  if (level_ == 0) old_through_ = NewestChange(version);
  const Version::Level tables =
      version.Overlapping(level_, request_.begin, request_.end);
  if (tables.empty()) {
    walk_->all_taken = true;
  } else {
    walk_->end = tables.back()->meta().largest.user_key;
  }
}

void ManualCompaction::EndStage(const Version& version) {
  walk_.reset();
  switch (stage_) {
    case Stage::kDown:
      ++level_;
      break;
    case Stage::kRewrite:
      // A table that was moved further down meanwhile has not been rewritten.
      // And tombstones have stayed if a deeper table now overlaps them.
      if (DeepestLevel(version) <= level_) {
        stage_ = Stage::kJoin;
      } else if (std::ranges::any_of(
                     version.Overlapping(level_, request_.begin, request_.end),
                     [](const auto& table) {
                       return table->meta().Hides() > 0;
                     })) {
        stage_ = Stage::kDown;
      }
      break;
    case Stage::kJoin:
      done_ = true;
      break;
    case Stage::kOnly:
      done_ = ++level_ == Version::kLevels;
      break;
  }
}

// Returns the deepest level with tables in the range; 0 if no level below level
// 0 has any.
int ManualCompaction::DeepestLevel(const Version& version) const {
  int level = Version::kLevels - 1;
  while (level > 0 &&
         version.Overlapping(level, request_.begin, request_.end).empty()) {
    --level;
  }
  return level;
}

// Returns the tables of the stage that were not taken yet.
Version::Level ManualCompaction::Rest(const Version& version) const {
  if (walk_->all_taken) return {};
  Version::Level tables =
      version.Overlapping(level_, request_.begin, request_.end);
  if (level_ == 0) {
    const auto is_new = [this](const auto& table) {
      return table->meta().smallest_sequence > *old_through_;
    };
    if (stage_ == Stage::kOnly) {
      // One table at a time, with those that must go down with it.
      const auto next = std::ranges::find_if(tables, [&](const auto& table) {
        return !is_new(table) && request_.only(table->meta());
      });
      if (next == tables.end()) return {};
      tables = version.Overlapping(0, SpanOf((*next)->meta()));
    }
    std::erase_if(tables, is_new);
    return tables;
  }
  const KeyOrder& order = version.order();
  std::erase_if(tables, [&](const auto& table) {
    const TableMetadata& meta = table->meta();
    return WasTaken(order, meta) ||
           order.CompareUser(meta.smallest.user_key, walk_->end) > 0 ||
           (stage_ == Stage::kRewrite && !NeedsRewrite(version, meta)) ||
           (stage_ == Stage::kOnly && !request_.only(meta));
  });
  return tables;
}

// The end of the table decides, because another plan may have merged keys that
// were not taken yet into a table that begins before them.
bool ManualCompaction::WasTaken(const KeyOrder& order,
                                const TableMetadata& table) const {
  if (!walk_->after.has_value()) return false;
  return walk_->after_exclusive
             ? table.EndsBefore(order, *walk_->after)
             : order.CompareUser(table.largest.user_key, *walk_->after) <= 0;
}

bool ManualCompaction::NeedsRewrite(const Version& version,
                                    const TableMetadata& table) const {
  // A shared dictionary may have phrases of deleted values from any table.
  if (table.has_value_dictionaries ||
      (request_.rewrite_last_level && table.number <= largest_number_) ||
      (table.first_expiry != 0 && table.first_expiry <= request_.expired_by)) {
    return true;
  }
  if (table.older_snapshots != 0) {
    return table.older_snapshots >
           SnapshotsBefore(table.largest_sequence, request_.snapshots);
  }
  // It is not known why the table has kept them. Tombstones outside the range
  // may still hide entries in a deeper level.
  return table.old_version_bytes > 0 ||
         (table.Hides() > 0 &&
          !version.OverlapsBelow(level_ + 1, SpanOf(table)));
}

// Returns the first neighbours that should be one table, among the tables of
// the stage that were not taken yet.
Version::Level ManualCompaction::SmallRun(const PlanMaker& maker) const {
  const Version& version = maker.version();
  const Version::Level rest = Rest(version);
  if (rest.empty()) return {};
  // These tables are neighbours in their level, because the stage includes all
  // tables between its ends.
  const Version::Level& all = version.level(level_);
  const auto offset =
      static_cast<size_t>(std::ranges::find(all, rest[0]) - all.begin());
  for (size_t first = 0; first < rest.size();) {
    const size_t end = std::min(
        maker.EndOfSmallRun(level_, offset + first) - offset, rest.size());
    if (end > first + 1) {
      return {rest.begin() + static_cast<ptrdiff_t>(first),
              rest.begin() + static_cast<ptrdiff_t>(end)};
    }
    ++first;
  }
  return {};
}

MaybePlan ManualCompaction::Want(const PlanMaker& maker) const {
  if (done_ || stopped_ || !walk_.has_value()) return std::nullopt;
  Version::Level rest =
      stage_ == Stage::kJoin ? SmallRun(maker) : Rest(maker.version());
  if (rest.empty()) return std::nullopt;
  CompactionPlan plan;
  if (level_ == 0) {
    plan = maker.Down(Reason::kManual, 0, std::move(rest));
  } else if (stage_ == Stage::kJoin) {
    plan = maker.Stay(Reason::kSmallTables, level_, std::move(rest));
  } else if (stage_ == Stage::kDown) {
    plan = ChunkDown(maker, std::move(rest));
  } else {
    plan = maker.Stay(Reason::kManual, level_, ChunkToRewrite(maker, rest));
  }
  plan.emptied_blob_files = request_.emptied_blob_files;
  return plan;
}

CompactionPlan ManualCompaction::ChunkDown(const PlanMaker& maker,
                                           Version::Level rest) const {
  CompactionPlan plan = maker.Down(Reason::kManual, level_, {rest[0]});
  if (plan.moves()) {
    maker.WidenMove(plan, TotalWeight(rest));
    return plan;
  }
  for (size_t count = 2; count <= rest.size(); ++count) {
    CompactionPlan wider = maker.Down(
        Reason::kManual, level_,
        {rest.begin(), rest.begin() + static_cast<ptrdiff_t>(count)});
    if (wider.input_bytes() > maker.MaxExpandedBytes()) break;
    plan = std::move(wider);
  }
  return plan;
}

// Returns the first tables of `rest` that are neighbours in their level, up to
// MaxExpandedBytes.
Version::Level ManualCompaction::ChunkToRewrite(
    const PlanMaker& maker, const Version::Level& rest) const {
  const Version::Level& tables = maker.version().level(level_);
  auto at = std::ranges::find(tables, rest[0]);
  LISSOM_DCHECK(at != tables.end());
  Version::Level chunk = {rest[0]};
  uint64_t bytes = rest[0]->meta().weight();
  for (size_t i = 1; i < rest.size() && *++at == rest[i]; ++i) {
    bytes += rest[i]->meta().weight();
    if (bytes > maker.MaxExpandedBytes()) break;
    chunk.push_back(rest[i]);
  }
  return chunk;
}

void ManualCompaction::NoteStarted(const CompactionPlan& plan) {
  if (level_ == 0) {
    const Version::Level rest = Rest(*plan.version);
    walk_->all_taken =
        stage_ == Stage::kDown &&
        std::ranges::all_of(rest, [&plan](const auto& table) {
          return std::ranges::find(plan.inputs, table) != plan.inputs.end();
        });
  } else {
    walk_->after = plan.inputs.back()->meta().largest.user_key;
    walk_->after_exclusive = plan.inputs.back()->meta().largest_exclusive;
  }
  ++running_;
}

void ManualCompaction::NoteEnded(const absl::Status& status) {
  --running_;
  if (KindOf(status) == ErrorKind::kNoSpace) {
    // The stage begins again with the tables that are still there.
    walk_.reset();
  } else if (!status.ok()) {
    Stop(status);
  }
}

void ManualCompaction::Stop(absl::Status status) {
  cancelled_->store(true, std::memory_order_relaxed);
  if (!stopped_ && !done_) status_ = std::move(status);
  stopped_ = true;
  if (running_ == 0) done_ = true;
}

}  // namespace lissom
