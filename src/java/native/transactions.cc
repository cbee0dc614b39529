// The natives of Transaction. Beyond the C functions, Java can change the
// snapshot of a transaction, and lock a key without validating it.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "src/java/native/reads.h"
#include "src/rocksdb/handles.h"
#include "util/hash.h"

namespace lissom::java {
namespace {

// The family is no seed, because short keys would then collide.
uint64_t HashOfKey(uint32_t family, std::string_view key) {
  return Hash64(key) + family;
}

// Programs ask for these after each change, so only new records are counted.
// Keys are known by their hashes. Among a million keys, two have the same in
// one of 37 million transactions, and then count as one.
struct TransactionCounts {
  std::map<c::Record::Kind, uint64_t> changes;
  size_t end_of_changes = c::Batch::kHeaderBytes;
  absl::flat_hash_set<uint64_t> keys;
  size_t end_of_changed_keys = c::Batch::kHeaderBytes;
  size_t end_of_read_keys = 0;
};

struct JavaTransaction final : rocksdb_transaction_t {
  rocksdb_writebatch_wi_t view = rocksdb_writebatch_wi_t(batch, index);
  std::vector<uint64_t> read_for_update;  // The hashes of these keys.
  std::vector<size_t> reads_at_save_points;
  TransactionCounts counts;  // Reset it before changes or reads are removed.
  // The sequence number of the newest snapshot that the engine has got.
  std::optional<uint64_t> newest_snapshot;
};

JavaTransaction* NewJavaTransaction(rocksdb_t* database,
                                    const rocksdb_writeoptions_t* write,
                                    int64_t lock_timeout, int64_t expiration,
                                    int64_t max_batch_bytes) {
  auto made = std::make_unique<JavaTransaction>();
  if (auto* const locking = dynamic_cast<rocksdb_transactiondb_t*>(database)) {
    rocksdb_transaction_options_t options;
    options.lock_timeout = lock_timeout;
    options.expiration = expiration;
    options.max_write_batch_size = static_cast<size_t>(max_batch_bytes);
    c::TransactionBegin(locking, write, &options, made.get());
  } else {
    const rocksdb_optimistictransaction_options_t options;
    c::OptimistictransactionBegin(
        &dynamic_cast<rocksdb_optimistictransactiondb_t&>(*database), write,
        &options, made.get());
  }
  return made.release();
}

void UseSnapshot(JavaTransaction* handle, const rocksdb_snapshot_t* snapshot) {
  handle->snapshot = snapshot == nullptr ? nullptr : *snapshot->snapshot;
  if (snapshot == nullptr) return;
  handle->newest_snapshot =
      std::max(handle->newest_snapshot.value_or(0), snapshot->sequence);
}

absl::Status GuardKey(Transaction& transaction, const ColumnFamily& family,
                      std::string_view key) {
  std::string* const no_value = nullptr;
  return transaction.GetForUpdate({}, family, key, no_value);
}

// The engine does not validate a guarded key again, even if it did so against a
// newer snapshot. So a second transaction, which writes nothing, does it.
void ValidateAgain(const JavaTransaction& handle, const ColumnFamily& family,
                   std::string_view key) {
  const auto probe = handle.database->db->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic,
       .read_latest = true});
  if (probe == nullptr) throw std::bad_alloc();
  c::Check(probe->SetSnapshot(handle.snapshot));
  c::Check(GuardKey(*probe, family, key));
  c::Check(probe->Commit());
}

// Gives the engine the snapshot against which it validates the key next. It
// cannot drop a snapshot, so a new one stands for none.
void PrepareKey(JavaTransaction& handle, rocksdb_column_family_handle_t* named,
                std::string_view key, bool validates) {
  handle.database->OrderOf(named).TryKey(key);
  if (!handle.newest_snapshot.has_value()) return;
  Transaction& transaction = handle.Current();
  const ColumnFamily& family = handle.database->HandleOf(named);
  if (validates && handle.snapshot != nullptr) {
    if (handle.snapshot->sequence() < handle.newest_snapshot) {
      ValidateAgain(handle, family, key);
    }
    return c::Check(transaction.SetSnapshot(handle.snapshot));
  }
  for (;;) {
    const std::shared_ptr<const Snapshot> now =
        handle.database->db->GetSnapshot();
    c::Check(transaction.SetSnapshot(now));
    handle.newest_snapshot = now->sequence();
    if (!handle.database->lock_timeout.has_value()) return;
    // The holder of the lock may change the key while this call waits.
    const absl::Status status = GuardKey(transaction, family, key);
    if (!c::HasKind(status, ErrorKind::kConflict)) return c::Check(status);
  }
}

void ChangeInTransaction(JavaTransaction* handle, int kind,
                         rocksdb_column_family_handle_t* family,
                         std::string_view key, std::string_view value,
                         bool validates) {
  PrepareKey(*handle, family, key, validates);
  switch (static_cast<c::Record::Kind>(kind)) {
    case c::Record::Kind::kPut:
      return c::TransactionPutCf(handle, family, key, value);
    case c::Record::Kind::kMerge:
      return c::TransactionMergeCf(handle, family, key, value);
    default:
      return c::TransactionDeleteCf(handle, family, key);
  }
}

void LogInTransaction(JavaTransaction* handle, std::string_view data) {
  c::Check(handle->Current().PutLogData(data));
  handle->batch.Add({.kind = c::Record::Kind::kLogData, .key = data});
  handle->batch_version = handle->batch.version();
}

