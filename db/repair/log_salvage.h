// LogSalvage writes the changes of logs to tables, if a usual replay is not
// possible: because the logs are damaged, or no manifest says which of them are
// needed. It takes every record whose checksum is right, also after damage.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_REPAIR_LOG_SALVAGE_H_
#define LISSOM_DB_REPAIR_LOG_SALVAGE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/replay_memtables.h"
#include "db/repair/repair_job.h"
#include "db/wal/log_format.h"
#include "db/wal/log_reader.h"

namespace lissom {

class LogSalvage {
 public:
  // `known` is what is left of the manifest. The `numbers` of the logs ascend.
  LogSalvage(RepairJob& job, const ManifestState& known,
             std::vector<uint64_t> numbers)
      : job_(job), known_(known), numbers_(std::move(numbers)) {}

  // Reads the logs once, for the functions below. Writes nothing.
  absl::Status Survey();
  // The first sign that records are missing; OK if there is none.
  const absl::Status& loss() const { return loss_; }
  // The last sequence before the logs. nullopt: there is no readable log.
  std::optional<SequenceNumber> begin() const { return begin_; }
  SequenceNumber last_sequence() const { return last_; }
  // The ids of the column families that they change.
  const std::set<uint32_t>& families() const { return families_; }
  // An ingestion takes a sequence, though older changes may be only in logs.
  bool IsIngestion(SequenceNumber sequence) const {
    return ingestions_.contains(sequence);
  }
  // The last sequence that may belong to an unlogged write, or 0.
  SequenceNumber last_skipped() const { return last_skipped_; }
  // The same for an unlogged write or an ingestion.
  SequenceNumber last_unlogged() const { return last_unlogged_; }

  // Appends tables with the changes that are not flushed, according to the
  // state of the job. Those of families that the state lacks are left out.
  absl::Status WriteTables(std::vector<SavedTable>& tables);

 private:
  using Visit = absl::FunctionRef<absl::Status(const LogRecord&)>;

  absl::StatusOr<std::unique_ptr<LogReader>> OpenLog(uint64_t number);
  absl::Status ReadHeaders();
  absl::Status ForEachRecord(Visit visit);
  absl::Status VisitLog(LogReader& reader, Visit visit);
  bool IsAbandoned(SequenceNumber first, SequenceNumber last) const;
  absl::Status Note(const LogRecord& record);
  absl::Status Flush(uint32_t id, const Ref<const Memtable>& memtable,
                     std::vector<SavedTable>& tables);

  RepairJob& job_;
  const ManifestState& known_;
  std::vector<uint64_t> numbers_;
  // The sequences after `first`, up to `second`, do not count (LogHeader).
  std::vector<std::pair<SequenceNumber, SequenceNumber>> abandoned_;
  std::set<uint32_t> families_;
  std::set<SequenceNumber> ingestions_;
  std::optional<SequenceNumber> begin_;
  SequenceNumber last_ = 0;
  SequenceNumber last_skipped_ = 0;
  SequenceNumber last_unlogged_ = 0;
  std::optional<SequenceNumber> visited_;  // The last sequence of this pass.
  absl::Status loss_;
};

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_LOG_SALVAGE_H_
