// VersionIterator shows a column family with timestamps as RocksDB does. It has
// two modes:
//
// - Usually it shows the newest version of each key that is not newer than the
//   timestamp of the read, and skips the key if that version is a deletion.
// - With `iter_start_ts` it shows all versions in the window, deletions too.
//   key() is then an internal key of RocksDB: the key, the timestamp, the
//   VersionKind, and seven zeros in place of the sequence number.
//
// In both modes, bounds and the targets of seeks are keys without timestamps.
// As in RocksDB, each move uses the timestamps that the program's read options
// have at that moment, but the mode never changes.
// Moves may throw, as those of iterator_layers.h do.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_ITERATOR_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_ITERATOR_H_

#include <memory>
#include <string>
#include <string_view>

#include "lissom/options.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/history.h"
#include "util/binding_iterator.h"

namespace lissom::rocksdb_c {

// The timestamps that an iterator sees. Both ends are inclusive.
struct TimeWindow {
  std::shared_ptr<const Bounds> given;  // The other fields are copies from it.
  std::string newest;
  std::string oldest = {};  // Empty: it shows only one version of each key.
};

// Copies the timestamps of `options`, and rejects them if they do not suit an
// iterator over `history`.
TimeWindow WindowOf(const rocksdb_readoptions_t& options,
                    const History& history);

class VersionIterator final : public BindingIterator {
 public:
  // `history` must outlive the iterator.
  VersionIterator(const History& history, ReadOptions options,
                  TimeWindow window);
  ~VersionIterator() override;

  void SeekToFirst() override;
  void SeekToLast() override;
  void Seek(std::string_view target) override;
  void SeekForPrev(std::string_view target) override;
  void Next() override;
  void Prev() override;
  bool Valid() const override { return is_valid_; }
  std::string_view key() const override;
  std::string_view value() override { return value_; }
  absl::Status PrepareValue() override { return absl::OkStatus(); }
  absl::Status status() const override { return below_->status(); }
  absl::Status Refresh() override;
  void SetBounds(const ReadOptions& options) override;

  // Returns the timestamp of the current version. Requires: Valid().
  std::string_view timestamp() const;
  const TimeWindow& window() const { return window_; }  // Of the last move.

 private:
  bool shows_all() const { return !window_.oldest.empty(); }
  std::string_view bare_key() const { return {key_.data(), key_size_}; }
  void Step(bool forward) { forward ? below_->Next() : below_->Prev(); }

  // Copies the timestamps that the program has changed, and returns whether the
  // newest one is among them.
  bool FollowWindow();
  // Moves `below_` to the nearest version in the window, unless it is at one.
  // Returns false if there is none, or after an error.
  bool EnterWindow(bool forward);
  // Makes the entry of `below_` the current version. Returns false after an
  // error.
  bool Take();
  // Returns whether `below_` is at a version of the current key that is not
  // newer than the window.
  bool IsAtVisibleVersion() const;
  bool IsCurrentKey(const StampedKey& version) const;
  // Moves `below_` forward, past all versions of the current key.
  void SkipOlderVersions();
  // Moves `below_` backward from the oldest version of a key, and takes the
  // newest one in the window. Returns false after an error.
  bool TakeNewestVersion();
  // Both find the next entry to show, beginning with the entry of `below_`.
  void SettleForward();
  void SettleBackward();

  const History& history_;
  const VersionOrder& order_;
  TimeWindow window_;
  std::unique_ptr<Iterator> below_;  // Over the stored entries.
  bool is_valid_ = false;
  // `below_` is not at the current version, but at the entry before it.
  bool is_ahead_ = false;

  // The current version.
  std::string key_;  // An internal key of RocksDB.
  size_t key_size_ = 0;
  VersionKind kind_ = VersionKind::kValue;
  std::string_view value_;  // In `below_`, or with is_ahead_ in `kept_value_`.
  std::string kept_value_;
};

// Returns the parts of a version's value. Throws Corruption if it is malformed.
MarkedValue MarkedValueOf(std::string_view stored);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_ITERATOR_H_
