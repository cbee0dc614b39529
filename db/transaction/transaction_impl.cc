#include "db/transaction/transaction_impl.h"

#include <algorithm>
#include <atomic>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "db/batch/batch_format.h"
#include "db/control/submitter.h"
#include "db/family/batch_checker.h"
#include "db/read/error_iterator.h"
#include "db/read/keys_by_family.h"
#include "db/transaction/batch_index.h"
#include "db/transaction/commit_claims.h"
#include "db/transaction/conflict_check.h"
#include "db/transaction/group_changes.h"
#include "db/transaction/key_list.h"
#include "db/transaction/memory_charge.h"
#include "db/transaction/scan_log.h"
#include "db/write/lock_table.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/fork.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// A transaction with locks remembers this many of the keys that it has locked.
constexpr size_t kFewKeys = 32;

// One change that the user asks for.
struct Change {
  const ColumnFamily* handle = nullptr;  // Null: the default family.
  EntryKind kind = EntryKind::kPut;
  std::string_view key = {};
  std::string_view value = {};  // Or the end of the range.
  absl::Time expires_at = {};
};

// Finds what would make the commit refuse the change.
absl::Status CheckChange(const Family& family, const Change& change) {
  const bool is_range = change.kind == EntryKind::kRangeDelete;
  const size_t max_value =
      is_range ? WriteBatch::kMaxKeyBytes : WriteBatch::kMaxValueBytes;
  if (change.key.size() > WriteBatch::kMaxKeyBytes ||
      change.value.size() > max_value) {
    return absl::InvalidArgumentError(
        "a key exceeds 8 MiB, or a value exceeds 1 GiB");
  }
  if (is_range &&
      family.keyspace().order().CompareUser(change.key, change.value) > 0) {
    return absl::InvalidArgumentError(
        "DeleteRange: the range ends before it begins");
  }
  if (change.kind == EntryKind::kMerge) {
    std::vector<uint32_t> unnamed;
    return BatchChecker::CheckMerge(family, &unnamed);
  }
  return change.kind == EntryKind::kPutWithExpiry
             ? BatchChecker::CheckExpiry(family)
             : absl::OkStatus();
}

// `in` is the handle of the family, or nothing for the default one.
template <typename... Handle>
void AddToBatch(const Change& change, WriteBatch& batch, const Handle&... in) {
  switch (change.kind) {
    case EntryKind::kPut:
      return batch.Put(in..., change.key, change.value);
    case EntryKind::kPutWithExpiry:
      return batch.PutWithExpiry(in..., change.key, change.value,
                                 change.expires_at);
    case EntryKind::kMerge:
      return batch.Merge(in..., change.key, change.value);
    case EntryKind::kRangeDelete:
      return batch.DeleteRange(in..., change.key, change.value);
    default:
      return batch.Delete(in..., change.key);
  }
}

class TransactionImpl final : public Transaction {
 public:
  TransactionImpl(std::shared_ptr<DbCore> core,
                  const TransactionOptions& options)
      : core_(std::move(core)),
        submitter_(core_->submitter()),
        options_(options),
        families_{.default_family = core_->default_family().get()},
        charge_(*core_->batch_bytes()) {
    failure_ = Guarded([this] { return Begin(); });
  }
  ~TransactionImpl() override {
    if (core_->inherited() && locks_.has_value()) locks_->Abandon();
    Release();
  }

