#include "db/control/memtable_budget.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "db/jobs/db_state.h"
#include "db/open/resources.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/memory/chunk_pool.h"
#include "util/memory/mapping.h"
#include "util/threads/pool_executor.h"

namespace lissom {

// --- What is sealed ---------------------------------------------------------

// If the active memtables of all families use more than their part of the
// share, the largest ones must be sealed.
void MemtableBudget::NoteGrowth() {
  // Of so many memtables only a small part is sealed at a time, and each byte
  // that they may keep makes their tables larger.
  constexpr size_t kManyMemtables = 16;
  const bool are_many = active_.all().size() > kManyMemtables;
  const size_t share = CurrentMemtableShare(deps_.options);
  size_t part = are_many ? share / 4 * 3 : share / 2;
  if (deps_.families.all().size() == 1) part = kNoLimit;
  MutexLock lock(deps_.mu);
  const size_t bytes = ActiveBytes();
  bool is_crowded = deps_.memory.Grown(*this, bytes) || bytes > part;
  if (ExceedsEqualShare()) {
    // Writes wait only for a flush of their own database, so there must be one.
    deps_.writes.NeedRoom();
    is_crowded = is_crowded || queue_.sealed_bytes() == 0;
  }
  // An empty memtable uses memory, too. If there are so many of them that they
  // use most of it, sealing one frees little and makes a tiny table. So their
  // content must be as large as they were when they were empty.
  const size_t min_bytes = 2 * active_.empty_bytes();
  if (is_crowded && bytes >= min_bytes) {
    seal_largest_ = true;
    deps_.writes.NeedRoom();
  }
  max_active_bytes_ = std::max(part, min_bytes);
  max_bytes_ = are_many ? max_active_bytes_ / 3 * 4 : kNoLimit;
  UpdatePressure();
  if (bytes >= kHugePageBytes / 4 * 3) PrepareHugePage();
}

Keyspaces MemtableBudget::TakeDue(const WriteRequest* request) {
  const bool is_large = request != nullptr && active_.IsLarge(*request);
  Keyspaces due;
  deps_.sealer.AddChanged(&due, [&](const FamilyMemtable& active) {
    return active.family == 0 && request != nullptr
               ? active_.IsFullFor(*request)
               : active.is_full();
  });
  MutexLock lock(deps_.mu);
  const auto is_stopped = [this](Keyspace* keyspace)
                              LISSOM_DB_LOCKED { return IsStopped(*keyspace); };
  // The writes to a stopped family wait outside the queue, and hold up no other
  // family. Only a large batch waits in the queue.
  if (!is_large && std::erase_if(due, is_stopped) != 0) NoteStopped();
  if (std::exchange(seal_largest_, false) && due.empty()) due = Largest();
  AddKeepersOfWals(&due);
  // A large batch would have to wait until the requested ones are flushed.
  return due.empty() && !is_large ? RequestedWithRoom() : due;
}

void MemtableBudget::NoteStopped() {
  deps_.state.throttle().Set(StallCause::kMemtables, 1);
  deps_.writes.NeedRoom();  // So the next leader looks at the family again.
}

Keyspaces MemtableBudget::TakeExcess() {
  active_.memtable()->CountMemory();
  NoteGrowth();
  const size_t own_limit =
      std::max(deps_.memory.equal_share(), CurrentMemtableShare(deps_.options));
  MutexLock lock(deps_.mu);
  if (!ExceedsEqualShare() && ActiveBytes() <= own_limit) return {};
  seal_largest_ = false;  // The next leader need not repeat this seal.
  return Largest();
}

// Returns as many of the largest active memtables as have 12.5% of the memory
// of all. A seal costs a WAL, several syncs and an edit, however small its
// memtables are, so many small ones share that cost. The others stay and grow.
Keyspaces MemtableBudget::Largest() const {
  std::vector<std::pair<size_t, uint32_t>> heap;  // The bytes and the family.
  size_t all_bytes = 0;
  queue_.ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
    if (keyspace.active_is_empty()) return;
    heap.emplace_back(keyspace.active_bytes(), keyspace.family());
    all_bytes += heap.back().first;
  });
  std::make_heap(heap.begin(), heap.end());
  Keyspaces largest;
  for (size_t bytes = 0; bytes < all_bytes / 8; heap.pop_back()) {
    std::pop_heap(heap.begin(), heap.end());
    bytes += heap.back().first;
    largest.push_back(deps_.families.KeyspaceOf(heap.back().second));
  }
  return largest;
}

