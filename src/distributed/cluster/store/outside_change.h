// A server relies on its database to have all that it has written, and nothing
// else. These functions find the traces of a change from outside:
//
//   a checkpoint, a restored backup    the database has another id than the one
//   of the engine, a repair that       that the server has stored in it
//   may have lost or changed keys
//   such a repair, by any release      lost/N/REPORT names ranges of keys
//   `lissom ... --force`, such a       the key `schanged`
//   repair by `lissom repair`
//
// A copy of the files leaves no trace; see HeartbeatTable for that.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_OUTSIDE_CHANGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_OUTSIDE_CHANGE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"

namespace lissom::cluster {

struct OutsideTraces {
  bool has_other_id = false;
  bool was_repaired = false;
  bool is_marked = false;  // It has the key `schanged`.

  // Returns words such as "was repaired". Empty: there is no trace.
  std::string Describe() const;
};

// `db` is the database in `directory`. Errors: those of `db` and of `files`.
absl::StatusOr<OutsideTraces> FindOutsideTraces(DB& db, FileSystem& files,
                                                const std::string& directory);

// Stores the id of the database in it, durably, unless it has one.
absl::Status StoreDatabaseId(DB& db);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_OUTSIDE_CHANGE_H_