  absl::Status Put(std::string_view key, std::string_view value) override {
    return Apply({nullptr, EntryKind::kPut, key, value});
  }
  absl::Status PutWithExpiry(std::string_view key, std::string_view value,
                             absl::Time expires_at) override {
    return Apply({nullptr, EntryKind::kPutWithExpiry, key, value, expires_at});
  }
  absl::Status Delete(std::string_view key) override {
    return Apply({nullptr, EntryKind::kDelete, key});
  }
  absl::Status DeleteRange(std::string_view begin,
                           std::string_view end) override {
    return Apply({nullptr, EntryKind::kRangeDelete, begin, end});
  }
  absl::Status Merge(std::string_view key, std::string_view operand) override {
    return Apply({nullptr, EntryKind::kMerge, key, operand});
  }
  absl::Status Put(const ColumnFamily& family, std::string_view key,
                   std::string_view value) override {
    return Apply({&family, EntryKind::kPut, key, value});
  }
  absl::Status PutWithExpiry(const ColumnFamily& family, std::string_view key,
                             std::string_view value,
                             absl::Time expires_at) override {
    return Apply({&family, EntryKind::kPutWithExpiry, key, value, expires_at});
  }
  absl::Status Delete(const ColumnFamily& family,
                      std::string_view key) override {
    return Apply({&family, EntryKind::kDelete, key});
  }
  absl::Status DeleteRange(const ColumnFamily& family, std::string_view begin,
                           std::string_view end) override {
    return Apply({&family, EntryKind::kRangeDelete, begin, end});
  }
  absl::Status Merge(const ColumnFamily& family, std::string_view key,
                     std::string_view operand) override {
    return Apply({&family, EntryKind::kMerge, key, operand});
  }
  absl::Status PutLogData(std::string_view blob) override {
    return Run([&] {
      batch_.PutLogData(blob);
      return FailIfInvalid();
    });
  }

  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::string* value) override {
    return Read(options, nullptr, key, {.string = value}, false);
  }
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   PinnedValue* value) override {
    return Read(options, nullptr, key, {.pinned = value}, false);
  }
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, std::string* value) override {
    return Read(options, &family, key, {.string = value}, false);
  }
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, PinnedValue* value) override {
    return Read(options, &family, key, {.pinned = value}, false);
  }
  absl::Status GetForUpdate(const ReadOptions& options, std::string_view key,
                            std::string* value) override {
    return Read(options, nullptr, key, {.string = value}, true);
  }
  absl::Status GetForUpdate(const ReadOptions& options, std::string_view key,
                            PinnedValue* value) override {
    return Read(options, nullptr, key, {.pinned = value}, true);
  }
  absl::Status GetForUpdate(const ReadOptions& options,
                            const ColumnFamily& family, std::string_view key,
                            std::string* value) override {
    return Read(options, &family, key, {.string = value}, true);
  }
  absl::Status GetForUpdate(const ReadOptions& options,
                            const ColumnFamily& family, std::string_view key,
                            PinnedValue* value) override {
    return Read(options, &family, key, {.pinned = value}, true);
  }
  void MultiGet(const ReadOptions& options,
                std::span<const ColumnFamily> families,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses) override;
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options) override {
    return NewIterator(options, core_->DefaultFamily());
  }
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                        const ColumnFamily& handle) override;

  absl::Status SetSavePoint() override {
    return Run([this] {
      batch_.SetSavePoint();
      const size_t below = batch_save_points_++;
      save_points_.push_back(below);
      return absl::OkStatus();
    });
  }
  absl::Status RollbackToSavePoint() override {
    return Run([this]() -> absl::Status {
      LISSOM_ASSIGN_OR_RETURN(const size_t below, TakeSavePoint());
      for (; batch_save_points_ > below; --batch_save_points_) {
        LISSOM_RETURN_IF_ERROR(batch_.RollbackToSavePoint());
      }
      return absl::OkStatus();
    });
  }
  absl::Status PopSavePoint() override {
    return Run([this] { return TakeSavePoint().status(); });
  }
  absl::Status SetSnapshot(
      const std::shared_ptr<const Snapshot>& snapshot) override;
  absl::Status Commit(const WriteOptions& options) override {
    return Finish(options, /*frees_changes=*/!options_.read_latest);
  }
  absl::Status CommitAndFree(const WriteOptions& options) override {
    return Finish(options, /*frees_changes=*/true);
  }
  absl::Status Rollback() override {
    absl::Status status = Guarded([this] { return CheckNotEnded(); });
    End();
    return status;
  }

 private:
  bool takes_locks() const { return locks_.has_value(); }
  // Writes up to this sequence do not conflict with a key that is used now.
  SequenceNumber Since() const {
    if (!options_.read_latest) return 0;
    return set_snapshot_ != nullptr ? set_snapshot_->sequence()
                                    : core_->reader().LatestSequence();
  }

  absl::Status Begin();
  absl::Status CheckNotEnded() const;
  absl::Status ReadSeveral(const ReadOptions& options,
                           const ColumnFamily* handle,
                           const KeysAndResults& some);
  // Every call runs through this. It refuses if the transaction is not open.
  absl::Status Run(absl::FunctionRef<absl::Status()> call);
  absl::Status Fail(absl::Status status);
  absl::Status FailIfInvalid();
  absl::Status NoteConflict(absl::Status conflict) const;
  void End();
  void Release();
  // A commit looks only for writes after this sequence number.
  SequenceNumber ChecksAfter() const {
    return (older_snapshot_ != nullptr ? *older_snapshot_ : *snapshot_)
        .sequence();
  }
  absl::StatusOr<size_t> TakeSavePoint();

  absl::StatusOr<const Family*> Use(const ColumnFamily* handle);
  absl::Status CheckReadOptions(const ReadOptions& options) const;
  absl::Status Apply(const Change& change);
  absl::Status Read(const ReadOptions& options, const ColumnFamily* handle,
                    std::string_view key, ValueOut out, bool for_update);
  absl::Status LockKey(const Family& family, std::string_view key);
  absl::Status Lock(const Family& family, const KeySpan& span);
  absl::Status CheckSpan(const Family& family, const KeySpan& span,
                         const Snapshot& snapshot,
                         std::unique_ptr<CheckedRange>& checked) const;
  absl::Status CheckSetSnapshot(const Family& family,
                                const KeySpan& span) const;
  absl::Status Finish(const WriteOptions& options, bool frees_changes);
  absl::Status TryCommit(const WriteOptions& options, bool frees_changes);
  absl::Status CommitInTime(const WriteOptions& options, bool frees_changes);
  absl::Status WriteChanges(const WriteOptions& options, bool frees_changes,
                            const WriteCheck* check);
  CommitClaims::Keys KeysToClaim() const;
  absl::Status RunCheck(ConflictCheck check, bool has_changes) const;

  const std::shared_ptr<DbCore> core_;  // First: the rest refers to it.
  Submitter* const submitter_;          // Null: the database is read-only.
  const TransactionOptions options_;
  UsedFamilies families_;
  std::optional<LockTable::Owner> locks_;  // nullopt: it is optimistic.
  std::optional<absl::Duration> expiry_;   // Of its locks.
  MemoryCharge charge_;
  absl::Status failure_;
  bool is_open_ = false;
  bool ended_ = false;
  bool has_read_ = false;  // Other than by GetForUpdate.
  // With read_latest only the checks need it, so it is null with locks.
  std::unique_ptr<const Snapshot> snapshot_;
  std::shared_ptr<const Snapshot> set_snapshot_;  // Of SetSnapshot, or null.
  // The oldest of SetSnapshot, if it is older than snapshot_. Otherwise null.
  std::shared_ptr<const Snapshot> older_snapshot_;
  WriteBatch batch_;
  bool has_released_batch_ = false;  // A commit has begun to free its bytes.
  // The batch keeps the save points that were popped. So each of the others
  // notes how many the batch has below it.
  size_t batch_save_points_ = 0;
  std::vector<size_t> save_points_;
  // Optimistic, with read_latest: Since() for each change of the batch.
  std::vector<SequenceNumber> changed_since_;
  BatchIndex index_;
  // Optimistic: the keys of GetForUpdate. With locks: the last keys that were
  // locked and checked, so that a put after a GetForUpdate does neither again.
  KeyList claimed_;
  std::unique_ptr<CheckedRange> checked_range_;  // With locks.
  // With track_reads.
  KeyList reads_;
  std::shared_ptr<ScanLog> scans_;  // Null before the first iterator.
};

