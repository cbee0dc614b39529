// Counts the tombstones and expired values that iterators skip, for the table
// or memtable that has them. When a flush or a compaction may be worth its
// cost, it calls IteratorCore::reads_are_slow.
#ifndef LISSOM_DB_READ_SKIPPED_TOMBSTONES_H_
#define LISSOM_DB_READ_SKIPPED_TOMBSTONES_H_

#include <cstddef>
#include <cstdint>

#include "db/read/db_iterator.h"
#include "db/read/view.h"
#include "db/read/view_sources.h"
#include "table/format/internal_key.h"

namespace lissom {

// An iterator first counts skipped tombstones by itself, and reports this many
// at a time. The last of them serves as a sample: all of them are counted for
// the table or memtable that contains it.
inline constexpr uint64_t kTombstonesPerSample = 64;

// Adds kTombstonesPerSample to the count of the table or memtable that contains
// `sample`. `source` is its index in SourcesOf(view, bounds).
void CountSkippedTombstones(IteratorCore& core, const View& view,
                            const KeyBounds& bounds, size_t source,
                            const InternalKeyView& sample);

}  // namespace lissom

#endif  // LISSOM_DB_READ_SKIPPED_TOMBSTONES_H_
