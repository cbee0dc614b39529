// The iterator for `prefix_same_as_start`. It ends at the first key with
// another prefix than the key of the last seek. SeekToFirst and SeekToLast take
// the prefix of their bound, or else of the key that they find.
//
// lissom's iterators get their prefix when they are made. So a seek makes one
// for its prefix, which uses the filters and walks over no other keys, and a
// snapshot keeps them all at one moment.
#ifndef LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_
#define LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_

#include <memory>

#include "lissom/db.h"
#include "src/rocksdb/open/database.h"

namespace lissom::rocksdb_c {

// `snapshot` owns that of `options`, if they have one. The family must have a
// prefix extractor. Moves may throw, as those of iterator_layers.h do. `whole`
// is the iterator to restrict if the family has timestamps, and otherwise null.
std::unique_ptr<Iterator> WithinPrefix(DB& db,
                                       std::shared_ptr<const Family> family,
                                       const ReadOptions& options,
                                       std::shared_ptr<const Snapshot> snapshot,
                                       bool is_tailing,
                                       std::unique_ptr<Iterator> whole);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_
