// Transactions with locks, and optimistic ones. A transaction is
// thread-compatible, and must be deleted before its database.
#pragma once

#include <rocksdb/lissom/common.h>

namespace ROCKSDB_NAMESPACE {

using TransactionName = std::string;
using TransactionID = uint64_t;

struct OptimisticTransactionOptions {
  bool set_snapshot = false;
  const Comparator* cmp = BytewiseComparator();  // The family's order is used.
};

class TransactionNotifier {
 public:
  virtual ~TransactionNotifier() = default;
  virtual void SnapshotCreated(const Snapshot* snapshot) = 0;
};

// Deleting it rolls it back.
class Transaction final {
  using Family = ColumnFamilyHandle;
  using Families = std::vector<Family*>;
  using Keys = std::vector<Slice>;

 public:
  enum TransactionState {
    STARTED,
    AWAITING_PREPARE,
    PREPARED,
    AWAITING_COMMIT,
    COMMITTED,
    COMMITED = COMMITTED,
    AWAITING_ROLLBACK,
    ROLLEDBACK,
    LOCKS_STOLEN
  };

  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // Calls that map to one C function, and the overloads without a column
  // family.
#include <rocksdb/lissom/Transaction.inc>

  Status Commit() { return End(true); }
  Status Rollback() { return End(false); }

  // --- Changes. An untracked change is not validated against the snapshot.

  Status Put(Family* family, const Slice& key, const Slice& value,
             bool assume_tracked = false) {
    return Change(LissomCppRecord::kPut, family, key, value, !assume_tracked);
  }
  Status Merge(Family* family, const Slice& key, const Slice& value,
               bool assume_tracked = false) {
    return Change(LissomCppRecord::kMerge, family, key, value, !assume_tracked);
  }
  Status Delete(Family* family, const Slice& key, bool assume_tracked = false) {
    return Change(LissomCppRecord::kDelete, family, key, {}, !assume_tracked);
  }
  Status SingleDelete(Family* family, const Slice& key,
                      bool assume_tracked = false) {
    return Change(LissomCppRecord::kDelete, family, key, {}, !assume_tracked);
  }
  Status PutUntracked(Family* family, const Slice& key, const Slice& value) {
    return Put(family, key, value, true);
  }
  Status MergeUntracked(Family* family, const Slice& key, const Slice& value) {
    return Merge(family, key, value, true);
  }
  Status DeleteUntracked(Family* family, const Slice& key) {
    return Delete(family, key, true);
  }
  Status SingleDeleteUntracked(Family* family, const Slice& key) {
    return SingleDelete(family, key, true);
  }
  Status RebuildFromWriteBatch(WriteBatch* batch) {
    SetSnapshotIfWanted();
    return lissom_c::Call(rocksdb_cpp_add_batch, handle_.get(),
                          batch->LissomHandle());
  }
  // Reads see all changes, also those that were added without indexing.
  void DisableIndexing() {}
  void EnableIndexing() {}
  // After a change through the result, the calls of the transaction fail.
  WriteBatchWithIndex* GetWriteBatch() {
    if (batch_ == nullptr) {
      batch_.reset(new WriteBatchWithIndex(BatchView()));
    }
    return batch_.get();
  }

  // --- Reads

  Status Get(const ReadOptions& options, Family* family, const Slice& key,
             PinnableSlice* value) {
    return db_->WithHandle(options, [&](auto* handle) {
      return lissom_c::Pin(value, rocksdb_transaction_get_pinned_cf,
                           handle_.get(), handle, lissom_c::In(family),
                           key.data(), key.size());
    });
  }
  Status Get(const ReadOptions& options, Family* family, const Slice& key,
             std::string* value) {
    PinnableSlice pinned;
    Status status = Get(options, family, key, &pinned);
    if (status.ok()) *value = pinned.ToStringView();
    return status;
  }
  // All locks are exclusive. If `value` is null, the key is only locked.
  Status GetForUpdate(const ReadOptions& options, Family* family,
                      const Slice& key, std::string* value,
                      bool /*exclusive*/ = true, bool do_validate = true) {
    PinnableSlice pinned;
    Status status = Lock(options, family, key, &pinned, do_validate);
    if (value == nullptr) return status.IsNotFound() ? Status::OK() : status;
    if (status.ok()) *value = pinned.ToStringView();
    return status;
  }
  // As templates, these two leave a null `value` to the overloads for strings.
  template <typename = void>
  Status GetForUpdate(const ReadOptions& options, Family* family,
                      const Slice& key, PinnableSlice* value,
                      bool exclusive = true, bool do_validate = true) {
    if (value != nullptr) return Lock(options, family, key, value, do_validate);
    return GetForUpdate(options, family, key, nullptr, exclusive, do_validate);
  }
  template <typename = void>
  Status GetForUpdate(const ReadOptions& options, const Slice& key,
                      PinnableSlice* value, bool exclusive = true,
                      bool do_validate = true) {
    return GetForUpdate(options, static_cast<Family*>(nullptr), key, value,
                        exclusive, do_validate);
  }
  // The key stays locked until the transaction ends.
  void UndoGetForUpdate(Family*, const Slice&) {}

