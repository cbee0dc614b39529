#include "db/read/db_iterator.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/history/visibility.h"
#include "db/read/blob_reader.h"
#include "db/read/entry_run.h"
#include "db/read/lost_time.h"
#include "db/read/merged_entry.h"
#include "db/read/range_delete_iterator.h"
#include "db/read/table_options.h"
#include "db/read/view_range_deletes.h"
#include "db/read/view_sources.h"
#include "table/merging_iterator.h"
#include "util/binding_iterator.h"
#include "util/check.h"
#include "util/guarded.h"

namespace lissom {
namespace {

// After this many versions of one key, the iterator seeks past the rest.
constexpr int kStepsBeforeSeek = 8;

// An iterator with a deadline reads the clock once per this many moves and
// skipped entries.
constexpr uint64_t kStepsPerLook = 256;

class DbIterator final : public BindingIterator {
 public:
  DbIterator(std::shared_ptr<IteratorCore> core,
             std::function<absl::StatusOr<ReadPoint>()> refresh,
             const ReadOptions& options)
      : core_(std::move(core)),
        refresh_(std::move(refresh)),
        bounds_(KeyBoundsOf(core_->order, options)),
        table_options_(ScanOptionsOf(options, bounds_, core_->clock.get())),
        has_deadline_(table_options_.clock != nullptr),
        allows_unprepared_(options.allow_unprepared_value),
        ignores_range_deletes_(options.ignore_range_deletes),
        max_skipped_(options.max_skipped_entries == 0
                         ? std::numeric_limits<uint64_t>::max()
                         : options.max_skipped_entries) {
    Open();
  }

  ~DbIterator() override {
    if (core_->mark.inherited()) {
      LeaveToParent();
      return;
    }
    CountMoves();
    Quietly([&] { ReportUnreadError(); });
    DropInner();
    point_ = {};
    refresh_ = nullptr;  // It may hold the View, too.
    Released(/*ends=*/true);
  }

  void SeekToFirst() override {
    CountedSeek([&] {
      if (!BeginSeek()) return;
      if (bounds_.lower.has_value()) {
        inner_.Seek({*bounds_.lower, kBeforeAllVersions});
      } else {
        inner_.SeekToFirst();
      }
      FindNextVisible(/*skip_current=*/false);
    });
  }

  void SeekToLast() override {
    CountedSeek([&] {
      if (!BeginSeek()) return;
      if (bounds_.upper.has_value()) {
        inner_.SeekForPrev({*bounds_.upper, kBeforeAllVersions});
      } else {
        inner_.SeekToLast();
      }
      FindPrevVisible(/*before_current=*/false);
    });
  }

  void Seek(std::string_view target) override {
    CountedSeek([&] {
      OwnTarget(target);
      if (!BeginSeek()) return;
      if (bounds_.lower.has_value() && Compare(target, *bounds_.lower) < 0)
        target = *bounds_.lower;
      inner_.Seek({target, SeekTrailer(point_.sequence)});
      FindNextVisible(/*skip_current=*/false);
    });
  }

  void SeekForPrev(std::string_view target) override {
    CountedSeek([&] {
      OwnTarget(target);
      if (!BeginSeek()) return;
      if (bounds_.upper.has_value() && Compare(target, *bounds_.upper) >= 0) {
        inner_.SeekForPrev({*bounds_.upper, kBeforeAllVersions});
      } else {
        inner_.SeekForPrev({target, kAfterAllVersions});
      }
      FindPrevVisible(/*before_current=*/false);
    });
  }

  void Next() override {
    LISSOM_DCHECK(WasValid());
    Guard([&] {
      if (!BeginMove()) return;
      ++moves_;
      valid_ = RunForward();
      if (valid_ || !KeepKey()) return;
      if (reverse_) {
        // inner_ may be before the shown key, or not valid. Move it behind all
        // entries of this key.
        inner_.Seek({key_, kAfterAllVersions});
      } else if (shown_ != Shown::kCopy) {
        inner_.Next();
      }
      FindNextVisible(/*skip_current=*/true);
      if (++slow_steps_ % kSlowStepsPerSample == 0 && valid_) SampleSlowStep();
    });
  }

