#include "db/data_files/open_tables.h"

#include <algorithm>
#include <array>

#include "util/check.h"
#include "util/os/file_limit.h"

namespace lissom {
namespace {

// The sum, or the maximum if it overflows: a limit may be the maximum.
uint64_t Sum(uint64_t a, uint64_t b) {
  const uint64_t sum = a + b;
  return sum < a ? std::numeric_limits<uint64_t>::max() : sum;
}

}  // namespace

// The part of the limit that other databases do not use, but at least an equal
// part. So an idle database keeps its tables open.
uint64_t OpenTables::ByteShare() const {
  const size_t sharers = cache_ == nullptr ? 1 : cache_->sharers();
  if (sharers <= 1) return limits_.bytes;
  const uint64_t own = bytes() + metadata_bytes();
  const uint64_t all = cache_->reserved();
  const uint64_t others = all - std::min(own, all);
  return std::max(limits_.bytes / sharers,
                  limits_.bytes - std::min(others, limits_.bytes));
}

uint64_t OpenTables::ByteLimit() const {
  const uint64_t share = ByteShare();
  const uint64_t least = share / 4;
  return share - std::min(metadata_bytes(), share - least);
}

bool OpenTables::Over(uint64_t tables, uint64_t bytes) const {
  return count() > Sum(limits_.tables, tables) ||
         this->bytes() > Sum(ByteLimit(), bytes);
}

TableSlot OpenTables::MakeRoom(uint64_t bytes) {
  figures_->opens.fetch_add(1, std::memory_order_relaxed);
  // Count the table before the limits are checked. So if two threads open
  // tables at once, at least one of them sees both.
  TableSlot slot(figures_, bytes);
  CloseDownToLimits();
  return slot;
}

bool OpenTables::LacksDescriptors(uint64_t more) const {
  const uint64_t tables = count() + more;
  return tables > limits_.tables && tables > ProcessFileLimit() / 2;
}

void OpenTables::CloseDownToLimits() {
  if (!Over(0, 0)) return;
  retired_.Reclaim();
  // Closed tables stay open until the guards that may use them have ended. If
  // many tables wait for guards, do not close more: that would free nothing
  // sooner, and the tables would have to be opened again.
  const size_t most_waiting =
      static_cast<size_t>(std::clamp<uint64_t>(limits_.tables / 8, 8, 1024));
  while (Over(0, 0) && retired_.size() < most_waiting) {
    std::array<Ref<const OpenTable>, kBatch> closed;
    size_t count = 0;
    {
      MutexLock lock(mu_);
      uint64_t bytes = 0;
      uint64_t descriptors = 0;
      while (count < kBatch && Over(descriptors, bytes)) {
        closed[count] = TakeVictim(/*any=*/Over(UINT64_MAX, bytes));
        if (!closed[count]) break;
        if (closed[count]->has_descriptor()) ++descriptors;
        bytes += closed[count]->bytes();
        ++count;
      }
    }
    if (count == 0) return;  // All remaining tables are pinned.
    for (size_t i = 0; i < count; ++i) retired_.Add(std::move(closed[i]));
    retired_.Reclaim();
  }
}

bool OpenTables::CloseSome() {
  retired_.Reclaim();
  size_t wanted = 0;
  size_t taken = 0;
  do {
    std::array<Ref<const OpenTable>, kBatch> closed;
    size_t count = 0;
    {
      MutexLock lock(mu_);
      if (wanted == 0) {
        wanted = (std::min<size_t>(shown_, this->count()) + 3) / 4;
      }
      for (; count < kBatch && taken + count < wanted; ++count) {
        closed[count] = TakeVictim(/*any=*/false);
        if (!closed[count]) break;
      }
    }
    if (count == 0) break;
    for (size_t i = 0; i < count; ++i) retired_.Add(std::move(closed[i]));
    taken += count;
  } while (taken < wanted);
  retired_.Reclaim();
  return taken != 0;
}

void OpenTables::Show(TablePlace& place, const Ref<const OpenTable>& table) {
  CloseDownToLimits();  // `table` may use more than expected.
  MutexLock lock(mu_);
  LISSOM_DCHECK(!place.owner);
  if (Over(0, 0)) return;
  place.owner = table;
  // The first use does not set the bit. So the tables of a scan are closed
  // first.
  place.used.store(false, std::memory_order_relaxed);
  if (hand_ == nullptr) {
    place.next = place.before = hand_ = &place;
  } else {
    place.next = hand_;
    place.before = hand_->before;
    place.before->next = place.next->before = &place;
  }
  ++shown_;
  place.reader.store(table->reader(), std::memory_order_release);
  place.table.store(table.get(), std::memory_order_release);
}

void OpenTables::Forget(TablePlace& place) {
  Ref<const OpenTable> closed;  // Destroyed without the lock.
  MutexLock lock(mu_);
  if (place.owner) closed = Unlink(place);
}

void OpenTables::CloseIfWithoutDescriptor(TablePlace& place) {
  Ref<const OpenTable> closed;
  {
    MutexLock lock(mu_);
    if (!place.owner || place.owner->has_descriptor()) return;
    closed = Unlink(place);
  }
  retired_.Add(std::move(closed));
  retired_.Reclaim();
}

Ref<const OpenTable> OpenTables::TakeVictim(bool any) {
  // Go round twice, because the first round may only clear the bits.
  for (size_t left = 2 * shown_; left > 0; --left) {
    TablePlace& place = *hand_;
    hand_ = place.next;
    if (!any && !place.owner->has_descriptor()) continue;
    if (place.used.load(std::memory_order_relaxed)) {
      place.used.store(false, std::memory_order_relaxed);
    } else if (!place.owner->IsPinned()) {
      return Unlink(place);
    }
  }
  return nullptr;
}

Ref<const OpenTable> OpenTables::Unlink(TablePlace& place) {
  // Release: RetireList requires it for objects that readers could find.
  place.reader.store(nullptr, std::memory_order_release);
  place.table.store(nullptr, std::memory_order_release);
  if (hand_ == &place) hand_ = place.next;
  if (hand_ == &place) hand_ = nullptr;
  place.before->next = place.next;
  place.next->before = place.before;
  place.next = place.before = nullptr;
  --shown_;
  return std::exchange(place.owner, nullptr);
}

}  // namespace lissom