  // Each array has `count` elements. All keys are read at the same moment.
  void MultiGet(ReadOptions options, Family* family, size_t count,
                const Slice* keys, PinnableSlice* values, Status* statuses,
                bool /*sorted_input*/ = false) {
    ManagedSnapshot now(db_);
    if (options.snapshot == nullptr) options.snapshot = now.snapshot();
    for (size_t i = 0; i < count; ++i)
      statuses[i] = Get(options, family, keys[i], values + i);
  }
  std::vector<Status> MultiGet(const ReadOptions& options,
                               const Families& families, const Keys& keys,
                               std::vector<std::string>* values) {
    values->resize(keys.size());
    std::vector<Status> statuses(keys.size());
    for (size_t i = 0; i < keys.size(); ++i)
      statuses[i] = Get(options, families[i], keys[i], &(*values)[i]);
    return statuses;
  }
  std::vector<Status> MultiGet(const ReadOptions& options, const Keys& keys,
                               std::vector<std::string>* values) {
    return MultiGet(options, Families(keys.size()), keys, values);
  }
  // If a key cannot be locked, every status is that error.
  std::vector<Status> MultiGetForUpdate(const ReadOptions& options,
                                        const Families& families,
                                        const Keys& keys,
                                        std::vector<std::string>* values) {
    values->resize(keys.size());
    for (size_t i = 0; i < keys.size(); ++i) {
      const Status status =
          GetForUpdate(options, families[i], keys[i], nullptr);
      if (!status.ok()) return std::vector<Status>(keys.size(), status);
    }
    return MultiGet(options, families, keys, values);
  }
  std::vector<Status> MultiGetForUpdate(const ReadOptions& options,
                                        const Keys& keys,
                                        std::vector<std::string>* values) {
    return MultiGetForUpdate(options, Families(keys.size()), keys, values);
  }
  // The caller deletes the result, before the transaction.
  Iterator* GetIterator(const ReadOptions& options, Family* family = nullptr) {
    return DB::NewIteratorOf(rocksdb_transaction_create_iterator_cf,
                             handle_.get(), options, family);
  }

  // --- Snapshots and save points

  void SetSnapshot() { Use({std::make_shared<ManagedSnapshot>(db_)}); }
  void SetSnapshotOnNextOperation(
      std::shared_ptr<TransactionNotifier> notifier = nullptr) {
    Use({snapshot_.current, true, std::move(notifier)});
  }
  void ClearSnapshot() { Use({}); }
  const Snapshot* GetSnapshot() const {
    return snapshot_.current ? snapshot_.current->snapshot() : nullptr;
  }

  void SetSavePoint() {
    saved_snapshots_.push_back(snapshot_);
    rocksdb_cpp_set_save_point(handle_.get());
  }
  // It also restores the snapshot, but releases no lock.
  Status RollbackToSavePoint() { return LeaveSavePoint(true); }
  Status PopSavePoint() { return LeaveSavePoint(false); }

  // --- Information

