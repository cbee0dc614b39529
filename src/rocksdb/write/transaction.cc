#include "src/rocksdb/write/transaction.h"

#include <new>
#include <string_view>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "lissom/clock.h"
#include "src/rocksdb/read/iterator.h"
#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/write/writes.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// `old` may be null. Otherwise it is used again.
rocksdb_transaction_t* BeginTransaction(rocksdb_t& database,
                                        const TransactionOptions& options,
                                        const rocksdb_writeoptions_t& write,
                                        bool takes_snapshot,
                                        rocksdb_transaction_t* old) {
  auto* const handle = old != nullptr ? old : new rocksdb_transaction_t;
  handle->End();
  handle->ReleaseName();
  handle->database = &database;
  handle->options = options;
  handle->options.read_latest = true;
  handle->write_options = write.ready;
  handle->snapshot.reset();
  handle->registry.reset();
  handle->name.clear();
  handle->max_batch_bytes = 0;
  handle->needs_prepare = false;
  handle->is_committed = false;
  handle->expires_at.reset();
  handle->mark = Mark();
  try {
    if (takes_snapshot) handle->snapshot = database.db->GetSnapshot();
    if (takes_snapshot && handle->snapshot == nullptr) throw std::bad_alloc();
  } catch (...) {
    handle->mark.SetToException();
  }
  return handle;
}

void CheckNotCommitted(const rocksdb_transaction_t& handle) {
  if (handle.is_committed) Reject("Transaction has already been committed.");
}

void CheckNotExpired(const rocksdb_transaction_t& handle) {
  if (handle.expires_at.has_value() &&
      Clock::System()->Monotonic() >= *handle.expires_at) {
    throw Error("Operation expired: the transaction has passed its expiration");
  }
}

absl::Status ApplyTo(Transaction& transaction, const ColumnFamily& family,
                     const Record& record) {
  switch (record.kind) {
    case Record::Kind::kPut:
      return transaction.Put(family, record.key, record.value);
    case Record::Kind::kMerge:
      return transaction.Merge(family, record.key, record.value);
    case Record::Kind::kDeleteRange:
      Refuse("the deletion of a range in a transaction");
    default:
      return transaction.Delete(family, record.key);
  }
}

// Returns lock(), which locks the key, or throws if max_num_locks forbids that.
template <typename Lock>
absl::Status WithinLockLimit(rocksdb_transaction_t& handle,
                             const ColumnFamily& family, std::string_view key,
                             Lock lock) {
  if (handle.registry == nullptr || handle.registry->max_locks <= 0) {
    return lock();
  }
  std::atomic<int64_t>& count = handle.registry->LockCountOf(family.id());
  const auto added =
      handle.counted.try_emplace({family.id(), std::string(key)}, &count);
  if (!added.second) return lock();
  absl::Cleanup forget = [&] { handle.counted.erase(added.first); };
  handle.registry->CheckLockLimit(family.id(), 1);
  absl::Status status = lock();
  if (status.ok() || absl::IsNotFound(status)) {
    ++count;
    std::move(forget).Cancel();
  }
  return status;
}

void CheckBatchLimit(const rocksdb_transaction_t& handle,
                     const Record& record) {
  if (handle.max_batch_bytes == 0) return;
  constexpr size_t kMarkerBytes = 1;  // RocksDB's batch begins with a no-op.
  Batch alone;
  alone.Add(record);
  const size_t added = alone.bytes().size() - Batch::kHeaderBytes;
  if (handle.batch.bytes().size() + kMarkerBytes + added >
      handle.max_batch_bytes) {
    throw Error(
        "Operation aborted: the batch has reached its max_bytes, which is the "
        "transaction's max_write_batch_size");
  }
}

void Change(rocksdb_transaction_t& handle, const ColumnFamily& family,
            Record record) {
  record.family = family.id();
  Transaction& transaction = handle.Current();
  CheckBatchLimit(handle, record);
  Check(WithinLockLimit(handle, family, record.key,
                        [&] { return ApplyTo(transaction, family, record); }));
  handle.batch.Add(record);
  handle.batch_version = handle.batch.version();
}

// An open transaction refuses the argument; any other returns its failure.
bool HasFailedForGood(Transaction& transaction) {
  return !absl::IsInvalidArgument(transaction.SetSnapshot(nullptr));
}

