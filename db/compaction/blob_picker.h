// Picks compactions that free the dead bytes of blob files
// (db/data_files/blob_set.h). The functions here do no I/O.
//
// A file is freed by *emptying* it: each table that refers to it is rewritten,
// and the live values move to the blob file of the new table. This is due when
// a column family has more dead bytes than a third of its tables and live
// values. A small family may have as many dead bytes as live ones, up to 1.5
// times max_bytes_for_level_base, because a few compactions of level 0 find
// that many. The deadest files are emptied, several at a time, because the same
// tables usually refer to all of them. The shorter the disk space is, the fewer
// dead bytes are needed.
//
// No state is kept between the plans: a file from which values have moved is
// deader than before, so it is chosen again. Repeated plans come to an end,
// because each one moves a value into a file without dead bytes, or takes a
// table out of level 0.
#ifndef LISSOM_DB_COMPACTION_BLOB_PICKER_H_
#define LISSOM_DB_COMPACTION_BLOB_PICKER_H_

#include <cstdint>
#include <vector>

#include "db/compaction/rules.h"

namespace lissom {

// Returns a plan that is free and fits, if one is due. Files in quarantine are
// left alone. Cost: constant if none is due; otherwise it looks at all blob
// files and their uses.
MaybePlan CollectBlobGarbage(const PlanSearch& search);

// Have the dead bytes grown so far that their plans should come before those
// that are due by size? Otherwise steady writes would leave them no turn.
bool IsBlobGarbageUrgent(const PlanSearch& search);

// Lets a plan that fits move values so that its tables refer to at most
// kMaxBlobFilesOfTable files, and adds these to its budget. It does so only if
// its tables have that many, and the disk has ample space: a longer list costs
// only memory.
void LimitBlobFiles(CompactionPlan& plan, const CompactionSpace& space);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_BLOB_PICKER_H_