// Without this, a family that is never full would keep the WALs forever.
void MemtableBudget::AddKeepersOfWals(Keyspaces* due) {
  // Sealing the first memtable ends a WAL, so the current WAL must be long
  // enough. Further memtables cost no further WAL.
  if (due->empty() && !deps_.writes.logs_are_full()) return;
  uint64_t oldest = UINT64_MAX;
  size_t cost_of_others = 0;  // Of flushing all that are not due, in bytes.
  constexpr size_t kCostOfSync = size_t{256} << 10;
  for (const FamilyMemtable& active : active_.changed()) {
    oldest = std::min(oldest, active.memtable->log_number());
    cost_of_others += kCostOfSync + active.memtable->memory_bytes();
  }
  // Those that need only the current WAL do not keep older ones.
  if (due->empty() ||
      (deps_.writes.logs_over_limit() && oldest != deps_.writes.log_number())) {
    deps_.sealer.AddChanged(due, [oldest](const FamilyMemtable& active) {
      return active.memtable->log_number() == oldest;
    });
  }
  // All others follow if they would keep WALs of many times their size. Those
  // WALs would also need a sync, and their share of the reserve.
  constexpr uint64_t kTimes = 32;
  for (const Keyspace* const keyspace : *due) {
    cost_of_others -= kCostOfSync + keyspace->active_bytes();
  }
  if (cost_of_others > deps_.writes.wal_bytes() / kTimes) return;
  // Leave out those for which a write would have to wait.
  deps_.sealer.AddChanged(
      due, [this](const FamilyMemtable& active) LISSOM_DB_LOCKED {
        return deps_.families.KeyspaceOf(active.family)->MaySeal();
      });
}

// --- Requests ---------------------------------------------------------------

void MemtableBudget::RequestSeal(uint32_t family, uint64_t memtable_id) {
  uint64_t& requested = requested_[family];
  if (requested >= memtable_id) return;  // Later memtables have larger ids.
  requested = memtable_id;
  try {
    deps_.state.Schedule(Executor::Priority::kHigh,
                         [this] { SealRequested(/*more=*/true); });
  } catch (...) {
    deps_.writes.NeedRoom();  // The next leader does it.
  }
}

void MemtableBudget::FlushSoon() {
  const auto seal_largest = [this] {
    {
      MutexLock lock(deps_.mu);
      // The end of a running flush asks again, if it is still needed.
      if (!queue_.empty()) return ReportActiveBytes();
      for (const Keyspace* const keyspace : Largest()) {
        requested_[keyspace->family()] = keyspace->active()->id();
      }
    }
    SealRequested(/*more=*/false);
  };
  Quietly(
      [&] { deps_.state.Schedule(Executor::Priority::kHigh, seal_largest); });
}

Keyspaces MemtableBudget::Requested() {
  Keyspaces requested;
  std::erase_if(requested_, [&](const auto& request) LISSOM_DB_LOCKED {
    Keyspace* const keyspace = deps_.families.KeyspaceOf(request.first);
    const bool is_active = keyspace != nullptr &&
                           !keyspace->active_is_empty() &&
                           keyspace->active()->id() == request.second;
    if (is_active) requested.push_back(keyspace);
    return !is_active;
  });
  return requested;
}

Keyspaces MemtableBudget::RequestedWithRoom() {
  Keyspaces requested = Requested();
  std::erase_if(requested, [this](Keyspace* keyspace) LISSOM_DB_LOCKED {
    return deps_.state.closing() || !MaySeal({keyspace});
  });
  return requested;
}