ColumnFamily FamilyOf(const Record& record, rocksdb_t& database) {
  const auto family = database.families.Find(record.family);
  if (family == nullptr) {
    Reject("the batch changes a column family that does not exist");
  }
  return family->handle;
}

// A commit has run out of memory after it has freed changes, but the program
// may still read them. They need no locks any more, because they
// cannot be committed.
void RestoreChanges(rocksdb_transaction_t& handle) {
  auto restored = handle.database->db->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic,
       .read_latest = true});
  if (restored == nullptr) throw std::bad_alloc();
  size_t offset = Batch::kHeaderBytes;
  const auto apply_up_to = [&](size_t end) {
    while (offset < end) {
      const Record record = handle.batch.Read(offset);
      if (record.kind == Record::Kind::kLogData) continue;
      Check(ApplyTo(*restored, FamilyOf(record, *handle.database), record));
    }
  };
  for (const size_t save_point : handle.batch.SavePointOffsets()) {
    apply_up_to(save_point);
    Check(restored->SetSavePoint());
  }
  apply_up_to(handle.batch.bytes().size());
  handle.current = std::move(restored);
}

bool ReadInTransaction(rocksdb_transaction_t& handle,
                       const rocksdb_readoptions_t& options,
                       const rocksdb_column_family_handle_t* named,
                       std::string_view key, bool for_update,
                       PinnedValue& value) {
  MutexLock lock(handle.read_mu);
  Transaction& transaction = handle.Current();
  const ColumnFamily& family = handle.database->HandleOf(named);
  const absl::Status status = options.With([&](const ReadOptions& read) {
    if (!for_update) return transaction.Get(read, family, key, &value);
    return WithinLockLimit(handle, family, key, [&] {
      return transaction.GetForUpdate(read, family, key, &value);
    });
  });
  handle.database->CheckRefusal();
  return FoundInGet(*handle.database, status, value);
}

void ReadManyInTransaction(rocksdb_transaction_t& handle,
                           const rocksdb_readoptions_t& options,
                           const ManyKeys& many, bool for_update) {
  const auto read = [&](auto families, auto keys, auto values, auto statuses) {
    MutexLock lock(handle.read_mu);
    Transaction& transaction = handle.Current();
    std::string* const only_lock = nullptr;
    for (size_t i = 0; for_update && i < keys.size(); ++i) {
      if (keys[i].size() > WriteBatch::kMaxKeyBytes) continue;
      const ColumnFamily& family =
          families.empty() ? handle.database->HandleOf(nullptr) : families[i];
      Check(WithinLockLimit(handle, family, keys[i], [&] {
        return transaction.GetForUpdate({}, family, keys[i], only_lock);
      }));
    }
    transaction.MultiGet(options.Translate(), families, keys, values, statuses);
  };
  ReadMany(*handle.database, many, read);
}

}  // namespace

rocksdb_t* TransactiondbGetBaseDb(rocksdb_transactiondb_t* database) {
  return database;
}
rocksdb_t* OptimistictransactiondbGetBaseDb(
    rocksdb_optimistictransactiondb_t* database) {
  return database;
}

rocksdb_transaction_t* TransactionBegin(
    rocksdb_transactiondb_t* database, const rocksdb_writeoptions_t* write,
    const rocksdb_transaction_options_t* given, rocksdb_transaction_t* old) {
  const absl::Duration timeout = given->lock_timeout < 0
                                     ? database->transaction_lock_timeout
                                     : TimeoutOf(given->lock_timeout);
  rocksdb_transaction_t* const handle =
      BeginTransaction(*database, {.lock_timeout = timeout}, *write,
                       given->set_snapshot != 0, old);
  handle->registry = database->registry;
  handle->max_batch_bytes = given->max_write_batch_size;
  handle->needs_prepare = given->skip_prepare == 0;
  if (given->expiration >= 0) {
    handle->expires_at =
        Clock::System()->Monotonic() + absl::Milliseconds(given->expiration);
  }
  return handle;
}

rocksdb_transaction_t* OptimistictransactionBegin(
    rocksdb_optimistictransactiondb_t* database,
    const rocksdb_writeoptions_t* write,
    const rocksdb_optimistictransaction_options_t* given,
    rocksdb_transaction_t* old) {
  return BeginTransaction(
      *database, {.concurrency = TransactionOptions::Concurrency::kOptimistic},
      *write, given->set_snapshot != 0, old);
}

