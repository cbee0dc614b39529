// IngestFiles makes tables that SstFileWriter has written part of an open
// database, all of them or none (DB::IngestExternalFiles).
//
//   while writes go on   link or copy the files, and check them
//   as the leader        choose levels --in the way--> leave, flush or compact,
//                          |                           and try again
//                          v
//                        marker in the log, sync --> edit --> views --> visible
//
// A memtable is in the way if it overlaps a table. Until the family was flushed
// once, it also is if a table goes to level 0 (README.md). Tables are in the
// way if too many new ones would stay in level 0 above them. Writes go on
// during long work. While a small memtable is flushed, and in the third
// attempt, those to the keys of the ingestion are held. So an ingestion ends,
// whatever is written meanwhile.
//
// Invariants: the earlier writes are durable before the edit (P3). The views of
//   all families have the tables before reads see their sequences (P4). From
//   the choice of the levels until the edit, no compaction begins that writes
//   there. Every failure after the marker latches.
// Threads: thread-safe. The database's mutex must not be held.
#ifndef LISSOM_DB_INGEST_INGESTER_H_
#define LISSOM_DB_INGEST_INGESTER_H_

#include <span>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "db/control/backpressure.h"
#include "db/core/db_core.h"
#include "db/core/db_deps.h"
#include "db/ingest/ingest_rules.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"
#include "db/write/lock_table.h"
#include "lissom/options.h"

namespace lissom {

// As DB::IngestExternalFiles.
absl::Status IngestFiles(
    const DbDeps& deps, const DbCore& core, Backpressure& backpressure,
    const IngestOptions& options,
    std::span<const std::pair<ColumnFamily, std::string>> files,
    const IngestRules& rules);

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_INGESTER_H_
