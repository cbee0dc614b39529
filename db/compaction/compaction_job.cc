#include "db/compaction/compaction_job.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/compaction/part_runner.h"
#include "db/compaction/plan_maker.h"
#include "db/compaction/plan_parts.h"
#include "db/compaction/rules.h"
#include "db/compaction/table_trim.h"
#include "db/history/raised_sequences.h"
#include "db/output/cache_use.h"
#include "db/output/deeper_levels.h"
#include "db/output/job_packing.h"
#include "db/output/value_survey.h"
#include "lissom/compaction_filter.h"
#include "util/binding_filter.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/threads/thread_pool.h"

namespace lissom {
namespace {

// Returns what is left of a table from `end` on, after a step has read `read`.
absl::StatusOr<TableMetadata> RestOf(const KeyOrder& order,
                                     const TableFile& table,
                                     const std::string& end,
                                     SourceCounts read) {
  TableMetadata rest = table.meta();
  // This is the kind that sorts first.
  rest.smallest = {
      end, PackTrailer(rest.largest_sequence, EntryKind::kPutWithExpiry)};
  LISSOM_ASSIGN_OR_RETURN(const TablePin pin, table.Pin(kCompactionReads));
  LISSOM_ASSIGN_OR_RETURN(
      const uint64_t offset,
      pin->ApproximateOffset({end, kBeforeAllVersions}, kCompactionReads));
  const uint64_t bytes = std::max<uint64_t>(
      std::min(offset, rest.size - rest.tail_size), rest.is_partial() ? 0 : 1);
  const double share = RatioOf(read.entries, rest.entries);
  for (uint64_t* estimate :
       {&rest.raw_key_bytes, &rest.raw_value_bytes, &rest.old_version_bytes}) {
    *estimate -= static_cast<uint64_t>(share * static_cast<double>(*estimate));
  }
  rest.size -= bytes;
  rest.tail_size = std::min(rest.tail_size, rest.size);
  rest.compacted_bytes += bytes;
  ++rest.steps;
  rest.entries -= read.entries;
  rest.tombstones =
      std::min(Excess(rest.tombstones, read.tombstones), rest.entries);
  rest.merge_operands = Excess(rest.merge_operands, read.merge_operands);
  for (BlobUse& use : rest.blob_files)
    use.bytes -= read.blob_bytes[use.file.number];
  std::erase_if(rest.blob_files,
                [](const BlobUse& use) { return use.bytes == 0; });
  rest.blob_bytes = BlobBytesOf(rest.blob_files);
  for (Cover& cover : rest.covers) {
    if (order.CompareUser(cover.begin, end) < 0) cover.begin = end;
  }
  std::erase_if(rest.covers, [&](const Cover& cover) {
    return order.CompareUser(cover.begin, cover.end) >= 0;
  });
  return rest;
}

// Takes the keys before result.end out of a sorted run, from which the merge
// has read `read`. If that differs from the manifest, entries were lost.
absl::Status RemoveMerged(const KeyOrder& order, int level, Version::Tables run,
                          SourceCounts read, CompactionResult& result) {
  const std::optional<std::string>& end = result.end;
  for (const TablePtr& table : run) {
    const TableMetadata& meta = table->meta();
    if (end.has_value() && order.CompareUser(meta.smallest.user_key, *end) >= 0)
      break;
    result.edit.removed.push_back({level, meta.number, meta.family});
    result.read_bytes += meta.size;
    if (end.has_value() && !meta.EndsBefore(order, *end)) {
      if (read.entries > meta.entries)
        return CheckEntriesRead(read.entries, meta.entries);
      LISSOM_ASSIGN_OR_RETURN(TableMetadata rest,
                              RestOf(order, *table, *end, std::move(read)));
      result.read_bytes -= rest.size;
      result.edit.added.push_back({level, std::move(rest)});
      return absl::OkStatus();
    }
    if (read.entries < meta.entries)
      return CheckEntriesRead(read.entries, meta.entries);
    read.Subtract(meta);
  }
  return CheckEntriesRead(read.entries, 0);
}

PartialTable PartialTableOf(const TableMetadata& table) {
  return {
      .number = table.number, .steps = table.steps, .entries = table.entries};
}

bool IsBottommost(const CompactionPlan& plan) {
  return plan.output_level > 0 &&
         !plan.version->OverlapsBelow(plan.output_level + 1, plan.span());
}

CompactionAim AimOf(const CompactionPlan& plan) {
  using Reason = CompactionPlan::Reason;
  if (plan.reason == Reason::kAge || plan.reason == Reason::kErasure)
    return CompactionAim::kNoRemains;
  if (plan.reason == Reason::kSpace || plan.has_little_space)
    return CompactionAim::kNoGrowth;
  return plan.is_requested ? CompactionAim::kSmallTables
                           : CompactionAim::kSpeed;
}

bool CopiesValues(const CompactionPlan& plan, const OutputOptions& options) {
  if (!options.packing.has_value()) return false;
  const auto has = [](const auto& table) {
    return static_cast<Codec>(table->meta().codec) == Codec::kPacked;
  };
  return std::ranges::any_of(plan.tables(), has);
}

OutputOptions OutputOptionsOf(const OutputDeps& deps,
                              const CompactionInput& input) {
  const CompactionPlan& plan = input.plan;
  OutputOptions options = OutputOptionsFor(input.options, plan.output_level);
  options.grandparents = plan.grandparents;
  options.cuts = plan.cuts;
  options.cuts.small_bytes = options.target_bytes / 64;
  // The samples of a division are for the plan after it. A small plan is cheap
  // enough to be repeated as it is.
  if (plan.cuts.divide() || plan.input_bytes() < 4 * options.cuts.small_bytes) {
    options.cuts.samples.clear();
  }
  // The base level has room for only a few tables. Smaller ones let compactions
  // take just its densest ranges. Deeper levels have enough tables for that.
  if (plan.start_level == 0 && plan.passed == 0) options.boundary_divisor = 6;
  // In the last level, `ttl` counts from the last run of the filter.
  const bool starts_anew = plan.output_level == Version::kLevels - 1 &&
                           input.options.compaction_filter_factory != nullptr &&
                           input.options.ttl > absl::ZeroDuration();
  options.packing =
      PackingOfCompaction(deps, input.options, plan.output_level, AimOf(plan));
  for (const auto& table : plan.tables()) {
    const TableMetadata& meta = table->meta();
    // A new dictionary would spread the values that await their erasure.
    if (meta.erasure != Erasure() && options.packing.has_value())
      options.packing->pool = nullptr;
    // A table with old entries is old, even if it also has new ones.
    if (!starts_anew && meta.creation_time != 0 &&
        (options.creation_time == 0 ||
         meta.creation_time < options.creation_time))
      options.creation_time = meta.creation_time;
    // A repair recognises a trim by its link instead.
    if (plan.kind != CompactionPlan::Kind::kTrim)
      options.replaces.push_back({.number = meta.number, .id = meta.id});
  }
  std::ranges::sort(options.replaces, {}, &ReplacedTable::number);
  options.version = plan.version;
  options.common_sequence =
      std::min(input.common_sequence, input.snapshots.front());
  options.is_bottommost =
      (options.common_sequence != 0 || MayHaveRaised(input.snapshots.back())) &&
      IsBottommost(plan);
  options.blobs.files = &plan.version->blobs();
  options.blobs.emptied = plan.emptied_blob_files;
  options.blobs.damaged = plan.damaged_blob_files;
  options.blobs.is_automatic = Separates(input.options);
  options.fill_cache = IsMuchCached({plan.inputs, plan.overlapping});
  // In level 0 the number of tables counts, so one table is better than
  // several. Small tables must also be merged into one table. Otherwise the
  // result could be divided and merged again forever: while a table is written,
  // its size is only an estimate, which may be far above the size of the
  // compressed file. Only too many range deletes divide such a table, and the
  // pickers avoid that (kMaxMergedRangeBytes).
  if (plan.wants_few_tables()) {
    options.target_bytes = UINT64_MAX;
    options.grandparents.clear();
  } else if (plan.stays_in_level() && !plan.emptied_blob_files.empty()) {
    // A value of an adopted WAL grows by its framing when it moves. That should
    // not cut a tiny table off each full one.
    options.target_bytes +=
        std::min(options.target_bytes / 16, UINT64_MAX - options.target_bytes);
  }
  return options;
}

absl::Time NowOf(const OutputDeps& deps) {
  return deps.now ? deps.now() : absl::UnixEpoch();
}

// Sets result.has_erased, and completes what the edit says about blob files.
// Its blob_remains have no times yet. A file has deleted data if its remains
// may belong to a key of `deleted`, even if the job has not read a reference
// into it: the value may be small, or may have moved to another file.
void NoteErasures(const CompactionInput& input, uint64_t now,
                  BlobRemains deleted, CompactionResult& result) {
  const CompactionPlan& plan = input.plan;
  const KeyOrder& order = plan.version->order();
  VersionEdit& edit = result.edit;
  uint64_t oldest = kNoDeletion;
  for (const TablePtr& table : plan.tables()) {
    const TableMetadata& meta = table->meta();
    const auto number = &VersionEdit::RemovedTable::number;
    if (std::ranges::count(edit.removed, meta.number, number) == 0) continue;
    const Erasure& kept = meta.erasure;
    if (SnapshotsBefore(kept.sequence, input.snapshots) < kept.snapshots ||
        (kept.expiry != 0 && meta.first_expiry <= input.expired_by)) {
      result.has_erased = true;
      deleted.Add(order, meta.smallest.user_key, meta.largest.user_key);
    }
    oldest = std::min(oldest, result.has_erased ? 0 : meta.DeletionTime());
  }
  for (int n = 0; plan.removes() && n <= plan.start_level; ++n) {
    for (const TablePtr& table : plan.version->range_delete_tables(n))
      oldest = std::min(oldest, table->meta().DeletionTime());
  }
  // Values were replaced no earlier than the tables that come down were made.
  uint64_t replaced_at = now;
  for (const TablePtr& table : plan.inputs) {
    if (!plan.stays_in_level() && table->meta().creation_time != 0)
      replaced_at = std::min(replaced_at, table->meta().creation_time);
  }
  for (const BlobSet::Entry& file : plan.version->blobs().files()) {
    bool has_deleted = file.remains && file.remains->Overlaps(order, deleted);
    if (const auto more = edit.blob_remains.find(file.number);
        more != edit.blob_remains.end()) {
      more->second.time = replaced_at;
      has_deleted |= more->second.Overlaps(order, deleted);
      if (file.remains && file.remains->Includes(order, more->second))
        edit.blob_remains.erase(more);
    }
    if (has_deleted && oldest < file.deletion_time)
      edit.blob_deletions[file.number] = oldest;
  }
}

// Keeps the values from the user's filter that MayHaveCopy, and all values once
// a read of the filter has failed: it may take that for an absent key, and may
// remember it. A failed compaction would stop all writes if the cause lasts.
class FilterGuard final : public OperandAwareFilter {
 public:
  FilterGuard(const CompactionPlan& plan, const InternalIterator& entries,
              CompactionFilter* filter)
      : plan_(plan), entries_(entries), filter_(filter) {}

