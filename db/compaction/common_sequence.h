// Chooses the common sequence (db/history/raised_sequences.h) of a compaction.
#ifndef LISSOM_DB_COMPACTION_COMMON_SEQUENCE_H_
#define LISSOM_DB_COMPACTION_COMMON_SEQUENCE_H_

#include "db/compaction/compaction.h"
#include "db/version/version.h"

namespace lissom {

// Returns the sequence up to which no table above the plan's output has changes
// in its range, except its own. It is at most that of the newest input, and
// does not consider snapshots. 0: the plan keeps all sequences. Requires:
// `current` is not older than the plan, and has all changes up to `flushed`.
// `retired` are tables that were above, and whose files still exist. A repair
// may take them in place of their successors, which have higher sequences.
SequenceNumber CommonSequenceOf(const CompactionPlan& plan,
                                const Version& current, SequenceNumber flushed,
                                Version::Level retired = {});

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COMMON_SEQUENCE_H_
