// Iterators that give another one a behaviour of RocksDB. Each owns the
// iterator below it, which must be a BindingIterator, and is one itself. Their
// moves may throw; after that they may only be destroyed.
#ifndef LISSOM_SRC_ROCKSDB_READ_ITERATOR_LAYERS_H_
#define LISSOM_SRC_ROCKSDB_READ_ITERATOR_LAYERS_H_

#include <memory>

#include "lissom/db.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/write/batch_index.h"

namespace lissom::rocksdb_c {

// For `tailing`: each move sees the latest state of `db`.
std::unique_ptr<Iterator> WithLaterWrites(std::unique_ptr<Iterator> below,
                                          const DB& db,
                                          const Comparator& order);

// Counts the steps and the bytes of all moves. They reach `statistics` with
// each seek, at the end of the keys, and when the iterator is destroyed.
std::unique_ptr<Iterator> WithStatistics(
    std::unique_ptr<Iterator> below, std::shared_ptr<Statistics> statistics);

// Shows the changes of the batch of `index` that are within the bounds of
// `options`. A seek sees those that were added later, too. `options` and
// `index` must outlive the moves, and the bounds may change before a seek.
// SetBounds affects only the iterator below.
std::unique_ptr<Iterator> WithBatch(std::unique_ptr<Iterator> below,
                                    std::shared_ptr<const Family> family,
                                    const ReadOptions& options,
                                    BatchIndex& index);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_READ_ITERATOR_LAYERS_H_
