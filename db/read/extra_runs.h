// Estimates the time that reads lose because a key range is spread over several
// sorted runs. The time is charged to the tables above the deepest run, and the
// compaction policy merges a table down when it has cost as much as that
// compaction would (TableFile::lost_time).
//
// Only a few reads are samples, and each of them stands for all reads since the
// previous sample. The estimate uses counts instead of a clock, so the same
// calls always cause the same compactions.
//
// Each function returns true if a compaction may have become due.
#ifndef LISSOM_DB_READ_EXTRA_RUNS_H_
#define LISSOM_DB_READ_EXTRA_RUNS_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "db/read/view.h"
#include "db/read/view_sources.h"

namespace lissom {

// A lookup is a sample after filters have ruled out this many tables, or after
// this many tables were searched without finding the key. Both take about the
// same time.
inline constexpr uint64_t kRuledOutPerSample = 4096;
inline constexpr uint64_t kInVainPerSample = 256;
// The lookup has passed `passed` tables that did not have the key.
bool ChargeLookup(const Version& version, std::string_view key,
                  uint32_t passed);

// The seek has ended at `key`, and has read `misses` blocks from files. That
// count may include the misses of other threads, which makes merges earlier.
inline constexpr uint64_t kSeeksPerSample = 256;
bool ChargeSeek(const Version& version, const KeyBounds& bounds,
                std::string_view key, uint64_t misses);

// A step is slow if it cannot stay within one block, usually because the next
// entry is in another run. This one has ended at `key` in the source with this
// index of SourcesOf(view, bounds).
inline constexpr uint64_t kSlowStepsPerSample = 1024;
bool ChargeSlowStep(const View& view, const KeyBounds& bounds, size_t source,
                    std::string_view key);

}  // namespace lissom

#endif  // LISSOM_DB_READ_EXTRA_RUNS_H_