  // The input is at the entry of this value, unless the value was folded from
  // operands. Such a value has no copy, so both answers are right for it.
  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override {
    if (entries_.Valid() &&
        plan_.version->order().IsSameKey(entries_.key().user_key, key) &&
        MayHaveCopy(plan_, entries_.key()))
      return Decision::kKeep;
    const uint64_t before = failed_reads_of_thread;
    return UnlessFailed(before, filter_->Filter(key, value, new_value));
  }

  bool FiltersOperands() const override {
    const auto* const its = dynamic_cast<OperandAwareFilter*>(filter_);
    return its != nullptr && its->FiltersOperands();
  }
  Decision FilterOperand(std::string_view key, std::string_view operand,
                         std::string* new_operand) override {
    if (MayHaveCopy(plan_, entries_.key())) return Decision::kKeep;
    auto& its = static_cast<OperandAwareFilter&>(*filter_);
    const uint64_t before = failed_reads_of_thread;
    return UnlessFailed(before, its.FilterOperand(key, operand, new_operand));
  }

  bool has_failed = false;  // A read of the filter or of its factory.

 private:
  Decision UnlessFailed(uint64_t failed_reads_before, Decision decision) {
    if (failed_reads_of_thread != failed_reads_before) has_failed = true;
    return has_failed ? Decision::kKeep : decision;
  }

