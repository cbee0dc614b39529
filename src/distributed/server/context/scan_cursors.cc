#include "src/distributed/server/context/scan_cursors.h"

#include <algorithm>
#include <functional>

#include "util/hash.h"
#include "util/random.h"

namespace lissom::server {

size_t ScanCursors::Entry::bytes() const {
  constexpr size_t kBytesOfEntry = 128;
  return kBytesOfEntry + key.size() +
         (share != nullptr ? share->covers.size() / 8 : 0);
}

// If two keys have one handle, the lower one is right for both. The seed is
// secret, so that clients cannot choose such keys.
uint64_t ScanCursors::CursorOf(const cluster::KeyPosition& position,
                               const std::shared_ptr<const Share>& share) {
  static const uint64_t kSeed = SystemSeed();
  if (position.key.empty() && share == nullptr) return position.slot;
  const uint64_t hash =
      Hash64(position.key, kSeed + std::hash<const Share*>()(share.get()));
  const uint64_t handle =
      2 * std::max(hash >> 26, uint64_t{1}) + (share != nullptr ? 1 : 0);
  const uint64_t cursor = handle * cluster::kHashSlotCount + position.slot;
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  if (known != keys_.end()) {
    const Entry& entry = known->second;
    return entry.key <= position.key && entry.share == share ? cursor
                                                             : position.slot;
  }
  oldest_first_.push_back(cursor);
  bytes_ +=
      keys_.emplace(cursor, Entry{position.key, share}).first->second.bytes();
  while (bytes_ > kMaxBytes) {
    const auto oldest = keys_.extract(oldest_first_.front());
    oldest_first_.pop_front();
    if (!oldest.empty()) bytes_ -= oldest.mapped().bytes();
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

std::shared_ptr<const ScanCursors::Share> ScanCursors::ShareOf(
    uint64_t cursor) const {
  MutexLock lock(mu_);
  const auto known = keys_.find(cursor);
  return known == keys_.end() ? nullptr : known->second.share;
}

}  // namespace lissom::server