absl::Status TransactionImpl::Begin() {
  if (core_->inherited()) return InheritedError();
  if (submitter_ == nullptr) {
    return absl::FailedPreconditionError(
        "a database that was opened read-only does not support transactions");
  }
  if (options_.read_latest && options_.track_reads) {
    return absl::InvalidArgumentError(
        "track_reads needs one snapshot for all reads: read_latest must be "
        "off");
  }
  const bool with_locks =
      options_.concurrency == TransactionOptions::Concurrency::kLocks;
  if (!with_locks || !options_.read_latest) {
    snapshot_ = core_->reader().GetSnapshot();
    if (snapshot_ == nullptr) return ClosedError();
  }
  is_open_ = true;
  submitter_->open_transactions().fetch_add(1, std::memory_order_relaxed);
  charge_.Set(sizeof(*this));
  if (with_locks) {
    locks_.emplace(submitter_->locks(), LockTable::Owner::Kind::kTransaction);
  }
  if (with_locks && options_.expiration != absl::InfiniteDuration()) {
    expiry_ = submitter_->locks().clock().Monotonic() + options_.expiration;
    locks_->ExpireAt(*expiry_);
  }
  return absl::OkStatus();
}

absl::Status TransactionImpl::CheckNotEnded() const {
  if (core_->inherited()) return InheritedError();
  if (core_->reader().closed()) return ClosedError();
  return ended_ ? absl::FailedPreconditionError("the transaction has ended")
                : absl::OkStatus();
}

