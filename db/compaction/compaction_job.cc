#include "db/compaction/compaction_job.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/compaction/copy_guard.h"
#include "db/compaction/input_range_deletes.h"
#include "db/compaction/part_runner.h"
#include "db/compaction/plan_maker.h"
#include "db/compaction/plan_parts.h"
#include "db/compaction/rules.h"
#include "db/compaction/table_trim.h"
#include "db/history/raised_sequences.h"
#include "db/output/cache_use.h"
#include "db/output/deeper_levels.h"
#include "db/output/job_packing.h"
#include "db/version/level_iterator.h"
#include "lissom/compaction_filter.h"
#include "table/merging_iterator.h"
#include "util/binding_filter.h"
#include "util/status_macros.h"
#include "util/threads/thread_pool.h"

namespace lissom {
namespace {

// Counts the entries before `end` that a forward scan visits. If the scan seeks
// back, for merge operands, it counts no entry twice.
class CountingIterator final : public InternalIterator {
 public:
  CountingIterator(const KeyOrder& order,
                   std::unique_ptr<InternalIterator> base,
                   std::optional<std::string_view> end, uint64_t& count)
      : order_(order), base_(std::move(base)), end_(end), count_(count) {}

  void SeekToFirst() override {
    base_->SeekToFirst();
    Count();
  }
  void Seek(const InternalKeyView& target) override {
    if (base_->Valid() && !counted_.has_value()) counted_.emplace(base_->key());
    base_->Seek(target);
    Count();
  }
  void Next() override {
    base_->Next();
    Count();
  }
  void SeekToLast() override { base_->SeekToLast(); }
  void SeekForPrev(const InternalKeyView& target) override {
    base_->SeekForPrev(target);
  }
  void Prev() override { base_->Prev(); }
  bool NextEntry(InternalEntry* entry) override {
    Next();
    return base_->Current(entry);
  }
  bool Valid() const override { return base_->Valid(); }
  InternalKeyView key() const override { return base_->key(); }
  std::string_view value() const override { return base_->value(); }
  absl::Status status() const override { return base_->status(); }
  absl::Status LoadValue(std::string_view* value) override {
    return base_->LoadValue(value);
  }
  const CompressedValue* compressed_value() const override {
    return base_->compressed_value();
  }

 private:
  void Count() {
    if (!base_->Valid() ||
        (end_.has_value() &&
         order_.CompareUser(base_->key().user_key, *end_) >= 0)) {
      has_ended_ = true;
    }
    if (has_ended_ || (counted_.has_value() &&
                       order_.Compare(base_->key(), counted_->view()) <= 0)) {
      return;
    }
    counted_.reset();
    ++count_;
  }

