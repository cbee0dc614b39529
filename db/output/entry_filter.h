// EntryFilter decides for each entry of a sorted stream whether a read may
// still need it. It divides the stream into the versions of each user key, and
// asks db/history which of them to keep. It does not know the
// tables.
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_ENTRY_FILTER_H_
#define LISSOM_DB_OUTPUT_ENTRY_FILTER_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "db/history/retention.h"
#include "table/format/internal_key.h"
#include "table/range_delete/range_delete_stream.h"

namespace lissom {

class EntryFilter {
 public:
  using Verdict = Retention::Verdict;

  // May a table below the output level contain an entry of this user key?
  // Called with ascending keys.
  using MayLieDeeper = std::function<bool(std::string_view user_key)>;

  // `snapshots` are in ascending order, and the last one stands for now. If
  // `may_lie_deeper` is null, no tombstone is obsolete. `range_deletes` are
  // those of all inputs. Null: there are none. If that stream fails, the
  // verdicts are wrong: check its status at the end. The stream and the
  // comparator outlive the filter.
  EntryFilter(const KeyOrder& order, std::vector<SequenceNumber> snapshots,
              MayLieDeeper may_lie_deeper,
              RangeDeleteStream* range_deletes = nullptr);

  // Decides about the next entry of the stream. Requires: the entries come in
  // the order of internal keys.
  Verdict Judge(const InternalKeyView& key);

  // May a table below the output level contain the key of the last entry that
  // Judge got?
  bool KeyMayLieDeeper() const {
    return may_lie_deeper_ == nullptr || may_lie_deeper_(user_key_);
  }

  // Would a tombstone in place of the last entry, `key`, be obsolete?
  bool HidesNothing(const InternalKeyView& key) const {
    return retention_.IsSeenByAll(key) && !KeyMayLieDeeper();
  }

  // Was the last entry given to Judge the first one of its user key?
  bool at_new_key() const { return at_new_key_; }

 private:
  const KeyOrder order_;
  Retention retention_;
  const MayLieDeeper may_lie_deeper_;
  RangeDeleteStream* const range_deletes_;
  std::string user_key_;  // Of the last entry, if there was one (any_).
  bool any_ = false;
  bool at_new_key_ = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_ENTRY_FILTER_H_
