// An iterator that shows the changes of a batch on top of an iterator of the
// database.
//
// It has a cursor in each. Both are at the current key, or beyond it in the
// direction of the last move, and a change of direction seeks both again. The
// database's cursor seeks past a range that the batch deletes, once the other
// cursor has come so far.
#ifndef LISSOM_DB_TRANSACTION_BATCH_ITERATOR_H_
#define LISSOM_DB_TRANSACTION_BATCH_ITERATOR_H_

#include <cstdint>
#include <memory>

#include "db/read/reader.h"
#include "db/transaction/change_set.h"
#include "db/transaction/deleted_runs.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"

namespace lissom {

// The changes of a batch to one column family, at one moment.
struct BatchPoint {
  std::shared_ptr<const Reader> reader = nullptr;  // Keeps the database alive.
  ChangeSet index;
  ExpiryTime time = 0;
  std::shared_ptr<DeletedRuns> runs = nullptr;  // May be null.
  uint64_t iterator = 0;                        // Its number in `runs`.
};

// `stored` is an iterator of the same family, with these options.
std::unique_ptr<Iterator> NewBatchIterator(std::unique_ptr<Iterator> stored,
                                           const ReadOptions& options,
                                           BatchPoint point);

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_BATCH_ITERATOR_H_
