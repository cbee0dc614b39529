#include "db/read/skipped_tombstones.h"

#include <atomic>

namespace lissom {
namespace {

// Skipping this many tombstones takes about as long as a flush, the compaction
// after it, and their syncs.
constexpr uint64_t kSkipsWorthAFlush = uint64_t{1} << 17;

// Returns true if enough tombstones were counted to make a flush of the
// memtable worth its cost.
bool CountInNewestMemtable(IteratorCore& core, uint64_t memtable_id) {
  const uint64_t newest =
      core.newest_memtable_id.load(std::memory_order_relaxed);
  if (memtable_id < newest) return false;  // The View is an old one.
  if (memtable_id > newest) {
    core.newest_memtable_id.store(memtable_id, std::memory_order_relaxed);
    core.skipped_in_newest.store(0, std::memory_order_relaxed);
  }
  const uint64_t before = core.skipped_in_newest.fetch_add(
      kTombstonesPerSample, std::memory_order_relaxed);
  return before / kSkipsWorthAFlush !=
         (before + kTombstonesPerSample) / kSkipsWorthAFlush;
}

}  // namespace

void CountSkippedTombstones(IteratorCore& core, const View& view,
                            const KeyBounds& bounds, size_t source,
                            const InternalKeyView& sample) {
  const TableFile* const table =
      TableOfSource(view, bounds, source, sample.user_key);
  uint64_t memtable_id = 0;
  bool enough = false;
  if (table != nullptr) {
    // If a range delete removes the entry, a compaction of this table alone
    // would not help.
    if (sample.kind() == EntryKind::kRangeDelete) return;
    // Only a table that may soon be due needs the memory for samples.
    if (core.reads_are_slow != nullptr &&
        table->skipped_tombstones() >=
            SkipsWorthWriting(table->meta().entries) / 2) {
      table->skip_samples().Offer(sample.user_key);
    }
    enough = table->AddSkippedTombstones(kTombstonesPerSample);
  } else if (source == 0 && !view.memtables().empty()) {
    memtable_id = view.memtables().front()->id();
    enough = CountInNewestMemtable(core, memtable_id);
  }
  if (enough) core.NoteSlowReads(memtable_id);
}

}  // namespace lissom
