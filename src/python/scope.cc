#include "src/python/scope.h"

#include <algorithm>
#include <new>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "lissom/transaction.h"

namespace lissom::python {
namespace {

// How long a write outside a transaction waits for a lock.
constexpr absl::Duration kPlainLockWait = absl::Seconds(10);

absl::Status Unsupported(const char* what) {
  return absl::InvalidArgumentError(std::string("this object cannot ") + what);
}

absl::Status Ended(const char* what) {
  return absl::CancelledError(std::string(what) + " has ended");
}

// Does the result of a read say that the key exists? It also does if its merge
// operands cannot be merged, and deleting it is then the remedy.
bool KeyExists(const absl::Status& read) {
  if (read.ok()) return true;
  const std::optional<ErrorDetail> detail = DetailOf(read);
  return detail.has_value() && detail->kind == ErrorKind::kCallback;
}

absl::Status SyncComesLater() {
  return absl::InvalidArgumentError(
      "sync is for a whole batch or transaction, not for one of its changes");
}

// `to` is a DB, a WriteBatch or a Transaction, and `first` are the arguments
// that its functions take before the key.
template <typename Target, typename... First>
auto ApplyChange(const Change& change, Target& to, const First&... first) {
  switch (change.kind) {
    case Change::Kind::kMerge:
      return to.Merge(first..., change.key, change.value);
    case Change::Kind::kDelete:
      return to.Delete(first..., change.key);
    case Change::Kind::kDeleteRange:
      return to.DeleteRange(first..., change.key, change.value);
    case Change::Kind::kPut:
      break;
  }
  return change.expires_at.has_value()
             ? to.PutWithExpiry(first..., change.key, change.value,
                                *change.expires_at)
             : to.Put(first..., change.key, change.value);
}

// Reads the database as it is, or at a snapshot.
class ReadingScope : public Scope {
 public:
  explicit ReadingScope(std::shared_ptr<Store> store,
                        std::shared_ptr<const Snapshot> snapshot = nullptr)
      : Scope(std::move(store)), snapshot_(std::move(snapshot)) {}

  absl::Status Get(const ColumnFamily& family, std::string_view key,
                   PinnedValue& value) override {
    return GetInto(family, key, &value);
  }
  absl::Status Find(const ColumnFamily& family, std::string_view key) override {
    return GetInto(family, key, nullptr);
  }
  absl::Status MultiGet(const ColumnFamily& family,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses) override {
    const std::shared_ptr<const Snapshot> snapshot = Pin();
    DB& db = store_->db();
    const ReadOptions options = {.snapshot = snapshot.get()};
    store_->cache_limit().Apply();
    store_->Read([&] { db.MultiGet(options, family, keys, values, statuses); });
    return absl::OkStatus();
  }
  absl::StatusOr<std::unique_ptr<Iterator>> NewIterator(
      const ColumnFamily& family, const ReadOptions& given) override {
    const std::shared_ptr<const Snapshot> snapshot = Pin();
    ReadOptions options = given;
    options.snapshot = snapshot.get();
    options.fill_cache = !store_->cache_limit().Apply();
    return store_->db().NewIterator(options, family);
  }
  absl::Status Drop() override {
    if (snapshot_ == nullptr && !has_ended_) return Scope::Drop();
    snapshot_.reset();
    has_ended_ = true;
    return absl::OkStatus();
  }

 private:
  absl::Status GetInto(const ColumnFamily& family, std::string_view key,
                       PinnedValue* value) {
    const std::shared_ptr<const Snapshot> snapshot = Pin();
    return store_->ReadKey([&](ReadOptions& options) {
      options.snapshot = snapshot.get();
      return store_->db().Get(options, family, key, value);
    });
  }

  // Another thread may end the snapshot during a call.
  std::shared_ptr<const Snapshot> Pin() const {
    if (has_ended_) Raise(Ended("the snapshot"));
    return snapshot_;
  }

  std::shared_ptr<const Snapshot> snapshot_;
};

class DatabaseScope final : public ReadingScope {
 public:
  using ReadingScope::ReadingScope;

  absl::Status Apply(const ColumnFamily& family,
                     const Change& change) override {
    DB& db = store_->db();
    return store_->WriteBytes(
        change.key.size() + change.value.size(), {.sync = change.sync},
        [&](const WriteOptions& options) {
          return family.id() == 0 ? ApplyChange(change, db, options)
                                  : ApplyChange(change, db, options, family);
        });
  }
  // The key's lock lets only one of several threads succeed.
  absl::Status DeleteExisting(const ColumnFamily& family,
                              std::string_view key) override {
    absl::Status status = Find(family, key);
    if (!KeyExists(status)) return status;
    const std::shared_ptr<Scope> transaction = NewTransactionScope(
        store_,
        {.options = {.lock_timeout = kPlainLockWait, .read_latest = true}});
    status = transaction->Apply(family, {Change::Kind::kDelete, key});
    if (!status.ok()) return status;
    status = Find(family, key);  // Unlike GetForUpdate, it reads no blob.
    return KeyExists(status) ? transaction->Commit() : status;
  }
};

class BatchScope final : public Scope {
 public:
  BatchScope(std::shared_ptr<Store> store, const WriteOptions& options)
      : Scope(std::move(store)), options_(options) {}