  const CompactionPlan& plan_;
  const InternalIterator& entries_;
  CompactionFilter* const filter_;
};

// Merges the parts of one plan.
class Merge {
 public:
  Merge(const OutputDeps& deps, const CompactionInput& input)
      : deps_(deps),
        input_(input),
        options_(OutputOptionsOf(deps, input)),
        range_(input.plan.span()),
        cuts_(CutPlan(input.plan, static_cast<size_t>(input.max_parts),
                      options_.target_bytes,
                      input.step_bytes == 0 ? UINT64_MAX : input.step_bytes)),
        parts_(cuts_.size() + 1) {}

  // Returns the result, which is durable. The merge owns its tables until
  // Release.
  absl::StatusOr<CompactionResult> RunAll() {
    LISSOM_RETURN_IF_ERROR(RunParts(
        input_.executor, parts_.size(),
        [this](size_t index, const std::atomic<bool>& stop) {
          absl::Status& status = parts_[index].status;
          status = Run(index, stop);
          // An earlier part may still end the step.
          return index > 0 && absl::IsCancelled(status) ? absl::OkStatus()
                                                        : status;
        }));
    return Finish();
  }
  void Release() {
    for (Part& part : parts_) part.output->Release();
  }

 private:
  struct alignas(64) Part {  // Each thread counts in its own cache line.
    // All range deletes, which decide about the entries, and those that the new
    // tables get. The merge may drop any number of entries between the two.
    std::unique_ptr<RangeDeleteStream> all_ranges;
    std::unique_ptr<RangeDeleteStream> kept_ranges;
    std::unique_ptr<TableOutput> output;  // Null until the part begins.
    std::vector<SourceCounts> read;       // From each run.
    OutputResult result;
    absl::Status status;
    bool is_cancelled = false;

