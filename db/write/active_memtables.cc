#include "db/write/active_memtables.h"

#include <algorithm>
#include <utility>

#include "db/batch/batch_format.h"
#include "util/check.h"
#include "util/excess.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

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
      all_{{.memtable = memtable, .write_buffer_size = write_buffer_size}},
      default_(std::move(memtable)),
      max_overfill_(write_buffer_size / 2) {}

[[gnu::cold]] void ActiveMemtables::Restart(Ref<Memtable> memtable) {
  while (all_.size() > 1) Forget(all_.back().family);
  SwitchTo(std::move(memtable));
}

[[gnu::cold]] void ActiveMemtables::SwitchTo(Ref<Memtable> memtable) {
  if (memtable.get() == default_.get()) return;
  default_->CountMemory();
  all_.front().memtable = memtable;
  all_.front().has_unlogged = false;
  default_ = std::move(memtable);
  next_growth_ = 0;
}

void ActiveMemtables::set_write_buffer_size(size_t bytes) {
  if (std::exchange(all_.front().write_buffer_size, bytes) == bytes) return;
  max_overfill_ = bytes / 2;
  next_growth_ = 0;
}

void ActiveMemtables::ReportGrowth() {
  if (default_->memory_bytes() < next_growth_) return;
  next_growth_ = std::min(all_.front().write_buffer_size,
                          GrowthAfter(default_->CountMemory(), kMinStep));
  owner_.OnGrowth();
}

bool ActiveMemtables::IsFullFor(const WriteRequest& request) const {
  const size_t room =
      Excess(all_.front().write_buffer_size, default_->memory_bytes());
  return room == 0 ||
         (Excess(request.memtable_bytes(), max_overfill_) > room &&
          request.changes_only_default_family() && !default_->empty());
}

bool ActiveMemtables::IsLarge(const WriteRequest& request) const {
  return Excess(request.memtable_bytes(), max_overfill_) >
         all_.front().write_buffer_size;
}

absl::Status ActiveMemtables::Insert(const WriteRequest& request,
                                     SequenceNumber first) {
  const bool only_default = request.changes_only_default_family();
  if (only_default && !request.releases_batch && request.large_value.empty())
    return InsertBatch(request.batch, first, *default_);
  changed_families_.clear();
  const auto memtable_of = [&](uint32_t family) -> Memtable* {
    FamilyMemtable* const to = MemtableOfFamily(family);
    if (to == nullptr) return nullptr;
    if (family != 0 && std::exchange(to->last_batch, first) != first) {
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
  if (!only_default) CountChanged();
  return absl::OkStatus();
}

// There may be thousands of families, so this looks only at those that the
// batch has changed.
void ActiveMemtables::CountChanged() {
  for (const uint32_t family : changed_families_) {
    FamilyMemtable& changed = *PlaceOf(family);
    const size_t before =
        std::exchange(changed.bytes, changed.memtable->memory_bytes());
    set_other_bytes(other_bytes() + changed.bytes - before);
    if (changed.bytes >= changed.next_growth) {
      changed.next_growth =
          GrowthAfter(changed.memtable->CountMemory(), kMinFamilyStep);
    }
    if (changed.is_full()) need_room_.store(true, std::memory_order_relaxed);
  }
  if (other_bytes() < next_report_) return;
  next_report_ = other_bytes() + std::max(other_bytes() / 32, kMinFamilyStep);
  owner_.OnGrowth();
}

// Returns where the memtable of the family is, or where it would be.
std::vector<FamilyMemtable>::iterator ActiveMemtables::PlaceOf(
    uint32_t family) {
  return std::ranges::lower_bound(all_, family, {}, &FamilyMemtable::family);
}

// Null: there is no such family.
FamilyMemtable* ActiveMemtables::MemtableOfFamily(uint32_t family) {
  const auto found = PlaceOf(family);
  if (found != all_.end() && found->family == family) return &*found;
  // Reads see the new memtable at once. So nothing may throw after that.
  if (all_.size() == all_.capacity()) all_.reserve(2 * all_.size());
  changed_families_.reserve(all_.capacity());
  FamilyMemtable begun = owner_.BeginMemtable(family);
  LISSOM_DCHECK(begun.memtable);
  if (!begun.memtable) return nullptr;
  begun.empty_bytes = begun.bytes = begun.memtable->memory_bytes();
  set_other_bytes(other_bytes() + begun.bytes);
  empty_bytes_ += begun.empty_bytes;
  return &*all_.insert(PlaceOf(family), std::move(begun));
}

void ActiveMemtables::Forget(uint32_t family) {
  const auto found = PlaceOf(family);
  if (family == 0 || found == all_.end() || found->family != family) return;
  found->memtable->CountMemory();
  set_other_bytes(other_bytes() - found->bytes);
  empty_bytes_ -= found->empty_bytes;
  next_report_ = 0;
  all_.erase(found);
}

}  // namespace lissom
