// Ingester makes tables that SstFileWriter has written part of an open
// database, all of them or none (DB::IngestExternalFiles).
//
//   while writes go on   link or copy the files, and check them
//   as the leader        choose levels --in the way--> leave, flush or compact,
//                          |                           and try again
//                          v
//                        marker in the log, sync --> edit --> views --> visible
//
// A memtable is in the way if it overlaps a table, or if a table of its family
// goes to level 0. Tables are in the way if too many new ones would stay in
// level 0 above them. Writes go on during long work. While a small memtable is
// flushed, and in the third attempt, those to the families of the ingestion are
// held. So an ingestion ends, whatever is written meanwhile.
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
#include "db/checkpoint/checkpointer.h"
#include "db/control/write_controller.h"
#include "db/db_core.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"
#include "db/locks/lock_table.h"
#include "db/write/write_path.h"
#include "lissom/options.h"

namespace lissom {

struct IngesterDeps {  // Everything that it may touch.
  const DbCore& core;
  const Options& options;
  DbState& state;
  VersionSet& versions;
  WritePath& writes;
  FamilyRegistry& families;
  MetricsRecorder& metrics;
  EventQueue& events;
  DiskReserve& reserve;
  FileCleaner& cleaner;
  JobOutput& output;
  CompactionManager& compactions;
  Checkpointer& checkpointer;
  FlushManager& flushes;
  WriteController& controller;
  LockTable& locks;
};

class Ingester {
 public:
  explicit Ingester(const IngesterDeps& deps) : deps_(deps) {}

  // As DB::IngestExternalFiles.
  absl::Status Ingest(
      const IngestOptions& options,
      std::span<const std::pair<ColumnFamily, std::string>> files);

  // False: an ingestion runs. Close waits for it, because it must remove its
  // files after an error.
  bool idle() const LISSOM_DB_LOCKED { return running_ == 0; }

 private:
  const IngesterDeps deps_;
  int running_ ABSL_GUARDED_BY(db_mutex) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_INGESTER_H_
