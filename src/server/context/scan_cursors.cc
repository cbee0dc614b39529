#include "src/server/context/scan_cursors.h"

#include <algorithm>

#include "util/hash.h"
#include "util/random.h"

namespace lissom::server {

// If two keys have one handle, the lower one is right for both. The seed is
// secret, so that clients cannot choose such keys.
uint64_t ScanCursors::CursorOf(const cluster::KeyPosition& position,
                               uint64_t share) {
  constexpr size_t kBytesOfEntry = 128;
  static const uint64_t kSeed = SystemSeed();
  if (position.key.empty() && share == 0) return position.slot;
  const uint64_t handle =
      std::max(Hash64(position.key, kSeed + share) >> 25, uint64_t{1});
  const uint64_t cursor = handle * cluster::kHashSlotCount + position.slot;
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  if (known != keys_.end()) {
    const Entry& entry = known->second;
    return entry.key <= position.key && entry.share == share ? cursor
                                                             : position.slot;
  }
  oldest_first_.push_back(cursor);
  keys_.emplace(cursor, Entry{position.key, share});
  bytes_ += kBytesOfEntry + position.key.size();
  while (bytes_ > kMaxBytes) {
    const auto oldest = keys_.extract(oldest_first_.front());
    oldest_first_.pop_front();
    if (!oldest.empty()) bytes_ -= kBytesOfEntry + oldest.mapped().key.size();
  }
  return cursor;
}

cluster::KeyPosition ScanCursors::PositionOf(uint64_t cursor) const {
  cluster::KeyPosition position = {
      .slot = static_cast<cluster::HashSlot>(cursor % cluster::kHashSlotCount)};
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  if (known != keys_.end()) position.key = known->second.key;
  return position;
}

uint64_t ScanCursors::ShareOf(uint64_t cursor) const {
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  return known == keys_.end() ? 0 : known->second.share;
}

}  // namespace lissom::server
