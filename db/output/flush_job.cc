#include "db/output/flush_job.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <memory>
#include <utility>

#include "db/history/raised_sequences.h"
#include "db/output/cache_use.h"
#include "db/output/job_packing.h"
#include "db/output/sequence_slice.h"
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

OutputOptions OptionsOfFlush(const FlushInput& input, size_t min_blob_size) {
  OutputOptions options = OutputOptionsFor(input.options, 0);
  // Write one table, however large it is, unless its range deletes do not fit.
  // More tables would only make level 0 longer.
  options.target_bytes = std::numeric_limits<uint64_t>::max();
  options.max_range_bytes = input.max_range_bytes;
  options.blobs.min_size = min_blob_size;
  options.priority = IoContext::Priority::kFlush;
  options.fill_cache = input.version != nullptr && IsMuchCached(*input.version);
  return options;
}

// Writes the changes of one slice. `output` then owns the files.
absl::StatusOr<OutputResult> WriteSlice(const OutputDeps& deps,
                                        const FlushInput& input,
                                        SequenceSlice slice,
                                        OutputOptions options,
                                        std::unique_ptr<TableOutput>& output) {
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
  EntryFilter filter(input.snapshots, nullptr,
                     ranges.empty() ? nullptr : &to_apply);
  output = std::make_unique<TableOutput>(deps, std::move(options));
  return MergePart({.entries = *entries,
                    .begin = std::nullopt,
                    .end = std::nullopt,
                    .cancelled = nullptr},
                   filter, *output);
}

absl::StatusOr<FlushResult> FlushOnce(const OutputDeps& deps,
                                      const FlushInput& input,
                                      size_t min_blob_size) {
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
  std::vector<TableMetadata>& tables = result.more_tables;
  std::vector<std::unique_ptr<TableOutput>> outputs;
  const std::vector<SequenceSlice> slices = SlicesOf(input);
  OutputOptions options = OptionsOfFlush(input, min_blob_size);
  options.packing =
      PackingOfFlush(deps.source, input.options, input.version.get());
  if (input.flushed_sequence.has_value() && slices.size() == 1 &&
      IsWorthRaising(entries)) {
    options.common_sequence = std::min(newest, input.snapshots.front());
  }
  for (const SequenceSlice slice : slices) {
    LISSOM_ASSIGN_OR_RETURN(
        OutputResult written,
        WriteSlice(deps, input, slice, options, outputs.emplace_back()));
    result.counts.Add(written.counts);
    std::move(written.tables.begin(), written.tables.end(),
              std::back_inserter(tables));
  }
  LISSOM_RETURN_IF_ERROR(CheckEntriesRead(result.counts.entries_in, entries));
  if (tables.empty()) return result;
  if (input.syncs_directory) {
    LISSOM_RETURN_IF_ERROR(
        deps.source.file_system->SyncDirectory(deps.source.directory));
  }
  // Nothing may throw from here on, because only the result knows the files.
  for (const std::unique_ptr<TableOutput>& output : outputs) output->Release();
  result.table = std::move(tables.front());
  tables.erase(tables.begin());
  return result;
}

}  // namespace

absl::StatusOr<FlushResult> RunFlush(const OutputDeps& deps,
                                     const FlushInput& input) {
  const size_t min_blob_size = input.options.min_blob_size;
  absl::StatusOr<FlushResult> result = FlushOnce(deps, input, min_blob_size);
  // The disk reserve is only as large as tables need. Values take more space
  // in a blob file, for their records and references.
  if (min_blob_size != 0 && KindOf(result.status()) == ErrorKind::kNoSpace) {
    return FlushOnce(deps, input, 0);
  }
  return result;
}

}  // namespace lissom