absl::Status TransactionImpl::Run(absl::FunctionRef<absl::Status()> call) {
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(CheckNotEnded());
    return failure_.ok() ? call() : failure_;
  });
  if (is_open_) {
    charge_.Set(sizeof(*this) + batch_.ByteSize() + index_.memory_bytes() +
                claimed_.memory_bytes() + reads_.memory_bytes() +
                changed_since_.capacity() * sizeof(SequenceNumber) +
                (scans_ == nullptr ? 0 : scans_->memory_bytes()));
  }
  return status;
}

// Others need not wait for a transaction that cannot commit any more.
absl::Status TransactionImpl::Fail(absl::Status status) {
  failure_ = status;
  Release();
  return status;
}

// The batch has become too large, or there was no memory for a change.
absl::Status TransactionImpl::FailIfInvalid() {
  absl::Status status = batch_.Validate();
  return status.ok() ? status : Fail(std::move(status));
}

// A write that has failed may have left entries that never become visible.
// Every new attempt would conflict with them, so the failure is the answer.
absl::Status TransactionImpl::NoteConflict(absl::Status conflict) const {
  LISSOM_RETURN_IF_ERROR(submitter_->latched());
  submitter_->metrics().Add(Counter::kTransactionConflicts);
  return conflict;
}

void TransactionImpl::End() {
  if (core_->inherited()) return;
  ended_ = true;
  Release();
}

void TransactionImpl::Release() {
  if (!std::exchange(is_open_, false)) return;
  locks_.reset();
  snapshot_.reset();
  set_snapshot_.reset();
  older_snapshot_.reset();
  submitter_->open_transactions().fetch_sub(1, std::memory_order_relaxed);
  if (scans_ != nullptr) {
    scans_->ended = true;
    std::vector<ScanLog::Range>().swap(scans_->ranges);
    scans_.reset();
  }
  index_.Clear();
  claimed_.Clear();
  checked_range_.reset();
  reads_.Clear();
  batch_ = WriteBatch();
  std::vector<SequenceNumber>().swap(changed_since_);
  families_.others.clear();
  charge_.Set(0);
}

