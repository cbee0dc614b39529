// The column families of a database that was opened with a TTL. As in RocksDB,
// each value stores its write time (write_times.h), and compactions remove
// the values that are older than the TTL of the current open. Values with an
// ordinary expiry time or with none, as releases up to 0.7.0 and `lissom
// import` wrote them, are not affected by that TTL.
//
// The engine cannot merge into a value that has a write time. So a family with
// a merge operator rejects merges if it has a TTL or such values, and otherwise
// stores no write times.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_TTL_H_
#define LISSOM_SRC_ROCKSDB_OPEN_TTL_H_

#include "absl/status/status.h"
#include "lissom/options.h"
#include "src/rocksdb/open/open.h"

namespace lissom::rocksdb_c {

// Adds the write times and the TTL to the result of TranslateFamily.
void ApplyTtl(const FamilyRequest& family, ColumnFamilyOptions& options);

// Throws if a family gets a TTL although its merge operator has kept its values
// from getting write times.
void CheckHasWriteTimes(const OpenRequest& request, const Options& options);

// Throws if the database was opened with a TTL before. RocksDB would return
// each value with its write time, so programs cut off the last four bytes.
void CheckIsNoTtlDatabase(const OpenRequest& request, const Options& options);

// If an open has failed because a family without a TTL must have write times
// instead of merges, or the reverse, changes `options` and returns true.
bool AdaptToStoredValues(const absl::Status& status, const OpenRequest& request,
                         Options& options);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_TTL_H_
