// The part of cpp_random_calls that uses transactions and indexed batches.
#include <rocksdb/utilities/optimistic_transaction_db.h>
#include <rocksdb/utilities/transaction.h>
#include <rocksdb/utilities/transaction_db.h>
#include <rocksdb/utilities/write_batch_with_index.h>

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/src/rocksdb/cpp_random_calls.h"

namespace random_calls {
namespace {

class PrintingNotifier final : public rdb::TransactionNotifier {
 public:
  void SnapshotCreated(const rdb::Snapshot* snapshot) override {
    Print(" notified", snapshot != nullptr);
  }
};

// If a key is locked and has also changed, lissom reports the change at once,
// and RocksDB first waits for the lock. So both errors are shown alike.
void PrintLocking(const char* call, const Status& status) {
  Print(call, status.IsTimedOut() ? Status::Busy() : status);
}

// Several transactions take turns on one thread, so none waits for a lock.
class Transactions : Dice {
 public:
  Transactions(const std::string& path, uint64_t seed, bool locks)
      : Dice(seed) {
    rdb::DBOptions options;
    options.create_if_missing = true;
    options.create_missing_column_families = true;
    std::vector<rdb::ColumnFamilyDescriptor> all = {{"default", {}},
                                                    {"shortest", {}}};
    all[0].options.merge_operator = std::make_shared<Append>();
    all[1].options.comparator = &order_;
    if (locks) {
      rdb::TransactionDBOptions timeouts;
      timeouts.transaction_lock_timeout = timeouts.default_lock_timeout = 0;
      Require("open", rdb::TransactionDB::Open(options, timeouts, path, all,
                                               &families_, &locking_));
      db_.reset(locking_);
    } else {
      Require("open", rdb::OptimisticTransactionDB::Open(
                          options, path, all, &families_, &optimistic_));
      db_.reset(optimistic_);
    }
    for (auto& transaction : open_) Begin(transaction);
  }
  Transactions(const Transactions&) = delete;
  ~Transactions() {
    open_ = {};
    for (Family* const family : families_) {
      PrintAll(*db_, family);
      delete family;
    }
  }

  void Step() {
    std::unique_ptr<rdb::Transaction>& it = open_[Below(open_.size())];
    const size_t kind = Below(100);
    if (kind < 30) return Change(*it);
    if (kind < 55) return Read(*it);
    if (kind < 62) return ChangeSnapshot(*it);
    if (kind < 68) return Walk(it->GetIterator(Reading(*it), AnyFamily()));
    if (kind < 80) return WriteDirectly();
    if (kind < 94) return End(it);
    if (kind < 96) return UseSavePoints();
    UseIndexedBatch();
  }

 private:
  Family* AnyFamily() { return families_[Below(2)]; }
  rdb::ReadOptions Reading(const rdb::Transaction& transaction) {
    rdb::ReadOptions options;
    if (OneIn(2)) options.snapshot = transaction.GetSnapshot();
    return options;
  }

  void Begin(std::unique_ptr<rdb::Transaction>& it) {
    if (OneIn(2)) it.reset();  // Otherwise the object is used again.
    rdb::TransactionOptions locks;
    rdb::OptimisticTransactionOptions optimistic;
    locks.set_snapshot = optimistic.set_snapshot = OneIn(2);
    rdb::Transaction* const old = it.release();
    it.reset(locking_ ? locking_->BeginTransaction({}, locks, old)
                      : optimistic_->BeginTransaction({}, optimistic, old));
    Print("begin", it.get() == old, it->GetSnapshot() != nullptr,
          it->GetState(), it->GetNumKeys());
    if (OneIn(5)) Print("name", it->SetName(Bytes(1)));
  }
  void End(std::unique_ptr<rdb::Transaction>& it) {
    Print("counts", it->GetNumPuts(), it->GetNumMerges(), it->GetNumDeletes(),
          it->GetWriteBatch()->GetWriteBatch()->Count(), it->GetName());
    const Status status = OneIn(4) ? it->Rollback() : it->Commit();
    Print("end", status, it->GetState());
    Begin(it);
  }