absl::StatusOr<size_t> TransactionImpl::TakeSavePoint() {
  if (save_points_.empty()) {
    return absl::InvalidArgumentError("the transaction has no save point");
  }
  const size_t below = save_points_.back();
  save_points_.pop_back();
  return below;
}

absl::Status TransactionImpl::SetSnapshot(
    const std::shared_ptr<const Snapshot>& snapshot) {
  return Run([&]() -> absl::Status {
    if (!options_.read_latest || snapshot == nullptr) {
      return absl::InvalidArgumentError(
          "SetSnapshot needs a snapshot, and a transaction with read_latest");
    }
    // This refuses a snapshot of another database.
    LISSOM_RETURN_IF_ERROR(
        core_->reader().TimeOfRead({.snapshot = snapshot.get()}).status());
    set_snapshot_ = snapshot;
    if (!takes_locks() && snapshot->sequence() < ChecksAfter()) {
      older_snapshot_ = snapshot;
    }
    return absl::OkStatus();
  });
}

absl::StatusOr<const Family*> TransactionImpl::Use(const ColumnFamily* handle) {
  if (handle == nullptr) return families_.default_family;
  const Family* const family = core_->FamilyOf(*handle);
  if (family == families_.default_family) return family;
  if (family == nullptr || family->leaving.load(std::memory_order_acquire) ||
      !families_.others.contains(family->id)) {
    LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<Family> used,
                            core_->UseFamily(*handle));
    families_.others[handle->id()] = std::move(used);
  }
  return family;
}

absl::Status TransactionImpl::Apply(const Change& change) {
  return Run([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const Family* const family, Use(change.handle));
    LISSOM_RETURN_IF_ERROR(CheckChange(*family, change));
    const bool is_range = change.kind == EntryKind::kRangeDelete;
    if (is_range &&
        family->keyspace().order().IsSameKey(change.key, change.value)) {
      return absl::OkStatus();
    }
    if (takes_locks()) {
      LISSOM_RETURN_IF_ERROR(
          is_range ? Lock(*family, {change.key, change.value, true})
                   : LockKey(*family, change.key));
    } else if (options_.read_latest) {
      changed_since_.resize(batch_.Count());  // There may have been a rollback.
      changed_since_.push_back(Since());
    }
    if (family->id == 0) {
      AddToBatch(change, batch_);
    } else {
      AddToBatch(change, batch_, *change.handle);
    }
    return FailIfInvalid();
  });
}

absl::Status TransactionImpl::CheckReadOptions(
    const ReadOptions& options) const {
  if (options.snapshot == nullptr || options_.read_latest) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "a transaction reads its own snapshot: ReadOptions::snapshot must be "
      "null without read_latest");
}

absl::Status TransactionImpl::Read(const ReadOptions& options,
                                   const ColumnFamily* handle,
                                   std::string_view key, ValueOut out,
                                   bool for_update) {
  absl::Status status = Run([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const Family* const family, Use(handle));
    LISSOM_RETURN_IF_ERROR(CheckReadOptions(options));
    if (key.size() > WriteBatch::kMaxKeyBytes) {
      return KeyTooLongError();
    }
    if (!for_update) {
      has_read_ = true;
      if (options_.track_reads) reads_.Add(family->id, key);
    } else if (takes_locks()) {
      LISSOM_RETURN_IF_ERROR(LockKey(*family, key));
    } else {
      claimed_.Add(family->id, key, Since());
    }
    if (for_update && out.string == nullptr && out.pinned == nullptr) {
      return absl::OkStatus();
    }
    ReadOptions at_snapshot = options;
    if (!options_.read_latest) at_snapshot.snapshot = snapshot_.get();
    return index_.Get(batch_, *family, at_snapshot, key, out);
  });
  if (!status.ok() && out.pinned != nullptr) out.pinned->Reset();
  return status;
}

