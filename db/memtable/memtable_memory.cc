#include "db/memtable/memtable_memory.h"

#include <algorithm>
#include <utility>

#include "util/excess.h"
#include "util/memory/mapping.h"

namespace lissom {
namespace {

// An empty memtable takes about half of this, so a flush would free little.
constexpr size_t kMinBytesToFlush = size_t{24} << 10;

}  // namespace

MemtableMemory::MemtableMemory(const Sizes& sizes,
                               std::shared_ptr<BlockCache> cache)
    : cache_(std::move(cache)), chunks_(std::make_shared<ChunkPool>()) {
  SetSizes(sizes);
}

MemtableMemory::~MemtableMemory() {
  if (lent_bytes() != 0 && !mark_.inherited()) cache_->Lend(lent_bytes(), 0);
}

MemtableMemory::Sizes MemtableMemory::sizes() const {
  MutexLock lock(mu_);
  return sizes_;
}

void MemtableMemory::SetSizes(const Sizes& sizes) {
  {
    MutexLock lock(mu_);
    sizes_ = sizes;
    PublishLimits();
    FlushExcessFor(nullptr);
  }
  Balance();
}

void MemtableMemory::PublishLimits() {
  share_ = sizes_.share;
  const size_t members = std::max<size_t>(members_.size(), 1);
  const bool is_limited = sizes_.limits_one || members > 1;
  crowded_at_ = is_limited ? sizes_.limit : SIZE_MAX;
  equal_share_ = std::max(sizes_.limit / members, kMinBytesToFlush);
  max_with_kept_ = watcher_ == nullptr ? sizes_.kept : sizes_.limit;
  chunks_->set_max_early(
      std::clamp<size_t>(sizes_.limit / 16 / kHugePageBytes, 1, 8));
}

void MemtableMemory::Join(Member& member) {
  MutexLock lock(mu_);
  members_.push_back(&member);
  PublishLimits();
}

void MemtableMemory::Leave(Member& member) {
  {
    MutexLock lock(mu_);
    std::erase(members_, &member);
    SetActive(member, 0);
    if (watcher_ == &member) watcher_ = nullptr;
    PublishLimits();
  }
  Balance();
}

void MemtableMemory::SetActive(Member& member, size_t bytes) {
  active_bytes_ += bytes - std::exchange(member.active_bytes_, bytes);
}

size_t MemtableMemory::active_bytes() const {
  MutexLock lock(mu_);
  return active_bytes_;
}

bool MemtableMemory::Grown(Member& member, size_t bytes) {
  MutexLock lock(mu_);
  if (member.active_bytes_ < kMinBytesToFlush) member.since_ = written_;
  written_ += Excess(bytes, member.active_bytes_);
  SetActive(member, bytes);
  return FlushExcessFor(&member);
}

void MemtableMemory::StillHolds(Member& member, size_t bytes) {
  MutexLock lock(mu_);
  // If only some families were sealed, the others keep a part of the age.
  if (bytes < member.active_bytes_) {
    member.since_ += (written_ - member.since_) / 2;
  }
  SetActive(member, bytes);
}

void MemtableMemory::FlushExcess() {
  MutexLock lock(mu_);
  FlushExcessFor(nullptr);
}

// True: it is the caller's turn.
bool MemtableMemory::FlushExcessFor(const Member* caller) {
  while (active_bytes_ > crowded_at_ / 4 * 3) {
    Member* const next = NextToFlush();
    if (next == nullptr) return false;
    if (next == caller) return true;
    SetActive(*next, 0);
    next->FlushSoon();
  }
  return false;
}

// The memtables of a database then grow with the square root of its rate of
// writes, which needs the fewest flushes in all.
MemtableMemory::Member* MemtableMemory::NextToFlush() const {
  Member* next = nullptr;
  double max_score = -1;
  for (Member* const member : members_) {
    const double score = static_cast<double>(member->active_bytes_) *
                         static_cast<double>(written_ - member->since_);
    if (member->active_bytes_ < kMinBytesToFlush || score <= max_score)
      continue;
    next = member;
    max_score = score;
  }
  return next;
}

void MemtableMemory::Count(size_t before, size_t now) {
  bytes_.fetch_add(now - before);  // May wrap around; the sum is right.
  Balance();
}

// Fits the kept chunks and the cache to the memtables. One thread at a time
// does this, also for those that call meanwhile, so no writer waits for it.
void MemtableMemory::Balance() {
  // A forked child does not have the parent's threads. So a lock that one of
  // them held is never released there.
  if (mark_.inherited() || balances_.fetch_add(1) != 0) return;
  // Round to steps, because the cache visits all its shards after each change.
  constexpr size_t kStep = size_t{1} << 20;
  for (size_t calls = 1; calls != 0; calls = (balances_ -= calls)) {
    chunks_->SetMaxKept(Excess(max_with_kept_, bytes_));
    if (cache_ == nullptr) continue;
    const size_t beyond = Excess(bytes_ + chunks_->kept_bytes(), share_);
    const size_t lent = (beyond + kStep / 2) / kStep * kStep;
    cache_->Lend(lent_.exchange(lent), lent);
  }
}

bool MemtableMemory::BeginWatch(const Member& member) {
  MutexLock lock(mu_);
  if (watcher_ != nullptr) return false;
  watcher_ = &member;
  PublishLimits();  // The next Count tells the chunks.
  return true;
}

bool MemtableMemory::ReleaseIdle(const Member& member, bool expects_more) {
  chunks_->ReleaseIdle();
  const bool goes_on = expects_more || chunks_->kept_bytes() != 0;
  {
    MutexLock lock(mu_);
    if (watcher_ != &member) return false;
    if (!goes_on) watcher_ = nullptr;
    PublishLimits();
  }
  Balance();
  return goes_on;
}

}  // namespace lissom
