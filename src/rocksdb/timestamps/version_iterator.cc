#include "src/rocksdb/timestamps/version_iterator.h"

#include <optional>
#include <utility>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/version_reads.h"

namespace lissom::rocksdb_c {
namespace {

// After this many steps within one key, a seek skips the rest of its versions.
constexpr int kStepsBeforeSeek = 16;

// In an internal key of RocksDB, the sequence number follows the type.
constexpr size_t kSequenceBytes = 7;

// Moves each bound before all versions of its key.
ReadOptions WithStoredBounds(ReadOptions options, const VersionOrder& order) {
  for (auto* const bound :
       {&options.iterate_lower_bound, &options.iterate_upper_bound}) {
    if (bound->has_value()) *bound = order.Before(**bound);
  }
  return options;
}

}  // namespace

TimeWindow WindowOf(const rocksdb_readoptions_t& options,
                    const History& history) {
  TimeWindow window = {options.bounds,
                       std::string(ReadTimestampOf(options, history))};
  if (options.tailing != 0) RefuseWithTimestamps("a tailing iterator");
  if (options.start_timestamp().data() == nullptr) return window;
  CheckTimestampSize(options.start_timestamp(), window.newest.size());
  window.oldest = options.start_timestamp();
  return window;
}

MarkedValue MarkedValueOf(std::string_view stored) {
  const std::optional<MarkedValue> marked = ParseStoredValue(stored);
  if (!marked.has_value()) {
    throw Error("Corruption: a version is neither a value nor a deletion");
  }
  return *marked;
}

VersionIterator::VersionIterator(const History& history, ReadOptions options,
                                 TimeWindow window)
    : history_(history), order_(history.order()), window_(std::move(window)) {
  FollowWindow();
  options = WithStoredBounds(std::move(options), order_);
  options.allow_unprepared_value = true;  // Skipped versions need no blobs.
  below_ = history.NewIteratorAt(options, window_.newest);
  Check(below_->status());
}

VersionIterator::~VersionIterator() {
  below_->status().IgnoreError();  // lissom takes an unread one for a mistake.
}

bool VersionIterator::FollowWindow() {
  const auto differs = [](const std::string& copy, std::string_view given) {
    return !copy.empty() && given.data() != nullptr && copy != given;
  };
  const Bounds& given = *window_.given;
  if (differs(window_.oldest, given.start_timestamp)) {
    CheckTimestampSize(given.start_timestamp, order_.timestamp_bytes());
    window_.oldest = given.start_timestamp;
  }
  if (!differs(window_.newest, given.timestamp)) return false;
  history_.CheckNotBelowCutoff(given.timestamp);
  window_.newest = given.timestamp;
  return true;
}

void VersionIterator::SeekToFirst() {
  FollowWindow();
  below_->SeekToFirst();
  SettleForward();
}

void VersionIterator::SeekToLast() {
  FollowWindow();
  below_->SeekToLast();
  SettleBackward();
}

void VersionIterator::Seek(std::string_view target) {
  FollowWindow();
  below_->Seek(StoredKey({target, window_.newest}));
  SettleForward();
}

void VersionIterator::SeekForPrev(std::string_view target) {
  FollowWindow();
  below_->SeekForPrev(order_.After(target));
  SettleBackward();
}

void VersionIterator::Next() {
  FollowWindow();
  if (shows_all()) {
    below_->Next();
  } else if (is_ahead_) {
    below_->Seek(order_.After(bare_key()));
  } else {
    SkipOlderVersions();
  }
  SettleForward();
}

// Unless all versions are shown, those of the current key that come before the
// current one are too new, so they are skipped like any others. With a new
// timestamp, they may no longer be too new.
void VersionIterator::Prev() {
  if (FollowWindow() && !shows_all()) {
    below_->SeekForPrev(order_.Before(bare_key()));
  } else if (!is_ahead_) {
    below_->Prev();
  }
  SettleBackward();
}

std::string_view VersionIterator::key() const {
  return shows_all() ? std::string_view(key_) : bare_key();
}

std::string_view VersionIterator::timestamp() const {
  return std::string_view(key_).substr(key_size_, order_.timestamp_bytes());
}

absl::Status VersionIterator::Refresh() {
  return absl::UnimplementedError("a refresh makes a new iterator");
}

void VersionIterator::SetBounds(const ReadOptions& options) {
  is_valid_ = false;
  Of(*below_).SetBounds(WithStoredBounds(options, order_));
}

bool VersionIterator::EnterWindow(bool forward) {
  std::string skipped_key;
  for (int steps = 0; below_->Valid();) {
    const std::optional<StampedKey> version = order_.Parse(below_->key());
    if (!version.has_value()) {
      Step(forward);
      continue;
    }
    const auto [key, timestamp] = *version;
    const bool is_too_new =
        order_.CompareTimestamps(timestamp, window_.newest) > 0;
    const bool is_too_old =
        shows_all() && order_.CompareTimestamps(timestamp, window_.oldest) < 0;
    if (!is_too_new && !is_too_old) return true;
    if (key != skipped_key) {
      skipped_key = key;
      steps = 0;
    }
    if (++steps < kStepsBeforeSeek) {
      Step(forward);
    } else if (forward) {
      below_->Seek(is_too_new ? StoredKey({key, window_.newest})
                              : order_.After(key));
    } else {
      below_->SeekForPrev(is_too_new ? order_.Before(key)
                                     : StoredKey({key, window_.oldest}));
    }
  }
  return false;
}

bool VersionIterator::Take() {
  if (!below_->Valid() || !below_->PrepareValue().ok()) return false;
  const MarkedValue marked = MarkedValueOf(below_->value());
  kind_ = marked.kind;
  value_ = marked.value;
  key_ = below_->key();
  key_size_ = key_.size() - order_.VersionBytes();
  key_.back() = static_cast<char>(kind_);
  if (shows_all()) key_.append(kSequenceBytes, '\0');
  return true;
}

bool VersionIterator::IsCurrentKey(const StampedKey& version) const {
  return order_.IsSameKey(version, {bare_key(), timestamp()});
}

bool VersionIterator::IsAtVisibleVersion() const {
  if (!below_->Valid()) return false;
  const std::optional<StampedKey> version = order_.Parse(below_->key());
  return version.has_value() && IsCurrentKey(*version) &&
         order_.CompareTimestamps(version->timestamp, window_.newest) <= 0;
}

void VersionIterator::SkipOlderVersions() {
  for (int steps = 0; steps < kStepsBeforeSeek; ++steps) {
    below_->Next();
    if (!below_->Valid()) return;
    const std::optional<StampedKey> version = order_.Parse(below_->key());
    if (!version.has_value() || !IsCurrentKey(*version)) return;
  }
  below_->Seek(order_.After(bare_key()));
}

// Only the entry before a version shows that it is the newest one. The value is
// copied, because turning the engine's iterator around costs a seek.
bool VersionIterator::TakeNewestVersion() {
  int steps = 0;
  do {
    if (++steps == kStepsBeforeSeek) {
      below_->Seek(StoredKey({bare_key(), window_.newest}));
    }
    if (!Take()) return false;
    value_ = kept_value_.assign(value_);
    below_->Prev();
  } while (IsAtVisibleVersion());
  return below_->status().ok();
}

void VersionIterator::SettleForward() {
  is_valid_ = false;
  is_ahead_ = false;
  while (EnterWindow(/*forward=*/true) && Take()) {
    is_valid_ = shows_all() || kind_ == VersionKind::kValue;
    if (is_valid_) return;
    SkipOlderVersions();
  }
}

void VersionIterator::SettleBackward() {
  is_valid_ = false;
  is_ahead_ = !shows_all();
  while (!is_valid_ && EnterWindow(/*forward=*/false) &&
         (shows_all() ? Take() : TakeNewestVersion())) {
    is_valid_ = shows_all() || kind_ == VersionKind::kValue;
  }
}

}  // namespace lissom::rocksdb_c