  void Prev() override {
    LISSOM_DCHECK(WasValid());
    Guard([&] {
      if (!BeginMove()) return;
      ++moves_;
      valid_ = RunBackward();
      if (valid_ || !KeepKey()) return;
      if (!reverse_) {
        inner_.SeekForPrev({key_, kBeforeAllVersions});
      } else if (shown_ == Shown::kInner) {
        // A run was at the only entry of this key.
        inner_.Prev();
      }
      FindPrevVisible(/*before_current=*/true);
    });
  }

  bool Valid() const override { return valid_; }

  std::string_view key() const override {
    LISSOM_DCHECK(WasValid());
    return shown_ != Shown::kInner ? std::string_view(key_)
                                   : inner_.key().user_key;
  }

  std::string_view value() override {
    LISSOM_DCHECK(WasValid());
    return shown_ == Shown::kInner ? inner_.value() : OwnValue();
  }

  absl::Status PrepareValue() override {
    if (shown_ == Shown::kBlob) OwnValue();
    return status();
  }

  absl::Status status() const override {
    error_read_ = true;
    return status_;
  }

  absl::Status Refresh() override {
    valid_ = false;
    Guard([&] {
      ReportUnreadError();
      if (!core_->mark.open()) {
        Fail(core_->EndError());
      } else {
        Open();
      }
    });
    Released(/*ends=*/false);
    return status();
  }

  void SetBounds(const ReadOptions& options) override {
    valid_ = false;
    if (!core_->mark.open()) return;  // The next seek fails.
    DropInner();
    bounds_ = KeyBoundsOf(core_->order, options);
    table_options_.lower_bound = bounds_.lower ? &*bounds_.lower : nullptr;
    table_options_.upper_bound = bounds_.upper ? &*bounds_.upper : nullptr;
  }

 private:
  // Where the key and the value are: in inner_; in key_ and value_; or in key_
  // and blob_.
  enum class Shown : uint8_t { kInner, kCopy, kBlob };

  // A caller of value() does not notice at once that the blob was not read.
  bool WasValid() const {
    return valid_ || (shown_ == Shown::kBlob && allows_unprepared_);
  }

  // Puts the key that is shown into key_. False: its blob could not be read.
  bool KeepKey() {
    if (shown_ != Shown::kInner) return status_.ok();
    key_.assign(inner_.key().user_key);
    return true;
  }

  void Released(bool ends) {
    // If this throws, the files that it would have deleted stay until the next
    // job.
    Quietly([&] {
      if (core_->mark.open() && core_->released) core_->released(ends);
    });
  }

  // Called in a forked child. A thread that does not exist there may have
  // locked these objects, so they are never destroyed.
  void LeaveToParent() {
    KeepForever(std::make_tuple(core_, std::move(refresh_), std::move(inner_),
                                std::move(pins_), std::move(point_),
                                std::move(blob_)));
  }

  // Adds the moves to the metrics. Called only at the next seek and at the end,
  // so that a move costs less.
  void CountMoves() {
    if (core_->metrics != nullptr && moves_ != 0) {
      core_->metrics->Add(Counter::kNexts, std::exchange(moves_, 0));
    }
  }

  int Compare(std::string_view a, std::string_view b) const {
    return core_->order.CompareUser(a, b);
  }

  // Turns an exception of a comparator or an allocation into an error of the
  // iterator. The inner iterators may then have done only half of a move, so
  // the next seek creates new ones.
  template <typename Move>
  void Guard(Move move) {
    try {
      move();
    } catch (...) {
      DropInner();
      Fail(StatusOfException());
    }
  }