  const KeyOrder& order_;
  const std::unique_ptr<InternalIterator> base_;
  const std::optional<std::string_view> end_;
  uint64_t& count_;
  std::optional<InternalKey> counted_;  // After a seek back: the last one.
  bool has_ended_ = false;              // All entries are counted.
};

// Returns an iterator over all entries of the plan's tables, in order. Each
// sorted run is a source of its own. If the plan is a step,
// `overlapping_entries` counts the entries before `cut` that come from
// `overlapping`.
std::unique_ptr<InternalIterator> NewInputIterator(
    const CompactionPlan& plan, bool keeps_compressed,
    std::optional<std::string_view> cut, uint64_t& overlapping_entries) {
  const TableReadOptions options = {.verify_checksums = true,
                                    .fill_cache = false,
                                    .readahead_bytes = plan.readahead_bytes,
                                    .large_values_later = true,
                                    .keeps_compressed = keeps_compressed,
                                    .io = kCompactionReads.io};
  const KeyOrder& order = plan.version->order();
  std::vector<std::unique_ptr<InternalIterator>> sources;
  for (const Version::Tables run : plan.input_runs()) {
    sources.push_back(NewLevelIterator(order, run, options));
  }
  const Version::Tables overlapping = plan.overlapping;
  for (const Version::Tables tables :
       {overlapping.first(plan.passed), overlapping.subspan(plan.passed)}) {
    if (tables.empty()) continue;
    sources.push_back(NewLevelIterator(order, tables, options));
    if (plan.is_step()) {
      sources.back() = std::make_unique<CountingIterator>(
          order, std::move(sources.back()), cut, overlapping_entries);
    }
  }
  return NewMergingIterator(order, std::move(sources));
}

VersionEdit EditOf(const CompactionPlan& plan,
                   std::vector<TableMetadata> tables) {
  VersionEdit edit;
  for (const auto& table : plan.inputs) {
    if (plan.end.has_value()) break;  // The last step removes them.
    edit.removed.push_back({.level = plan.start_level,
                            .number = table->meta().number,
                            .family = table->meta().family});
  }
  for (size_t i = 0; i < plan.overlapping.size(); ++i) {
    const TableMetadata& table = plan.overlapping[i]->meta();
    edit.removed.push_back({.level = plan.LevelOfOverlapping(i),
                            .number = table.number,
                            .family = table.family});
  }
  for (TableMetadata& table : tables) {
    edit.added.push_back(
        {.level = plan.output_level, .table = std::move(table)});
  }
  return edit;
}

// Returns the creation time of the oldest input. The new tables get it, because
// a table with old entries is old, even if it also has new ones.
uint64_t OldestCreationTime(const CompactionPlan& plan) {
  uint64_t oldest = 0;
  for (const auto& table : plan.tables()) {
    const uint64_t time = table->meta().creation_time;
    if (time != 0 && (oldest == 0 || time < oldest)) oldest = time;
  }
  return oldest;
}

// Returns the tables that EditOf removes, by ascending number.
std::vector<ReplacedTable> ReplacedBy(const CompactionPlan& plan) {
  std::vector<ReplacedTable> replaced;
  for (const auto& table :
       plan.end.has_value() ? plan.overlapping : plan.tables()) {
    replaced.push_back(
        {.number = table->meta().number, .id = table->meta().id});
  }
  std::sort(replaced.begin(), replaced.end(),
            [](const auto& a, const auto& b) { return a.number < b.number; });
  return replaced;
}

bool IsBottommost(const CompactionPlan& plan) {
  return plan.output_level > 0 &&
         !plan.version->OverlapsBelow(plan.output_level + 1, plan.span());
}

CompactionAim AimOf(const CompactionPlan& plan) {
  using Reason = CompactionPlan::Reason;
  if (plan.reason == Reason::kAge) return CompactionAim::kNoRemains;
  if (plan.reason == Reason::kSpace || plan.has_little_space)
    return CompactionAim::kNoGrowth;
  // Only the plans of CompactRange can be cancelled.
  return plan.cancelled != nullptr ? CompactionAim::kSmallTables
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
  if (!starts_anew) options.creation_time = OldestCreationTime(plan);
  options.version = plan.version;
  options.replaces = ReplacedBy(plan);
  options.common_sequence =
      std::min(input.common_sequence, input.snapshots.front());
  options.is_bottommost =
      (options.common_sequence != 0 || MayHaveRaised(input.snapshots.back())) &&
      IsBottommost(plan);
  options.blobs.files = &plan.version->blobs();
  options.blobs.emptied = plan.emptied_blob_files;
  options.blobs.damaged = plan.damaged_blob_files;
  if (plan.limits_blob_files) options.blobs.max_files = kMaxBlobFilesOfTable;
  options.fill_cache = IsMuchCached({plan.inputs, plan.overlapping});
  options.fill_indexes =
      WantsIndexesCached(deps.source, plan.version->TableBytes());
  options.packing =
      PackingOfCompaction(deps, input.options, plan.output_level, AimOf(plan));
  // In level 0 the number of tables counts, so one table is better than
  // several. Small tables must also be merged into one table. Otherwise the
  // result could be divided and merged again forever: while a table is written,
  // its size is only an estimate, which may be far above the size of the
  // compressed file. Only too many range deletes divide such a table, and the
  // pickers avoid that (kMaxMergedRangeBytes).
  if (plan.output_level == 0 ||
      plan.reason == CompactionPlan::Reason::kSmallTables) {
    options.target_bytes = UINT64_MAX;
    options.grandparents.clear();
  }
  return options;
}

// Merges the parts of one plan.
class Merge {
 public:
  Merge(const OutputDeps& deps, const CompactionInput& input)
      : deps_(deps),
        input_(input),
        options_(OutputOptionsOf(deps, input)),
        range_(input.plan.span()),
        cuts_(CutPlan(input.plan, static_cast<size_t>(input.max_parts),
                      options_.target_bytes)),
        parts_(cuts_.size() + 1) {}

  // Returns the result, which is durable. The merge owns its tables until
  // Release.
  absl::StatusOr<CompactionResult> RunAll() {
    LISSOM_RETURN_IF_ERROR(
        RunParts(input_.executor, parts_.size(),
                 [this](size_t part, const std::atomic<bool>& stop) {
                   return Run(part, stop);
                 }));
    return Finish();
  }
  void Release() {
    for (Part& part : parts_) part.output->Release();
  }

