#include "db/read/lost_time.h"

#include <algorithm>
#include <atomic>

#include "absl/container/inlined_vector.h"
#include "db/data_files/blob_depth.h"
#include "table/block/bloom_filter.h"
#include "util/hash.h"

namespace lissom {
namespace {

// What one extra run costs, in units of kTimeUnit.
constexpr uint64_t kFilterTime = 2;
constexpr uint64_t kSeekTime = 16;
constexpr uint64_t kBlockReadTime = 56;  // Of a block of the default size.
constexpr uint64_t kSlowStepTime = 4;
constexpr uint64_t kBlobStepTime = 40;  // More than a step in a table takes.
constexpr uint64_t kBlobStepsPerSample = 64;
// Skipping this many tombstones takes about as long as a flush, the compaction
// after it, and their syncs.
constexpr uint64_t kSkipsWorthAFlush = uint64_t{1} << 17;

using Runs = absl::InlinedVector<const TableFile*, 8>;

// Returns the first table of each run that has keys from `key` on within the
// bounds, newest first. The deepest run is left out, because it is not extra.
Runs ExtraRunsAt(const Version& version, const KeyBounds& bounds,
                 std::string_view key) {
  Runs runs;
  const auto add = [&](const TableFile& table) {
    if (!table.meta().EndsBefore(version.order(), key) &&
        bounds.MayHold(version.order(), table.meta())) {
      runs.push_back(&table);
    }
  };
  for (const auto& table : version.level(0)) add(*table);
  for (int n = 1; n < Version::kLevels; ++n) {
    const Version::Level& tables = version.level(n);
    const size_t index = tables.empty() ? 0 : version.FindTable(n, key);
    if (index < tables.size()) add(*tables[index]);
  }
  if (!runs.empty()) runs.pop_back();
  return runs;
}

// Returns the time of reading an average block of the table from its file. A
// block that is too large for a slab takes longer, because its memory is new.
uint64_t BlockReadTime(const TableFile& table) {
  const EpochGuard guard;
  const TableReader* const reader = table.Peek();
  if (reader == nullptr) return kBlockReadTime;
  const uint64_t bytes =
      table.meta().size /
      std::max<uint64_t>(reader->properties().data_blocks, 1);
  return std::max(kBlockReadTime,
                  bytes / (bytes > BlockMemory::kMaxBytes ? 32 : 80));
}

// Returns true if a compaction may have become due.
bool Charge(const Version& version, const TableFile& table, uint64_t time,
            bool is_skips = false) {
  if (!(is_skips ? table.AddSkippedTombstones(time) : table.AddLostTime(time)))
    return table.slows_reads() && table.view_ages().TakeRelease();
  for (const auto& level : version.summaries()) {
    if (std::ranges::binary_search(level->numbers, table.meta().number))
      level->slows_reads.store(true, std::memory_order_relaxed);
  }
  return true;
}

// Returns true if a flush of the memtable has become worth its cost.
bool ChargeMemtable(IteratorCore& core, uint64_t memtable_id) {
  const uint64_t newest =
      core.newest_memtable_id.load(std::memory_order_relaxed);
  if (memtable_id < newest) return false;  // The View is an old one.
  if (memtable_id > newest) {
    core.newest_memtable_id.store(memtable_id, std::memory_order_relaxed);
    core.skipped_in_newest.store(0, std::memory_order_relaxed);
  }
  const uint64_t before = core.skipped_in_newest.fetch_add(
      kTombstonesPerSample, std::memory_order_relaxed);
  return (before + kTombstonesPerSample) % kSkipsWorthAFlush == 0;
}

}  // namespace

void ChargeLookup(IteratorCore& core, const Version& version,
                  std::string_view key, uint32_t passed) {
  uint32_t left = passed;
  bool is_due = false;
  for (const TableFile* table : ExtraRunsAt(version, {}, key)) {
    const TableMetadata& meta = table->meta();
    if (version.order().CompareUser(meta.smallest.user_key, key) > 0) continue;
    uint64_t time = kRuledOutPerSample * kFilterTime;
    // Without a filter each lookup needs a block, which may not be cached.
    if (const EpochGuard guard; FilterId{meta.filter_id} == FilterId::kNone) {
      const TableReader* const reader = table->Peek();
      if (reader != nullptr && !reader->IsCachedAt(Hash64(key) % meta.size))
        time += kInVainPerSample * BlockReadTime(*table);
    }
    is_due |= Charge(version, *table, time / passed);
    if (--left == 0) break;
  }
  if (is_due) core.NoteSlowReads();
}

void ChargeSeek(IteratorCore& core, const Version& version,
                const KeyBounds& bounds, std::string_view key,
                uint64_t misses) {
  const uint64_t seeks =
      UINT64_MAX / core.max_seek_draw.load(std::memory_order_relaxed);
  const Runs runs = ExtraRunsAt(version, bounds, key);
  uint64_t max_read_time = kBlockReadTime;
  bool is_due = false;
  for (size_t i = 0; i < runs.size(); ++i) {
    const uint64_t read_time = BlockReadTime(*runs[i]);
    max_read_time = std::max(max_read_time, read_time);
    // A deeper run is larger and therefore less likely to be cached, so the
    // misses are assigned from the deepest run upwards. That run is not extra.
    // With a prefix, the filters usually rule the extra runs out.
    const uint64_t time =
        (bounds.prefix.empty() ? kSeekTime : 2 * kFilterTime) +
        (misses > runs.size() - i ? read_time : 0);
    is_due |= Charge(version, *runs[i], seeks * time);
  }
  const uint64_t next = std::clamp<uint64_t>(65536 / max_read_time, 1, 256);
  if (next != seeks)
    core.max_seek_draw.store(UINT64_MAX / next, std::memory_order_relaxed);
  if (is_due) core.NoteSlowReads();
}

void ChargeSlowStep(IteratorCore& core, const View& view,
                    const KeyBounds& bounds, size_t source,
                    std::string_view key) {
  const TableFile* const table = TableOfSource(view, bounds, source, key);
  if (std::ranges::count(ExtraRunsAt(view.version(), bounds, key), table) > 0 &&
      Charge(view.version(), *table, kSlowStepsPerSample * kSlowStepTime)) {
    core.NoteSlowReads();
  }
}

void ChargeTombstones(IteratorCore& core, const View& view,
                      const KeyBounds& bounds, size_t source,
                      const InternalKeyView& key, uint64_t skipped_in_move) {
  const TableFile* const table =
      TableOfSource(view, bounds, source, key.user_key);
  if (source == 0 && !view.memtables().empty()) {
    const uint64_t id = view.memtables().front()->id();
    if (ChargeMemtable(core, id)) core.NoteSlowReads(id);
  }
  // If a range delete removes the entry, a compaction of this table alone would
  // not help.
  if (table == nullptr || key.kind() == EntryKind::kRangeDelete) return;
  const bool is_queue = skipped_in_move >= 16;
  // Only a table that may soon be due needs the memory for samples.
  if (is_queue && core.reads_are_slow != nullptr &&
      table->skipped_tombstones() >=
          TimeOfMerging(table->meta().entries, 0) / 2) {
    table->skip_samples().Offer(key.user_key);
  }
  if (Charge(view.version(), *table, kTombstonesPerSample, is_queue))
    core.NoteSlowReads();
}

bool IsBlobStepSample(const BlobReference& reference) {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return (reference.offset + reference.file) * kGoldenRatio <
         UINT64_MAX / kBlobStepsPerSample;
}

void ChargeBlobStep(IteratorCore& core, const Version& version,
                    std::string_view key, uint64_t file,
                    absl::Duration read_time) {
  // A longer read has waited for the disk. The limit is for a thread that was
  // only interrupted.
  const auto waited = static_cast<uint64_t>(
      read_time < absl::Microseconds(20)
          ? 0
          : std::min(read_time, absl::Microseconds(200)) / kTimeUnit);
  // Returns true if the table has the reference.
  const auto charge = [&](const TableFile* table) {
    const BlobUse* const use =
        table == nullptr ? nullptr
                         : FindBlobUse(table->meta().blob_files, file);
    if (use != nullptr && IsScattered(table->meta(), *use) &&
        Charge(version, *table,
               kBlobStepsPerSample * (kBlobStepTime + waited))) {
      core.NoteSlowReads();
    }
    return use != nullptr;
  };
  const Version::Target target = version.TargetOf(key);
  for (size_t i = 0; i < version.level(0).size(); ++i) {
    if (version.Covers(0, i, target) && charge(version.level(0)[i].get()))
      return;
  }
  for (int n = 1; n < Version::kLevels; ++n) {
    if (charge(version.TableFor(n, target))) return;
  }
}

}  // namespace lissom
