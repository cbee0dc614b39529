// FreezeReadOnly gives a checkpoint or a backup the state of a database that
// was opened read-only, while another process may write, flush and compact.
//
// The writer does not know of this process, so nothing keeps it from removing a
// table or blob file. But a file stays readable as long as it is open, and a
// read-only database keeps its files open, up to a limit. The others are copied
// first. The changes that were only in the WALs become new tables of level 0 in
// the copy.
//
// Threads: any number of threads may call it for one state, which it only
// reads.
#ifndef LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_
#define LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "db/backup/frozen_db.h"
#include "db/read_only/follower_state.h"
#include "lissom/options.h"

namespace lissom {

struct ReadOnlyCheckpointDeps {  // Everything that it may touch.
  const Options& options;        // Filled in. Lists all column families.
  const FollowerState& state;
  // What reads have taken for expired must not come back in the copy.
  ExpiredTimes expired;
  std::function<absl::Status()> may_go_on;  // As in FrozenDb.
};

// Lends `use` the column families with these ids, or all if there are none, and
// returns its result. FrozenDb::Open returns kUnavailable if the writer has
// removed a file that is not open here.
absl::Status FreezeReadOnly(const ReadOnlyCheckpointDeps& deps,
                            const std::vector<uint32_t>& families,
                            FrozenDbUser use);

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_