  void Change(rdb::Transaction& it) {
    Family* const family = AnyFamily();
    const std::string key = Key();
    const std::string value = Value();
    const Slice parts[] = {key, value};
    switch (Below(6)) {
      case 0:
        return PrintLocking("put", it.Put(key, value));
      case 1:
        return PrintLocking("put parts",
                            it.Put(family, rdb::SliceParts(parts, 1),
                                   rdb::SliceParts(parts, 2)));
      case 2:
        return PrintLocking("delete", it.Delete(family, key));
      case 3:
        return PrintLocking("merge", it.Merge(families_[0], key + "m", value));
      case 4:
        return it.PutLogData(value);
      default:
        return PrintLocking("put", it.Put(family, key, value));
    }
  }
  void Read(rdb::Transaction& it) {
    const rdb::ReadOptions options = Reading(it);
    Family* const family = AnyFamily();
    const std::string key = Key() + (OneIn(4) ? "m" : "");
    const std::string other = Key();
    std::string value;
    rdb::PinnableSlice pinned;
    std::vector<std::string> values;
    std::vector<Status> statuses;
    switch (Below(7)) {
      case 0:
        statuses = {it.Get(options, key, &value)};
        break;
      case 1:
        statuses = {it.Get(options, family, key, &pinned)};
        break;
      case 2:
        statuses = {it.GetForUpdate(options, family, key, &value)};
        break;
      case 3:
        statuses = {it.GetForUpdate(options, family, key, &pinned)};
        break;
      case 4:
        statuses = {
            it.GetForUpdate(options, key, static_cast<std::string*>(nullptr))};
        break;
      case 5:
        statuses = it.MultiGet(options, {key, other}, &values);
        break;
      default:
        statuses = it.MultiGetForUpdate(options, {family, family}, {key, other},
                                        &values);
    }
    for (const Status& status : statuses) {
      PrintLocking("read", status);
    }
    for (const std::string& its : values) Print(" value", its);
    Print(" value", value, pinned.ToString());
  }
  void ChangeSnapshot(rdb::Transaction& it) {
    const size_t kind = Below(3);
    if (kind == 0) it.SetSnapshot();
    if (kind == 1) it.ClearSnapshot();
    if (kind == 2) {
      it.SetSnapshotOnNextOperation(std::make_shared<PrintingNotifier>());
      // A read might name the old snapshot, which this call releases.
      Change(it);
      PrintLocking("lock", it.Delete(Key()));
    }
    Print("snapshot", it.GetSnapshot() != nullptr);
  }
  void WriteDirectly() {
    const std::string key = Key();
    const Status status = db_->Put({}, AnyFamily(), key, Value());
    Print("direct", status, status.subcode());
    if (locking_ != nullptr && OneIn(10)) {
      Print("range", locking_->DeleteRange({}, families_[0], "a", "b"));
    }
  }

  // No other transaction is open, because lissom keeps the locks of the changes
  // that a rollback to a save point has removed.
  void UseSavePoints() {
    for (auto& other : open_) Require("rollback", other->Rollback());
    rdb::Transaction& it = *open_[0];
    it.ClearSnapshot();
    for (int i = 0; i < 12; ++i) {
      const size_t kind = Below(6);
      if (kind == 0) it.SetSavePoint();
      if (kind == 1) Print("back", it.RollbackToSavePoint());
      if (kind == 2)
        OneIn(2) ? Print("pop", it.PopSavePoint()) : it.SetSnapshot();
      if (kind > 2) Change(it);
      Print("saved", it.GetSnapshot() != nullptr, it.GetNumPuts());
    }
    rdb::WriteBatch batch;
    Require("batch", batch.Put(Key(), "rebuilt"));
    Print("rebuild", it.RebuildFromWriteBatch(&batch));
    PrintAll(it.GetIterator({}));
    Print("commit", it.Commit());
    Conflict();
    for (auto& other : open_) Begin(other);
  }

  // Each error has only one cause here, so the codes must agree.
  void Conflict() {
    const std::string key = Key();
    rdb::Transaction& late = *open_[1];
    late.SetSnapshot();
    Require("put", db_->Put({}, key, "first"));
    Print("changed", late.Put(key, "second"));
    Print("untracked", late.PutUntracked(key + "u", "third"));
    const Status locked = open_[2]->Delete(key + "u");
    Print("locked", locked, locked.subcode());
    Print("late commit", late.Commit());
  }

  void UseIndexedBatch() {
    rdb::WriteBatchWithIndex first(rdb::BytewiseComparator(), 0, true);
    Print(" add", first.Put(Key(), "moved"));
    rdb::WriteBatchWithIndex batch = std::move(first);
    rdb::WriteBatchBase& base = batch;
    Family* const family = AnyFamily();
    // After a rollback RocksDB may lose the index of a key that was
    // overwritten.
    base.SetSavePoint();
    Print(" add", base.Put(family, "only here", ""));
    Print(" back", OneIn(2) ? base.RollbackToSavePoint() : base.PopSavePoint());
    for (size_t count = Below(20); count > 0; --count) {
      const std::string key = Key();
      Print(" add", OneIn(3) ? base.Delete(family, key)
                             : base.Put(family, key, Value()));
    }
    Print(" add", base.Merge("am", "+"), base.DeleteRange("a", "b"));
    const std::string key = OneIn(4) ? "am" : Key();
    std::string value;
    Print("in batch", batch.GetFromBatch(family, {}, key, &value).code());
    std::string both;
    const Status status =
        batch.GetFromBatchAndDB(db_.get(), {}, family, key, &both);
    Print("in both", status, both, batch.GetDataSize());
    const Slice keys[] = {key};
    rdb::PinnableSlice pinned;
    Status of_many;
    batch.MultiGetFromBatchAndDB(db_.get(), {}, family, 1, keys, &pinned,
                                 &of_many, false);
    Print("many", of_many, pinned.ToString());
    Walk(batch.NewIteratorWithBase(family, db_->NewIterator({}, family)));
    const rdb::WriteBatch copy = *base.GetWriteBatch();
    Print("copy", copy.Data());
    Print("write", db_->Write({}, base.GetWriteBatch()));
  }

  const ShortestFirst order_;
  std::unique_ptr<rdb::DB> db_;  // One of the next two.
  rdb::TransactionDB* locking_ = nullptr;
  rdb::OptimisticTransactionDB* optimistic_ = nullptr;
  std::vector<Family*> families_;
  std::array<std::unique_ptr<rdb::Transaction>, 3> open_;
};

}  // namespace

void UseTransactions(const std::string& directory, uint64_t seed,
                     uint64_t calls) {
  for (const bool locks : {true, false}) {
    Transactions session(directory + (locks ? "/locks" : "/optimistic"), seed,
                         locks);
    for (uint64_t i = 0; i < calls / 2; ++i) session.Step();
  }
}

}  // namespace random_calls