void FailAllUnlessOk(const absl::Status& status, const KeysAndResults& all) {
  if (status.ok()) return;
  std::ranges::fill(all.statuses, status);
  for (PinnedValue& value : all.values) value.Reset();
}

void TransactionImpl::MultiGet(const ReadOptions& options,
                               std::span<const ColumnFamily> families,
                               std::span<const std::string_view> keys,
                               std::span<PinnedValue> values,
                               std::span<absl::Status> statuses) {
  const absl::Status status = Run([&] {
    if ((!families.empty() && families.size() != keys.size()) ||
        values.size() != keys.size() || statuses.size() != keys.size()) {
      return absl::InvalidArgumentError("MultiGet: the spans differ in length");
    }
    LISSOM_RETURN_IF_ERROR(CheckReadOptions(options));
    ReadOptions at_once = options;
    if (!options_.read_latest) at_once.snapshot = snapshot_.get();
    std::unique_ptr<const Snapshot> now;
    if (options_.read_latest && options.snapshot == nullptr) {
      now = core_->reader().GetSnapshot();
      if (now == nullptr) return ClosedError();
      at_once.snapshot = now.get();
    }
    // A key may point into one of the values that this call replaces.
    std::vector<std::string> copies;
    std::vector<std::string_view> copied_keys;
    if (std::ranges::any_of(values, [](const PinnedValue& value) {
          return !value.view().empty();
        })) {
      copies.assign(keys.begin(), keys.end());
      copied_keys.assign(copies.begin(), copies.end());
      keys = copied_keys;
    }
    for (PinnedValue& value : values) value.Reset();
    if (families.empty()) {
      return ReadSeveral(at_once, nullptr, {keys, values, statuses});
    }
    ReadByFamily(families, {keys, values, statuses},
                 [&](const ColumnFamily& family, const KeysAndResults& some) {
                   FailAllUnlessOk(ReadSeveral(at_once, &family, some), some);
                   LISSOM_SYNC_POINT("Transaction:ReadOneOfSeveral");
                 });
    return absl::OkStatus();
  });
  FailAllUnlessOk(status, {keys, values, statuses});
}

// Reads keys of one family. Returns an error that concerns all keys, or sets
// the status of each key.
absl::Status TransactionImpl::ReadSeveral(const ReadOptions& options,
                                          const ColumnFamily* handle,
                                          const KeysAndResults& some) {
  LISSOM_ASSIGN_OR_RETURN(const Family* const family, Use(handle));
  for (const std::string_view key : some.keys) {
    if (key.size() > WriteBatch::kMaxKeyBytes) continue;  // It is rejected.
    has_read_ = true;
    if (options_.track_reads) reads_.Add(family->id, key);
  }
  for (size_t begin = 0; begin < some.keys.size(); begin += kMaxKeysPerStep) {
    const size_t count = std::min(kMaxKeysPerStep, some.keys.size() - begin);
    LISSOM_RETURN_IF_ERROR(index_.MultiGet(
        batch_, *family, options, some.keys.subspan(begin, count),
        some.values.subspan(begin, count),
        some.statuses.subspan(begin, count)));
  }
  return absl::OkStatus();
}

std::unique_ptr<Iterator> TransactionImpl::NewIterator(
    const ReadOptions& options, const ColumnFamily& handle) {
  std::unique_ptr<Iterator> iterator;
  absl::Status status = Run([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const Family* const family, Use(&handle));
    LISSOM_RETURN_IF_ERROR(CheckReadOptions(options));
    has_read_ = true;
    if (options_.track_reads && scans_ == nullptr) {
      scans_ = std::make_shared<ScanLog>();
    }
    ReadOptions at_snapshot = options;
    if (!options_.read_latest) at_snapshot.snapshot = snapshot_.get();
    LISSOM_ASSIGN_OR_RETURN(
        iterator, index_.NewIterator(batch_, *core_, at_snapshot, handle));
    if (options_.track_reads) {
      iterator->status().IgnoreError();  // In case the next line throws.
      iterator = NewLoggingIterator(std::move(iterator), options, family->id,
                                    family->keyspace().order(), scans_);
    }
    return absl::OkStatus();
  });
  if (!status.ok()) return NewErrorIterator(std::move(status));
  return iterator;
}