  // Runs a seek, counts it, and takes the samples of its latency and its runs.
  template <typename Move>
  void CountedSeek(Move move) {
    std::optional<LatencyTimer> timer;
    uint64_t draw = UINT64_MAX;
    if (core_->metrics != nullptr) {
      // Many iterators are too short to have a sample of their own, so the
      // number of this thread's seeks decides. The golden ratio avoids
      // patterns.
      draw = core_->metrics->local().Add(Counter::kSeeks) * 0x9e3779b97f4a7c15;
      timer.emplace(*core_->metrics, Operation::kSeek);
    }
    slow_steps_ = draw >> 32;
    const bool is_sample =
        draw < core_->max_seek_draw.load(std::memory_order_relaxed);
    const uint64_t misses = is_sample ? CacheMisses() : 0;
    Guard([&] {
      move();
      if (is_sample) [[unlikely]]
        SampleSeek(misses);
    });
  }

  [[gnu::noinline]] uint64_t CacheMisses() const {
    const TableCounters* const counters = core_->table_counters;
    return counters == nullptr
               ? 0
               : counters->misses_of_thread(TableCounters::Rank::kData);
  }

  [[gnu::noinline]] void SampleSeek(uint64_t misses_before) {
    if (!status_.ok() || !(valid_ || bounds_.lower.has_value())) return;
    ChargeSeek(*core_, point_.view->version(), bounds_,
               valid_ ? key() : *bounds_.lower, CacheMisses() - misses_before);
  }

  [[gnu::noinline]] void SampleSlowStep() {
    if (!inner_.Valid()) return;
    ChargeSlowStep(*core_, *point_.view, bounds_,
                   first_source_ + SourceOfEntry(*merged_),
                   inner_.key().user_key);
  }

  // Gets a new read point.
  void Open() {
    DropInner();
    status_ = absl::OkStatus();
    absl::StatusOr<ReadPoint> point = refresh_();
    if (!point.ok()) {
      Fail(std::move(point).status());
      return;
    }
    point_ = *std::move(point);
    // The first seek builds the inner iterators, unless that may fail: for a
    // prefix, or because a table must be opened.
    if (!bounds_.prefix.empty() || table_options_.cache_only)
      return BuildInner();
    for (const auto& table : point_.view->version().level(0)) {
      if (table->Peek() == nullptr) return BuildInner();
    }
  }

  void BuildInner() {
    absl::Status status;
    DropInner();
    const View& view = *point_.view;
    const bool range_deletes = ViewRangeDeletes::Exist(view);
    shows_removed_ = range_deletes && ignores_range_deletes_;
    // If the active memtable is empty, all that it will get is too new for this
    // iterator. Range deletes need the numbers of all sources, though.
    const bool without_active = !range_deletes && !view.memtables().empty() &&
                                view.memtables().front()->empty();
    first_source_ = without_active ? 1 : 0;
    auto merged =
        NewViewIterator(core_->order.Borrowed(), view, bounds_, first_source_,
                        table_options_, &pins_, &status, core_->metrics);
    merged_ = merged.get();
    if (merged != nullptr && range_deletes && !shows_removed_) {
      merged = NewRangeDeleteIterator(
          std::move(merged),
          ViewRangeDeletes(core_->order, SourcesOf(view, bounds_),
                           point_.sequence, table_options_));
    }
    inner_ = EntryCursor(std::move(merged));
    if (!inner_.has_iterator()) Fail(std::move(status));
  }

  void DropInner() {
    run_.End();
    inner_ = EntryCursor();
    pins_.clear();
    blob_.Release();
  }

  // After Close an error says nothing about the database: the next process or
  // handle that opens the directory may have removed the table that was needed.
  // So the iterator returns EndError() instead.
  void Fail(absl::Status status) {
    valid_ = false;
    status_ =
        FailedRead(core_->mark.open() ? std::move(status) : core_->EndError());
    error_read_ = false;
  }

