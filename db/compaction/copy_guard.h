// CopyGuard keeps a value from the user's filter while another table may have a
// copy of it. Up to release 0.7.0, an interrupted plan left such copies. The
// filter gets the value when the two are merged.
//
// - If the filter removed only the upper one, a scan would show the lower one.
// - The lower one may have a raised sequence. If the filter changed only that
//   one, a scan would show the change, and a Get would not.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_COMPACTION_COPY_GUARD_H_
#define LISSOM_DB_COMPACTION_COPY_GUARD_H_

#include <string>
#include <string_view>

#include "db/compaction/compaction.h"
#include "lissom/compaction_filter.h"
#include "table/internal_iterator.h"

namespace lissom {

class CopyGuard final : public CompactionFilter {
 public:
  // `entries` is the input of the plan. `filter` may be null. Then this object
  // must not be used.
  CopyGuard(const CompactionPlan& plan, const InternalIterator& entries,
            CompactionFilter* filter)
      : plan_(plan), entries_(entries), filter_(filter) {}

  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override;

 private:
  bool MayLieDeeper(const Version::Target& target,
                    SequenceNumber sequence) const;
  bool MayLieAbove(const Version::Target& target,
                   SequenceNumber sequence) const;

  const CompactionPlan& plan_;
  const InternalIterator& entries_;
  CompactionFilter* const filter_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COPY_GUARD_H_
