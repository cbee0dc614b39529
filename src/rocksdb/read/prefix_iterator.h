// The iterator for `prefix_same_as_start`. It ends at the first key with
// another prefix than the key of the last seek. SeekToFirst and SeekToLast take
// the prefix of their bound, or else of the key that they find.
//
// A seek passes its prefix to the engine's iterator, which then uses the Bloom
// filters and walks over no other keys.
#ifndef LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_
#define LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_

#include <memory>

#include "lissom/db.h"
#include "src/rocksdb/open/database.h"

namespace lissom::rocksdb_c {

// `below` was created with `options`. The family must have a prefix extractor.
// The result is a layer like those of iterator_layers.h.
std::unique_ptr<Iterator> WithinPrefix(std::unique_ptr<Iterator> below,
                                       std::shared_ptr<const Family> family,
                                       const ReadOptions& options);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_READ_PREFIX_ITERATOR_H_