void TransactionCommit(rocksdb_transaction_t* handle) {
  const WriteOptions& options = handle->write_options;
  CheckNotCommitted(*handle);
  CheckNotExpired(*handle);
  if (handle->needs_prepare) {
    Reject("Txn not prepared: with skip_prepare off, it needs a prepare first");
  }
  CheckSpaceFor(handle->batch, *handle->database, !options.no_slowdown);
  Check(handle->lasting_failure);
  const absl::Status status = handle->Current().CommitAndFree(options);
  if (absl::IsResourceExhausted(status) && HasFailedForGood(*handle->current)) {
    handle->lasting_failure = status;
    handle->current.reset();  // The next read restores it.
  }
  if (absl::IsDeadlineExceeded(status)) CheckNotExpired(*handle);
  Check(status);
  // Programs commit nothing with `sync` to make earlier commits durable.
  if (options.sync && handle->batch.count() == 0) {
    Check(handle->database->db->SyncWal());
  }
  handle->End();
  handle->ReleaseName();
  handle->is_committed = handle->registry != nullptr;
}

void TransactionRollback(rocksdb_transaction_t* handle) {
  CheckNotCommitted(*handle);
  handle->End();
}

void TransactionSetSavepoint(rocksdb_transaction_t* handle) {
  Check(handle->Current().SetSavePoint());
  handle->batch.SetSavePoint();
  handle->batch_version = handle->batch.version();
}

void TransactionRollbackToSavepoint(rocksdb_transaction_t* handle) {
  Transaction& transaction = handle->Current();
  handle->batch.RollbackToSavePoint();
  Check(transaction.RollbackToSavePoint());
  handle->batch_version = handle->batch.version();
}

void TransactionSetName(rocksdb_transaction_t* handle, std::string_view name) {
  constexpr size_t kMaxNameBytes = 512;
  if (handle->registry == nullptr) {
    Reject("Optimistic transactions cannot be named.");
  }
  CheckNotCommitted(*handle);
  if (!handle->name.empty()) Reject("Transaction has already been named.");
  if (name.empty() || name.size() > kMaxNameBytes) {
    Reject("the name of a transaction must have 1 to 512 bytes");
  }
  std::string copy(name);
  TransactionRegistry& registry = *handle->registry;
  const MutexLock lock(registry.mu);
  if (!registry.names.insert(copy).second) {
    Reject("Transaction name must be unique.");
  }
  handle->name = std::move(copy);
}

char* TransactionGetName(rocksdb_transaction_t* handle, size_t* size) {
  return Copy(handle->name, size);
}

const rocksdb_snapshot_t* TransactionGetSnapshot(
    rocksdb_transaction_t* handle) {
  return NewSnapshotHandle(handle->snapshot);
}

rocksdb_writebatch_wi_t* TransactionGetWritebatchWi(
    rocksdb_transaction_t* handle) {
  return new (Allocate(sizeof(rocksdb_writebatch_wi_t)))
      rocksdb_writebatch_wi_t(handle->batch, handle->index);
}

void TransactionRebuildFromWritebatch(rocksdb_transaction_t* handle,
                                      rocksdb_writebatch_t* given) {
  const Batch batch = *given->batch;  // It may be the transaction's own.
  batch.ForEach([&](const Record& record) {
    if (record.kind == Record::Kind::kLogData) return;
    Change(*handle, FamilyOf(record, *handle->database), record);
  });
}

void TransactionPutCf(rocksdb_transaction_t* handle,
                      rocksdb_column_family_handle_t* family,
                      std::string_view key, std::string_view value) {
  Change(*handle, handle->database->HandleOf(family),
         {.kind = Record::Kind::kPut, .key = key, .value = value});
}

void TransactionMergeCf(rocksdb_transaction_t* handle,
                        rocksdb_column_family_handle_t* family,
                        std::string_view key, std::string_view operand) {
  Change(*handle, handle->database->HandleOf(family),
         {.kind = Record::Kind::kMerge, .key = key, .value = operand});
}