    absl::Status FinishTables() {
      LISSOM_RETURN_IF_ERROR(FinishPart(*output, result));
      if (all_ranges == nullptr) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(all_ranges->status());
      return kept_ranges->status();
    }
  };

  // Merges one part. Call it once for each part, from any thread. The part that
  // ends the step leaves its last table open.
  absl::Status Run(size_t index, const std::atomic<bool>& stop) {
    Part& state = parts_[index];
    const bool is_last = index == cuts_.size();
    const bool copies = CopiesValues(plan_, options_);
    const std::unique_ptr<InternalIterator> entries =
        NewInputIterator(plan_, copies);
    const uint64_t failed_reads = failed_reads_of_thread;
    const std::unique_ptr<CompactionFilter> user_filter =
        NewUserFilter(*entries);
    const auto& factory = input_.options.compaction_filter_factory;
    const bool filters_all = factory != nullptr && factory->IgnoresSnapshots();
    FilterGuard guard(plan_, *entries, user_filter.get());
    guard.has_failed = failed_reads_of_thread != failed_reads;
    state.read.resize(plan_.runs().size());
    PartInput part = {
        .entries = *entries,
        .begin = std::nullopt,
        .end = plan_.end,
        .cancelled =
            [&] {
              return stop.load(std::memory_order_relaxed) || GivesUp(state);
            },
        .rules = {.expired_by = input_.expired_by,
                  .expired_earlier = input_.expired_earlier,
                  .filter = user_filter ? &guard : nullptr,
                  .expiry_aware =
                      dynamic_cast<ExpiryAwareFilter*>(user_filter.get()),
                  .operand_filter =
                      filters_all && guard.FiltersOperands() ? &guard : nullptr,
                  .newest_snapshot = filters_all ? 0 : input_.newest_snapshot,
                  .operands_after = input_.newest_snapshot},
        .keeps_compressed = copies,
        .early_end = [&] { return EarlyEndOf(state, is_last); },
        // The next step needs an input.
        .last_early_end = RangeOf(plan_.version->order(), plan_.inputs).end,
        .sources = state.read};
    if (index > 0) part.begin = cuts_[index - 1];
    if (!is_last) part.end = cuts_[index];
    RangeDeleteStream::Options ranges = {
        .snapshots = input_.snapshots, .begin = part.begin, .end = part.end};
    state.all_ranges = NewInputRangeDeletes(plan_, ranges);
    // A merge within level 0 does not include all older tables, so it must keep
    // the tombstones and range deletes.
    DeeperLevels deeper(plan_.version, plan_.output_level);
    EntryFilter::MayLieDeeper may_hold;
    if (plan_.output_level > 0) {
      may_hold = [&deeper](std::string_view key) {
        return deeper.MayHold(key);
      };
      ranges.may_lie_deeper = [this](const KeyRange& keys) {
        return plan_.version->OverlapsBelow(
            plan_.output_level + 1,
            {.begin = keys.begin, .end = keys.end, .end_exclusive = true});
      };
    }
    state.kept_ranges = NewInputRangeDeletes(plan_, ranges);
    EntryFilter filter(plan_.version->order(), input_.snapshots, may_hold,
                       state.all_ranges.get());
    OutputOptions options = OptionsOf(part);
    options.range_deletes = state.kept_ranges.get();
    options.step_notes = [this](const EndLimit& end) { return NotesFor(end); };
    state.output = std::make_unique<TableOutput>(deps_, std::move(options));
    LISSOM_RETURN_IF_ERROR(FeedPart(part, filter, *state.output, state.result));
    LISSOM_RETURN_IF_ERROR(NoteDeletedRanges(ranges, state.result));
    if (guard.has_failed && input_.log != nullptr) {
      LogQuietly(*input_.log, LogLevel::kWarning,
                 "a compaction filter was ignored after an error of its read");
    }
    return is_last || state.result.early_end.has_value() ? absl::OkStatus()
                                                         : state.FinishTables();
  }

