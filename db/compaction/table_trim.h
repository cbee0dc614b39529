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
// The compaction job writes table 8 as one step (steps.h). BeginTrim chooses
// where that ends, and LinkRest turns the partial table into table 9.
#ifndef LISSOM_DB_COMPACTION_TABLE_TRIM_H_
#define LISSOM_DB_COMPACTION_TABLE_TRIM_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/compaction/compaction.h"
#include "db/output/table_output.h"

namespace lissom {

// A trim that is not possible ends with kCancelled, and its status says why.
enum class TrimObstacle : uint8_t {
  kNone,
  kWaitsForFiles,  // It may be possible as soon as files are removed.
  kLasts,          // It will probably never be possible.
};
TrimObstacle TrimObstacleOf(const absl::Status& status);

// The first key that stays, and the offset of its block in the file.
struct TrimEnd {
  std::string key;
  uint64_t offset = 0;
};
// Frees what earlier trims have left, and returns where this one ends.
absl::StatusOr<TrimEnd> BeginTrim(const OutputDeps& deps,
                                  const CompactionPlan& plan);

// Gives the table of the keys that stay a name of its own, which is durable
// then. The tables of the keys before them have `written_bytes`.
absl::Status LinkRest(const OutputDeps& deps, const CompactionPlan& plan,
                      const TrimEnd& end, uint64_t written_bytes,
                      TableMetadata& rest);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_TABLE_TRIM_H_
