// The engine promises nothing after a comparator has thrown an exception. So
// the database then stops as in a crash. Its logs do not depend on the order of
// keys, and the next open recovers from them.
//
// Both parts act once `refusal` is kFailedComparator. They are thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_ORDER_GUARD_H_
#define LISSOM_SRC_ROCKSDB_OPEN_ORDER_GUARD_H_

#include <memory>
#include <thread>

#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/rocksdb/options/callbacks.h"

namespace lissom::rocksdb_c {

// Refuses all writes to a manifest, so that no table is added or removed.
std::shared_ptr<FileSystem> WithOrderGuard(
    std::shared_ptr<FileSystem> base, std::shared_ptr<const Refusal> refusal);

// Closes the engine, on a thread of its own. Otherwise calls would wait forever
// for compactions that it cannot plan. Both arguments must outlive it.
class OrderWatcher {
 public:
  OrderWatcher(DB& db, Refusal& refusal);
  ~OrderWatcher();  // It sets `refusal`, so the database must be closing.

 private:
  Refusal& refusal_;
  std::thread thread_;
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_ORDER_GUARD_H_
