#include "db/compaction/manual_compaction.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/compaction/rules.h"
#include "lissom/status.h"
#include "util/error.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

uint64_t LargestOf(const Version& version, uint64_t TableMetadata::* field) {
  uint64_t largest = 0;
  for (const auto& level : version.summaries())
    largest = std::max(largest, MaxOf(level->tables, field));
  return largest;
}

// Returns the level in which the request ends. Usually that is the deepest
// level with tables in the range; 0 if no level below level 0 has any.
int DeepestLevel(const Version& version,
                 const ManualCompaction::Request& range) {
  int level = kLastLevel;
  while (level > 0 && !range.ends_in_last_level &&
         version.Overlapping(level, range.begin, range.end).empty())
    --level;
  return level;
}

// The end of the table decides, because another plan may have merged keys that
// were not taken yet into a table that begins before them.
bool WasTaken(const KeyOrder& order, const TableMetadata& table,
              const TableMetadata& last_taken) {
  const std::string& end = last_taken.largest.user_key;
  return last_taken.largest_exclusive
             ? table.EndsBefore(order, end)
             : order.CompareUser(table.largest.user_key, end) <= 0;
}

}  // namespace

void ManualCompaction::Settle(const PlanMaker& maker) {
  const Version& version = maker.version();
  if (largest_number_ == 0)
    largest_number_ = LargestOf(version, &TableMetadata::number);
  while (idle()) {
    if (!has_begun_) {
      BeginStage(version);
    } else if (const MaybePlan plan = Want(maker); !plan.has_value()) {
      EndStage(version);
    } else if (const auto corrupt = maker.QuarantinedIn(*plan)) {
      Stop(absl::DataLossError(
          absl::StrCat("table ", *corrupt, " in the range is corrupt")));
    } else {
      return;
    }
  }
}

// Begins the stage of level_ or a later one. If there is none, the request is
// done.
void ManualCompaction::BeginStage(const Version& version) {
  const int deepest = DeepestLevel(version, request_);
  if (stage_ == Stage::kDown && level_ != 0 && level_ >= deepest) {
    stage_ = Stage::kRewrite;
  }
  if (stage_ == Stage::kRewrite || stage_ == Stage::kJoin) {
    level_ = deepest;
    done_ = deepest == 0;
    if (done_) return;
  }
  if (level_ == 0)
    old_through_ = LargestOf(version, &TableMetadata::largest_sequence);
  const Version::Level tables =
      version.Overlapping(level_, request_.begin, request_.end);
  if (!tables.empty()) end_ = tables.back()->meta().largest.user_key;
  last_taken_ = stage_ == Stage::kRewrite ? last_filtered_ : std::nullopt;
  has_begun_ = true;
}

void ManualCompaction::EndStage(const Version& version) {
  has_begun_ = false;
  end_.reset();
  if (stage_ != Stage::kRewrite) {
    done_ = stage_ == Stage::kJoin || ++level_ == Version::kLevels;
  } else if (DeepestLevel(version, request_) <= level_) {
    stage_ = Stage::kJoin;
  } else if (SumOf(version.Overlapping(level_, request_.begin, request_.end),
                   &TableMetadata::Hides) > 0) {
    // These tombstones have stayed, because a deeper table now overlaps them.
    // Without any, the stage is repeated for the tables that were moved down.
    stage_ = Stage::kDown;
  }
}

// Returns the tables of the stage that were not taken yet.
Version::Level ManualCompaction::Rest(const Version& version) const {
  if (!end_.has_value()) return {};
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
    return (last_taken_.has_value() && WasTaken(order, meta, *last_taken_)) ||
           order.CompareUser(meta.smallest.user_key, *end_) > 0 ||
           (stage_ == Stage::kRewrite && !NeedsRewrite(version, meta)) ||
           (stage_ == Stage::kOnly && !request_.only(meta));
  });
  return tables;
}

