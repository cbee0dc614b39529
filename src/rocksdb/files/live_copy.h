// What C++ and Java programs use to copy the files of an open database.
#ifndef LISSOM_SRC_ROCKSDB_FILES_LIVE_COPY_H_
#define LISSOM_SRC_ROCKSDB_FILES_LIVE_COPY_H_

#include <rocksdb/c.h>

#include <cstdint>
#include <string>
#include <vector>

namespace lissom::rocksdb_c {

struct FilesToCopy {
  uint64_t manifest_bytes = 0;     // Only these bytes of it may be copied.
  std::vector<std::string> names;  // Each begins with a slash.
};
// Unlike in RocksDB, the list includes the WAL files.
FilesToCopy ListFilesToCopy(rocksdb_t* database, bool flushes);

// Stops automatic compactions and waits for the running ones, or lets them
// start again. Flushes continue.
void PauseCompactions(rocksdb_t* db, bool pauses);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_LIVE_COPY_H_
