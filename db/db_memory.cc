// How much the memtables of an open database may contain, together with those
// of other databases that share its memory budget.
#include <algorithm>
#include <utility>

#include "db/db_impl.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

// What the memtables of all column families may contain together.
size_t DbImpl::MemtableShare() const {
  return *parts_.options.write_buffer_size *
         static_cast<size_t>(*parts_.options.max_write_buffer_number);
}

// Called by the leader. True: the memtable of the default column family must be
// sealed, though it is not full.
bool DbImpl::MemtableHasGrown(size_t bytes) {
  if (memtable_memory_.IsCrowded()) writes_->NeedRoom();
  if (families_.others().empty()) {
    return memtable_memory_.Grown(*this, bytes);
  }
  NoteFamilyGrowth();
  return false;
}

// If the active memtables of all families use more than half of their share,
// the largest one must be sealed. The other half is for those that are being
// flushed.
void DbImpl::NoteFamilyGrowth() {
  const size_t bytes =
      writes_->memtable()->memory_bytes() + writes_->family_bytes();
  const bool is_crowded =
      memtable_memory_.Grown(*this, bytes) || bytes > MemtableShare() / 2;
  // An empty memtable uses some KiB, too. If there are so many of them that
  // they use most of the memory, sealing one frees little and makes a tiny
  // table. So all of them together must have some content.
  const size_t empty_bytes = writes_->empty_family_bytes();
  if (is_crowded && bytes - empty_bytes >= empty_bytes / 4) {
    seal_largest_ = true;
    writes_->NeedRoom();
  }
  MutexLock lock(mu_);
  largest_active_bytes_ =
      std::max(MemtableShare() / 2, empty_bytes + empty_bytes / 4);
  UpdateMemtablePressure();
}

// As in WritePath::UpdateThrottle, the first half of the memory that is left
// does not slow writes down.
void DbImpl::UpdateMemtablePressure() {
  const auto part = [](size_t bytes, size_t of) {
    return static_cast<double>(bytes) / static_cast<double>(of);
  };
  const bool is_crowded = FlushesHoldHalf();
  size_t active_bytes = 0;
  double fill = 0;
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    const Keyspace& keyspace = family->keyspace();
    active_bytes += keyspace.active_bytes();
    if (is_crowded || (family->id != 0 && !keyspace.MaySeal())) {
      fill = std::max(fill, part(keyspace.active_bytes(),
                                 *keyspace.options().write_buffer_size));
    }
  });
  if (is_crowded) {
    fill = std::max(fill, part(active_bytes, largest_active_bytes_));
  }
  writes_->SetFamilyPressure(2 * fill - 1);
}

bool DbImpl::FlushesHoldHalf() const {
  return !families_.others().empty() &&
         families_.SealedBytes() > MemtableShare() / 2;
}

// Do the memtables that are being flushed need so much memory that writes must
// wait? Every flush ends at some time, and the wait with it.
bool DbImpl::FlushesHoldTooMuch(size_t large_bytes) {
  const size_t sealed_bytes = families_.SealedBytes();
  if (sealed_bytes == 0) return false;
  if (memtable_memory_.IsCrowded()) return true;
  const size_t others =
      sealed_bytes - families_.default_keyspace().sealed_bytes();
  return large_bytes != 0 &&
         !families_.default_keyspace().HasRoomFor(large_bytes + others);
}

void DbImpl::FlushSoon() {
  Quietly([this] {
    state_.Schedule(Executor::Priority::kHigh, [this] { FlushIfIdle(); });
  });
}

void DbImpl::FlushIfIdle() {
  size_t bytes = 0;
  bool is_flushing = false;
  {
    MutexLock lock(mu_);
    if (state_.closing()) return;
    families_.ForEach([&](const std::shared_ptr<Family>& family) {
      const Keyspace& keyspace = family->keyspace();
      bytes += keyspace.active_bytes();
      is_flushing = is_flushing || !keyspace.sealed().empty();
    });
  }
  const auto seal = [this]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    const Keyspaces largest = sealer_.LargestKeyspace();
    return largest.empty() ? absl::OkStatus()
                           : sealer_.SealMemtables(largest, /*more=*/false);
  };
  if (is_flushing || !writes_->TryRunExclusive(seal)) {
    memtable_memory_.StillHolds(*this, bytes);
  }
}

}  // namespace lissom
