// Estimates how much disk space range deletes keep in use: the bytes of the
// entries that they hide. The metadata of tables does not tell, because a range
// may hide any part of a table.
//
// The estimate comes from at most 256 keys, which are spread over the bytes of
// the tables that the range deletes touch. They are taken from the indexes. So
// it opens no more of these tables if there are more.
//
// Each byte counts only for the oldest range delete over it. So deleting a
// range again and again does not seem to free more and more. Tables under a
// cover do not count, because they need no compaction (dead_tables.h).
//
// The number of tombstones does not tell either if a few of the keys have most
// of the bytes. So up to 32 tombstones of a table are looked up in older
// tables, and the values that they hide in blob files count too.
//
// These functions read files, and ignore snapshots. What cannot be read does
// not count. They throw std::bad_alloc, and the exceptions of a comparator.
#ifndef LISSOM_DB_COMPACTION_HIDDEN_BYTES_H_
#define LISSOM_DB_COMPACTION_HIDDEN_BYTES_H_

#include <cstdint>
#include <functional>

#include "db/compaction/compaction.h"
#include "db/memtable/memtable.h"
#include "db/version/version.h"

namespace lissom {

// Tombstones are measured only if blob files have 25% of the family's bytes.
inline bool MeasuresTombstones(const Version& version) {
  return version.blobs().live_bytes() > version.TableBytes() / 3;
}

// Sets TableFile::hidden_bytes for the inputs of a plan that measures them.
// Once cancelled() is true, the remaining ones stay without it.
void MeasureInputs(const CompactionPlan& plan,
                   const std::function<bool()>& cancelled);

// Returns what the range deletes of a memtable hide, as a reader at `sequence`
// sees them: in `version`, whose tables must be older, and in the memtable
// itself. Once cancelled() is true, it returns what it has found so far.
uint64_t HiddenBytes(const Memtable& memtable, SequenceNumber sequence,
                     const Version& version,
                     const std::function<bool()>& cancelled);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_HIDDEN_BYTES_H_