void TransactionDeleteCf(rocksdb_transaction_t* handle,
                         rocksdb_column_family_handle_t* family,
                         std::string_view key) {
  Change(*handle, handle->database->HandleOf(family),
         {.kind = Record::Kind::kDelete, .key = key});
}

char* TransactionGetCf(rocksdb_transaction_t* handle,
                       const rocksdb_readoptions_t* options,
                       rocksdb_column_family_handle_t* family,
                       std::string_view key, size_t* size) {
  return ReadCopy(size, [&](PinnedValue& value) {
    return ReadInTransaction(*handle, *options, family, key, false, value);
  });
}

rocksdb_pinnableslice_t* TransactionGetPinnedCf(
    rocksdb_transaction_t* handle, const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family, std::string_view key) {
  return ReadPinned([&](PinnedValue& value) {
    return ReadInTransaction(*handle, *options, family, key, false, value);
  });
}

// lissom has only exclusive locks.
char* TransactionGetForUpdateCf(rocksdb_transaction_t* handle,
                                const rocksdb_readoptions_t* options,
                                rocksdb_column_family_handle_t* family,
                                std::string_view key, size_t* size,
                                unsigned char /*is_exclusive*/) {
  return ReadCopy(size, [&](PinnedValue& value) {
    return ReadInTransaction(*handle, *options, family, key, true, value);
  });
}

rocksdb_pinnableslice_t* TransactionGetPinnedForUpdateCf(
    rocksdb_transaction_t* handle, const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family, std::string_view key,
    unsigned char /*is_exclusive*/) {
  return ReadPinned([&](PinnedValue& value) {
    return ReadInTransaction(*handle, *options, family, key, true, value);
  });
}

void TransactionMultiGetCf(
    rocksdb_transaction_t* handle, const rocksdb_readoptions_t* options,
    const rocksdb_column_family_handle_t* const* families, size_t count,
    const char* const* keys, const size_t* key_sizes, char** values,
    size_t* value_sizes, char** errors) {
  ReadManyInTransaction(
      *handle, *options,
      {count, families, keys, key_sizes, values, value_sizes, errors}, false);
}

void TransactionMultiGetForUpdateCf(
    rocksdb_transaction_t* handle, const rocksdb_readoptions_t* options,
    const rocksdb_column_family_handle_t* const* families, size_t count,
    const char* const* keys, const size_t* key_sizes, char** values,
    size_t* value_sizes, char** errors) {
  ReadManyInTransaction(
      *handle, *options,
      {count, families, keys, key_sizes, values, value_sizes, errors}, true);
}

rocksdb_iterator_t* TransactionCreateIteratorCf(
    rocksdb_transaction_t* handle, const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family) {
  rocksdb_iterator_t* const iterator =
      NewIteratorWithBatch(*handle->database, *options, family, handle->index);
  if (handle->mark.is_set()) iterator->mark = handle->mark;
  return iterator;
}

}  // namespace lissom::rocksdb_c

rocksdb_transaction_t::~rocksdb_transaction_t() {
  End();
  ReleaseName();
}

lissom::Transaction& rocksdb_transaction_t::Current() {
  namespace c = lissom::rocksdb_c;
  mark.Check();
  batch.mark().Check();
  database->CheckRefusal();
  if (batch.version() != batch_version) {
    c::Refuse("changes through rocksdb_transaction_get_writebatch_wi");
  }
  if (current != nullptr) return *current;
  if (!lasting_failure.ok()) {
    c::RestoreChanges(*this);
    return *current;
  }
  if (expires_at.has_value()) {
    options.expiration = *expires_at - lissom::Clock::System()->Monotonic();
  }
  auto begun = database->db->BeginTransaction(options);
  if (begun == nullptr) throw std::bad_alloc();
  if (snapshot != nullptr) c::Check(begun->SetSnapshot(snapshot));
  current = std::move(begun);
  return *current;
}

void rocksdb_transaction_t::ReleaseName() {
  if (name.empty() || is_committed) return;
  lissom::rocksdb_c::TransactionRegistry& its = *registry;
  const lissom::MutexLock lock(its.mu);
  its.names.erase(name);
}

void rocksdb_transaction_t::End() {
  for (const auto& [key, count] : counted) --*count;
  counted.clear();
  current.reset();
  lasting_failure = absl::OkStatus();
  batch.Clear();
  batch_version = batch.version();
}
