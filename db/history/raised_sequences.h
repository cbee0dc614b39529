// A job may give many entries one *common sequence*. A block whose trailers are
// all equal stores none, which saves about three bytes of each entry.
//
// Idea: if a key has not changed between its newest entry and a later sequence,
//   and no reader is older than that, then the entry may as well have been
//   written at that sequence. So sequences are only raised. The entry stays
//   newer than all that it hides, in tables and in logs, and a repair can still
//   order the versions of a key.
//
// Requires, of the common sequence: no snapshot is older, and all changes of
//   the job's keys up to it are in the job's inputs or below them.
#ifndef LISSOM_DB_HISTORY_RAISED_SEQUENCES_H_
#define LISSOM_DB_HISTORY_RAISED_SEQUENCES_H_

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "table/format/internal_key.h"

namespace lissom {

#ifdef LISSOM_CHECKS
// For random tests: two in three small jobs raise sequences, too.
inline std::atomic<bool> small_jobs_raise_sequences{false};
#endif

// A small job would save little, and exact sequences help with debugging.
inline constexpr uint64_t kMinRaisedEntries = 10'000;
inline bool IsWorthRaising(uint64_t entries) {
#ifdef LISSOM_CHECKS
  if (small_jobs_raise_sequences && entries % 3 != 0) return true;
#endif
  return entries >= kMinRaisedEntries;
}

// May a database with this last sequence have had such a job?
inline bool MayHaveRaised(SequenceNumber last) {
#ifdef LISSOM_CHECKS
  if (small_jobs_raise_sequences) return true;
#endif
  return last >= kMinRaisedEntries;
}

// Returns the trailer for the newest entry of a key. Only plain puts and
// tombstones change: operands are known by their sequences, and the clock of a
// value with expiry depends on its own.
inline uint64_t RaisedTrailer(const InternalKeyView& key,
                              SequenceNumber common) {
  const EntryKind kind = key.kind();
  return kind == EntryKind::kPut || kind == EntryKind::kDelete
             ? std::max(key.trailer, PackTrailer(common, kind))
             : key.trailer;
}

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_RAISED_SEQUENCES_H_
