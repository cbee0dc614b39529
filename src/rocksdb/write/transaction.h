// The handle of a transaction. lissom's Transaction, with `read_latest`, locks
// the keys, reads them and commits. The handle also keeps the changes in a
// Batch, which programs may ask for, and which their iterators show.
//
// A handle can be used again after a rollback, with the same options and the
// same snapshot. An optimistic one can also be used again after a commit.
// Threads: thread-compatible, but several threads may read at once.
#ifndef LISSOM_SRC_ROCKSDB_WRITE_TRANSACTION_H_
#define LISSOM_SRC_ROCKSDB_WRITE_TRANSACTION_H_

#include <rocksdb/c.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "lissom/transaction.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/write/batch_index.h"
#include "util/threads/mutex.h"

struct rocksdb_transaction_t {
  ~rocksdb_transaction_t();

  // Returns lissom's transaction, and begins it if there is none.
  lissom::Transaction& Current();
  void End();          // Rolls it back unless it was committed.
  void ReleaseName();  // Lets other transactions take it, but keeps `name`.

  rocksdb_t* database = nullptr;
  lissom::TransactionOptions options;
  lissom::WriteOptions write_options;
  std::shared_ptr<const lissom::Snapshot> snapshot;  // May be null.
  // Null if the transaction is optimistic.
  std::shared_ptr<lissom::rocksdb_c::TransactionRegistry> registry;
  std::string name;
  size_t max_batch_bytes = 0;  // 0: no limit.
  bool needs_prepare = false;
  bool is_committed = false;  // An optimistic transaction never says so.
  // By Clock::Monotonic. From then on it cannot be committed.
  std::optional<absl::Duration> expires_at;
  lissom::rocksdb_c::Mark mark;

  std::unique_ptr<lissom::Transaction> current;
  // The keys that it has locked, each with the registry's count that has it.
  std::map<std::pair<uint32_t, std::string>, std::atomic<int64_t>*> counted;
  absl::Status lasting_failure;  // Of a commit that cannot be repeated.
  lissom::rocksdb_c::Batch batch;
  lissom::rocksdb_c::BatchIndex index = lissom::rocksdb_c::BatchIndex(batch);
  // The version of `batch` after the last change that `current` has, too.
  uint64_t batch_version = 0;
  // A read may change `current`. Other calls are alone, so they take no lock.
  lissom::Mutex read_mu;
};

#endif  // LISSOM_SRC_ROCKSDB_WRITE_TRANSACTION_H_
