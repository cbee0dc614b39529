// TableSurvey finds out which tables of a directory count, if no manifest says
// so. Inputs and outputs of one compaction must not both count: deleted keys
// could come back, and merge operands would be applied twice.
//
// Each output names the tables that its compaction replaces. Inputs are removed
// only after the compaction has taken effect. So it has, if one of its inputs
// is gone, or if one of its outputs has become an input itself. Then the
// outputs count. Otherwise the inputs do: they are all there, and the outputs
// may not be. A blob file that is gone counts like an input, if only inputs
// refer to it.
//
// A step of a compaction (db/compaction/steps.h) names inputs that it may not
// remove. Such an input stays if no output has reached it, or if any table says
// that the step has made it partial. Only the entries at the end of its file
// count then. Its earlier range deletes may count, too, because they only hide
// entries that the step has dropped.
//
// Threads: thread-compatible. It only reads.
#ifndef LISSOM_DB_REPAIR_TABLE_SURVEY_H_
#define LISSOM_DB_REPAIR_TABLE_SURVEY_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/filename.h"
#include "db/open/own_files.h"
#include "db/repair/log_salvage.h"
#include "db/repair/manifest_remains.h"
#include "db/repair/repair_job.h"

namespace lissom {

class TableSurvey {
 public:
  // Both outlive the survey.
  TableSurvey(RepairJob& job, const ManifestRemains& remains)
      : job_(job), remains_(remains) {}

  // Reads what the database's tables among `files` say about themselves.
  absl::Status Read(const FoundFiles& files);
  // Does a table count that the manifest does not know?
  bool HasUnlisted() const;

  // Returns the state of the manifest without its tables, and with the column
  // families of the tables that count. An unknown comparator has an empty name.
  ManifestState State() const;
  // Returns the tables that count, and reports what the others may have had.
  // Requires: the job has State(). Its last_family includes those of the logs.
  absl::StatusOr<std::vector<SavedTable>> Choose(const LogSalvage& logs);

 private:
  // The outputs of one compaction.
  struct Outputs {
    std::vector<uint64_t> numbers;
    std::set<uint64_t> reached;       // The inputs that they replace.
    std::vector<PartialTable> after;  // As in StepNotes.
    bool took_effect = false;
  };
  // Each input of a compaction, with the steps that had ended inside it before.
  using Inputs = std::map<uint64_t, uint64_t>;
  struct Found {
    absl::Status damage;  // Not OK: the file does not say what it is.
    TableMetadata meta;   // Enough to read the table.
    std::string family_name;
    std::string comparator;
    bool is_ingested = false;
    bool is_bottommost = false;
    SequenceNumber second_half = 0;  // As in TableProperties.
    bool is_listed = false;          // `meta` is that of the manifest.
    bool is_left_out = false;
    const Outputs* replaced_by = nullptr;
  };

  absl::Status ReadTable(uint64_t number, Found& found);
  void NotePartial(const PartialTable& table);
  uint64_t StepsIn(uint64_t table) const;
  absl::Status FindCompactedKeys(SavedTable& table);
  bool HasFreedBlobFile(const Inputs& inputs, const Outputs& outputs) const;
  void ForgetBlobFiles();
  void LeaveOutCompacted();
  void LeaveOutLinksOfTrims();
  void LeaveOutHalfFlushes(const LogSalvage& logs);
  bool Fits(const Found& table) const;
  void CheckReplaced(const Found& input);
  void ReportMissing();

  RepairJob& job_;
  const ManifestRemains& remains_;
  std::set<std::pair<FileType, uint64_t>> names_;  // Of all files that exist.
  std::map<uint64_t, Found> found_;
  std::map<Inputs, Outputs> compactions_;
  std::set<uint64_t> inputs_;                 // Of all of them.
  std::map<uint64_t, PartialTable> partial_;  // The latest state of each.
};

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_TABLE_SURVEY_H_
