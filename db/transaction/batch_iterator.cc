#include "db/transaction/batch_iterator.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "db/read/error_iterator.h"
#include "db/read/view_sources.h"
#include "db/transaction/key_changes.h"
#include "util/check.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

class BatchIterator final : public Iterator {
 public:
  BatchIterator(std::unique_ptr<Iterator> stored, const ReadOptions& options,
                BatchPoint point)
      : reader_(std::move(point.reader)),
        core_(reader_->iterator_core()),
        stored_(std::move(stored)),
        status_(stored_->status()),
        bounds_(KeyBoundsOf(core_.order, options)),
        has_snapshot_(options.snapshot != nullptr),
        allows_unprepared_(options.allow_unprepared_value),
        index_(std::move(point.index)),
        time_(point.time),
        runs_(std::move(point.runs)),
        number_(point.iterator),
        unread_(!status_.ok()) {}
  ~BatchIterator() override { ReportUnread(); }

  void SeekToFirst() override {
    Move([this] {
      forward_ = true;
      stored_->SeekToFirst();
      SeekOwn(std::nullopt);
    });
  }
  void SeekToLast() override {
    Move([this] {
      forward_ = false;
      stored_->SeekToLast();
      SeekOwn(std::nullopt);
    });
  }
  void Seek(std::string_view target) override {
    Move([&] { SeekBoth(target, /*forward=*/true); });
  }
  void SeekForPrev(std::string_view target) override {
    Move([&] { SeekBoth(target, /*forward=*/false); });
  }
  void Next() override {
    LISSOM_DCHECK(valid_ || allows_unprepared_);
    if (valid_) Move([this] { Step(/*forward=*/true); });
  }
  void Prev() override {
    LISSOM_DCHECK(valid_ || allows_unprepared_);
    if (valid_) Move([this] { Step(/*forward=*/false); });
  }

  bool Valid() const override { return valid_; }
  std::string_view key() const override { return key_; }
  std::string_view value() override {
    if (unprepared_) Prepare();
    return value_;
  }
  absl::Status PrepareValue() override {
    if (unprepared_) Prepare();
    return status();
  }
  absl::Status status() const override {
    unread_ = false;
    return status_;
  }

  absl::Status Refresh() override {
    ReportUnread();
    valid_ = unprepared_ = false;
    runs_.reset();  // The new view may have other keys than they were made for.
    status_ = Guarded([this]() -> absl::Status {
      LISSOM_RETURN_IF_ERROR(stored_->Refresh());
      if (!has_snapshot_) time_ = reader_->TimeOfRead({}).value_or(time_);
      return absl::OkStatus();
    });
    return status();
  }

 private:
  void ReportUnread() {
    if (!std::exchange(unread_, false)) return;
    Quietly([this] { ReportUnreadError(&core_, status_); });
  }

  void Prepare() {
    unprepared_ = false;
    status_ = stored_->PrepareValue();
    valid_ = status_.ok();
    unread_ = !valid_;
    if (valid_) value_ = stored_->value();
  }

  // Runs `position`, which moves the cursors, and finds the entry to show.
  void Move(absl::FunctionRef<void()> position) {
    valid_ = unprepared_ = false;
    status_ = Guarded([&] {
      if (!core_.mark.open()) return core_.EndError();
      skipped_ = 0;
      position();
      return FindEntry();
    });
    unread_ = !status_.ok();
    // An error of this iterator takes the place of the other one's.
    if (unread_) stored_->status().IgnoreError();
  }

  // Negative if a move in the current direction meets `a` before `b`.
  int Compare(std::string_view a, std::string_view b) const {
    return forward_ ? core_.order.CompareUser(a, b)
                    : core_.order.CompareUser(b, a);
  }
  // Does the current direction lead from `key` to no key within the bounds?
  bool IsBeyond(std::string_view key) const {
    return forward_ ? bounds_.upper && Compare(key, *bounds_.upper) >= 0
                    : bounds_.lower && Compare(key, *bounds_.lower) > 0;
  }

  void SeekBoth(std::string_view target, bool forward) {
    target_ = target;  // It may point into one of the cursors.
    forward_ = forward;
    forward ? stored_->Seek(target_) : stored_->SeekForPrev(target_);
    SeekOwn(target_);
  }
  // nullopt: from the first key in the current direction.
  void SeekOwn(std::optional<std::string_view> from) {
    const std::optional<std::string>& bound =
        forward_ ? bounds_.lower : bounds_.upper;
    if (bound && (!from || Compare(*from, *bound) <= 0)) {
      // The lower bound belongs to the keys, and the upper one does not.
      own_ = index_.Seek(*bound, forward_, /*inclusive=*/forward_);
    } else {
      own_ = index_.Seek(from, forward_, /*inclusive=*/true);
    }
  }

  bool IsSameKey(std::string_view a, std::string_view b) const {
    return core_.order.IsSameKey(a, b);
  }

