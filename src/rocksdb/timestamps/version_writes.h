// Writes to column families with timestamps. In a Batch, as in RocksDB, the key
// of such a record ends with its timestamp. These functions translate between
// that form and the stored one (layout.h).
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_WRITES_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_WRITES_H_

#include <optional>

#include "lissom/write_batch.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/write/batch.h"

namespace lissom::rocksdb_c {

// Adds the stored form of a change of `family` to `batch`. Refuses merges and
// range deletes.
void AddVersion(const Record& record, const Family& family, WriteBatch& batch);

// Returns the record from which AddVersion has made `stored`, or nullopt if
// that is a write of the History and not of the program. The result points into
// the bytes of `stored`.
std::optional<Record> RecordOfVersion(const Record& stored);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_WRITES_H_