  bool Check(absl::Status status) {
    if (status.ok()) return true;
    Fail(std::move(status));
    return false;
  }

  // Prepares a move. If the database was closed or the deadline has passed,
  // sets the error and returns false.
  bool BeginMove() {
    valid_ = false;
    if (!core_->mark.open()) {
      Fail(core_->EndError());
      return false;
    }
    skipped_ = 0;
    return !has_deadline_ || LookAtClock();
  }

  // Counts a step. At every kStepsPerLook-th step it reads the clock. If the
  // deadline has passed, sets the error and returns false.
  bool LookAtClock() {
    return ++steps_ % kStepsPerLook != 0 ||
           Check(CheckDeadline(table_options_));
  }

  // Counts an entry that is not shown. If this move has skipped too many
  // entries or the deadline has passed, sets the error and returns false.
  bool Skip() {
    if (++skipped_ > max_skipped_) {
      Fail(absl::UnavailableError(
          absl::StrCat("an iterator has skipped ", max_skipped_,
                       " entries in one move (max_skipped_entries)")));
      return false;
    }
    return !has_deadline_ || LookAtClock();
  }

  // Does the same as Skip for a tombstone or an expired value that is visible
  // at the read point. Requires: inner_ is at this entry.
  bool SkipTombstone() {
    if (++tombstones_ % kTombstonesPerSample == 0) TellOfTombstones();
    return Skip();
  }

  [[gnu::noinline]] void TellOfTombstones() {
    if (shows_removed_) return;  // Other iterators may never come to them.
    ChargeTombstones(*core_, *point_.view, bounds_,
                     first_source_ + SourceOfEntry(*merged_), inner_.key(),
                     skipped_);
  }

  // Copies the target of a seek to key_. The target may be this iterator's own
  // key() or value(), whose bytes are lost or changed when inner_ moves.
  void OwnTarget(std::string_view& target) {
    key_.assign(target);
    target = key_;
  }

  // Prepares a seek. It clears an earlier error. If the inner iterators could
  // not be created before, it tries again, because a table that could not be
  // opened then may be readable now.
  bool BeginSeek() {
    if (!BeginMove()) return false;
    CountMoves();
    blob_.EndScan();
    status_ = absl::OkStatus();
    if (!inner_.has_iterator()) {
      if (!point_.view) Open();
      if (status_.ok() && !inner_.has_iterator()) BuildInner();
    }
    return inner_.has_iterator();
  }

  // Moves to the next key by a step of run_, and begins a run if there is none.
  // False: nothing has changed, and the move must be done without a run.
  bool RunForward() {
    if (reverse_ || shown_ != Shown::kInner) return false;
    if (!run_.active()) {
      if (!run_.Promising()) return false;
      LentCursor lent = inner_.Lend(/*forward=*/true);
      if (bounds_.upper.has_value()) {
        lent.LimitTo(core_->order, *bounds_.upper, /*forward=*/true);
      }
      if (!run_.Begin(lent, point_.sequence, /*forward=*/true)) return false;
    }
    if (run_.Next(inner_.mutable_entry())) return true;
    run_.End();
    return false;
  }

  // The same for the key before.
  bool RunBackward() {
    if (!reverse_) return false;
    if (!run_.active() && !BeginRunBackward()) return false;
    if (run_.Prev(inner_.mutable_entry())) {
      shown_ = Shown::kInner;
      return true;
    }
    run_.End();
    return false;
  }

  // Requires: inner_ is before all entries of key_, or not valid.
  bool BeginRunBackward() {
    if (!inner_.Valid() || !run_.Promising()) return false;
    const std::string_view next = inner_.key().user_key;
    if (Compare(next, key_) >= 0) return false;  // Out of order.
    LentCursor lent = inner_.Lend(/*forward=*/false);
    if (bounds_.lower.has_value()) {
      if (Compare(next, *bounds_.lower) < 0) return false;
      lent.LimitTo(core_->order, *bounds_.lower, /*forward=*/false);
    }
    return run_.Begin(lent, point_.sequence, /*forward=*/false);
  }