  absl::Status Apply(const ColumnFamily& family,
                     const Change& change) override {
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the batch");
    if (change.sync) return SyncComesLater();
    ApplyChange(change, batch_, family);
    return batch_.Validate();
  }
  absl::Status DeleteExisting(const ColumnFamily& family,
                              std::string_view key) override {
    return Apply(family, {Change::Kind::kDelete, key});
  }
  absl::StatusOr<size_t> CountChanges() override { return batch_.Count(); }
  absl::Status Commit() override {
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the batch");
    absl::Status status = store_->WriteBytes(
        batch_.ByteSize(), options_, [&](const WriteOptions& options) {
          return store_->db().Write(options, batch_);
        });
    if (status.ok()) End();
    return status;
  }
  absl::Status Drop() override {
    const Exclusive exclusive(&is_busy_);
    End();
    return absl::OkStatus();
  }

 private:
  void End() {
    has_ended_ = true;
    const WriteBatch released = std::move(batch_);
  }

  const WriteOptions options_;
  WriteBatch batch_;
  bool is_busy_ = false;
};

class TransactionScope final : public Scope {
 public:
  TransactionScope(std::shared_ptr<Store> store, const TransactionTerms& terms)
      : Scope(std::move(store)),
        terms_(terms),
        number_(store_->lock_waits().NewHolder()),
        transaction_(store_->db().BeginTransaction(terms.options)) {
    if (transaction_ == nullptr) throw std::bad_alloc();
  }

  absl::Status Get(const ColumnFamily& family, std::string_view key,
                   PinnedValue& value) override {
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the transaction");
    return store_->ReadKey([&](const ReadOptions& options) {
      return transaction_->Get(options, family, key, &value);
    });
  }
  absl::Status Find(const ColumnFamily& family, std::string_view key) override {
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the transaction");
    PinnedValue* const no_value = nullptr;
    return store_->ReadKey([&](const ReadOptions& options) {
      return transaction_->Get(options, family, key, no_value);
    });
  }
  absl::Status GetForUpdate(const ColumnFamily& family, std::string_view key,
                            PinnedValue& value) override {
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the transaction");
    const auto read = [&](const ReadOptions& options) {
      return transaction_->GetForUpdate(options, family, key, &value);
    };
    return MayWaitForLock(family, key)
               ? RunLocking(family, key, [&] { return read({}); })
               : store_->ReadKey(read);
  }
  absl::Status MultiGet(const ColumnFamily& family,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses) override {
    const std::vector<ColumnFamily> families(keys.size(), family);
    return Run([&] {
      transaction_->MultiGet({}, families, keys, values, statuses);
      return absl::OkStatus();
    });
  }
  absl::StatusOr<std::unique_ptr<Iterator>> NewIterator(
      const ColumnFamily& family, const ReadOptions& given) override {
    std::unique_ptr<Iterator> iterator;
    absl::Status status = Run([&] {
      iterator = transaction_->NewIterator(given, family);
      return absl::OkStatus();
    });
    if (!status.ok()) return status;
    return iterator;
  }
  absl::Status Apply(const ColumnFamily& family,
                     const Change& change) override {
    if (change.sync) return SyncComesLater();
    const auto apply = [&] {
      return ApplyChange(change, *transaction_, family);
    };
    if (change.kind == Change::Kind::kDeleteRange) return Run(apply);
    const Exclusive exclusive(&is_busy_);
    if (has_ended_) return Ended("the transaction");
    if (MayWaitForLock(family, change.key)) {
      return RunLocking(family, change.key, apply);
    }
    return change.value.size() <= Store::kSmallBytes ? apply()
                                                     : store_->Read(apply);
  }
  absl::Status DeleteExisting(const ColumnFamily& family,
                              std::string_view key) override {
    PinnedValue value;
    absl::Status status = GetForUpdate(family, key, value);
    return KeyExists(status) ? Apply(family, {Change::Kind::kDelete, key})
                             : status;
  }
  absl::Status Commit() override {
    const Exclusive exclusive(&is_busy_);
    if (std::exchange(has_ended_, true)) return Ended("the transaction");
    return store_->Write(
        [&] { return transaction_->Commit({.sync = terms_.sync}); });
  }
  absl::Status Drop() override {
    const Exclusive exclusive(&is_busy_);
    has_ended_ = true;
    transaction_->Rollback()
        .IgnoreError();  // Whatever has failed, it has ended.
    return absl::OkStatus();
  }

  bool* flag_for_iterators() override { return &is_busy_; }
  void Retire(std::unique_ptr<Iterator> iterator) noexcept override {
    if (!is_busy_) return Scope::Retire(std::move(iterator));
    try {
      retired_.emplace_back().swap(iterator);
    } catch (const std::bad_alloc&) {
      std::ignore = iterator.release();  // A leak is better than a race.
    }
  }

