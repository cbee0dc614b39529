#include "db/control/memtable_budget.h"

#include <algorithm>

#include "db/jobs/db_state.h"
#include "db/open/resources.h"
#include "util/guarded.h"
#include "util/memory/chunk_pool.h"
#include "util/memory/mapping.h"
#include "util/threads/pool_executor.h"

namespace lissom {

size_t MemtableBudget::ActiveBytes() const {
  return deps_.families.default_keyspace().active_bytes() +
         deps_.writes.memtables().family_bytes();
}

bool MemtableBudget::ExceedsEqualShare() const {
  return deps_.memory.IsCrowded() &&
         ActiveBytes() + queue_.sealed_bytes() > deps_.memory.equal_share();
}

// If the active memtables of all families use more than their part of the
// share, the largest ones must be sealed.
void MemtableBudget::NoteGrowth() {
  // Of so many memtables only a small part is sealed at a time, and each byte
  // that they may keep makes their tables larger.
  constexpr size_t kManyMemtables = 16;
  const ActiveMemtables& active = deps_.writes.memtables();
  const bool are_many = active.families().size() >= kManyMemtables;
  const size_t share = CurrentMemtableShare(deps_.options);
  size_t part = are_many ? share / 4 * 3 : share / 2;
  if (deps_.families.others().empty()) part = kNoLimit;
  const size_t bytes =
      active.memtable()->memory_bytes() + active.family_bytes();
  bool is_crowded = deps_.memory.Grown(deps_.member, bytes) || bytes > part;
  MutexLock lock(deps_.mu);
  if (ExceedsEqualShare()) {
    // Writes wait only for a flush of their own database, so there must be one.
    deps_.writes.NeedRoom();
    is_crowded = is_crowded || queue_.sealed_bytes() == 0;
  }
  // An empty memtable uses memory, too. If there are so many of them that they
  // use most of it, sealing one frees little and makes a tiny table. So their
  // content must be as large as they were when they were empty.
  const size_t min_bytes = 2 * active.empty_family_bytes();
  if (is_crowded && bytes >= min_bytes) {
    seal_largest_ = true;
    deps_.writes.NeedRoom();
  }
  max_active_bytes_ = std::max(part, min_bytes);
  max_bytes_ = are_many ? max_active_bytes_ / 3 * 4 : kNoLimit;
  UpdatePressure();
  if (bytes >= kHugePageBytes / 4 * 3) PrepareHugePage();
}

// Otherwise a put would wait for the first access to the next huge page. The
// threads for jobs may all be busy, so this uses a thread for listeners.
void MemtableBudget::PrepareHugePage() {
  if (deps_.pool == nullptr) return;
  KeepMemory();
  if (!preparing_.expired() || !deps_.memory.chunks()->LacksHugePage()) return;
  Quietly([this] {
    const auto task =
        std::make_shared<std::shared_ptr<ChunkPool>>(deps_.memory.chunks());
    preparing_ = task;
    deps_.pool->for_listeners().Schedule(
        Executor::Priority::kHigh, [task] { (*task)->PrepareHugePage(); });
  });
}

MemtableBudget::Room MemtableBudget::RoomOf(const Keyspace& keyspace,
                                            size_t active_bytes) const {
  const auto room = [](size_t bytes, size_t of) {
    return Room{.bytes = of - std::min(bytes, of), .of = of};
  };
  const bool is_shared = FlushesHoldTheirPart(active_bytes);
  const bool is_stopped = queue_.is_full() && keyspace.active_is_full();
  if (!is_shared && keyspace.MaySeal() && !is_stopped) return {};
  const Room own = room(keyspace.active_bytes(), keyspace.write_buffer_size());
  const Room all = is_shared ? room(active_bytes, max_active_bytes_) : Room{};
  return all.pressure() > own.pressure() ? all : own;
}

void MemtableBudget::UpdatePressure() {
  double pressure = 0;
  if (!queue_.empty()) {
    const size_t active_bytes = CountActiveBytes();
    queue_.ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
      pressure = std::max(pressure, RoomOf(keyspace, active_bytes).pressure());
    });
  }
  deps_.state.throttle().Set(StallCause::kMemtables, pressure);
}

void MemtableBudget::NoteSealed() {
  constexpr size_t kMinBytesToKeep = size_t{512} << 10;
  UpdatePressure();
  ReportActiveBytes();
  if (queue_.sealed_bytes() >= kMinBytesToKeep) KeepMemory();
}

void MemtableBudget::KeepMemory() {
  if (!deps_.state.closing() && deps_.memory.BeginWatch(deps_.member))
    WatchKeptMemory();
}

size_t MemtableBudget::CountActiveBytes() const {
  size_t bytes = 0;
  queue_.ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
    bytes += keyspace.active_bytes();
  });
  return bytes;
}

void MemtableBudget::NoteShape() {
  const uint64_t flushes = queue_.flushes();
  if (std::exchange(flushes_seen_, flushes) == flushes) return;
  UpdatePressure();
  if (queue_.empty()) deps_.memory.FlushExcess();
}

// Without timers the memory stays until the database is closed.
void MemtableBudget::WatchKeptMemory() {
  constexpr absl::Duration kInterval = absl::Seconds(3);
  deps_.state.CallLater(kInterval, Executor::Priority::kHigh, [this] {
    bool is_flushing = false;
    {
      MutexLock lock(deps_.mu);
      is_flushing = !queue_.empty() && deps_.writes.latched().ok();
    }
    if (!deps_.memory.ReleaseIdle(deps_.member, is_flushing)) return;
    MutexLock lock(deps_.mu);
    WatchKeptMemory();
  });
}

bool MemtableBudget::MaySeal(const Keyspaces& sealing) {
  return !FlushesHoldTheirPart(ActiveBytes()) && !queue_.is_full() &&
         std::all_of(sealing.begin(), sealing.end(),
                     [](const Keyspace* keyspace)
                         LISSOM_DB_LOCKED { return keyspace->MaySeal(); });
}

Keyspaces MemtableBudget::RequestedKeyspaces() {
  MutexLock lock(deps_.mu);
  Keyspaces requested = deps_.flushes.queue().Requested();
  std::erase_if(requested, [this](Keyspace* keyspace) LISSOM_DB_LOCKED {
    return !MaySeal({keyspace});
  });
  return requested;
}

bool MemtableBudget::FlushesHoldTheirPart(size_t active_bytes) const {
  if (deps_.families.others().empty() || queue_.empty()) return false;
  const size_t sealed_bytes = queue_.sealed_bytes();
  return sealed_bytes > CurrentMemtableShare(deps_.options) / 2 ||
         sealed_bytes + active_bytes > max_bytes_;
}

bool MemtableBudget::FlushesHoldTooMuch(size_t large_bytes) {
  const size_t sealed_bytes = queue_.sealed_bytes();
  if (sealed_bytes == 0) return false;
  if (ExceedsEqualShare()) return true;
  const size_t others =
      sealed_bytes - deps_.families.default_keyspace().sealed_bytes();
  return large_bytes != 0 &&
         !deps_.families.default_keyspace().HasRoomFor(large_bytes + others);
}

}  // namespace lissom
