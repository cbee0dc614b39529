// A compaction needs as much free space as its tables take. An ingested table
// may be larger than that, so it is *trimmed* until it fits:
//
//   before    7 [a-----------------z]
//   a trim    8 [a-f]   9 [......g-z]      9 is a hard link of 7
//   the next  punches the start of 9 out of the file, and then goes on alike
//
// To the rest of the engine this is a compaction like others: the edit removes
// table 7, and its name stays while an iterator uses it. The file system
// refuses the hole while the file has a second name. So it cannot reach an
// iterator, a checkpoint, or the manifest from before an edit that has failed.
//
// The compaction job writes table 8 as one step (steps.h). TableTrim chooses
// where that ends, and turns the partial table into table 9.
//
// Errors: one with a Deferral means that no trim is possible now.
// Owns: the link, until Release. Threads: thread-compatible.
#ifndef LISSOM_DB_COMPACTION_TABLE_TRIM_H_
#define LISSOM_DB_COMPACTION_TABLE_TRIM_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/compaction/compaction.h"
#include "db/data_files/table_file.h"
#include "db/output/table_output.h"

namespace lissom {

class TableTrim {
 public:
  // Both outlive the trim. Requires: the plan is a trim.
  TableTrim(const OutputDeps& deps, const CompactionPlan& plan);
  ~TableTrim();
  TableTrim(const TableTrim&) = delete;
  TableTrim& operator=(const TableTrim&) = delete;

  // Frees what earlier trims have left, and returns the first key that stays.
  absl::StatusOr<std::string> Begin();
  // Gives the table of the keys that stay a name of its own, which is durable
  // then. The tables of the keys before them have `written_bytes`.
  absl::Status LinkRest(uint64_t written_bytes, TableMetadata& rest);
  void Release() { link_.clear(); }

 private:
  absl::StatusOr<std::string> ChooseRest(const TableReader& reader);

  const OutputDeps& deps_;
  const CompactionPlan& plan_;
  const TableMetadata& table_;
  const std::string path_;
  uint64_t offset_ = 0;  // Where the rest begins in the file.
  uint64_t number_ = 0;  // Of the link.
  std::string link_;     // Its path. Empty: there is none to remove.
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_TABLE_TRIM_H_