  // A blob file may have remains of keys that no table has any longer.
  absl::Status NoteDeletedRanges(const RangeDeleteStream::Options& ranges,
                                 OutputResult& result) const {
    if (plan_.version->blobs().empty()) return absl::OkStatus();
    const KeyOrder& order = deps_.source.order;
    const auto stream = NewInputRangeDeletes(plan_, ranges);
    if (stream == nullptr) return absl::OkStatus();
    while (stream->Valid()) {
      const std::string first(stream->key());
      if (result.early_end && order.CompareUser(first, *result.early_end) >= 0)
        break;
      if (stream->Newest(first, kMaxSequence) != 0 && stream->Valid())
        result.deleted.Add(order, first, stream->key());
    }
    return stream->status();
  }

  // A cancelled part has until the next call to end the step, unless it has
  // written too little to keep.
  bool GivesUp(Part& part) const {
    return IsCancelled() &&
           (std::exchange(part.is_cancelled, true) || input_.step_bytes == 0 ||
            part.output->weight() <= options_.target_bytes / 256);
  }

  // The work of later parts would be lost, and a shortcut cannot be continued.
  EarlyEnd EarlyEndOf(const Part& part, bool is_last) const {
    if (part.is_cancelled) return EarlyEnd::kAtNextKey;
    if (!is_last || input_.step_bytes == 0 || plan_.passed > 0)
      return EarlyEnd::kNo;
    if (input_.should_pause != nullptr && input_.should_pause())
      return EarlyEnd::kAtNextKey;
    const uint64_t before_last =
        Excess(input_.step_bytes, options_.target_bytes);
    return part.output->weight() >= before_last ? EarlyEnd::kWhenTableIsFull
                                                : EarlyEnd::kNo;
  }

  StepNotes NotesFor(const EndLimit& end) const {
    const Version& version = *plan_.version;
    StepNotes notes;
    if (options_.replaces.empty()) return notes;
    for (const auto& table : plan_.tables()) {
      const int order = version.order().CompareUser(
          table->meta().smallest.user_key, end.user_key);
      if (order >= (end.inclusive ? 1 : 0))
        notes.unreached.push_back(table->meta().number);
    }
    for (const auto& level : version.summaries()) {
      for (const auto& table : level->partial)
        notes.before.push_back(PartialTableOf(table->meta()));
    }
    notes.after = left_;
    return notes;
  }

  // Ends the step in the first part that has ended early, or else in the last
  // one. The result is durable then. Call it after all parts have ended.
  absl::StatusOr<CompactionResult> Finish() {
    CompactionResult result;
    for (size_t i = 0; i < parts_.size(); ++i) {
      LISSOM_RETURN_IF_ERROR(parts_[i].status);
      result.end = parts_[i].result.early_end;
      if (result.end.has_value()) parts_.resize(i + 1);
    }
    if (!result.end.has_value()) result.end = plan_.end;
    size_t source = 0;
    for (const auto& [level, run] : plan_.runs()) {
      SourceCounts read;
      for (const Part& part : parts_) read.Add(part.read[source]);
      LISSOM_RETURN_IF_ERROR(RemoveMerged(deps_.source.order, level, run,
                                          std::move(read), result));
      ++source;
    }
    std::vector<VersionEdit::NewTable>& added = result.edit.added;
    for (const auto& rest : added) left_.push_back(PartialTableOf(rest.table));
    // Older releases must reject the step even if it has cut no table.
    if (result.end.has_value() && left_.empty())
      left_.push_back(PartialTableOf(plan_.inputs.back()->meta()));
    LISSOM_RETURN_IF_ERROR(parts_.back().FinishTables());
    BlobRemains deleted;
    for (Part& part : parts_) {
      result.counts.Add(part.result.counts);
      deleted.Add(deps_.source.order, part.result.deleted);
      for (const auto& [file, remains] : part.result.remains)
        result.edit.blob_remains[file].Add(deps_.source.order, remains);
      for (TableMetadata& table : part.result.tables) {
        const auto at = added.begin() + static_cast<ptrdiff_t>(result.outputs);
        if (result.outputs++ > 0 &&
            !at[-1].table.EndsBefore(deps_.source.order,
                                     table.smallest.user_key)) {
          return absl::InternalError(
              absl::StrCat("new table ", table.number,
                           " does not begin after the part before it"));
        }
        NoteSnapshots(table);
        InheritErasure(table);
        added.insert(at, {plan_.output_level, std::move(table)});
      }
    }
    NoteErasures(input_, SecondsOf(NowOf(deps_)), std::move(deleted), result);
    if (result.outputs > 0) {
      LISSOM_RETURN_IF_ERROR(
          deps_.source.file_system->SyncDirectory(deps_.source.directory));
    }
    return result;
  }