bool ManualCompaction::NeedsRewrite(const Version& version,
                                    const TableMetadata& table) const {
  const Erasure kept =
      KeptIn(table, request_.erasure, request_.snapshots, request_.expired_by);
  // A shared dictionary may have phrases of deleted values from any table.
  if (table.has_value_dictionaries || kept.sequence > table.erasure.sequence ||
      kept.expiry > table.erasure.expiry ||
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

MaybePlan ManualCompaction::Want(const PlanMaker& maker) const {
  if (!status_.ok()) return std::nullopt;
  const Version::Level rest = Rest(maker.version());
  if (stage_ == Stage::kJoin) {
    // These tables are neighbours, because the stage leaves none out.
    for (Version::Tables from = rest; !from.empty(); from = from.subspan(1)) {
      const Version::Tables run = maker.SmallRun(level_, from);
      if (run.size() < 2) continue;
      return maker.Stay(Reason::kSmallTables, level_, {run.begin(), run.end()});
    }
    return std::nullopt;
  }
  if (rest.empty()) return std::nullopt;
  CompactionPlan plan;
  if (level_ == 0) {
    plan = maker.Down(Reason::kManual, 0, rest);
  } else if (stage_ != Stage::kDown) {
    plan = maker.Stay(Reason::kManual, level_, FirstChunk(maker, rest));
  } else if (plan = maker.Down(Reason::kManual, level_, {rest[0]});
             plan.moves()) {
    maker.WidenMove(plan, SumOf(rest, &TableMetadata::weight));
  } else {
    plan = maker.Down(Reason::kManual, level_, FirstChunk(maker, rest));
  }
  plan.emptied_blob_files = request_.emptied_blob_files;
  plan.erasure = request_.erasure;
  return plan;
}

// Returns the first tables of `rest` that are neighbours in their level. A plan
// for more than MaxExpandedBytes would keep other plans from too many tables.
Version::Level ManualCompaction::FirstChunk(const PlanMaker& maker,
                                            const Version::Level& rest) const {
  auto next = std::ranges::find(maker.version().level(level_), rest[0]);
  Version::Level chunk;
  uint64_t bytes = 0;
  for (const TablePtr& table : rest) {
    bytes += table->meta().weight();
    const uint64_t below = stage_ != Stage::kDown
                               ? 0
                               : BytesWithin(maker.version(), level_ + 1,
                                             rest[0]->meta().smallest.user_key,
                                             table->meta().largest.user_key);
    if (table != *next++ ||
        (!chunk.empty() && bytes + below > maker.MaxExpandedBytes()))
      break;
    chunk.push_back(table);
  }
  return chunk;
}

void ManualCompaction::NoteStarted(const CompactionPlan& plan) {
  const auto is_input = [&plan](const auto& table) {
    return std::ranges::find(plan.inputs, table) != plan.inputs.end();
  };
  if (level_ > 0) {
    last_taken_ = TableMetadata(plan.inputs.back()->meta());
  } else if (stage_ == Stage::kDown &&
             std::ranges::all_of(Rest(*plan.version), is_input)) {
    end_.reset();
  }
  ++running_;
}

void ManualCompaction::NoteEnded(const absl::Status& status) {
  --running_;
  if (KindOf(status) == ErrorKind::kNoSpace) {
    // The stage begins again with the tables that are still there.
    has_begun_ = false;
    end_.reset();
  } else if (!status.ok()) {
    Stop(status);
  } else if (running_ == 0 && has_begun_ && stage_ == Stage::kRewrite &&
             request_.ends_in_last_level) {
    last_filtered_ = last_taken_;
  }
  done_ = !status_.ok() && running_ == 0;
}

void ManualCompaction::Stop(absl::Status status) {
  cancelled_->store(true, std::memory_order_relaxed);
  if (status_.ok() && !done_) status_ = std::move(status);
  done_ = running_ == 0;
}

}  // namespace lissom
