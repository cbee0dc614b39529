// A flush turns memtables into a table of level 0. It reads memory and writes a
// file, and uses neither the WAL nor the manifest. The caller adds the new
// table to the manifest with a VersionEdit, and knows which logs are not needed
// then. Recovery flushes with the same function.
//
// Memtables must be flushed and installed oldest first: a table of level 0 must
// not contain newer versions than a memtable that is not flushed yet. Versions
// that no snapshot can see are left out. All tombstones and range deletes are
// kept.
//
// Level 0 is ordered by sequence. So if a table was ingested there between two
// changes of the memtables, these changes go to different tables.
//
// If the range deletes form one range, and the entries follow it and overlap no
// table, the range deletes get a table of their own. So the tables of a journal
// can be moved (db/compaction/dead_tables.h). This needs `flushed_sequence`.
// That table is written first, and is marked so that no repair takes it alone.
//
// Threads: any thread may run a flush, because its memtables are immutable.
#ifndef LISSOM_DB_OUTPUT_FLUSH_JOB_H_
#define LISSOM_DB_OUTPUT_FLUSH_JOB_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/output/table_output.h"
#include "db/version/version.h"
#include "db/version/version_edit.h"
#include "lissom/options.h"
#include "table/format/format.h"

namespace lissom {

// For FlushInput::max_range_bytes. The index of the range deletes of a table
// has a limit of 4 GiB. Memtables can exceed it: a single one may be that
// large, and Resume flushes up to 64 of them at once.
inline constexpr size_t kMaxRangeBytes = size_t{1} << 30;
static_assert(2 * kMaxRangeBytes < kMaxRangeDeletesSize);

struct FlushInput {
  const ColumnFamilyOptions& options;
  // Oldest first. Several memtables become one table.
  std::vector<Ref<const Memtable>> memtables;
  // The sequences of the snapshots, ascending. The last element is the sequence
  // of reads without a snapshot.
  std::vector<SequenceNumber> snapshots;
  // The tables so far. Range deletes may hide them, ingested ones may divide
  // the flush, and if they are cached, the new table is cached, too. May be
  // null.
  std::shared_ptr<const Version> version = nullptr;
  // When the range deletes of a table need this much memory, another table
  // begins. By default the flush fails if they do not fit into one table.
  size_t max_range_bytes = SIZE_MAX;
  // False: the caller syncs the directory, once for many flushes. Until then
  // the names of the tables are not durable.
  bool syncs_directory = true;
  // `version` has all changes up to here, and the memtables have the next ones.
  // If this is known, sequences may be raised (db/history/raised_sequences.h).
  std::optional<SequenceNumber> flushed_sequence = std::nullopt;
  // The disk has enough space for automatic blob files and their garbage.
  bool may_separate = false;
  // The WAL that has the changes of the only memtable and no others, or null.
  // `close_wal` trims and syncs it.
  const LoggedValues* wal = nullptr;
  std::function<absl::Status()> close_wal = nullptr;
};

struct FlushResult {
  // Only added tables and blob_remains. No table: the memtables were empty.
  VersionEdit edit;
  OutputCounts counts;
};

// Writes the tables and their blob files, which are durable when this returns.
// If the disk is too full for blob files, the values stay in the tables. After
// an error no file is left, and the memtables are unchanged.
absl::StatusOr<FlushResult> RunFlush(const OutputDeps& deps,
                                     const FlushInput& input);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_FLUSH_JOB_H_
