#include "db/output/flush_job.h"

#include <limits>
#include <memory>
#include <utility>

#include "db/output/cache_use.h"
#include "lissom/status.h"
#include "table/merging_iterator.h"
#include "table/range_delete/range_delete_stream.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::StatusOr<FlushResult> FlushOnce(const OutputDeps& deps,
                                      const FlushInput& input,
                                      size_t min_blob_size) {
  std::vector<std::unique_ptr<InternalIterator>> sources;
  std::vector<RangeDelete> range_deletes;
  uint64_t entries = 0;
  for (const Ref<const Memtable>& memtable : input.memtables) {
    if (memtable->empty()) continue;
    entries += memtable->entries();
    sources.push_back(memtable->NewIterator());
    memtable->range_deletes().AppendTo(&range_deletes);
  }
  if (sources.empty()) return FlushResult{};
  const std::unique_ptr<InternalIterator> merged =
      NewMergingIterator(deps.source.order, std::move(sources));

  OutputOptions options = OutputOptionsFor(input.options, 0);
  // Write one table, however large it is, unless its range deletes do not fit.
  // More tables would only make level 0 longer.
  options.target_bytes = std::numeric_limits<uint64_t>::max();
  options.max_range_bytes = input.max_range_bytes;
  options.syncs_directory = input.syncs_directory;
  options.blobs.min_size = min_blob_size;
  options.priority = IoContext::Priority::kFlush;
  options.fill_cache = input.version != nullptr && IsMuchCached(*input.version);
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
  TableOutput output(deps, options);
  LISSOM_ASSIGN_OR_RETURN(OutputResult written,
                          MergeToTables({.entries = *merged,
                                         .expected_entries = entries,
                                         .cancelled = nullptr},
                                        filter, output));
  FlushResult result;
  result.counts = written.counts;
  // Nothing may throw from here on, because only the result knows the files.
  if (!written.tables.empty()) {
    result.table = std::move(written.tables.front());
    written.tables.erase(written.tables.begin());
    result.more_tables = std::move(written.tables);
  }
  return result;
}

}  // namespace

absl::StatusOr<FlushResult> RunFlush(const OutputDeps& deps,
                                     const FlushInput& input) {
  const size_t min_blob_size = input.options.min_blob_size;
  absl::StatusOr<FlushResult> result = FlushOnce(deps, input, min_blob_size);
  // The disk reserve is only as large as tables need. Values take more space
  // in a blob file, for their records and references.
  if (min_blob_size != 0 &&
      DetailOf(result.status()).value_or(ErrorDetail{}).kind ==
          ErrorKind::kNoSpace) {
    return FlushOnce(deps, input, 0);
  }
  return result;
}

}  // namespace lissom