  // Moves inner_ forward to the first visible entry of a key that is not
  // deleted. With skip_current, this key must come after key_.
  void FindNextVisible(bool skip_current) {
    run_.End();
    reverse_ = false;
    shown_ = Shown::kInner;
    sought_.reset();
    bool skip = skip_current;     // Skip the entries of key_?
    bool ordered = skip_current;  // Is an entry before key_ an error?
    int steps = 0;
    while (inner_.Valid()) {
      const InternalKeyView entry = inner_.key();
      if (bounds_.upper.has_value() &&
          Compare(entry.user_key, *bounds_.upper) >= 0)
        return;
      const int c = ordered ? Compare(entry.user_key, key_) : 1;
      if (c < 0) {
        FailOutOfOrder();
        return;
      }
      if (skip && c == 0) {
        if (!Skip()) return;
        if (++steps > kStepsBeforeSeek) {
          if (!SeekOn(kAfterAllVersions)) return;
          steps = 0;
        } else {
          inner_.Next();
        }
        continue;
      }
      if (!IsVisible(entry, point_.sequence)) {
        // The entry is newer than the read point. Go on to the visible versions
        // of this key.
        if (!Skip()) return;
        if (++steps > kStepsBeforeSeek) {
          key_.assign(entry.user_key);
          if (!SeekOn(SeekTrailer(point_.sequence))) return;
          steps = 0;
          skip = false;
          ordered = true;
        } else {
          inner_.Next();
        }
        continue;
      }
      if (ShowsValue(entry.kind())) {
        valid_ = true;
        return;
      }
      if (NeedsOlder(entry.kind())) {
        key_.assign(entry.user_key);
        valid_ = TakeMergedValue();
        return;
      }
      if (IsApart(entry.kind()) || Expires(entry.kind())) {
        valid_ = TakeSpecialPut(entry.kind());
        if (valid_ || !status_.ok()) return;
      }
      if (!SkipTombstone()) return;
      key_.assign(entry.user_key);  // Deleted: skip its older versions.
      skip = true;
      ordered = true;
      steps = 0;
      inner_.Next();
    }
    Check(inner_.status());
  }

  // Searches backwards for the next key to show. Requires: inner_ is at the
  // last entry of the first key to consider. With before_current, this key must
  // come before key_.
  void FindPrevVisible(bool before_current) {
    run_.End();
    reverse_ = true;
    shown_ = Shown::kCopy;
    sought_.reset();
    for (bool ordered = before_current; inner_.Valid(); ordered = true) {
      const std::string_view next = inner_.key().user_key;
      if (ordered && Compare(next, key_) >= 0) {
        FailOutOfOrder();
        return;
      }
      key_.assign(next);
      if (bounds_.lower.has_value() && Compare(key_, *bounds_.lower) < 0)
        return;
      const bool found = TakeNewestVisible();
      if (!status_.ok()) return;
      if (!inner_.status().ok()) break;
      if (found) {
        valid_ = shown_ != Shown::kBlob || allows_unprepared_ || LoadBlob();
        return;
      }
    }
    Check(inner_.status());
  }

  bool IsAtKey() const {
    return inner_.Valid() &&
           core_->order.IsSameKey(inner_.key().user_key, key_);
  }

  // Requires: IsAtKey(). Both directions show the bytes of the newest version.
  void TakeKeyBytes() {
    if (!core_->order.has_equal_bytes()) key_.assign(inner_.key().user_key);
  }

