// Converts ReadOptions to the options for reading a table.
#ifndef LISSOM_DB_READ_TABLE_OPTIONS_H_
#define LISSOM_DB_READ_TABLE_OPTIONS_H_

#include <algorithm>

#include "db/read/view_sources.h"
#include "lissom/clock.h"
#include "lissom/options.h"
#include "table/table_reader.h"

namespace lissom {

// `clock` outlives the result.
inline TableReadOptions TableOptionsOf(const ReadOptions& options,
                                       Clock* clock) {
  const bool limited = options.deadline != absl::InfiniteDuration();
  return {
      .verify_checksums = options.verify_checksums,
      .fill_cache = options.fill_cache,
      .cache_only = options.read_tier == ReadTier::kCacheOnly,
      .clock = limited ? clock : nullptr,
      .io = {.kind = IoContext::Kind::kTable, .deadline = options.deadline}};
}

// The same for an iterator. `bounds` outlive the result.
inline TableReadOptions ScanOptionsOf(const ReadOptions& options,
                                      const KeyBounds& bounds, Clock* clock) {
  constexpr size_t kMaxReadahead = size_t{16} << 20;
  TableReadOptions result = TableOptionsOf(options, clock);
  result.readahead_bytes = std::min(options.readahead_size, kMaxReadahead);
  result.auto_readahead = options.readahead_size == 0;
  if (bounds.lower.has_value()) result.lower_bound = &*bounds.lower;
  if (bounds.upper.has_value()) result.upper_bound = &*bounds.upper;
  return result;
}

}  // namespace lissom

#endif  // LISSOM_DB_READ_TABLE_OPTIONS_H_