absl::Status TransactionImpl::LockKey(const Family& family,
                                      std::string_view key) {
  if (claimed_.HasRecent(family.id, key)) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(Lock(family, {key, key, false}));
  if (claimed_.size() >= kFewKeys) claimed_.Clear();
  claimed_.Add(family.id, key);
  return absl::OkStatus();
}

// kAborted: a write after `snapshot` has changed a key of the span.
absl::Status TransactionImpl::CheckSpan(
    const Family& family, const KeySpan& span, const Snapshot& snapshot,
    std::unique_ptr<CheckedRange>& checked) const {
  if (core_->reader().LatestSequence() == snapshot.sequence()) {
    return absl::OkStatus();
  }
  ConflictCheck check(families_, snapshot.sequence());
  absl::Status status =
      span.end_exclusive
          ? check.OfLockedRange(family.id, span.begin, span.end, checked)
          : check.OfKey(family.id, span.begin);
  // After Close the tables may be gone.
  return !status.ok() && core_->reader().closed() ? ClosedError() : status;
}

absl::Status TransactionImpl::CheckSetSnapshot(const Family& family,
                                               const KeySpan& span) const {
  if (set_snapshot_ == nullptr) return absl::OkStatus();
  std::unique_ptr<CheckedRange> nothing;
  absl::Status status = CheckSpan(family, span, *set_snapshot_, nothing);
  return absl::IsAborted(status) ? NoteConflict(std::move(status)) : status;
}

// After OK the keys are as the transaction reads them, and stay so.
absl::Status TransactionImpl::Lock(const Family& family, const KeySpan& span) {
  // Also before the lock, which a transaction that continues would keep.
  LISSOM_RETURN_IF_ERROR(CheckSetSnapshot(family, span));
  absl::Status status = submitter_->Lock(
      *locks_,
      {.family = family.id, .order = &family.keyspace().order(), .span = span},
      options_.lock_timeout);
  if (options_.read_latest) {
    return status.ok() ? CheckSetSnapshot(family, span) : status;
  }
  if (absl::IsAborted(status)) return Fail(std::move(status));
  if (status.ok()) status = CheckSpan(family, span, *snapshot_, checked_range_);
  if (!absl::IsAborted(status)) return status;
  if (!options_.move_snapshot || has_read_) {
    locks_->NoteConflict();
    return Fail(NoteConflict(std::move(status)));
  }
  // All that it has read is locked, and so is the same in both snapshots.
  std::unique_ptr<const Snapshot> later = core_->reader().GetSnapshot();
  if (later == nullptr) return ClosedError();
  snapshot_ = std::move(later);
  return absl::OkStatus();
}

// A transaction without changes is serialisable at its snapshot, whatever has
// happened to its reads since.
absl::Status TransactionImpl::RunCheck(ConflictCheck check,
                                       bool has_changes) const {
  if (!takes_locks()) {
    LISSOM_RETURN_IF_ERROR(check.OfKeys(claimed_));
    LISSOM_RETURN_IF_ERROR(check.OfChanges(batch_, claimed_, changed_since_));
  }
  if (!has_changes) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(check.OfKeys(reads_));
  return scans_ == nullptr ? absl::OkStatus() : check.OfScans(*scans_);
}

CommitClaims::Keys TransactionImpl::KeysToClaim() const {
  CommitClaims::Keys keys;
  ForEachChange(batch_.data(), [&](const LockedKeys& changed) {
    return !changed.is_one_key() ||
           keys.Add(changed.family, changed.span.begin, /*is_written=*/true);
  }).IgnoreError();  // The batch is valid.
  for (const KeyList* list : {&claimed_, &reads_}) {
    for (size_t i = 0; i < list->size(); ++i) {
      if (!keys.Add(list->family(i), list->key(i), /*is_written=*/false)) break;
    }
  }
  return keys;
}