  // Moves backwards through the versions of key_, from the oldest to the
  // newest, and copies the value of the newest visible one. Leaves inner_
  // before the key. Returns false if that version is a tombstone or no version
  // is visible.
  bool TakeNewestVisible() {
    bool found = false;
    int steps = 0;
    while (IsAtKey()) {
      const InternalKeyView entry = inner_.key();
      const bool visible = IsVisible(entry, point_.sequence);
      if (!visible || ++steps > kStepsBeforeSeek) {
        if (!Skip()) return false;
        return LeaveKey(visible ? SeekNewestVisible() : found);
      }
      // This version replaces the one that was found before. That one counts as
      // skipped.
      if (found && !Skip()) return false;
      TakeKeyBytes();
      found = TakeValue(entry.kind());
      if (!found) {
        if (NeedsOlder(entry.kind())) return LeaveKey(SeekNewestVisible());
        if (!SkipTombstone()) return false;
      }
      // Not after the move, which always ends at the oldest version of a key.
      if (++slow_steps_ % kSlowStepsPerSample == 0) SampleSlowStep();
      inner_.Prev();
    }
    return found;
  }

  // Moves inner_ before all versions of key_. Returns `found`, or false after
  // an error.
  bool LeaveKey(bool found) {
    if (!status_.ok() || !inner_.status().ok()) return false;
    return SeekOn(kBeforeAllVersions) && found;
  }

  // Seeks past versions of key_ during a search. Each target of a search must
  // be further than the one before. If the keys of a table are out of order,
  // that may not be so, and the search might never end. Then this sets an error
  // and returns false.
  bool SeekOn(uint64_t trailer) {
    const InternalKeyView target{key_, trailer};
    if (sought_.has_value()) {
      const int c = core_->order.Compare(target, sought_->view());
      if (reverse_ ? c >= 0 : c <= 0) {
        FailOutOfOrder();
        return false;
      }
    }
    sought_.emplace(target);
    if (reverse_) {
      inner_.SeekForPrev(target);
    } else {
      inner_.Seek(target);
    }
    return true;
  }

  // If the keys of a table are out of order, a scan could show keys twice or
  // never end.
  void FailOutOfOrder() {
    Fail(absl::DataLossError("the keys of a table are out of order"));
  }

  bool SeekNewestVisible() {
    inner_.Seek({key_, SeekTrailer(point_.sequence)});
    if (!IsAtKey()) return false;
    TakeKeyBytes();
    const EntryKind kind = inner_.key().kind();
    return NeedsOlder(kind) ? TakeMergedValue() : TakeValue(kind);
  }

  // Sets value_ to the value of key_, whose newest visible version is a merge
  // operand. Requires: inner_ is at this operand. Moves it forward through the
  // older versions. After an error, sets the status and returns false.
  [[gnu::noinline]] bool TakeMergedValue() {
    shown_ = Shown::kCopy;
    return Check(FoldMergedEntry(
        {inner_, key_, *core_, *point_.view, table_options_, reverse_,
         shows_removed_},
        [this] { return LookAtClock() ? absl::OkStatus() : status_; },
        &value_));
  }

  // Copies the value or the reference of the current version, which has this
  // kind. Returns false if it is a tombstone or has expired.
  bool TakeValue(EntryKind kind) {
    if (!ShowsValue(kind) && !(Expires(kind) && IsUnexpired())) {
      return IsApart(kind) && TakeReference();
    }
    shown_ = Shown::kCopy;
    value_.assign(inner_.value());
    return true;
  }

  // Requires: inner_ is at a value in a blob file. Returns false if that has
  // expired, and after an error, which it sets.
  [[gnu::noinline]] bool TakeReference() {
    if (!blob_.MoveTo(inner_.value())) {
      return Check(MalformedBlobReferenceError());
    }
    if (blob_.expiry() != kNeverExpires &&
        point_.time.HasExpired(blob_.expiry(), inner_.key().sequence())) {
      return false;
    }
    shown_ = Shown::kBlob;
    if (!reverse_) key_.assign(inner_.key().user_key);
    return true;
  }

