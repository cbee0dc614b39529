// The leader of the writes sometimes needs the manifest: for a new log, a new
// feature, or a column family. A background job may be writing to it, and a
// slow disk can make that take long. So the leader does not simply wait for the
// manifest's lock, where writes with `no_slowdown` or a timeout could not end.
#ifndef LISSOM_DB_JOBS_MANIFEST_WAIT_H_
#define LISSOM_DB_JOBS_MANIFEST_WAIT_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/jobs/db_state.h"
#include "db/write/write_path.h"

namespace lissom {

// The leader waits for the edits that have begun, as a stall with the cause of
// the last one. Only `wait_limit` can make this fail. Requires: the database's
// mutex is not held.
absl::Status WaitForManifest(DbState& state, WritePath& writes,
                             const WaitLimit& wait_limit);

// The leader runs `use`, which needs the manifest's lock, and returns its
// status. It waits for the edits of other threads only in a stall, even for
// those that begin meanwhile. If `wait_limit` ends, `use` does not run.
// Requires: the database's mutex is not held, and `use` does not call Await.
absl::Status WithManifest(DbState& state, WritePath& writes,
                          const WaitLimit& wait_limit,
                          absl::FunctionRef<absl::Status()> use);

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_MANIFEST_WAIT_H_
