// Retention says which versions of a user key a flush or a compaction must
// keep, so that every reader sees the same as before (visibility.h).
//
// Idea: old versions are read only through snapshots. These divide the history
//   into stripes. Of the versions in a stripe, readers can see only the newest.
//   The others are shadowed.
//
//   snapshots   20            30            now
//   stripe       0 |           1 |           2 |
//   versions  7  15 |     21  28 |    33    35 |    kept: 15, 28, 35
//
//   If the newest version in stripe 0 is a tombstone, it hides only entries of
//   deeper levels. It is dropped if no table there can contain its key. This is
//   also true if only merge operands of stripe 0 are newer than it. A tombstone
//   in a younger stripe is kept: an older version, which a snapshot still
//   needs, may follow it.
//   All versions above the last snapshot ("now") are kept, because a later
//   reader may read at any of their sequences.
//
//   Merge operands: a reader that sees an operand also needs the versions
//   before it, down to the first one that is not an operand. No reader sees
//   only some of those in the same stripe. So they can be folded into one.
//
//   one stripe   +3   +2   put 5   put 4     newest first
//   verdicts   keep fold    fold  shadowed   leaves: put 10
// Threads: thread-compatible.
#ifndef LISSOM_DB_HISTORY_RETENTION_H_
#define LISSOM_DB_HISTORY_RETENTION_H_

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <utility>
#include <vector>

#include "db/history/visibility.h"
#include "table/format/internal_key.h"
#include "util/check.h"

namespace lissom {

class Retention {
 public:
  enum class Verdict {
    kKeep,
    kShadowed,  // A newer version or a range delete hides it from all readers.
    kObsolete,  // A tombstone that hides nothing any more.
    // The version judged before it is a merge operand, and no reader sees one
    // of them without needing the other. Fold it with that operand.
    kFold,
  };

  // `snapshots` are in ascending order, and the last one stands for now.
  explicit Retention(std::vector<SequenceNumber> snapshots)
      : snapshots_(std::move(snapshots)) {
    LISSOM_DCHECK(!snapshots_.empty());
    LISSOM_DCHECK(std::is_sorted(snapshots_.begin(), snapshots_.end()));
  }

  // Call this before the newest version of each key.
  void StartKey() { stripe_ = kNoStripe; }

  // Decides about the next version of the key. `may_lie_deeper` returns whether
  // a table below the output level may contain an entry of the key. It is
  // called only if the verdict depends on it. Requires: the newest version
  // comes first.
  template <std::predicate MayLieDeeper>
  Verdict Judge(const InternalKeyView& version, MayLieDeeper may_lie_deeper) {
    const size_t stripe = StripeOf(version);
    const bool is_past = stripe < snapshots_.size();
    const bool is_read_with_newer = stripe == stripe_ && is_past;
    if (is_read_with_newer && !needs_older_) return Verdict::kShadowed;
    stripe_ = stripe;
    needs_older_ = NeedsOlder(version.kind());
    // Do not use ShowsValue here: an entry of an unknown kind must be kept, so
    // that the table builder finds it and refuses it.
    const bool hides_only_deeper =
        version.kind() == EntryKind::kDelete && stripe == 0 && is_past;
    if (hides_only_deeper && !may_lie_deeper()) return Verdict::kObsolete;
    return is_read_with_newer ? Verdict::kFold : Verdict::kKeep;
  }

  // Do all readers see the version? Then a tombstone in its place is needed
  // only for entries of deeper levels.
  bool IsSeenByAll(const InternalKeyView& version) const {
    return IsVisible(version, snapshots_[0]);
  }

  // Returns the sequence of the oldest reader that sees the version. If a range
  // delete that this reader sees removes the version, no reader needs it: all
  // younger readers see that range delete, too.
  SequenceNumber OldestReaderOf(const InternalKeyView& version) const {
    const size_t stripe = StripeOf(version);
    return stripe < snapshots_.size() ? snapshots_[stripe] : version.sequence();
  }

 private:
  static constexpr size_t kNoStripe = ~size_t{0};

  // Returns the number of snapshots that do not see the version. These are the
  // snapshots before it.
  size_t StripeOf(const InternalKeyView& version) const {
    if (snapshots_.size() == 1) {  // Only "now", the usual case.
      return IsVisible(version, snapshots_[0]) ? 0 : 1;
    }
    const auto first_that_sees_it = std::partition_point(
        snapshots_.begin(), snapshots_.end(),
        [&](SequenceNumber snapshot) { return !IsVisible(version, snapshot); });
    return static_cast<size_t>(first_that_sees_it - snapshots_.begin());
  }

  const std::vector<SequenceNumber> snapshots_;
  // The stripe of the last version of this key, or kNoStripe before the first.
  size_t stripe_ = kNoStripe;
  // Is that version a merge operand?
  bool needs_older_ = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_RETENTION_H_
