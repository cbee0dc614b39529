// Estimates the time that reads lose, and charges it to the tables that cause
// it (TableFile::lost_time): to those whose tombstones iterators skip, and to
// the *extra runs*, which are the sorted runs above the deepest one.
//
// Only a few reads are samples, and each of them stands for all reads since the
// previous sample. The estimate uses counts instead of a clock, so the same
// calls always lose the same time. If a compaction or a flush may have become
// worth its cost, these functions call IteratorCore::reads_are_slow.
#ifndef LISSOM_DB_READ_LOST_TIME_H_
#define LISSOM_DB_READ_LOST_TIME_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "db/read/db_iterator.h"
#include "db/read/view.h"
#include "db/read/view_sources.h"
#include "table/format/internal_key.h"

namespace lissom {

// A lookup is a sample after filters have ruled out this many tables, or after
// this many tables were searched without finding the key. Both take about the
// same time.
inline constexpr uint64_t kRuledOutPerSample = 4096;
inline constexpr uint64_t kInVainPerSample = 256;
// The lookup has passed `passed` tables that did not have the key.
void ChargeLookup(IteratorCore& core, const Version& version,
                  std::string_view key, uint32_t passed);

// The seek has ended at `key`, and has read `misses` blocks from files. This
// also sets core.max_seek_draw: the larger the blocks, the more samples.
void ChargeSeek(IteratorCore& core, const Version& version,
                const KeyBounds& bounds, std::string_view key, uint64_t misses);

// A step is slow if it cannot stay within one block, usually because the next
// entry is in another run. This one has ended at `key` in the source with this
// index of SourcesOf(view, bounds).
inline constexpr uint64_t kSlowStepsPerSample = 1024;
void ChargeSlowStep(IteratorCore& core, const View& view,
                    const KeyBounds& bounds, size_t source,
                    std::string_view key);

// An iterator has skipped this many tombstones or expired values. All of them
// count for the table or memtable that has the last one, which is `key`. They
// count as those of a queue only if the current move has skipped many entries.
inline constexpr uint64_t kTombstonesPerSample = 64;
void ChargeTombstones(IteratorCore& core, const View& view,
                      const KeyBounds& bounds, size_t source,
                      const InternalKeyView& key, uint64_t skipped_in_move);

// A scan has read a small value from a blob file, which takes longer than a
// step in a table. The time counts for the table that has the reference, if a
// merge of its values would save it. The place of a value decides if it is a
// sample. Only this estimate uses a clock, because no count shows a wait for
// the disk.
bool IsBlobStepSample(const BlobReference& reference);
void ChargeBlobStep(IteratorCore& core, const Version& version,
                    std::string_view key, uint64_t file,
                    absl::Duration read_time);

}  // namespace lissom

#endif  // LISSOM_DB_READ_LOST_TIME_H_
