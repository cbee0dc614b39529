#include "db/output/flush_job.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "db/history/raised_sequences.h"
#include "db/output/cache_use.h"
#include "db/output/job_packing.h"
#include "db/output/sequence_slice.h"
#include "db/output/value_survey.h"
#include "lissom/status.h"
#include "table/merging_iterator.h"
#include "table/range_delete/range_delete_stream.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Divides the sequences at the ingested tables of level 0. Returns the slices
// in which the memtables have changes, oldest first. If that is only one, it
// has all sequences.
std::vector<SequenceSlice> SlicesOf(const FlushInput& input) {
  std::map<SequenceNumber, bool> has_changes;  // By the last sequence.
  if (input.version != nullptr) {
    for (const auto& table : input.version->level(0)) {
      // An ingested table has at most two sequences. Its global_sequence does
      // not tell, because a repair may have rewritten it.
      const TableMetadata& meta = table->meta();
      if (meta.largest_sequence - meta.smallest_sequence > 1 ||
          meta.largest_sequence <= input.flushed_sequence.value_or(0)) {
        continue;
      }
      has_changes.emplace(meta.largest_sequence, false);
    }
  }
  if (has_changes.empty()) return {SequenceSlice()};
  has_changes.emplace(kMaxSequence, false);
  const auto note = [&has_changes](SequenceNumber sequence) {
    has_changes.lower_bound(sequence)->second = true;
  };
  for (const Ref<const Memtable>& memtable : input.memtables) {
    const std::unique_ptr<InternalIterator> it = memtable->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) note(it->key().sequence());
    std::vector<RangeDelete> ranges;
    memtable->range_deletes().AppendTo(&ranges);
    for (const RangeDelete& range : ranges) note(range.sequence);
  }
  std::vector<SequenceSlice> slices;
  SequenceNumber first = 0;
  for (const auto& [last, is_used] : has_changes) {
    if (!is_used) continue;
    slices.push_back({.first = std::exchange(first, last + 1), .last = last});
  }
  if (slices.size() < 2) return {SequenceSlice()};
  return slices;
}

// A Get asks the filter of each table in level 0. In a long level 0 they get
// more bits, so that together they cause few more reads than in a short one.
FilterPolicy FilterIn(const Version& version, FilterPolicy policy) {
  constexpr size_t kShortLevel0 = 4;
  constexpr double kMoreBits = 6;
  constexpr double kMaxBits = 20;  // More bits would make no difference.
  const double bits = policy.bits_per_key();
  if (version.level(0).size() < kShortLevel0 || bits <= 0 || bits >= kMaxBits)
    return policy;
  return FilterPolicy::Bloom(std::min(bits + kMoreBits, kMaxBits));
}

OutputOptions OptionsOfFlush(const FlushInput& input, ValuePlace place) {
  OutputOptions options = OutputOptionsFor(input.options, 0);
  // Write one table, however large it is, unless its range deletes do not fit.
  // More tables would only make level 0 longer.
  options.target_bytes = std::numeric_limits<uint64_t>::max();
  options.max_range_bytes = input.max_range_bytes;
  if (place == ValuePlace::kTable) {
    options.blobs.min_size = 0;
  } else if (place != ValuePlace::kRequestedFile) {
    options.blobs = {.min_size = kMinAutomaticValue,
                     .is_automatic = true,
                     .adopted = place == ValuePlace::kWal ? input.wal : nullptr,
                     .changes_of_adopted = input.memtables.front()->entries()};
  }
  options.priority = IoContext::Priority::kFlush;
  if (input.version != nullptr && !input.options.disable_auto_compactions)
    options.filter_policy = FilterIn(*input.version, options.filter_policy);
  options.fill_cache = input.version != nullptr && IsMuchCached(*input.version);
  return options;
}

