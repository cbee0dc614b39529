#include "src/rocksdb/write/extended_transaction.h"

#include <algorithm>
#include <memory>
#include <new>
#include <string>

#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/written.h"
#include "util/hash.h"

namespace lissom::rocksdb_c {
namespace {

// The family is no seed, because short keys would then collide.
uint64_t HashOfKey(uint32_t family, std::string_view key) {
  return Hash64(key) + family;
}

absl::Status GuardKey(Transaction& transaction, const ColumnFamily& family,
                      std::string_view key) {
  std::string* const no_value = nullptr;
  return transaction.GetForUpdate({}, family, key, no_value);
}

// The engine does not validate a guarded key again, even if it did so against a
// newer snapshot. So a second transaction, which writes nothing, does it.
void ValidateAgain(const ExtendedTransaction& handle,
                   const ColumnFamily& family, std::string_view key) {
  const auto probe = handle.database->db->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic,
       .read_latest = true});
  if (probe == nullptr) throw std::bad_alloc();
  Check(probe->SetSnapshot(handle.snapshot));
  Check(GuardKey(*probe, family, key));
  Check(probe->Commit());
}

// Gives the engine the snapshot against which it validates the key next. It
// cannot drop a snapshot, so a new one stands for none.
void PrepareKey(ExtendedTransaction& handle,
                rocksdb_column_family_handle_t* named, std::string_view key,
                bool validates) {
  handle.database->OrderOf(named).TryKey(key);
  if (!handle.newest_snapshot.has_value()) return;
  Transaction& transaction = handle.Current();
  const ColumnFamily& family = handle.database->HandleOf(named);
  if (validates && handle.snapshot != nullptr) {
    if (handle.snapshot->sequence() < handle.newest_snapshot) {
      ValidateAgain(handle, family, key);
    }
    return Check(transaction.SetSnapshot(handle.snapshot));
  }
  for (;;) {
    const std::shared_ptr<const Snapshot> now =
        handle.database->db->GetSnapshot();
    Check(transaction.SetSnapshot(now));
    handle.newest_snapshot = now->sequence();
    if (!handle.database->lock_timeout.has_value()) return;
    // The holder of the lock may change the key while this call waits.
    const absl::Status status = GuardKey(transaction, family, key);
    if (!HasKind(status, ErrorKind::kConflict)) return Check(status);
  }
}

}  // namespace

ExtendedTransaction* BeginExtended(
    rocksdb_t* database, const rocksdb_writeoptions_t* write,
    const rocksdb_transaction_options_t* options) {
  auto made = std::make_unique<ExtendedTransaction>();
  if (auto* const locking = dynamic_cast<rocksdb_transactiondb_t*>(database)) {
    TransactionBegin(locking, write, options, made.get());
  } else {
    const rocksdb_optimistictransaction_options_t optimistic;
    OptimistictransactionBegin(
        &dynamic_cast<rocksdb_optimistictransactiondb_t&>(*database), write,
        &optimistic, made.get());
  }
  return made.release();
}

void UseSnapshot(ExtendedTransaction* handle,
                 const rocksdb_snapshot_t* snapshot) {
  handle->snapshot = snapshot == nullptr ? nullptr : *snapshot->snapshot;
  if (snapshot == nullptr) return;
  handle->newest_snapshot =
      std::max(handle->newest_snapshot.value_or(0), snapshot->sequence);
}

void ChangeInTransaction(ExtendedTransaction* handle, int kind,
                         rocksdb_column_family_handle_t* family,
                         std::string_view key, std::string_view value,
                         bool validates) {
  PrepareKey(*handle, family, key, validates);
  switch (static_cast<Record::Kind>(kind)) {
    case Record::Kind::kPut:
      return TransactionPutCf(handle, family, key, value);
    case Record::Kind::kMerge:
      return TransactionMergeCf(handle, family, key, value);
    default:
      return TransactionDeleteCf(handle, family, key);
  }
}

void LogInTransaction(ExtendedTransaction* handle, std::string_view data) {
  Check(handle->Current().PutLogData(data));
  handle->batch.Add({.kind = Record::Kind::kLogData, .key = data});
  handle->batch_version = handle->batch.version();
}