absl::Status TransactionImpl::Finish(const WriteOptions& options,
                                     bool frees_changes) {
  absl::Status status = Run([&] {
    return expiry_.has_value() ? CommitInTime(options, frees_changes)
                               : TryCommit(options, frees_changes);
  });
  if (status.ok() || !options_.read_latest) End();
  return is_open_ && has_released_batch_ ? Fail(std::move(status)) : status;
}

// The locks must not expire between the look at the clock and the write.
absl::Status TransactionImpl::CommitInTime(const WriteOptions& options,
                                           bool frees_changes) {
  if (!locks_->CancelExpiry()) {
    return absl::DeadlineExceededError("the transaction has expired");
  }
  absl::Status status =
      Guarded([&] { return TryCommit(options, frees_changes); });
  if (!status.ok()) locks_->ExpireAt(*expiry_);
  return status;
}

absl::Status TransactionImpl::TryCommit(const WriteOptions& options,
                                        bool frees_changes) {
  if (scans_ != nullptr) LISSOM_RETURN_IF_ERROR(scans_->failure);
  const bool has_changes = batch_.ByteSize() > kBatchHeaderBytes;
  const bool needs_check =
      !takes_locks() || reads_.size() != 0 || scans_ != nullptr;
  SequenceNumber checked = needs_check ? ChecksAfter() : 0;
  const auto check_visible = [&]() -> absl::Status {
    // Before the Views: these then have all writes up to this sequence.
    const SequenceNumber latest = core_->reader().LatestSequence();
    if (latest == checked) return absl::OkStatus();
    // A retry would not see later writes either, and so would fail again. They
    // are left to the check in the write queue, if there will be one.
    const SequenceNumber up_to = has_changes ? latest : kMaxSequence;
    absl::Status status = RunCheck(
        {families_, std::exchange(checked, latest), up_to}, has_changes);
    return !status.ok() && core_->reader().closed() ? ClosedError() : status;
  };
  const auto check_rest = [&](GroupChanges* group) {
    if (group == nullptr && core_->reader().LatestSequence() == checked) {
      return absl::OkStatus();
    }
    return RunCheck({families_, checked, kMaxSequence, group}, true);
  };
  const auto write = [&] {
    const CommitCheck check(check_rest);
    return WriteChanges(options, frees_changes, needs_check ? &check : nullptr);
  };
  absl::Status status;
  if (has_changes && !takes_locks()) {
    status = core_->commit_claims()->Commit(KeysToClaim(), options,
                                            check_visible, write);
  } else {
    if (needs_check) status = check_visible();
    if (status.ok() && has_changes) status = write();
  }
  if (absl::IsAborted(status)) return NoteConflict(std::move(status));
  if (status.ok()) submitter_->metrics().Add(Counter::kTransactionsCommitted);
  return status;
}

absl::Status TransactionImpl::WriteChanges(const WriteOptions& options,
                                           bool frees_changes,
                                           const WriteCheck* check) {
  LISSOM_SYNC_POINT("Transaction:Checked");
  const bool is_large = batch_.ByteSize() >= kMinBytesToRelease;
  if (is_large) index_.Clear();  // It has copies, and can be made again.
  return submitter_->Commit(options, batch_,
                            {.check = check,
                             .holds_locks = takes_locks(),
                             .lock_timeout = options_.lock_timeout,
                             .releases_batch = is_large && frees_changes,
                             .has_released_batch = &has_released_batch_});
}

}  // namespace

std::unique_ptr<Transaction> NewTransaction(
    std::shared_ptr<DbCore> core, const TransactionOptions& options) noexcept {
  return std::unique_ptr<Transaction>(
      new (std::nothrow) TransactionImpl(std::move(core), options));
}

}  // namespace lissom