// Do the entries continue a journal whose front the range deletes remove? One
// table for both would overlap the whole journal. If they do, `entries` is
// left at the first one behind the range deletes.
bool ContinuesJournal(const FlushInput& input, const RangeDeletes& ranges,
                      InternalIterator& entries) {
  // Less than this is rewritten as quickly as another table is made.
  constexpr uint64_t kMinJournalBytes = uint64_t{64} << 10;
  if (ranges.empty()) return false;
  const Version& version = *input.version;
  const KeyRange front = ranges.extent();
  if (front.end.size() > kLongEndBytes || ranges.LowestOver(front) == 0) {
    return false;
  }
  entries.SeekToLast();
  if (!entries.Valid()) return false;
  const std::string last(entries.key().user_key);
  for (entries.SeekToFirst(); entries.Valid(); entries.Next()) {
    const InternalKeyView key = entries.key();
    if (version.order().CompareUser(key.user_key, front.end) >= 0) break;
    if (ranges.Newest(key.user_key, input.snapshots.front()) <=
        key.sequence()) {
      return false;  // This entry may have to stay.
    }
  }
  if (!entries.Valid()) return false;
  uint64_t bytes = 0;
  for (int n = 0; n < Version::kLevels; ++n) {
    if (!version.Overlapping(n, entries.key().user_key, last).empty()) {
      return false;
    }
    for (const auto& table : version.Overlapping(n, front.begin, last)) {
      bytes += table->meta().raw_key_bytes + table->meta().raw_value_bytes;
    }
  }
  return bytes >= kMinJournalBytes;
}

// Will the table probably be only moved? So it is if keys are written in order.
bool WillOnlyMove(const FlushInput& input, InternalIterator& entries) {
  uint64_t bytes = 0;
  for (const auto& memtable : input.memtables)
    bytes += memtable->memory_bytes();
  // Small tables are joined later.
  if (input.version == nullptr ||
      bytes < input.options.target_file_size_base / 4 ||
      bytes < (uint64_t{8} << 20))
    return false;
  entries.SeekToLast();
  if (!entries.Valid()) return false;
  const std::string last(entries.key().user_key);
  entries.SeekToFirst();
  if (input.version->OverlapsBelow(0, {entries.key().user_key, last}))
    return false;
  // The first table says nothing about the order.
  return input.version->TableCount() != 0;
}

// What a flush has written so far.
struct FlushedParts {
  std::vector<std::unique_ptr<TableOutput>> outputs;  // They own the files.
  std::vector<TableMetadata> tables;
  OutputCounts counts;
  RemainsByFile remains;

  // After an error the last table is removed first. A repair would take it as
  // proof that the changes of those before it are in tables, too.
  ~FlushedParts() {
    while (!outputs.empty()) outputs.pop_back();
  }

  absl::Status Write(const OutputDeps& deps, const PartInput& part,
                     EntryFilter& filter, const OutputOptions& options) {
    outputs.push_back(std::make_unique<TableOutput>(deps, options));
    LISSOM_ASSIGN_OR_RETURN(OutputResult written,
                            MergePart(part, filter, *outputs.back()));
    counts.Add(written.counts);
    remains.merge(written.remains);
    std::ranges::move(written.tables, std::back_inserter(tables));
    return absl::OkStatus();
  }
};

// Writes the changes of one slice. `may_divide`: its range deletes may get a
// table of their own.
absl::Status WriteSlice(const OutputDeps& deps, const FlushInput& input,
                        SequenceSlice slice, OutputOptions options,
                        bool may_divide, FlushedParts& parts) {
  std::vector<std::unique_ptr<InternalIterator>> sources;
  std::vector<RangeDelete> range_deletes;
  for (const Ref<const Memtable>& memtable : input.memtables) {
    if (memtable->empty()) continue;
    sources.push_back(memtable->NewIterator());
    memtable->range_deletes().AppendTo(&range_deletes);
  }
  const std::unique_ptr<InternalIterator> entries = OnlySlice(
      slice, NewMergingIterator(deps.source.order, std::move(sources)));
  std::erase_if(range_deletes, [slice](const RangeDelete& range) {
    return !slice.Contains(range.sequence);
  });
  const RangeDeletes ranges =
      RangeDeletes::Build(deps.source.order, range_deletes, input.snapshots);
  range_deletes = std::vector<RangeDelete>();  // Frees its memory.
  RangeDeleteStream to_write(ranges);
  RangeDeleteStream to_apply(ranges);
  if (!ranges.empty()) {
    options.range_deletes = &to_write;
    options.version = input.version;
  }
  // Frames are smaller, and quicker to scan.
  if (options.packing.has_value() && WillOnlyMove(input, *entries))
    options.packing = Packing();
  EntryFilter filter(deps.source.order, input.snapshots, nullptr,
                     ranges.empty() ? nullptr : &to_apply);
  PartInput part = {.entries = *entries,
                    .begin = std::nullopt,
                    .end = std::nullopt,
                    .cancelled = nullptr};
  if (!may_divide || !ContinuesJournal(input, ranges, *entries)) {
    return parts.Write(deps, part, filter, options);
  }
  const std::string_view border = ranges.extent().end;
  part.end = border;
  options.second_half = entries->key().sequence();
  LISSOM_RETURN_IF_ERROR(parts.Write(deps, part, filter, options));
  // A repair that finds the second table takes the flush as complete.
  LISSOM_RETURN_IF_ERROR(
      deps.source.file_system->SyncDirectory(deps.source.directory));
  std::swap(part.begin, part.end);
  options.range_deletes = nullptr;
  options.second_half = 0;
  options.smallest_limit = EndLimit{.user_key = border, .inclusive = true};
  LISSOM_RETURN_IF_ERROR(parts.Write(deps, part, filter, options));
  // Listeners are told of the first table, so that one has the entries.
  std::ranges::reverse(parts.tables);
  return absl::OkStatus();
}

