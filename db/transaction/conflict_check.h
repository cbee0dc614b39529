// ConflictCheck is one search for writes after a sequence, over the keys of a
// transaction in any of its column families.
//
// It takes each View when it needs it. So it finds at least the writes that
// were visible when it was made.
// Errors: kAborted with the keys, for a conflict; kFailedPrecondition if a
//   family was dropped; and those of ChangeFinder.
// Threads: thread-compatible.
#ifndef LISSOM_DB_TRANSACTION_CONFLICT_CHECK_H_
#define LISSOM_DB_TRANSACTION_CONFLICT_CHECK_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "db/family/family.h"
#include "db/read/view.h"
#include "db/transaction/change_finder.h"
#include "db/transaction/key_list.h"
#include "db/transaction/scan_log.h"
#include "lissom/write_batch.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// The column families that a transaction has used.
struct UsedFamilies {
  Family* default_family = nullptr;
  std::map<uint32_t, std::shared_ptr<Family>> others = {};

  const Family& Of(uint32_t id) const {
    return id == 0 ? *default_family : *others.find(id)->second;
  }
};

// A range that a transaction has locked, and has then found without a conflict.
struct CheckedRange {
  uint32_t family = 0;
  std::string begin = {};
  std::string end = {};
};

class ConflictCheck {
 public:
  // The changes of `group`, which may be null, are conflicts too. The search
  // may ignore writes after `up_to`.
  ConflictCheck(const UsedFamilies& families, SequenceNumber after,
                SequenceNumber up_to = kMaxSequence,
                GroupChanges* group = nullptr)
      : families_(families), after_(after), up_to_(up_to), group_(group) {}

  // Writes up to `since` are no conflict either.
  absl::Status OfKey(uint32_t family, std::string_view key,
                     SequenceNumber since = 0);
  absl::Status OfRange(uint32_t family, const KeyInterval& keys,
                       SequenceNumber since = 0);
  // Leaves out the keys of `checked`, which may be null. After OK that has the
  // new range, united with the old one unless there is a gap between them. So
  // a range that grows with each step is not visited again and again.
  absl::Status OfLockedRange(uint32_t family, std::string_view begin,
                             std::string_view end,
                             std::unique_ptr<CheckedRange>& checked);
  absl::Status OfKeys(const KeyList& keys);
  // These two check the keys of overlapping ranges only once.
  absl::Status OfScans(const ScanLog& scans);
  // It may leave out keys that are in `checked`. `since` is empty, or has a
  // sequence for each change.
  absl::Status OfChanges(const WriteBatch& batch, const KeyList& checked,
                         std::span<const SequenceNumber> since);

 private:
  struct Range {
    uint32_t family = 0;
    KeyInterval keys = {};
    SequenceNumber since = 0;
  };

  absl::Status TakeView(uint32_t family);
  // Requires: TakeView was called for the family of the keys.
  bool IsInGroup(const KeyInterval& keys) const {
    return group_ != nullptr &&
           group_->MayChange(family_, view_->version().order(), keys);
  }
  absl::Status OfRanges(std::vector<Range>& ranges);

  const UsedFamilies& families_;
  const SequenceNumber after_;
  const SequenceNumber up_to_;
  GroupChanges* const group_;
  uint32_t family_ = 0;  // Of view_.
  Ref<const View> view_;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_CONFLICT_CHECK_H_