  Status SetName(const TransactionName& name) {
    return lissom_c::Call(rocksdb_transaction_set_name, handle_.get(),
                          name.data(), name.size());
  }
  TransactionName GetName() const {
    size_t size = 0;
    return lissom_c::TakeText(
        rocksdb_transaction_get_name(handle_.get(), &size), &size);
  }
  TransactionID GetID() const { return id_; }
  TransactionState GetState() const { return state_; }
  uint64_t GetNumPuts() const { return Count(LissomCppRecord::kPut); }
  uint64_t GetNumMerges() const { return Count(LissomCppRecord::kMerge); }
  uint64_t GetNumDeletes() const { return Count(LissomCppRecord::kDelete); }
  uint64_t GetElapsedTime() const {
    return (Env::Default()->NowNanos() - start_nanos_) / 1000000;
  }
  WriteOptions* GetWriteOptions() { return &write_options_; }
  void SetWriteOptions(const WriteOptions& options) {
    write_options_ = options;
  }
  rocksdb_transaction_t* LissomHandle() const { return handle_.get(); }

 private:
  friend class TransactionDB;
  friend class OptimisticTransactionDB;

  struct SnapshotState {
    std::shared_ptr<ManagedSnapshot> current = nullptr;
    bool is_wanted = false;  // The next change or lock takes a new one.
    std::shared_ptr<TransactionNotifier> notifier = nullptr;
  };

  Transaction() = default;

  // `old` is used again if it is not null.
  static Transaction* Begin(DB* db, bool has_locks, const WriteOptions& write,
                            TransactionOptions options, Transaction* old) {
    static std::atomic<TransactionID> last_id{0};
    std::unique_ptr<Transaction> made(old == nullptr ? new Transaction
                                                     : nullptr);
    Transaction& it = old == nullptr ? *made : *old;
    const bool takes_snapshot = std::exchange(options.set_snapshot, false);
    it.handle_.reset(lissom_c::Created(
        rocksdb_cpp_begin(db->LissomHandle(), db->HandleOf(write),
                          lissom_c::NewHandle(options).get())));
    if (it.batch_ != nullptr) it.batch_->Use(it.BatchView());
    it.db_ = db;
    it.id_ = has_locks ? ++last_id : 0;
    it.state_ = STARTED;
    it.start_nanos_ = Env::Default()->NowNanos();
    it.write_options_ = write;
    it.saved_snapshots_.clear();
    takes_snapshot ? it.SetSnapshot() : it.ClearSnapshot();
    return old == nullptr ? made.release() : old;
  }
  Status End(bool commits) {
    Status status = lissom_c::Call(rocksdb_cpp_end, handle_.get(),
                                   db_->HandleOf(write_options_), commits);
    if (!status.ok()) return status;
    saved_snapshots_.clear();
    // An optimistic transaction has no id, and can continue.
    if (commits && id_ != 0) state_ = COMMITTED;
    return status;
  }

  Status Change(LissomCppRecord::Kind kind, Family* family, const Slice& key,
                const Slice& value, bool validates) {
    SetSnapshotIfWanted();
    return lissom_c::Call(rocksdb_cpp_change, handle_.get(), kind,
                          lissom_c::In(family), lissom_c::BoundOf(&key),
                          lissom_c::BoundOf(&value), validates);
  }
  Status Lock(const ReadOptions& options, Family* family, const Slice& key,
              PinnableSlice* value, bool validates) {
    SetSnapshotIfWanted();
    return db_->WithHandle(options, [&](auto* handle) {
      return lissom_c::Pin(value, rocksdb_cpp_read_for_update, handle_.get(),
                           handle, lissom_c::In(family),
                           lissom_c::BoundOf(&key), validates);
    });
  }
  uint64_t Count(LissomCppRecord::Kind kind) const {
    return rocksdb_cpp_count_changes(handle_.get(), kind);
  }
  WriteBatchWithIndex::Indexed BatchView() {
    return {rocksdb_cpp_batch_of(handle_.get()),
            [](rocksdb_writebatch_wi_t*) {}};
  }

  void Use(SnapshotState state) {
    snapshot_ = std::move(state);
    rocksdb_cpp_use_snapshot(
        handle_.get(), snapshot_.current ? GetSnapshot()->handle_ : nullptr);
  }
  void SetSnapshotIfWanted() {
    if (!snapshot_.is_wanted) return;
    const std::shared_ptr<TransactionNotifier> notifier = snapshot_.notifier;
    SetSnapshot();
    if (notifier != nullptr) notifier->SnapshotCreated(GetSnapshot());
  }
  Status LeaveSavePoint(bool reverts) {
    Status status =
        lissom_c::Call(rocksdb_cpp_leave_save_point, handle_.get(), reverts);
    if (!status.ok() || saved_snapshots_.empty()) return status;
    if (reverts) Use(saved_snapshots_.back());
    saved_snapshots_.pop_back();
    return status;
  }