// May range deletes get a table of their own? It must not slow writes down.
bool MayDivide(const FlushInput& input) {
  return input.flushed_sequence.has_value() && input.version != nullptr &&
         !input.options.disable_auto_compactions &&
         std::ssize(input.version->level(0)) + 2 <
             input.options.level0_slowdown_writes_trigger &&
         std::ranges::any_of(input.memtables, [](const auto& memtable) {
           return !memtable->range_deletes().empty();
         });
}

// `saves_space`: it writes no file that it can do without.
// `adoption_has_failed` is as in OutputOptions.
absl::StatusOr<FlushResult> FlushOnce(const OutputDeps& deps,
                                      const FlushInput& input, ValuePlace place,
                                      bool saves_space,
                                      bool* adoption_has_failed = nullptr) {
  uint64_t entries = 0;
  SequenceNumber newest = 0;
  bool is_empty = true;
  for (const Ref<const Memtable>& memtable : input.memtables) {
    entries += memtable->entries();
    newest = std::max(newest, memtable->largest_sequence());
    is_empty = is_empty && memtable->empty();
  }
  FlushResult result;
  if (is_empty) return result;
  const std::vector<SequenceSlice> slices = SlicesOf(input);
  OutputOptions options = OptionsOfFlush(input, place);
  options.adoption_has_failed = adoption_has_failed;
  options.packing = PackingOfFlush(deps, input.options, input.version.get());
  if (options.packing.has_value())
    ShowMemtables(input.memtables, *options.packing);
  if (input.flushed_sequence.has_value() && slices.size() == 1 &&
      IsWorthRaising(entries)) {
    options.common_sequence = std::min(newest, input.snapshots.front());
  }
  const bool may_divide =
      !saves_space && slices.size() == 1 && MayDivide(input);
  FlushedParts parts;
  for (const SequenceSlice slice : slices) {
    LISSOM_RETURN_IF_ERROR(
        WriteSlice(deps, input, slice, options, may_divide, parts));
  }
  result.counts = parts.counts;
  LISSOM_RETURN_IF_ERROR(CheckEntriesRead(result.counts.entries_in, entries));
  if (parts.tables.empty()) return result;
  if (input.syncs_directory) {
    LISSOM_RETURN_IF_ERROR(
        deps.source.file_system->SyncDirectory(deps.source.directory));
  }
  // Each output sees only its own part of the WAL.
  if (parts.outputs.size() == 1)
    result.edit.blob_remains = std::move(parts.remains);
  for (auto& [file, remains] : result.edit.blob_remains)
    remains.time = parts.tables.front().creation_time;
  for (TableMetadata& table : parts.tables)
    result.edit.added.push_back({.level = 0, .table = std::move(table)});
  // Nothing may throw from here on, because only the result knows the files.
  for (const auto& output : parts.outputs) output->Release();
  return result;
}

}  // namespace

absl::StatusOr<FlushResult> RunFlush(const OutputDeps& deps,
                                     const FlushInput& input) {
  const ValuePlace place = PlaceOfLargeValues(deps, input);
  if (place == ValuePlace::kWal) LISSOM_RETURN_IF_ERROR(input.close_wal());
  bool adoption_has_failed = false;
  absl::StatusOr<FlushResult> result = FlushOnce(
      deps, input, place, /*saves_space=*/false, &adoption_has_failed);
  if (adoption_has_failed)
    result = FlushOnce(deps, input, ValuePlace::kAutomaticFile, false);
  // The disk reserve is only as large as one table needs. Values take more
  // space in a blob file, for their records and references.
  if (KindOf(result.status()) == ErrorKind::kNoSpace &&
      (place != ValuePlace::kTable || MayDivide(input))) {
    return FlushOnce(deps, input, ValuePlace::kTable, /*saves_space=*/true);
  }
  return result;
}

}  // namespace lissom