// This task never queues for leadership, because the leader may wait for a job
// that needs its thread. If there are writers in the queue, the next leader
// seals the memtables. If none comes, the next attempt does. Without timers
// they wait for the next write.
void MemtableBudget::SealRequested(bool more) {
  constexpr absl::Duration kDelay = absl::Milliseconds(100);
  deps_.writes.TryRunExclusive([&] {
    const Keyspaces requested = [this] {
      MutexLock lock(deps_.mu);
      return RequestedWithRoom();
    }();
    return requested.empty() ? absl::OkStatus()
                             : deps_.sealer.SealMemtables(requested, more);
  });
  MutexLock lock(deps_.mu);
  // In the error state, Resume flushes all memtables.
  if (deps_.state.closing() || !deps_.writes.latched().ok() ||
      Requested().empty()) {
    return;
  }
  deps_.writes.NeedRoom();
  ReportActiveBytes();  // So FlushSoon may be called again.
  if (has_timer_) return;
  has_timer_ =
      deps_.state.CallLater(kDelay, Executor::Priority::kHigh, [this, more] {
        {
          MutexLock lock(deps_.mu);
          has_timer_ = false;
        }
        SealRequested(more);
      });
}

// --- Whether there is room --------------------------------------------------

size_t MemtableBudget::ActiveBytes() const {
  return deps_.families.default_keyspace().active_bytes() +
         active_.other_bytes();
}

size_t MemtableBudget::CountActiveBytes() const {
  size_t bytes = 0;
  queue_.ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
    bytes += keyspace.active_bytes();
  });
  return bytes;
}

// Do the memtables of all databases exceed their common limit, while this
// database holds more than its equal share of it?
bool MemtableBudget::ExceedsEqualShare() const {
  return deps_.memory.IsCrowded() &&
         ActiveBytes() + queue_.sealed_bytes() > deps_.memory.equal_share();
}

// There are several column families, and the memtables that are being flushed
// use more than half of the share, or more than the active ones leave. No other
// may be sealed until a flush has ended.
bool MemtableBudget::FlushesHoldTheirPart(size_t active_bytes) const {
  if (deps_.families.all().size() == 1 || queue_.empty()) return false;
  const size_t sealed_bytes = queue_.sealed_bytes();
  return sealed_bytes > CurrentMemtableShare(deps_.options) / 2 ||
         sealed_bytes + active_bytes > max_bytes_;
}

bool MemtableBudget::MaySeal(const Keyspaces& sealing) const {
  return !FlushesHoldTheirPart(ActiveBytes()) && !queue_.is_full() &&
         std::all_of(sealing.begin(), sealing.end(),
                     [](const Keyspace* keyspace)
                         LISSOM_DB_LOCKED { return keyspace->MaySeal(); });
}

bool MemtableBudget::FlushesHoldTooMuch(size_t large_bytes) const {
  const size_t sealed_bytes = queue_.sealed_bytes();
  if (sealed_bytes == 0) return false;
  const ColumnFamilyOptions& options =
      deps_.families.default_keyspace().current_options();
  const size_t share = *options.write_buffer_size *
                       static_cast<size_t>(*options.max_write_buffer_number);
  return ExceedsEqualShare() || large_bytes > Excess(share, sealed_bytes);
}

MemtableBudget::Room MemtableBudget::RoomOf(const Keyspace& keyspace,
                                            size_t active_bytes) const {
  const auto room = [](size_t bytes, size_t of) {
    return Room{.bytes = Excess(of, bytes), .of = of};
  };
  const bool is_shared = FlushesHoldTheirPart(active_bytes);
  const bool is_stopped = queue_.is_full() && keyspace.active_is_full();
  if (!is_shared && keyspace.MaySeal() && !is_stopped) return {};
  const Room own = room(keyspace.active_bytes(), keyspace.write_buffer_size());
  const Room all = is_shared ? room(active_bytes, max_active_bytes_) : Room{};
  return all.pressure() > own.pressure() ? all : own;
}

// Tells the throttle the highest pressure of all column families.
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

void MemtableBudget::NoteShape() {
  // A put during a flush may have found no room for a requested seal. Without
  // timers only the next put can do it.
  if (FlushesHoldTooMuch(0) || !Requested().empty()) deps_.writes.NeedRoom();
  const uint64_t flushes = queue_.flushes();
  if (std::exchange(flushes_seen_, flushes) == flushes) return;
  UpdatePressure();
  if (queue_.empty()) deps_.memory.FlushExcess();
}

// --- Memory for the next memtables ------------------------------------------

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

void MemtableBudget::KeepMemory() {
  if (!deps_.state.closing() && deps_.memory.BeginWatch(*this))
    WatchKeptMemory();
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
    if (!deps_.memory.ReleaseIdle(*this, is_flushing)) return;
    MutexLock lock(deps_.mu);
    WatchKeptMemory();
  });
}

}  // namespace lissom
