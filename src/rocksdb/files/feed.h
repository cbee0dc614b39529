// The handle that walks the batches in the logs of a database.
#ifndef LISSOM_SRC_ROCKSDB_FILES_FEED_H_
#define LISSOM_SRC_ROCKSDB_FILES_FEED_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "lissom/update_iterator.h"
#include "src/rocksdb/write/batch.h"

struct rocksdb_wal_iterator_t {
  const rocksdb_t* database = nullptr;  // Only used if `updates` has a batch.
  std::unique_ptr<lissom::UpdateIterator> updates;
  std::optional<lissom::rocksdb_c::Batch> batch;  // nullopt: at the end.
  uint64_t sequence = 0;                          // The first one of `batch`.
  lissom::rocksdb_c::Mark mark;
};

#endif  // LISSOM_SRC_ROCKSDB_FILES_FEED_H_