  void Step(bool forward) {
    if (forward != forward_) {
      SeekBoth(key_, forward);
      own_is_current_ = own_ != nullptr && IsSameKey(own_->key(), target_);
      stored_is_current_ =
          stored_->Valid() && IsSameKey(stored_->key(), target_);
    }
    LeaveKey();
  }
  void LeaveKey() {
    if (stored_is_current_) forward_ ? stored_->Next() : stored_->Prev();
    if (own_is_current_) {
      own_ = index_.Seek(own_->key(), forward_, /*inclusive=*/false);
    }
  }

  // Moves the database's cursor out of a key or range that the batch deletes.
  // False: it is in none.
  bool SkipDeleted() {
    const ChangeSet::Span* const span = index_.DeletedAround(stored_->key());
    if (span == nullptr) return false;
    if (runs_ != nullptr && SkipKnownRun()) return true;
    if (!span->last) {
      forward_ ? stored_->Next() : stored_->Prev();
    } else if (forward_) {
      stored_->Seek(span->end());
    } else {
      stored_->SeekForPrev(span->begin());
      if (stored_->Valid() && IsSameKey(stored_->key(), span->begin())) {
        stored_->Prev();
      }
    }
    return true;
  }

  // The database's cursor is at a deleted key. False: it has not moved.
  bool SkipKnownRun() {
    skipped_to_ = stored_->key();
    if (skipped_++ == 0) skipped_from_ = skipped_to_;
    if (!runs_->MoveToEnd(number_, forward_, skipped_to_)) return false;
    forward_ ? stored_->Seek(skipped_to_) : stored_->SeekForPrev(skipped_to_);
    return true;
  }
  void EndRun() {
    if (std::exchange(skipped_, 0) < DeletedRuns::kMinKeys) return;
    if (!forward_) skipped_from_.swap(skipped_to_);
    runs_->Add(number_, skipped_from_, skipped_to_);
  }

  absl::Status FindEntry() {
    while (true) {
      const bool has_stored = stored_->Valid();
      if (!has_stored) LISSOM_RETURN_IF_ERROR(stored_->status());
      const bool has_own = own_ != nullptr && !IsBeyond(own_->key());
      int c = has_own ? -1 : 1;
      if (has_own && has_stored) c = Compare(own_->key(), stored_->key());
      if (has_stored && c >= 0 && SkipDeleted()) continue;
      EndRun();
      if (!has_stored && !has_own) return absl::OkStatus();
      own_is_current_ = c <= 0;
      stored_is_current_ = c >= 0;
      key_ = own_is_current_ ? own_->key() : stored_->key();
      LISSOM_ASSIGN_OR_RETURN(const KeyChanges::Value value, CurrentValue());
      if (value.has_value()) {
        value_ = *value;
        valid_ = true;
        return absl::OkStatus();
      }
      LeaveKey();
    }
  }

  absl::StatusOr<KeyChanges::Value> CurrentValue() {
    const bool has_own = own_is_current_ && key_.starts_with(bounds_.prefix);
    if (has_own) changes_.Collect(own_, /*deleted=*/false);
    const bool is_changed = has_own && !changes_.empty();
    KeyChanges::Value stored;
    if (stored_is_current_ && !is_changed && allows_unprepared_) {
      unprepared_ = true;
      return KeyChanges::Value(std::string_view());
    }
    if (stored_is_current_ && (!is_changed || changes_.needs_stored())) {
      LISSOM_RETURN_IF_ERROR(stored_->PrepareValue());
      stored = stored_->value();
    }
    if (!is_changed) return stored;
    return changes_.Apply(key_, stored, core_.merge_operator.get(), time_,
                          &folded_);
  }

  const std::shared_ptr<const Reader> reader_;
  const IteratorCore& core_;
  const std::unique_ptr<Iterator> stored_;
  absl::Status status_;
  const KeyBounds bounds_;
  const bool has_snapshot_;
  const bool allows_unprepared_;
  const ChangeSet index_;
  ExpiryTime time_;
  std::shared_ptr<DeletedRuns> runs_;  // May be null.
  const uint64_t number_;
  // With runs_: the deleted keys at which stored_ has just been in a row.
  uint64_t skipped_ = 0;
  std::string skipped_from_;
  std::string skipped_to_;
  // The cursor in index_. Null: at its end.
  const IndexedChange* own_ = nullptr;

  bool forward_ = true;
  bool valid_ = false;
  bool unprepared_ = false;  // The value is that of stored_, and not loaded.
  // Which cursors are at key_.
  bool own_is_current_ = false;
  bool stored_is_current_ = false;
  mutable bool unread_;  // status_ is an error that was not asked for.
  std::string_view key_;
  std::string_view value_;
  std::string target_;
  std::string folded_;
  KeyChanges changes_;
};

}  // namespace

std::unique_ptr<Iterator> NewBatchIterator(std::unique_ptr<Iterator> stored,
                                           const ReadOptions& options,
                                           BatchPoint point) {
  return std::make_unique<BatchIterator>(std::move(stored), options,
                                         std::move(point));
}

}  // namespace lissom
