#include "db/control/memtable_budget.h"

#include <algorithm>
#include <memory>

#include "db/options/family_options.h"

namespace lissom {

bool MemtableBudget::MemtableHasGrown(size_t bytes) {
  if (deps_.memory.IsCrowded()) deps_.writes.NeedRoom();
  if (deps_.families.others().empty()) {
    return deps_.memory.Grown(deps_.member, bytes);
  }
  NoteFamilyGrowth();
  return false;
}

// If the active memtables of all families use more than half of their share,
// the largest one must be sealed. The other half is for those that are being
// flushed.
void MemtableBudget::NoteFamilyGrowth() {
  const size_t bytes =
      deps_.writes.memtable()->memory_bytes() + deps_.writes.family_bytes();
  const bool is_crowded = deps_.memory.Grown(deps_.member, bytes) ||
                          bytes > MemtableShare(deps_.options) / 2;
  // An empty memtable uses some KiB, too. If there are so many of them that
  // they use most of the memory, sealing one frees little and makes a tiny
  // table. So all of them together must have some content.
  const size_t empty_bytes = deps_.writes.empty_family_bytes();
  if (is_crowded && bytes - empty_bytes >= empty_bytes / 4) {
    seal_largest_ = true;
    deps_.writes.NeedRoom();
  }
  MutexLock lock(mu_);
  largest_active_bytes_ =
      std::max(MemtableShare(deps_.options) / 2, empty_bytes + empty_bytes / 4);
  UpdatePressure();
}

// As in WritePath::UpdateThrottle, the first half of the memory that is left
// does not slow writes down.
void MemtableBudget::UpdatePressure() {
  mu_.AssertHeld();
  const auto part = [](size_t bytes, size_t of) {
    return static_cast<double>(bytes) / static_cast<double>(of);
  };
  const bool is_crowded = FlushesHoldHalf();
  size_t active_bytes = 0;
  double fill = 0;
  deps_.families.ForEach([&](const std::shared_ptr<Family>& family) {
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
  deps_.writes.SetFamilyPressure(2 * fill - 1);
}

bool MemtableBudget::MaySeal(const Keyspaces& sealing) {
  return !FlushesHoldHalf() && std::all_of(sealing.begin(), sealing.end(),
                                           [](const Keyspace* keyspace) {
                                             return keyspace->MaySeal();
                                           });
}

bool MemtableBudget::FlushesHoldHalf() const {
  return !deps_.families.others().empty() &&
         deps_.families.SealedBytes() > MemtableShare(deps_.options) / 2;
}

bool MemtableBudget::FlushesHoldTooMuch(size_t large_bytes) {
  const size_t sealed_bytes = deps_.families.SealedBytes();
  if (sealed_bytes == 0) return false;
  if (deps_.memory.IsCrowded()) return true;
  const size_t others =
      sealed_bytes - deps_.families.default_keyspace().sealed_bytes();
  return large_bytes != 0 &&
         !deps_.families.default_keyspace().HasRoomFor(large_bytes + others);
}

}  // namespace lissom
