#include "src/server/context/scan_cursors.h"

#include <algorithm>

#include "util/hash.h"
#include "util/random.h"

namespace lissom::server {

// If two keys have one handle, the lower one is right for both. The seed is
// secret, so that clients cannot choose such keys.
uint64_t ScanCursors::CursorOf(const cluster::KeyPosition& position) {
  constexpr size_t kBytesOfEntry = 128;
  static const uint64_t kSeed = SystemSeed();
  if (position.key.empty()) return position.slot;
  const uint64_t handle =
      std::max(Hash64(position.key, kSeed) >> 25, uint64_t{1});
  const uint64_t cursor = handle * cluster::kHashSlotCount + position.slot;
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  if (known != keys_.end()) {
    return known->second <= position.key ? cursor : position.slot;
  }
  oldest_first_.push_back(cursor);
  keys_.emplace(cursor, position.key);
  bytes_ += kBytesOfEntry + position.key.size();
  while (bytes_ > kMaxBytes) {
    const auto oldest = keys_.extract(oldest_first_.front());
    oldest_first_.pop_front();
    if (!oldest.empty()) bytes_ -= kBytesOfEntry + oldest.mapped().size();
  }
  return cursor;
}

cluster::KeyPosition ScanCursors::PositionOf(uint64_t cursor) const {
  cluster::KeyPosition position = {
      .slot = static_cast<cluster::HashSlot>(cursor % cluster::kHashSlotCount)};
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  if (known != keys_.end()) position.key = known->second;
  return position;
}

}  // namespace lissom::server
