// A transaction with the calls that RocksDB has in C++ and Java, but not in C.
// Its snapshot can change, and it can lock a key without validating it. Read it
// with the C functions, and change it only with the functions here.
//
// Threads: as rocksdb_transaction_t.
#ifndef LISSOM_SRC_ROCKSDB_WRITE_EXTENDED_TRANSACTION_H_
#define LISSOM_SRC_ROCKSDB_WRITE_EXTENDED_TRANSACTION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "src/rocksdb/write/transaction.h"

namespace lissom::rocksdb_c {

// Programs ask for these after each change, so only new records are counted.
// Keys are known by their hashes. Among a million keys, two have the same in
// one of 37 million transactions, and then count as one.
struct TransactionCounts {
  std::map<Record::Kind, uint64_t> changes;
  size_t end_of_changes = Batch::kHeaderBytes;
  absl::flat_hash_set<uint64_t> keys;
  size_t end_of_changed_keys = Batch::kHeaderBytes;
  size_t end_of_read_keys = 0;
};

struct ExtendedTransaction final : rocksdb_transaction_t {
  rocksdb_writebatch_wi_t view = rocksdb_writebatch_wi_t(batch, index);
  std::vector<uint64_t> read_for_update;  // The hashes of these keys.
  std::vector<size_t> reads_at_save_points;
  TransactionCounts counts;  // Reset it before changes or reads are removed.
  // The sequence number of the newest snapshot that the engine has got.
  std::optional<uint64_t> newest_snapshot;
};

// The caller owns the result. An optimistic database ignores `options`.
// Requires: options->set_snapshot is off; call UseSnapshot instead.
ExtendedTransaction* BeginExtended(
    rocksdb_t* database, const rocksdb_writeoptions_t* write,
    const rocksdb_transaction_options_t* options);
// Commits or rolls back.
void EndTransaction(ExtendedTransaction* handle,
                    const rocksdb_writeoptions_t* write, bool commits);

// Keys are validated against `snapshot` from now on. It may be null.
void UseSnapshot(ExtendedTransaction* handle,
                 const rocksdb_snapshot_t* snapshot);
// Returns false if the transaction has another timeout and cannot begin again,
// because it already has a lock or a save point.
bool ChangeLockTimeout(ExtendedTransaction* handle, int64_t milliseconds);

// In these functions, `kind` is a Record::Kind.
void ChangeInTransaction(ExtendedTransaction* handle, int kind,
                         rocksdb_column_family_handle_t* family,
                         std::string_view key, std::string_view value,
                         bool validates);
uint64_t CountChanges(ExtendedTransaction* handle, int kind);

void LogInTransaction(ExtendedTransaction* handle, std::string_view data);
void AddBatchToTransaction(ExtendedTransaction* handle, std::string_view bytes);
// Returns null if the key does not exist. The caller owns the result.
rocksdb_pinnableslice_t* ReadForUpdate(ExtendedTransaction* handle,
                                       const rocksdb_readoptions_t* options,
                                       rocksdb_column_family_handle_t* family,
                                       std::string_view key, bool validates);
uint64_t CountGuardedKeys(ExtendedTransaction* handle);

// These set a save point, return to the last one, and remove the last one.
void SaveTransaction(ExtendedTransaction* handle);
void RevertTransaction(ExtendedTransaction* handle);
void ForgetSavePoint(ExtendedTransaction* handle);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_WRITE_EXTENDED_TRANSACTION_H_