  // After an error, sets the status and returns false.
  [[gnu::noinline]] bool LoadBlob() {
    if (!core_->mark.open()) return Check(core_->EndError());
    const bool is_sample = blob_.IsSample() && core_->clock != nullptr;
    const absl::Duration start =
        is_sample ? core_->clock->Monotonic() : absl::ZeroDuration();
    absl::Status status =
        blob_.Load({*point_.view, table_options_, core_->metrics},
                   allows_unprepared_ ? nullptr : &inner_, !reverse_);
    if (is_sample) {
      ChargeBlobStep(*core_, point_.view->version(), key_, blob_.file(),
                     core_->clock->Monotonic() - start);
    }
    return Check(std::move(status));
  }

  [[gnu::noinline]] std::string_view OwnValue() {
    if (shown_ == Shown::kCopy) return value_;
    if (valid_ && !blob_.is_loaded()) {
      Guard([&] { LoadBlob(); });
      // So Next and Prev begin no run, and find the error.
      if (!valid_) reverse_ = false;
    }
    return blob_.value();
  }

  // Going forwards, shows a put that is in a blob file or has an expiry, if it
  // can.
  bool TakeSpecialPut(EntryKind kind) {
    if (Expires(kind)) return IsUnexpired();
    return TakeReference() && (allows_unprepared_ || LoadBlob());
  }

  // Requires: inner_ is at a put with expiry, and has moved since the last
  // call. If it has not expired, takes the time off inner_.value() and returns
  // true. After an error, sets the status and returns false.
  [[gnu::noinline]] bool IsUnexpired() {
    const ExpiryTime expiry = ExpiryOf(inner_.value());
    if (expiry == 0) return Check(MalformedExpiryError());
    if (point_.time.HasExpired(expiry, inner_.key().sequence())) return false;
    inner_.mutable_entry()->value = WithoutExpiry(inner_.value());
    return true;
  }

  void ReportUnreadError() {
    if (!error_read_) lissom::ReportUnreadError(core_.get(), status_);
  }

  const std::shared_ptr<IteratorCore> core_;
  std::function<absl::StatusOr<ReadPoint>()> refresh_;
  KeyBounds bounds_;
  TableReadOptions table_options_;
  const bool has_deadline_;
  const bool allows_unprepared_;
  const bool ignores_range_deletes_;
  const uint64_t max_skipped_;

  ReadPoint point_;
  std::vector<TablePin> pins_;  // Tables of level 0 that inner_ reads.
  EntryCursor inner_;           // Empty if it could not be created.
  const InternalIterator* merged_ = nullptr;  // Owned by inner_.
  size_t first_source_ = 0;     // Of the view's sources, the first in merged_.
  EntryRun run_{core_->order};  // In a block of inner_.
  bool shows_removed_ = false;  // The View has range deletes that it ignores.
  bool valid_ = false;
  bool reverse_ = false;
  Shown shown_ = Shown::kInner;
  std::string key_;  // With kInner: the key to skip.
  std::string value_;
  absl::Status status_;
  mutable bool error_read_ = true;
  uint64_t moves_ = 0;       // Not yet added to the metrics.
  uint64_t skipped_ = 0;     // Entries skipped in this move.
  uint64_t tombstones_ = 0;  // Tombstones skipped in all moves.
  uint64_t slow_steps_ = 0;  // Each seek sets it to an arbitrary number.
  uint64_t steps_ = 0;  // Moves and skipped entries, if there is a deadline.
  std::optional<InternalKey> sought_;  // Last target of SeekOn in this search.
  ShownBlob blob_;
};

}  // namespace

std::unique_ptr<Iterator> NewDbIterator(
    std::shared_ptr<IteratorCore> core,
    std::function<absl::StatusOr<ReadPoint>()> refresh,
    const ReadOptions& options) {
  return std::make_unique<DbIterator>(std::move(core), std::move(refresh),
                                      options);
}

}  // namespace lissom
