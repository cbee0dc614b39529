// The handle of an iterator. As bindings expect, creating one never fails, and
// moving or reading one that is not valid does no harm. Errors come with
// rocksdb_iter_get_error.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_READ_ITERATOR_H_
#define LISSOM_SRC_ROCKSDB_READ_ITERATOR_H_

#include <rocksdb/c.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/version_iterator.h"
#include "src/rocksdb/write/batch_index.h"

struct rocksdb_iterator_t {
  ~rocksdb_iterator_t();
  bool IsValid() const { return !mark.is_set() && iterator->Valid(); }

  const rocksdb_t* database = nullptr;
  std::shared_ptr<const lissom::rocksdb_c::Family> family;
  lissom::ReadOptions options;  // With copies of the bounds.
  std::shared_ptr<const lissom::rocksdb_c::Bounds> given_bounds;  // Or null.
  // For new bounds: the snapshot that it shows, or else a sequence number from
  // before it was made. After new bounds it keeps the snapshot.
  std::weak_ptr<const lissom::Snapshot> snapshot;
  uint64_t sequence = 0;
  std::shared_ptr<const lissom::Snapshot> kept_snapshot;
  bool is_tailing = false;
  bool stays_in_prefix = false;
  bool has_batch = false;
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