void AddBatchToTransaction(ExtendedTransaction* handle,
                           std::string_view bytes) {
  Batch(bytes).ForEach([handle](const Record& record) {
    if (record.kind == Record::Kind::kLogData) return;
    if (record.kind == Record::Kind::kDeleteRange) {
      Reject("a transaction cannot delete a range");
    }
    rocksdb_column_family_handle_t family = {
        handle->database->families.Find(record.family)};
    if (family.family == nullptr) Reject("Invalid column family specified");
    ChangeInTransaction(handle, static_cast<int>(record.kind), &family,
                        record.key, record.value, /*validates=*/true);
  });
}

rocksdb_pinnableslice_t* ReadForUpdate(ExtendedTransaction* handle,
                                       const rocksdb_readoptions_t* options,
                                       rocksdb_column_family_handle_t* family,
                                       std::string_view key, bool validates) {
  if (!validates && options->ready.snapshot != nullptr) {
    Reject("getForUpdate cannot read a snapshot without doValidate");
  }
  PrepareKey(*handle, family, key, validates);
  std::unique_ptr<rocksdb_pinnableslice_t> found(
      TransactionGetPinnedForUpdateCf(handle, options, family, key, 1));
  handle->read_for_update.push_back(
      HashOfKey(handle->database->HandleOf(family).id(), key));
  return found.release();
}

void EndTransaction(ExtendedTransaction* handle,
                    const rocksdb_writeoptions_t* write, bool commits) {
  handle->write_options = write->ready;
  handle->counts = {};
  commits ? TransactionCommit(handle) : TransactionRollback(handle);
  handle->read_for_update.clear();
  handle->reads_at_save_points.clear();
  if (commits) handle->database->CheckComparators();
}

void SaveTransaction(ExtendedTransaction* handle) {
  TransactionSetSavepoint(handle);
  handle->reads_at_save_points.push_back(handle->read_for_update.size());
}

void RevertTransaction(ExtendedTransaction* handle) {
  handle->counts = {};
  TransactionRollbackToSavepoint(handle);
  // It is empty if memory ran out in SaveTransaction.
  if (handle->reads_at_save_points.empty()) return;
  handle->read_for_update.resize(handle->reads_at_save_points.back());
  handle->reads_at_save_points.pop_back();
}

void ForgetSavePoint(ExtendedTransaction* handle) {
  Transaction& transaction = handle->Current();
  handle->batch.PopSavePoint();
  Check(transaction.PopSavePoint());
  handle->batch_version = handle->batch.version();
  if (handle->reads_at_save_points.empty()) return;
  handle->reads_at_save_points.pop_back();
}

bool ChangeLockTimeout(ExtendedTransaction* handle, int64_t milliseconds) {
  const absl::Duration timeout = TimeoutOf(milliseconds);
  if (handle->options.lock_timeout == timeout) return true;
  if (handle->batch.bytes().size() > Batch::kHeaderBytes ||
      !handle->batch.SavePointOffsets().empty() ||
      !handle->read_for_update.empty()) {
    return false;
  }
  handle->End();
  handle->options.lock_timeout = timeout;
  return true;
}

uint64_t CountChanges(ExtendedTransaction* handle, int kind) {
  const MutexLock lock(handle->read_mu);
  TransactionCounts& counts = handle->counts;
  while (counts.end_of_changes < handle->batch.bytes().size()) {
    ++counts.changes[handle->batch.Read(counts.end_of_changes).kind];
  }
  return counts.changes[static_cast<Record::Kind>(kind)];
}

uint64_t CountGuardedKeys(ExtendedTransaction* handle) {
  const MutexLock lock(handle->read_mu);
  TransactionCounts& counts = handle->counts;
  while (counts.end_of_changed_keys < handle->batch.bytes().size()) {
    const Record record = handle->batch.Read(counts.end_of_changed_keys);
    if (record.kind == Record::Kind::kLogData) continue;
    counts.keys.insert(HashOfKey(record.family, record.key));
  }
  while (counts.end_of_read_keys < handle->read_for_update.size()) {
    counts.keys.insert(handle->read_for_update[counts.end_of_read_keys++]);
  }
  return counts.keys.size();
}

}  // namespace lissom::rocksdb_c
