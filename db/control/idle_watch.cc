#include "db/control/idle_watch.h"

#include <memory>
#include <utility>

namespace lissom {

void IdleWatch::Watch() {
  constexpr absl::Duration kInterval = absl::Seconds(5);
  constexpr uint64_t kMinBytes = uint64_t{16} << 20;
  if (has_timer_ || deps_.space.UsedBytes() < kMinBytes) return;
  has_timer_ = deps_.state.CallLater(kInterval, Executor::Priority::kHigh,
                                     [this] { Look(); });
}

void IdleWatch::Look() {
  constexpr uint64_t kLooksUntilIdle = 12;
  bool flushes = false;
  deps_.space.MeasureFree();
  {
    MutexLock lock(deps_.mu);
    has_timer_ = false;
    if (deps_.state.closing()) return;
    Watch();
    const SequenceNumber now =
        deps_.writes.visible().load(std::memory_order_relaxed);
    idle_looks_ = std::exchange(sequence_, now) == now ? idle_looks_ + 1 : 0;
    if (idle_looks_ == 0) return;
    const CompactionSpace space = deps_.compactions.SpaceForCompactions();
    const bool is_full = space.shortage >= kHighShortage;
    const bool is_short =
        is_full || space.max_budget < deps_.space.table_bytes() / 4;
    const bool is_time = idle_looks_ % kLooksUntilIdle == 0;
    if (is_short ? is_time || idle_looks_ == 1
                 : is_time && deps_.options.compact_when_idle) {
      deps_.compactions.NoteIdle(now);
      // A flush that finds the disk full would stop all writes.
      flushes = space.max_budget > 0 && (is_full || FlushMayFreeMuch());
    }
  }
  deps_.space.TrimReserve();
  if (!flushes) return;
  deps_.writes.TryRunExclusive(
      [this] { return deps_.sealer.SealToFreeSpace({}); });
}

// A flush frees the logs and their reserve, and each entry may hide one in a
// table.
bool IdleWatch::FlushMayFreeMuch() {
  constexpr uint64_t kPartOfTables = 32;
  uint64_t bytes = deps_.writes.wal_bytes();
  deps_.families.ForEach([&bytes](const auto& family) LISSOM_DB_LOCKED {
    const Keyspace& keyspace = family->keyspace();
    if (keyspace.active_is_empty()) return;
    const std::shared_ptr<const Version> version = keyspace.version();
    uint64_t entries = 1;
    for (int n = 0; n < Version::kLevels; ++n) {
      entries += version->summary(n).entries;
    }
    bytes += (version->TableBytes() + version->blobs().live_bytes()) / entries *
             keyspace.active()->entries();
    // A few deletes may hide most of the bytes in blob files.
    if (keyspace.active()->deletes() > 0)
      bytes += version->blobs().live_bytes();
  });
  return bytes > deps_.space.table_bytes() / kPartOfTables;
}

}  // namespace lissom