 private:
  // Merges one part. Call it once for each part, from any thread.
  absl::Status Run(size_t index, const std::atomic<bool>& stop) {
    const CompactionPlan& plan = input_.plan;
    std::optional<std::string_view> cut;
    if (index < cuts_.size()) cut = cuts_[index];
    const bool copies = CopiesValues(plan, options_);
    const std::unique_ptr<InternalIterator> entries =
        NewInputIterator(plan, copies, cut, parts_[index].overlapping_entries);
    const std::unique_ptr<CompactionFilter> user_filter =
        NewUserFilter(*entries);
    CopyGuard guard(plan, *entries, user_filter.get());
    PartInput part = {.entries = *entries,
                      .begin = plan.begin,
                      .end = plan.end,
                      .cancelled =
                          [&] {
                            return stop.load(std::memory_order_relaxed) ||
                                   IsCancelled();
                          },
                      .rules = {.expired_by = input_.expired_by,
                                .expired_earlier = input_.expired_earlier,
                                .filter = user_filter ? &guard : nullptr,
                                .newest_snapshot = NewestSnapshot()},
                      .keeps_compressed = copies};
    if (index > 0) part.begin = cuts_[index - 1];
    if (cut.has_value()) part.end = cut;
    InputRangeDeletes ranges(plan, input_.snapshots, part.begin, part.end);
    DeeperLevels deeper(plan.version, plan.output_level);
    // A merge within level 0 does not include all older tables, so it must keep
    // the tombstones.
    EntryFilter filter(
        plan.version->order(), input_.snapshots,
        plan.output_level == 0
            ? EntryFilter::MayLieDeeper()
            : [&deeper](std::string_view key) { return deeper.MayHold(key); },
        ranges.all());
    OutputOptions options = OptionsOf(part);
    options.range_deletes = ranges.kept();
    parts_[index].output =
        std::make_unique<TableOutput>(deps_, std::move(options));
    LISSOM_ASSIGN_OR_RETURN(parts_[index].result,
                            MergePart(part, filter, *parts_[index].output));
    return ranges.status();
  }

  // Returns the result of all parts. It is durable then. Call it after the last
  // part has ended.
  absl::StatusOr<CompactionResult> Finish() {
    CompactionResult result;
    std::vector<TableMetadata> tables;
    for (Part& part : parts_) {
      result.counts.Add(part.result.counts);
      for (TableMetadata& table : part.result.tables) {
        if (!tables.empty() &&
            !tables.back().EndsBefore(deps_.source.order,
                                      table.smallest.user_key)) {
          return absl::InternalError(
              absl::StrCat("new table ", table.number,
                           " does not begin after the part before it"));
        }
        NoteSnapshots(table);
        tables.push_back(std::move(table));
      }
    }
    LISSOM_RETURN_IF_ERROR(CheckEntries(result));
    if (!tables.empty()) {
      LISSOM_RETURN_IF_ERROR(
          deps_.source.file_system->SyncDirectory(deps_.source.directory));
    }
    result.edit = EditOf(input_.plan, std::move(tables));
    return result;
  }

  // The manifest says how many entries the inputs have. If fewer were read,
  // some were lost. The manifest does not say how many entries of the inputs
  // are in the range of one step. So these are added up, and checked after the
  // last step.
  absl::Status CheckEntries(CompactionResult& result) const {
    const CompactionPlan& plan = input_.plan;
    const uint64_t read = result.counts.entries_in;
    if (!plan.is_step()) return CheckEntriesRead(read, plan.input_entries());
    uint64_t overlapping = 0;
    for (const Part& part : parts_) overlapping += part.overlapping_entries;
    LISSOM_RETURN_IF_ERROR(
        CheckEntriesRead(overlapping, TotalEntries(plan.overlapping)));
    result.merged_entries = read - overlapping;
    if (plan.end.has_value()) return absl::OkStatus();
    return CheckEntriesRead(plan.merged_entries + result.merged_entries,
                            TotalEntries(plan.inputs));
  }

  struct alignas(64) Part {  // Each thread counts in its own cache line.
    std::unique_ptr<TableOutput> output;  // Null until the part begins.
    OutputResult result;                  // Set if the part succeeded.
    uint64_t overlapping_entries = 0;     // Only in a step.
  };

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
    return input_.plan.reason == CompactionPlan::Reason::kBlobGarbage &&
           input_.plan.stays_in_level();
  }