 private:
  template <typename Work>
  absl::Status Run(Work work) {
    const Exclusive exclusive(&is_busy_);
    return has_ended_ ? Ended("the transaction") : store_->Read(work);
  }

  // Other calls keep the GIL, so that a transaction does not hold its locks
  // while it waits to get the GIL back.
  bool MayWaitForLock(const ColumnFamily& family, std::string_view key) const {
    return terms_.options.concurrency ==
               TransactionOptions::Concurrency::kLocks &&
           std::ranges::none_of(last_locked_, [&](const auto& locked) {
             return locked.first == family.id() && locked.second == key;
           });
  }

  // Runs a call that locks the key.
  absl::Status RunLocking(const ColumnFamily& family, std::string_view key,
                          absl::FunctionRef<absl::Status()> call) {
    LockWaits::Wait wait(store_->lock_waits(), family.id(), key);
    absl::Status status = store_->Read(call);
    absl::Duration waited = terms_.options.lock_timeout;
    while (absl::IsDeadlineExceeded(status) && terms_.extends_lock_timeout &&
           waited < kMaxLockWait && wait.TakeProgress()) {
      if (PyErr_CheckSignals() != 0) throw Raised();
      status = store_->Read(call);
      waited += terms_.options.lock_timeout;
    }
    if (!status.ok() && !IsNotFound(status)) return status;
    wait.NoteLocked(number_);
    if (last_locked_.size() == kRememberedLocks) last_locked_.clear();
    last_locked_.emplace_back(family.id(), key);
    return status;
  }

  // The engine remembers as many, and does not ask for these locks again.
  static constexpr size_t kRememberedLocks = 8;

  const TransactionTerms terms_;
  const uint64_t number_;
  const std::unique_ptr<Transaction> transaction_;
  std::vector<std::pair<uint32_t, std::string>> last_locked_;  // Family, key.
  bool is_busy_ = false;
  std::vector<std::unique_ptr<Iterator>> retired_;  // While it was busy.
};

}  // namespace

void RaiseBusy() {
  Raise(absl::FailedPreconditionError(
      "another thread is using this iterator, batch, transaction or writer"));
}

Exclusive::Exclusive(bool* is_busy) : is_busy_(is_busy) {
  if (is_busy_ != nullptr && std::exchange(*is_busy_, true)) RaiseBusy();
}

Exclusive::~Exclusive() {
  if (is_busy_ != nullptr) *is_busy_ = false;
}

absl::Status Scope::Get(const ColumnFamily&, std::string_view, PinnedValue&) {
  return Unsupported("read");
}
absl::Status Scope::GetForUpdate(const ColumnFamily&, std::string_view,
                                 PinnedValue&) {
  return Unsupported("lock a key");
}
absl::Status Scope::MultiGet(const ColumnFamily&,
                             std::span<const std::string_view>,
                             std::span<PinnedValue>, std::span<absl::Status>) {
  return Unsupported("read");
}
absl::StatusOr<std::unique_ptr<Iterator>> Scope::NewIterator(
    const ColumnFamily&, const ReadOptions&) {
  return Unsupported("read");
}
absl::Status Scope::Apply(const ColumnFamily&, const Change&) {
  return Unsupported("write");
}
absl::StatusOr<size_t> Scope::CountChanges() {
  return Unsupported("count its changes");
}
absl::Status Scope::Commit() { return Unsupported("commit"); }
absl::Status Scope::Drop() { return Unsupported("roll back"); }

absl::Status Scope::Find(const ColumnFamily& family, std::string_view key) {
  PinnedValue value;
  return Get(family, key, value);
}

absl::Status Scope::DeleteExisting(const ColumnFamily&, std::string_view) {
  return Unsupported("write");
}

void Scope::Retire(std::unique_ptr<Iterator> iterator) noexcept {
  iterator.reset();
}

std::shared_ptr<Scope> NewDatabaseScope(std::shared_ptr<Store> store) {
  return std::make_shared<DatabaseScope>(std::move(store));
}

std::shared_ptr<Scope> NewSnapshotScope(std::shared_ptr<Store> store) {
  std::shared_ptr<const Snapshot> snapshot = store->db().GetSnapshot();
  if (snapshot == nullptr) {
    // Any call says whether the database is closed or belongs to the parent.
    Check(store->db().GetOptions());
    throw std::bad_alloc();
  }
  return std::make_shared<ReadingScope>(std::move(store), std::move(snapshot));
}

std::shared_ptr<Scope> NewBatchScope(std::shared_ptr<Store> store,
                                     const WriteOptions& options) {
  return std::make_shared<BatchScope>(std::move(store), options);
}

std::shared_ptr<Scope> NewTransactionScope(std::shared_ptr<Store> store,
                                           const TransactionTerms& terms) {
  return std::make_shared<TransactionScope>(std::move(store), terms);
}

}  // namespace lissom::python
