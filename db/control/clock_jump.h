// What a write does first if the wall clock has gone back so far that one of
// its values would count as expired (db/read/expiry_era.h).
#ifndef LISSOM_DB_CONTROL_CLOCK_JUMP_H_
#define LISSOM_DB_CONTROL_CLOCK_JUMP_H_

#include "absl/status/status.h"
#include "db/core/db_deps.h"
#include "db/write/write_request.h"

namespace lissom {

// Makes sure that later values live until `expiry`, also after a restart. If
// that needs a new era, it becomes the leader and syncs the logs and an edit.
// The errors are those of a write. Requires: the database's mutex is not held.
absl::Status HandleClockJump(const DbDeps& deps, ExpiryTime expiry,
                             const WaitLimit& wait_limit);

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_CLOCK_JUMP_H_