  // Completes what the table says about snapshots.
  void NoteSnapshots(TableMetadata& table) const {
    if (table.old_version_bytes > 0 || table.Hides() > 0) {
      table.older_snapshots =
          SnapshotsBefore(table.largest_sequence, input_.snapshots);
    }
    if (OnlyMovesBlobs()) {
      table.unfiltered_sequence =
          input_.plan.inputs.front()->meta().unfiltered_sequence;
    }
  }

  // Null: all values are kept.
  std::unique_ptr<CompactionFilter> NewUserFilter(
      const InternalIterator& entries) const {
    const auto& factory = input_.options.compaction_filter_factory;
    if (factory == nullptr || OnlyMovesBlobs()) return nullptr;
    const CompactionPlan& plan = input_.plan;
    const TableSource& source = deps_.source;
    const auto older_snapshots = [&entries, &all = input_.snapshots] {
      const auto oldest_reader =
          std::ranges::lower_bound(all, entries.key().sequence());
      return static_cast<size_t>(oldest_reader - all.begin());
    };
    const ThreadPool::Callback callback;
    return factory->Create(BindingFilterContext{
        {.family = source.family == 0 ? std::string_view("default")
                                      : std::string_view(source.family_name),
         .output_level = plan.output_level,
         .bottommost = IsBottommost(plan),
         // Only the plans of a request have a flag that cancels them.
         .manual = plan.cancelled != nullptr},
        /*is_full=*/plan.inputs.size() + plan.overlapping.size() ==
            plan.version->TableCount(),
        older_snapshots});
  }

  SequenceNumber NewestSnapshot() const {
    const auto& factory = input_.options.compaction_filter_factory;
    if (factory != nullptr && factory->IgnoresSnapshots()) return 0;
    return input_.newest_snapshot;
  }

  bool IsCancelled() const {
    const auto& flag = input_.plan.cancelled;
    return (flag != nullptr && flag->load(std::memory_order_relaxed)) ||
           (input_.cancelled != nullptr && input_.cancelled());
  }

  const OutputDeps& deps_;
  const CompactionInput& input_;
  const OutputOptions options_;
  const KeySpan range_;  // Of all tables of the plan.
  const std::vector<std::string> cuts_;
  std::vector<Part> parts_;
};

absl::StatusOr<CompactionResult> RunTrim(const OutputDeps& deps,
                                         const CompactionInput& input) {
  TableTrim trim(deps, input.plan);
  CompactionPlan step = input.plan;
  LISSOM_ASSIGN_OR_RETURN(step.end, trim.Begin());
  const CompactionInput of_step = {.plan = step,
                                   .options = input.options,
                                   .snapshots = input.snapshots,
                                   .cancelled = input.cancelled,
                                   .expired_by = input.expired_by,
                                   .expired_earlier = input.expired_earlier,
                                   .newest_snapshot = input.newest_snapshot};
  Merge merge(deps, of_step);
  LISSOM_ASSIGN_OR_RETURN(CompactionResult result, merge.RunAll());
  LISSOM_ASSIGN_OR_RETURN(TableMetadata rest, trim.LinkRest(result.counts));
  result.edit.removed = EditOf(input.plan, {}).removed;
  result.edit.added.push_back(
      {.level = step.output_level, .table = std::move(rest)});
  merge.Release();
  trim.Release();
  return result;
}

}  // namespace

absl::StatusOr<CompactionResult> RunCompaction(const OutputDeps& deps,
                                               const CompactionInput& input) {
  const CompactionPlan& plan = input.plan;
  LISSOM_RETURN_IF_ERROR(CheckPlan(plan));
  if (plan.removes() && plan.last_expiry() > input.expired_by) {
    return absl::CancelledError("the clock went back after the plan was made");
  }
  if (plan.is_only_an_edit()) {
    CompactionResult result;
    std::vector<TableMetadata> tables;
    for (const auto& table : plan.inputs) {
      if (plan.moves()) tables.push_back(table->meta());
    }
    result.edit = EditOf(plan, std::move(tables));
    return result;
  }
  if (plan.kind == CompactionPlan::Kind::kTrim) return RunTrim(deps, input);
  Merge merge(deps, input);
  LISSOM_ASSIGN_OR_RETURN(CompactionResult result, merge.RunAll());
  merge.Release();
  return result;
}

}  // namespace lissom