void AddBatchToTransaction(JavaTransaction* handle, std::string_view bytes) {
  c::Batch(bytes).ForEach([handle](const c::Record& record) {
    if (record.kind == c::Record::Kind::kLogData) return;
    if (record.kind == c::Record::Kind::kDeleteRange) {
      c::Reject("a transaction cannot delete a range");
    }
    rocksdb_column_family_handle_t family = {
        handle->database->families.Find(record.family)};
    if (family.family == nullptr) c::Reject("Invalid column family specified");
    ChangeInTransaction(handle, static_cast<int>(record.kind), &family,
                        record.key, record.value, /*validates=*/true);
  });
}

jbyteArray GetInTransaction(JavaTransaction* handle,
                            const rocksdb_readoptions_t* options,
                            rocksdb_column_family_handle_t* family,
                            std::string_view key, Room* room) {
  handle->database->OrderOf(family).TryKey(key);
  const std::unique_ptr<rocksdb_pinnableslice_t> found(
      c::TransactionGetPinnedCf(handle, options, family, key));
  return found ? room->Give(found->value.view()) : room->GiveNothing();
}

FoundValues GetAllInTransaction(JavaTransaction* handle,
                                const rocksdb_readoptions_t* options,
                                const std::vector<int64_t>& families,
                                const std::vector<Bytes>& keys) {
  return ReadAll(*handle->database, families, keys, [&](auto... spans) {
    const MutexLock lock(handle->read_mu);
    handle->Current().MultiGet(options->Translate(), spans...);
  });
}

jbyteArray GetForUpdate(JavaTransaction* handle,
                        const rocksdb_readoptions_t* options,
                        rocksdb_column_family_handle_t* family,
                        std::string_view key, bool validates, Room* room) {
  if (!validates && options->ready.snapshot != nullptr) {
    c::Reject("getForUpdate cannot read a snapshot without doValidate");
  }
  PrepareKey(*handle, family, key, validates);
  const std::unique_ptr<rocksdb_pinnableslice_t> found(
      c::TransactionGetPinnedForUpdateCf(handle, options, family, key, 1));
  handle->read_for_update.push_back(
      HashOfKey(handle->database->HandleOf(family).id(), key));
  return found ? room->Give(found->value.view()) : room->GiveNothing();
}

void EndTransaction(JavaTransaction* handle,
                    const rocksdb_writeoptions_t* write, bool commits) {
  handle->write_options = write->ready;
  handle->counts = {};
  commits ? c::TransactionCommit(handle) : c::TransactionRollback(handle);
  handle->read_for_update.clear();
  handle->reads_at_save_points.clear();
  if (commits) handle->database->CheckComparators();
}

void SaveTransaction(JavaTransaction* handle) {
  c::TransactionSetSavepoint(handle);
  handle->reads_at_save_points.push_back(handle->read_for_update.size());
}

void RevertTransaction(JavaTransaction* handle) {
  handle->counts = {};
  c::TransactionRollbackToSavepoint(handle);
  // It is empty if memory ran out in SaveTransaction.
  if (handle->reads_at_save_points.empty()) return;
  handle->read_for_update.resize(handle->reads_at_save_points.back());
  handle->reads_at_save_points.pop_back();
}

// False: the engine's transaction has another timeout, and cannot begin anew.
bool ChangeLockTimeout(JavaTransaction* handle, int64_t milliseconds) {
  const absl::Duration timeout = c::TimeoutOf(milliseconds);
  if (handle->options.lock_timeout == timeout) return true;
  if (handle->batch.bytes().size() > c::Batch::kHeaderBytes ||
      !handle->batch.SavePointOffsets().empty() ||
      !handle->read_for_update.empty()) {
    return false;
  }
  handle->End();
  handle->options.lock_timeout = timeout;
  return true;
}

uint64_t CountChanges(JavaTransaction* handle, int kind) {
  const MutexLock lock(handle->read_mu);
  TransactionCounts& counts = handle->counts;
  while (counts.end_of_changes < handle->batch.bytes().size()) {
    ++counts.changes[handle->batch.Read(counts.end_of_changes).kind];
  }
  return counts.changes[static_cast<c::Record::Kind>(kind)];
}

uint64_t CountGuardedKeys(JavaTransaction* handle) {
  const MutexLock lock(handle->read_mu);
  TransactionCounts& counts = handle->counts;
  while (counts.end_of_changed_keys < handle->batch.bytes().size()) {
    const c::Record record = handle->batch.Read(counts.end_of_changed_keys);
    if (record.kind == c::Record::Kind::kLogData) continue;
    counts.keys.insert(HashOfKey(record.family, record.key));
  }
  while (counts.end_of_read_keys < handle->read_for_update.size()) {
    counts.keys.insert(handle->read_for_update[counts.end_of_read_keys++]);
  }
  return counts.keys.size();
}

rocksdb_writebatch_wi_t* BatchOfTransaction(JavaTransaction* handle) {
  return &handle->view;
}

const Natives kTransactionNatives(
    "Transaction",
    {Native<NewJavaTransaction>("create"),
     Native<Delete<JavaTransaction>>("free"),
     Native<UseSnapshot>("useSnapshot"), Native<ChangeInTransaction>("write"),
     Native<LogInTransaction>("log"), Native<AddBatchToTransaction>("addBatch"),
     Native<GetInTransaction>("lookUp"),
     Native<GetAllInTransaction>("lookUpAll"), Native<GetForUpdate>("lock"),
     Native<EndTransaction>("finish"), Native<SaveTransaction>("save"),
     Native<RevertTransaction>("revert"),
     Native<ChangeLockTimeout>("changeTimeout"),
     Native<CountChanges>("countChanges"),
     Native<CountGuardedKeys>("countKeys"), Native<BatchOfTransaction>("batch"),
     Native<c::TransactionCreateIteratorCf>("createIterator")});

}  // namespace
}  // namespace lissom::java
