// An iterator that shows the changes of a batch on top of an iterator of the
// database.
//
// It has a cursor in each. Both are at the current key, or beyond it in the
// direction of the last move, and a change of direction seeks both again. The
// database's cursor seeks past each range that the batch deletes.
#ifndef LISSOM_DB_INDEXED_BATCH_ITERATOR_H_
#define LISSOM_DB_INDEXED_BATCH_ITERATOR_H_

#include <memory>

#include "db/memtable/memtable.h"
#include "db/read/reader.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "table/internal_key.h"
#include "util/ref_counted.h"

namespace lissom {

// The changes of a batch to one column family, at one moment.
struct BatchPoint {
  std::shared_ptr<const Reader> reader = nullptr;  // Keeps the database alive.
  Ref<const Memtable> index = nullptr;
  SequenceNumber sequence = 0;  // Later changes of the index are not shown.
  ExpiryTime time = 0;
};

// `stored` is an iterator of the same family, with these options.
std::unique_ptr<Iterator> NewBatchIterator(std::unique_ptr<Iterator> stored,
                                           const ReadOptions& options,
                                           BatchPoint point);

}  // namespace lissom

#endif  // LISSOM_DB_INDEXED_BATCH_ITERATOR_H_