  DB* db_ = nullptr;
  TransactionID id_ = 0;
  std::atomic<TransactionState> state_{STARTED};
  uint64_t start_nanos_ = 0;
  WriteOptions write_options_;
  SnapshotState snapshot_;
  std::vector<SnapshotState> saved_snapshots_;  // One for each save point.
  lissom_c::Owner<rocksdb_transaction_t> handle_{
      nullptr, rocksdb_cpp_destroy_transaction};
  std::unique_ptr<WriteBatchWithIndex> batch_;  // Null until it is asked for.
};

// A database with transactions is its own base database, so writes through
// GetBaseDB wait for locks too.
class StackableDB : public DB {
 public:
  DB* GetBaseDB() { return this; }
  // As in RocksDB, only the base database deletes ranges.
  template <typename... Arguments>
  Status DeleteRange(const WriteOptions&, const Arguments&...) {
    return Status::NotSupported("DeleteRange in a database with transactions");
  }

 protected:
  StackableDB() = default;
};

class TransactionDB final : public StackableDB {
 public:
  static Status Open(const DBOptions& options,
                     const TransactionDBOptions& locks, const std::string& path,
                     const Descriptors& families, Families* handles,
                     lissom_c::Opened<TransactionDB> db) {
    return OpenWith(
        options, path, families, handles, db, false,
        [&](auto* handle, auto... rest) {
          return rocksdb_transactiondb_get_base_db(
              rocksdb_transactiondb_open_column_families(
                  handle, lissom_c::NewHandle(locks).get(), rest...));
        });
  }
  static Status Open(const Options& options, const TransactionDBOptions& locks,
                     const std::string& path,
                     lissom_c::Opened<TransactionDB> db) {
    return Open(options, locks, path, OnlyDefault(options), nullptr, db);
  }

  // The caller deletes the result, which is `old` if that is not null.
  Transaction* BeginTransaction(const WriteOptions& write,
                                const TransactionOptions& options = {},
                                Transaction* old = nullptr) {
    return Transaction::Begin(this, true, write, options, old);
  }
  using DB::Write;
  Status Write(const WriteOptions& options,
               const TransactionDBWriteOptimizations&, WriteBatch* batch) {
    return Write(options, batch);
  }
  // There are none, because Prepare is not supported.
  void GetAllPreparedTransactions(std::vector<Transaction*>* all) {
    all->clear();
  }

 private:
  friend class DB;
  TransactionDB() = default;
};

class OptimisticTransactionDB final : public StackableDB {
  using Opened = lissom_c::Opened<OptimisticTransactionDB>;

 public:
  static Status Open(const DBOptions& options, const std::string& path,
                     const Descriptors& families, Families* handles,
                     Opened db) {
    return OpenWith(
        options, path, families, handles, db, false, [](auto... all) {
          return rocksdb_optimistictransactiondb_get_base_db(
              rocksdb_optimistictransactiondb_open_column_families(all...));
        });
  }
  static Status Open(const DBOptions& options,
                     const OptimisticTransactionDBOptions&,
                     const std::string& path, const Descriptors& families,
                     Families* handles, Opened db) {
    return Open(options, path, families, handles, db);
  }
  static Status Open(const Options& options, const std::string& path,
                     Opened db) {
    return Open(options, path, OnlyDefault(options), nullptr, db);
  }

  // The caller deletes the result, which is `old` if that is not null.
  Transaction* BeginTransaction(const WriteOptions& write,
                                const OptimisticTransactionOptions& given = {},
                                Transaction* old = nullptr) {
    TransactionOptions options;
    options.set_snapshot = given.set_snapshot;
    return Transaction::Begin(this, false, write, options, old);
  }

 private:
  friend class DB;
  OptimisticTransactionDB() = default;
};

}  // namespace ROCKSDB_NAMESPACE
