// No server starts with a directory that was changed from outside
// (outside_change.h). It may have forgotten writes and promises, so together
// with one server that missed them it would be a majority that denies them.
//
//   the others have copies   --rejoin: a new directory is filled from theirs
//   they have none           --restore with --accept-loss: a new cluster
//
// Neither removes the directory, whose records may be the last ones.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_CHANGED_DIRECTORY_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_CHANGED_DIRECTORY_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/store/outside_change.h"

namespace lissom {

// As FindOutsideTraces, without the repairs after which a server has started.
absl::StatusOr<cluster::OutsideTraces> FindChanges(
    DB& db, FileSystem& files, const std::string& directory);

// `db` is the database in `directory`. kDataLoss: it was changed from outside;
// the message says what to do. Others: those of ReadPlace and of `files`.
absl::Status CheckIsUnchanged(DB& db, FileSystem& files,
                              const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_CHANGED_DIRECTORY_H_
