// LevelSummary has the tables of one level, and what is known of them together.
// Versions share it while no edit changes the level. So a flush, and the search
// for the next compaction, need not look at each table of the large levels.
//
// Threads: immutable, except for `slows_reads`.
#ifndef LISSOM_DB_VERSION_LEVEL_SUMMARY_H_
#define LISSOM_DB_VERSION_LEVEL_SUMMARY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "db/data_files/table_file.h"

namespace lissom {

struct LevelSummary {
  using Tables = std::vector<std::shared_ptr<const TableFile>>;
  static constexpr size_t kRunTables = 4;

  // Needs no allocation for an empty level.
  static std::shared_ptr<const LevelSummary> Of(Tables tables);

  // All lists are in the order of the level.
  Tables tables;
  Tables with_range_deletes;
  Tables partial;  // See TableMetadata::is_partial.
  // Those with anything that a compaction may remove: tombstones, range
  // deletes, values with expiry, or what snapshots have kept.
  Tables with_removable;
  std::vector<uint64_t> ends;     // The sum of the sizes up to each table.
  std::vector<uint64_t> numbers;  // Ascending.
  std::string_view prefix;        // Of the ends of all tables.

  // Sums of the fields of TableMetadata.
  uint64_t bytes = 0;
  uint64_t compacted_bytes = 0;
  uint64_t weight = 0;
  uint64_t blob_bytes = 0;
  uint64_t raw_bytes = 0;
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  uint64_t range_deletes = 0;
  uint64_t merge_operands = 0;

  uint64_t max_bytes = 0;  // Of a table.
  // The table with the earliest creation time. Null: none has one.
  const TableMetadata* oldest = nullptr;
  // The least weight that any kRunTables neighbours have together.
  uint64_t min_run_weight = UINT64_MAX;
  // Is TableFile::slows_reads true for one of the tables? Readers set this.
  // Relaxed: if they set it in an old summary, they will soon set it again.
  mutable std::atomic<bool> slows_reads{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_LEVEL_SUMMARY_H_
