#include "db/write/active_memtables.h"

#include <algorithm>
#include <utility>

#include "db/batch/batch_format.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A batch may fill a memtable to one and a half times `write_buffer_size`. A
// larger batch gets a memtable of its own.
size_t MostFilled(size_t write_buffer_size) {
  return write_buffer_size > SIZE_MAX / 2
             ? SIZE_MAX
             : write_buffer_size + write_buffer_size / 2;
}

// Returns the next size to report of a memtable that has `bytes`: after an
// eighth more, but at least `least_step` and at most half of a huge page.
size_t GrowthAfter(size_t bytes, size_t least_step) {
  return bytes + std::clamp(bytes / 8, least_step, size_t{1} << 20);
}
constexpr size_t kMinStep = size_t{32} << 10;
// There may be many column families, each with a small memtable.
constexpr size_t kMinFamilyStep = size_t{4} << 10;

}  // namespace

ActiveMemtables::ActiveMemtables(WriteOwner& owner,
                                 std::atomic<bool>& need_room,
                                 Ref<Memtable> memtable,
                                 size_t write_buffer_size)
    : owner_(owner),
      need_room_(need_room),
      default_{.memtable = std::move(memtable),
               .write_buffer_size = write_buffer_size},
      most_filled_(MostFilled(write_buffer_size)) {}

[[gnu::cold]] void ActiveMemtables::Restart(Ref<Memtable> memtable) {
  SwitchTo(std::move(memtable));
  families_.clear();
  set_family_bytes(0);
  empty_family_bytes_ = next_family_growth_ = 0;
}

[[gnu::cold]] void ActiveMemtables::SwitchTo(Ref<Memtable> memtable) {
  if (memtable.get() == default_.memtable.get()) return;
  default_.memtable->CountMemory();
  default_.memtable = std::move(memtable);
  default_.has_unlogged = false;
  default_.next_growth = 0;
}

void ActiveMemtables::set_write_buffer_size(size_t bytes) {
  if (bytes == default_.write_buffer_size) return;
  default_.write_buffer_size = bytes;
  most_filled_ = MostFilled(bytes);
  default_.next_growth = 0;
}

void ActiveMemtables::ReportGrowth() {
  if (default_.memtable->memory_bytes() < default_.next_growth) return;
  const size_t bytes = default_.memtable->CountMemory();
  default_.next_growth =
      std::min(default_.write_buffer_size, GrowthAfter(bytes, kMinStep));
  owner_.OnGrowth();
}

absl::Status ActiveMemtables::Insert(const WriteRequest& request,
                                     SequenceNumber first) {
  const bool only_default = request.changes_only_default_family();
  if (only_default && !request.releases_batch && request.large_value.empty())
    return InsertBatch(request.batch, first, *default_.memtable);
  changed_families_.clear();
  const auto memtable_of = [&](uint32_t family) -> Memtable* {
    if (family == 0) {
      default_.has_unlogged = default_.has_unlogged || request.disable_wal;
      return default_.memtable.get();
    }
    FamilyMemtable* const to = MemtableOfFamily(family);
    if (to == nullptr) return nullptr;
    if (std::exchange(to->last_batch, first) != first) {
      changed_families_.push_back(family);
    }
    to->has_unlogged = to->has_unlogged || request.disable_wal;
    return to->memtable.get();
  };
  if (request.releases_batch) {
    request.has_released_batch = true;
    LISSOM_RETURN_IF_ERROR(
        InsertBatchAndRelease(request.batch, first, memtable_of));
  } else if (request.large_value.empty()) {
    LISSOM_RETURN_IF_ERROR(InsertBatch(request.batch, first, memtable_of));
  } else {
    InsertLargePut(request.batch, request.large_value, first, memtable_of);
  }
  if (!only_default) NoteFamilyGrowth();
  return absl::OkStatus();
}

// There may be thousands of families, so this looks only at those that the
// batch has changed.
void ActiveMemtables::NoteFamilyGrowth() {
  for (const uint32_t family : changed_families_) {
    FamilyMemtable& changed = *PlaceOf(family);
    const size_t before =
        std::exchange(changed.bytes, changed.memtable->memory_bytes());
    set_family_bytes(family_bytes() + changed.bytes - before);
    if (changed.bytes >= changed.next_growth) {
      changed.next_growth =
          GrowthAfter(changed.memtable->CountMemory(), kMinFamilyStep);
    }
    if (changed.is_full()) need_room_.store(true, std::memory_order_relaxed);
  }
  if (family_bytes() < next_family_growth_) return;
  next_family_growth_ =
      family_bytes() + std::max(family_bytes() / 32, kMinFamilyStep);
  owner_.OnGrowth();
}

// Returns where the memtable of the family is, or where it would be.
std::vector<FamilyMemtable>::iterator ActiveMemtables::PlaceOf(
    uint32_t family) {
  return std::lower_bound(families_.begin(), families_.end(), family,
                          [](const FamilyMemtable& active, uint32_t wanted) {
                            return active.family < wanted;
                          });
}

// Null: there is no such family.
FamilyMemtable* ActiveMemtables::MemtableOfFamily(uint32_t family) {
  const auto found = PlaceOf(family);
  if (found != families_.end() && found->family == family) {
    return &*found;
  }
  // Reads see the new memtable at once. So nothing may throw after that.
  const size_t count = families_.size() + 1;
  if (count > families_.capacity()) {
    families_.reserve(2 * count);
  }
  changed_families_.reserve(families_.capacity());
  FamilyMemtable begun = owner_.BeginMemtable(family);
  LISSOM_DCHECK(begun.memtable);
  if (!begun.memtable) return nullptr;
  begun.empty_bytes = begun.bytes = begun.memtable->memory_bytes();
  set_family_bytes(family_bytes() + begun.bytes);
  empty_family_bytes_ += begun.empty_bytes;
  return &*families_.insert(PlaceOf(family), std::move(begun));
}

void ActiveMemtables::Forget(uint32_t family) {
  const auto found = PlaceOf(family);
  if (found == families_.end() || found->family != family) return;
  found->memtable->CountMemory();
  set_family_bytes(family_bytes() - found->bytes);
  empty_family_bytes_ -= found->empty_bytes;
  next_family_growth_ = 0;
  families_.erase(found);
}

}  // namespace lissom
