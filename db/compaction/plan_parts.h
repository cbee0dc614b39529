// The parts of a compaction, and what each of them reads.
//
// CutPlan divides a compaction into parts that are merged at the same time.
// Each part is a range of keys, and all parts have about the same number of
// bytes. CutPlan does no I/O, and always divides the same plan in the same way.
// So the new tables are the same, whichever thread merges a part, and whenever
// it does.
#ifndef LISSOM_DB_COMPACTION_PLAN_PARTS_H_
#define LISSOM_DB_COMPACTION_PLAN_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "db/compaction/compaction.h"
#include "table/internal_iterator.h"
#include "table/range_delete/range_delete_stream.h"

namespace lissom {

// Returns the first user key of each part except the first part, ascending.
// There are at most `most_parts` parts, and each has about `least_bytes` or
// more. All but the last one have about `most_bytes` or less. A part begins
// where a table of the plan begins. So tables that overlap completely cannot be
// divided. A merge within level 0 is never divided, because it makes one table.
// Neither is a step with a fixed end, because a repair needs a table from its
// last part, which might have none.
std::vector<std::string> CutPlan(const CompactionPlan& plan, size_t most_parts,
                                 uint64_t least_bytes,
                                 uint64_t most_bytes = UINT64_MAX);

// Returns an iterator over all entries of the plan's tables, in order. Each
// sorted run is a source of its own.
std::unique_ptr<InternalIterator> NewInputIterator(const CompactionPlan& plan,
                                                   bool keeps_compressed);

// Returns the range deletes of the plan's tables; null if they have none. The
// stream holds one block of each sorted run, however many there are.
std::unique_ptr<RangeDeleteStream> NewInputRangeDeletes(
    const CompactionPlan& plan, RangeDeleteStream::Options options);

// May a table outside the plan have a copy of this entry? Up to release 0.7.0,
// an interrupted plan left such copies. The compaction filter gets the value
// only when the two are merged:
// - If it removed only the upper one, a scan would show the lower one.
// - The lower one may have a raised sequence number. If the filter changed only
//   that one, a scan would show the change, and a Get would not.
bool MayHaveCopy(const CompactionPlan& plan, const InternalKeyView& key);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_PLAN_PARTS_H_
