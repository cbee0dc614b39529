// The handle of an iterator. As bindings expect, creating one never fails, and
// moving or reading one that is not valid does no harm. Errors come with
// rocksdb_iter_get_error.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_READ_ITERATOR_H_
#define LISSOM_SRC_ROCKSDB_READ_ITERATOR_H_

#include <rocksdb/c.h>

#include <forward_list>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/version_iterator.h"
#include "src/rocksdb/write/batch_index.h"

namespace lissom::rocksdb_c {

// The bounds of an iterator follow the program's changes, from the next seek
// on. A bound that was absent when the iterator was created stays absent.
struct FollowedOptions {
  bool HasNewBounds() const;
  void TakeNewBounds();

  ReadOptions options;                  // With copies of the bounds.
  std::shared_ptr<const Bounds> given;  // May be null.
};

}  // namespace lissom::rocksdb_c

struct rocksdb_iterator_t {
  ~rocksdb_iterator_t();
  bool IsValid() const { return !mark.is_set() && iterator->Valid(); }

  const rocksdb_t* database = nullptr;
  std::shared_ptr<const lissom::rocksdb_c::Family> family;
  lissom::rocksdb_c::FollowedOptions of_database;
  // One for each batch that it shows on top of the database.
  std::forward_list<lissom::rocksdb_c::FollowedOptions> of_batches;
  bool is_tailing = false;
  bool stays_in_prefix = false;
  std::unique_ptr<lissom::Iterator> iterator;  // Null only if `mark` is set.
  // For a family with timestamps. `versions` is the lowest layer of `iterator`.
  lissom::rocksdb_c::TimeWindow window;
  const lissom::rocksdb_c::VersionIterator* versions = nullptr;
  // With `pin_data`: all keys and values that the program has seen.
  std::unique_ptr<std::set<std::string, std::less<>>> pinned;
  mutable lissom::rocksdb_c::Mark mark;
};

namespace lissom::rocksdb_c {

// Returns an iterator over the changes of `index` on top of the database.
rocksdb_iterator_t* NewIteratorWithBatch(rocksdb_t& handle,
                                         const rocksdb_readoptions_t& options,
                                         rocksdb_column_family_handle_t* family,
                                         BatchIndex& index);

// Makes the iterator show `snapshot`, or the current state if that is null.
void RefreshIterator(rocksdb_iterator_t& handle,
                     const std::shared_ptr<const Snapshot>& snapshot);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_READ_ITERATOR_H_
