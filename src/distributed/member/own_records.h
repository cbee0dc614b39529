// Only the cluster may remove or change what a server's database has. That
// holds for the map, the votes and the promises, and also for the records of
// keys, whose stamps and tombstones keep old values from coming back.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_OWN_RECORDS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_OWN_RECORDS_H_

#include "lissom/db.h"
#include "lissom/logger.h"
#include "lissom/options.h"

namespace lissom {

// Turns off the options with which the engine would do that.
void ProtectRecords(Options& options);

// Release 0.4.0 applied expire_after to the records. If `db` belongs to a
// server and has such records, this writes them again without an expiry. A
// failure is only logged, because a server must start with a full disk, too.
// The next start then tries again.
// Requires: `db` has no expire_after, and no other thread writes to it.
void RemoveExpiryOfRecords(DB& db, Logger& log);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_OWN_RECORDS_H_
