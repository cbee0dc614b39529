#include "db/data_files/open_tables.h"

#include <algorithm>
#include <array>
#include <vector>

#include "util/check.h"
#include "util/guarded.h"
#include "util/os/file_limit.h"

namespace lissom {
namespace {

// The sum, or the maximum if it overflows: a limit may be the maximum.
uint64_t Sum(uint64_t a, uint64_t b) {
  const uint64_t sum = a + b;
  return sum < a ? std::numeric_limits<uint64_t>::max() : sum;
}

uint64_t TableBytesFor(const BlockCache& cache) {
  return TableBytesWithin(cache.capacity() + cache.max_index_bytes());
}

}  // namespace

uint64_t TableBytesWithin(uint64_t cache_bytes) {
  // A few tables must be open, however small the cache is.
  constexpr uint64_t kMinBytes = uint64_t{256} << 10;
  return std::max(cache_bytes / 2, kMinBytes);
}

void TableSlot::SetHasDescriptor(bool has) {
  if (has_descriptor_.exchange(has, std::memory_order_relaxed) == has) return;
  const int64_t change = has ? 1 : -1;
  figures_->count += static_cast<uint64_t>(change);
  figures_->bytes_with_descriptor += static_cast<uint64_t>(change) * bytes_;
  DescriptorAllowance::Count(kind_, change);
}

OpenTables::OpenTables(const OpenTableLimits& limits,
                       std::shared_ptr<BlockCache> cache)
    : limits_(limits), cache_(std::move(cache)) {
  if (cache_ != nullptr) cache_->AddSharer();
  // A table that is not open may be removed, so this limit must not shrink.
  if (limits_.follows_cache && limits_.others_remove_files) {
    byte_floor_ = MaxBytes();
  }
  if (limits_.other_files == 0) return;
  DescriptorAllowance::Count(DescriptorKind::kFixed, limits_.other_files);
  // If this fails, the next table that is opened makes room for them.
  Quietly([this] { DescriptorAllowance::Enlist(*this, limits_.kind); });
}

OpenTables::~OpenTables() {
  DescriptorAllowance::Remove(*this);
  NoteOtherFilesClosed();
  if (cache_ != nullptr) cache_->RemoveSharer();
}

void OpenTables::NoteOtherFilesClosed() {
  DescriptorAllowance::Count(DescriptorKind::kFixed, -other_files_.exchange(0));
}

uint64_t OpenTables::MaxBytes() const {
  if (!limits_.follows_cache) return limits_.bytes;
  return std::max<uint64_t>(TableBytesFor(*cache_), byte_floor_);
}

bool OpenTables::HasRoomForDictionaries() const {
  constexpr uint64_t kMaxFamilyBytes =
      kMaxValueDictionaries * (sizeof(ValueDictionary) + kMaxFrameBytes);
  const size_t sharers = cache_ == nullptr ? 1 : cache_->sharers();
  return dictionary_bytes() + kMaxFamilyBytes <= MaxBytes() / sharers / 2;
}

void OpenTables::NoteOtherCache(const BlockCache& cache) {
  byte_floor_ = std::max<uint64_t>(TableBytesFor(cache), byte_floor_);
}

void OpenTables::EraseBlocks() {
  if (mark_.inherited()) return;
  std::vector<Ref<const OpenTable>> tables;
  {
    MutexLock lock(mu_);
    for (TablePlace* at = hand_; tables.size() < shown_; at = at->next) {
      tables.push_back(at->owner);
    }
  }
  for (const auto& table : tables) {
    if (table->reader() != nullptr) table->reader()->EraseBlocks();
  }
}

// The part of the limit that other databases do not use, but at least an equal
// part. So an idle database keeps its tables open.
uint64_t OpenTables::ByteShare() const {
  const uint64_t limit = MaxBytes();
  const size_t sharers = cache_ == nullptr ? 1 : cache_->sharers();
  if (sharers <= 1) return limit;
  const uint64_t own = bytes() + metadata_bytes();
  const uint64_t all = cache_->reserved();
  const uint64_t others = all - std::min(own, all);
  return std::max(limit / sharers, limit - std::min(others, limit));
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

std::unique_ptr<TableSlot> OpenTables::MakeRoom(uint64_t bytes) {
  figures_->opens.fetch_add(1, std::memory_order_relaxed);
  // Count the table before the limits are checked. So if two threads open
  // tables at once, at least one of them sees both.
  auto slot = std::make_unique<TableSlot>(figures_, limits_.kind, bytes);
  CloseDownToLimits();
  DescriptorAllowance::Enlist(*this, limits_.kind);
  return slot;
}

bool OpenTables::SparesDescriptors(bool was_open) const {
  if (!limits_.spares_descriptors) return false;
  // A table without a descriptor is lost if another process removes its file.
  if (!limits_.others_remove_files && DescriptorAllowance::IsShort())
    return true;
  if (was_open && count() >= limits_.tables) return true;
  return limits_.kind == DescriptorKind::kShared &&
         DescriptorAllowance::Room() < (was_open ? 1 : 0);
}

bool OpenTables::GrantDescriptor(TableSlot& slot) {
  // One stays free for the reads of other tables without a descriptor.
  if (!limits_.spares_descriptors || count() + 1 >= limits_.tables)
    return false;
  slot.SetHasDescriptor(true);
  bool fits = false;
  Quietly([&] {
    DescriptorAllowance::Enlist(*this, limits_.kind);
    // The table that was closed for this one may wait for the calling read.
    fits = !DescriptorAllowance::IsShort() &&
           (limits_.kind == DescriptorKind::kFixed ||
            DescriptorAllowance::Room() >= -1);
  });
  slot.SetHasDescriptor(fits);
  return fits;
}

// The caller may be in the middle of any file operation of any database. So
// only the destructors of tables may run here.
DescriptorHolder::Closed OpenTables::CloseIdleFile() {
  const uint64_t before = count();
  // A file that its writer has removed could not be opened again.
  if (before == 0 || limits_.others_remove_files) return Closed::kHasNone;
  if (retired_.size() > 0) retired_.ReclaimOwn();
  if (count() < before) return Closed::kNow;
  // More tables would only wait for the same reads.
  if (4 * retired_.size() >= before) return Closed::kSoon;
  if (!RetireVictim())
    return retired_.size() > 0 ? Closed::kSoon : Closed::kAllInUse;
  return retired_.ReclaimOwn() ? Closed::kNow : Closed::kSoon;
}

bool OpenTables::LacksDescriptors(uint64_t more) const {
  const uint64_t tables = count() + more;
  return tables > limits_.tables && tables > ProcessFileLimit() / 2;
}

void OpenTables::CloseDownToLimits() {
  // The allowance may have closed tables, too.
  if (!Over(0, 0) && retired_.size() == 0) return;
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
  {
    MutexLock lock(mu_);
    wanted = (std::min<size_t>(shown_, count()) + 3) / 4;
  }
  size_t taken = 0;
  while (taken < wanted && RetireVictim()) ++taken;
  retired_.Reclaim();
  return taken != 0;
}

bool OpenTables::RetireVictim() {
  Ref<const OpenTable> closed;
  {
    MutexLock lock(mu_);
    closed = TakeVictim(/*any=*/false);
  }
  if (!closed) return false;
  retired_.Add(std::move(closed));
  return true;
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
  // If it was closed before, its file must not keep its space on the disk.
  if (retired_.size() > 0) Quietly([this] { retired_.ReclaimOwn(); });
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
