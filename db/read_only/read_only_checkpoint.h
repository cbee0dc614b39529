// WriteReadOnlyCheckpoint makes a checkpoint of a database that was opened
// read-only, while another process may write to it, flush and compact.
//
//   each table: link --gone, or another file--> copy the file that is open here
//   what the logs had: memtables --> new tables of level 0 in the checkpoint
//
// The writer does not know of this process, so nothing keeps it from removing a
// table. But a file stays readable as long as it is open, and a read-only
// database keeps its tables open, up to a limit. The others are taken first.
//
// No lock says that the files of the source are still the same ones. So each
// table that is found by its name must have the id that the manifest had. All
// this is true for blob files, too.
//
// Threads: any number of threads may call it for one state, which it only
// reads.
#ifndef LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_
#define LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/backup/frozen_db.h"
#include "db/read_only/follower_state.h"
#include "lissom/options.h"

namespace lissom {

struct ReadOnlyCheckpointDeps {  // Everything that it may touch.
  const Options& options;        // Filled in. Its file system can write.
  const ReadOnlyState& state;
  // If this returns true, the call ends with kCancelled.
  std::function<bool()> cancelled;
};

// Makes a database in `path` that has the column families with these ids, or
// all if there are none. The errors are those of WriteCheckpoint. kUnavailable:
// the writer has removed a table that is not open here.
absl::Status WriteReadOnlyCheckpoint(const ReadOnlyCheckpointDeps& deps,
                                     std::vector<uint32_t> families,
                                     const std::string& path);

// Lends `use` the state of all families, and returns its result. A table that
// it opens may be another file of that name: its checksums then fail.
absl::Status FreezeReadOnly(const ReadOnlyCheckpointDeps& deps,
                            FrozenDbUser use);

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_READ_ONLY_CHECKPOINT_H_