  // The range of a new table must not extend beyond the range of the part or of
  // the plan's tables, because other tables may begin there.
  OutputOptions OptionsOf(const PartInput& part) const {
    OutputOptions options = options_;
    options.smallest_limit = EndLimit{
        .user_key = part.begin.value_or(range_.begin), .inclusive = true};
    options.largest_limit = part.end.has_value()
                                ? EndLimit{.user_key = *part.end}
                                : EndLimit{.user_key = range_.end,
                                           .inclusive = !range_.end_exclusive};
    return options;
  }

  // Such a plan has one input, and no filter: each changed value would leave
  // dead bytes, which make the next one due.
  bool OnlyMovesBlobs() const {
    return plan_.reason == CompactionPlan::Reason::kBlobGarbage &&
           plan_.stays_in_level();
  }

  // Completes what the table says about snapshots.
  void NoteSnapshots(TableMetadata& table) const {
    if (table.old_version_bytes > 0 || table.Hides() > 0) {
      table.older_snapshots =
          SnapshotsBefore(table.largest_sequence, input_.snapshots);
    }
    if (OnlyMovesBlobs()) {
      table.unfiltered_sequence =
          plan_.inputs.front()->meta().unfiltered_sequence;
    }
  }

  // Old tombstones that only snapshots keep become an Erasure. Otherwise they
  // would pass their age on to all later tombstones of the table.
  void InheritErasure(TableMetadata& table) const {
    const absl::Time now = NowOf(deps_);
    uint64_t time = SecondsOf(now);
    Erasure all = plan_.erasure;
    for (const TablePtr& input : plan_.tables()) {
      const TableMetadata& from = input->meta();
      if (!SharesKeys(deps_.source.order, SpanOf(from), SpanOf(table)))
        continue;
      all.sequence = std::max(all.sequence, from.erasure.sequence);
      all.expiry = std::max(all.expiry, from.erasure.expiry);
      if (ErasureDueAt(input_.options, from.DeletionTime()) <= now &&
          IsBottommost(plan_)) {
        all.sequence = std::max(all.sequence, from.largest_sequence);
      } else {
        time = std::min(time, from.DeletionTime());
      }
    }
    table.deletion_time = table.Hides() > 0 ? time : 0;
    table.erasure = KeptIn(table, all, input_.snapshots, input_.expired_by);
  }

  // Null: all values are kept.
  std::unique_ptr<CompactionFilter> NewUserFilter(
      const InternalIterator& entries) const {
    const auto& factory = input_.options.compaction_filter_factory;
    if (factory == nullptr || OnlyMovesBlobs()) return nullptr;
    const TableSource& source = deps_.source;
    const auto older_snapshots = [&entries, &all = input_.snapshots] {
      return SnapshotsBefore(entries.key().sequence(), all);
    };
    const ThreadPool::Callback callback;
    return factory->Create(BindingFilterContext{
        {.family = source.family == 0 ? std::string_view("default")
                                      : std::string_view(source.family_name),
         .output_level = plan_.output_level,
         .bottommost = IsBottommost(plan_),
         .manual = plan_.is_requested},
        /*is_full=*/plan_.inputs.size() + plan_.overlapping.size() ==
            plan_.version->TableCount(),
        older_snapshots});
  }

