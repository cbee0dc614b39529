// A journal is appended in key order, and range deletes remove its front. Its
// tables need no rewrite: each one is removed whole when the deletes have
// passed it. The functions here let the deletes wait for that, and do no I/O.
//
//   L0       [c..f) [f..h)             [s-z]     two ranges, and new entries
//   L6           [e--------k]  [l-r]
//
// A *range table* is a table of level 0 that only deletes one range of keys. A
// flush writes one if the new entries follow its range deletes
// (db/output/flush_job.h). Only the oldest 16 count, to limit the cost.
#ifndef LISSOM_DB_COMPACTION_FRONT_DELETES_H_
#define LISSOM_DB_COMPACTION_FRONT_DELETES_H_

#include <vector>

#include "db/version/version.h"

namespace lissom {

// Returns the covers that several range tables form together, if each one
// continues the one before it.
std::vector<Cover> JoinedCovers(const Version& version);

// Returns the range tables that should wait: they overlap other tables, and
// range tables have deleted the front of each of those. None waits if together
// they keep a quarter of the tree's bytes in use (hidden_bytes.h).
Version::Level FrontDeletes(const Version& version);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_FRONT_DELETES_H_
