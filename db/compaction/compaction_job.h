// A compaction runs a plan. It merges the tables of the plan, drops entries
// that no reader can see any more, and writes the rest to tables of the output
// level. It returns a VersionEdit, which the caller applies.
//
// A large compaction may be divided into parts, which are ranges of keys. They
// are merged at the same time (plan_parts.h, part_runner.h), each into tables
// of its own. It may end early, as a step (steps.h).
//
// All or nothing: until the edit is applied, the tree is unchanged. If anything
// fails in any part (an I/O error, a damaged input, a wrong count of entries,
// a cancellation that ends no step), no new file is left, and the inputs are
// unchanged.
//
// Threads: any thread may run a compaction, because the tables of a plan are
// immutable. Plans may run at the same time if PlanMaker::IsFree allows it.
#ifndef LISSOM_DB_COMPACTION_COMPACTION_JOB_H_
#define LISSOM_DB_COMPACTION_COMPACTION_JOB_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "db/compaction/compaction.h"
#include "db/output/table_output.h"
#include "db/version/expired_times.h"
#include "db/version/version_edit.h"
#include "lissom/executor.h"
#include "lissom/options.h"

namespace lissom {

struct CompactionInput {
  const CompactionPlan& plan;
  const ColumnFamilyOptions& options;
  // The sequences of the snapshots, ascending. The last element is the sequence
  // of reads without a snapshot.
  std::vector<SequenceNumber> snapshots;
  std::function<bool()> cancelled;  // Called from time to time. May be null.

  // The compaction is divided into at most this many parts. None of them is
  // much smaller than the target size of a table. If there is an executor, its
  // free threads also merge parts. Then `cancelled` and everything in
  // OutputDeps must be thread-safe.
  int max_parts = 1;
  Executor* executor = nullptr;
  Logger* log = nullptr;  // May be null.

  // From ExpiringJob and SnapshotList::Newest. See ValueRules.
  ExpiryTime expired_by = 0;
  const ExpiredTimes* expired_earlier = nullptr;
  SequenceNumber newest_snapshot = 0;

  SequenceNumber common_sequence = 0;  // From CommonSequenceOf.

  // The step ends when its last part has written about so much, or at the
  // current key if `should_pause` returns true, which may be null. 0: it does
  // not end early, not even if it is cancelled.
  uint64_t step_bytes = 0;
  std::function<bool()> should_pause = nullptr;
};

struct CompactionResult {
  VersionEdit edit;     // Only tables, blob_deletions and blob_remains.
  OutputCounts counts;  // All 0 if the plan is only an edit.
  uint64_t read_bytes = 0;
  // The first elements of edit.added are new in their level. The others are
  // what is left of partial tables.
  size_t outputs = 0;
  // The first key that is not merged yet. nullopt: the plan is finished.
  std::optional<std::string> end = std::nullopt;
  bool has_erased = false;  // A snapshot of an input's Erasure had ended.
};

// Returns the common sequence (db/history/raised_sequences.h) of the plan: no
// table above its output has older changes in its range, except its own. It is
// at most that of the newest input, and does not consider snapshots. 0: the
// plan keeps all sequences. Requires: `current` is not older than the plan, and
// has all changes up to `flushed`. `retired` are tables that were above, and
// whose files still exist. A repair may take them in place of their successors,
// which have higher sequences.
SequenceNumber CommonSequenceOf(const CompactionPlan& plan,
                                const Version& current, SequenceNumber flushed,
                                Version::Level retired = {});

// Errors: kCancelled; kDataLoss, with the name of the damaged input; kInternal,
// if the plan, the order of entries or their count is wrong; and I/O errors. A
// plan that is only an edit does no I/O. Exceptions of the compaction filter
// are thrown, or returned as by Guarded.
absl::StatusOr<CompactionResult> RunCompaction(const OutputDeps& deps,
                                               const CompactionInput& input);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COMPACTION_JOB_H_