  bool IsCancelled() const {
    const auto& flag = plan_.cancelled;
    return (flag != nullptr && flag->load(std::memory_order_relaxed)) ||
           (input_.cancelled != nullptr && input_.cancelled());
  }

  const OutputDeps& deps_;
  const CompactionInput& input_;
  const CompactionPlan& plan_ = input_.plan;
  const OutputOptions options_;
  const KeySpan range_;  // Of all tables of the plan.
  const std::vector<std::string> cuts_;
  std::vector<Part> parts_;
  std::vector<PartialTable> left_;  // Set when only the last table is open.
};

absl::StatusOr<CompactionResult> RunTrim(const OutputDeps& deps,
                                         const CompactionInput& input) {
  LISSOM_ASSIGN_OR_RETURN(const TrimEnd end, BeginTrim(deps, input.plan));
  CompactionPlan step = input.plan;
  step.end = end.key;
  const CompactionInput of_step = {.plan = step,
                                   .options = input.options,
                                   .snapshots = input.snapshots,
                                   .cancelled = input.cancelled,
                                   .expired_by = input.expired_by,
                                   .expired_earlier = input.expired_earlier,
                                   .newest_snapshot = input.newest_snapshot};
  Merge merge(deps, of_step);
  LISSOM_ASSIGN_OR_RETURN(CompactionResult result, merge.RunAll());
  LISSOM_RETURN_IF_ERROR(LinkRest(deps, step, end, result.counts.bytes_written,
                                  result.edit.added.back().table));
  ++result.outputs;
  result.end.reset();
  merge.Release();
  return result;
}

}  // namespace

SequenceNumber CommonSequenceOf(const CompactionPlan& plan,
                                const Version& current, SequenceNumber flushed,
                                Version::Level retired) {
  // CompactRange tells the old tables of level 0 by their smallest sequences.
  if (plan.is_only_an_edit() || plan.output_level == 0 ||
      !IsWorthRaising(plan.input_entries())) {
    return 0;
  }
  std::set<uint64_t> own;
  for (const auto& table : plan.tables()) own.insert(table->meta().number);
  const auto newest = MaxOf(plan.tables(), &TableMetadata::largest_sequence);
  SequenceNumber end = std::min(newest, flushed) + 1;
  KeySpan range = plan.span();
  if (plan.end && current.order().CompareUser(*plan.end, range.end) <= 0)
    range = {.begin = range.begin, .end = *plan.end, .end_exclusive = true};
  Version::Level above = std::move(retired);
  for (int level = 0; level < plan.output_level; ++level) {
    const Version::Level tables = current.Overlapping(level, range);
    above.insert(above.end(), tables.begin(), tables.end());
  }
  for (const auto& table : above) {
    const TableMetadata& meta = table->meta();
    if (!own.contains(meta.number) &&
        SharesKeys(current.order(), range, SpanOf(meta)))
      end = std::min(end, meta.smallest_sequence);
  }
  return end == 0 ? 0 : end - 1;
}

absl::StatusOr<CompactionResult> RunCompaction(const OutputDeps& deps,
                                               const CompactionInput& input) {
  const CompactionPlan& plan = input.plan;
  LISSOM_RETURN_IF_ERROR(CheckPlan(plan));
  if (plan.removes() && plan.expiries().second > input.expired_by) {
    return absl::CancelledError("the clock went back after the plan was made");
  }
  if (plan.is_only_an_edit()) {
    CompactionResult result;
    BlobRemains deleted;
    for (const auto& table : plan.inputs) {
      const TableMetadata& meta = table->meta();
      result.edit.removed.push_back(
          {plan.start_level, meta.number, meta.family});
      if (plan.moves()) {
        result.edit.added.push_back({plan.output_level, meta});
        continue;
      }
      deleted.Add(deps.source.order, meta.smallest.user_key,
                  meta.largest.user_key);
      AddRemainsOf(deps.source.order, meta, result.edit.blob_remains);
    }
    if (plan.removes())
      NoteErasures(input, SecondsOf(NowOf(deps)), std::move(deleted), result);
    result.outputs = result.edit.added.size();
    return result;
  }
  if (plan.kind == CompactionPlan::Kind::kTrim) return RunTrim(deps, input);
  Merge merge(deps, input);
  LISSOM_ASSIGN_OR_RETURN(CompactionResult result, merge.RunAll());
  merge.Release();
  return result;
}

}  // namespace lissom
