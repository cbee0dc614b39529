#include "src/distributed/cluster/store/slot_hashes.h"

#include <cerrno>

#include "lissom/status.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/hash.h"

namespace lissom::cluster {

RecordHash HashRecord(uint64_t seed, std::string_view stored_key,
                      std::string_view record) {
  const uint64_t of_key = Hash64(stored_key, seed);
  if (!record.empty()) record.remove_prefix(1);
  return {.bucket = static_cast<uint8_t>(of_key >> 56),
          .hash = Hash64(record, of_key)};
}

bool IsUnreadable(const absl::Status& error) {
  return absl::IsDataLoss(error) ||
         DetailOf(error).value_or(ErrorDetail()).error_number == EIO;
}

void SlotHashes::NoteUnreadable(HashSlot slot) {
  if (keeps_ != nullptr && keeps_(slot)) unreadable_.insert(slot);
}

void SlotHashes::Correct(HashSlot slot, uint64_t hash) {
  hashes_[slot] = hash;
  unreadable_.erase(slot);
}

absl::Status SlotHashes::Count(size_t max_bytes, Visit visit) {
  size_t bytes = 0;
  while (!complete() && bytes < max_bytes) {
    bool more = false;  // Records follow from next_ on.
    const std::string begin = next_;
    const auto take = [&](std::string_view key, std::string_view record) {
      const std::optional<HashSlot> slot = SlotOfRecord(key);
      if (!slot.has_value()) return false;
      more = true;
      if (!keeps_(*slot)) {
        next_ = PrefixOfNextKept(*slot);
        return false;
      }
      next_ = key;
      if (bytes >= max_bytes) return false;
      hashes_[*slot] ^= HashRecord(seed_, key, record).hash;
      bytes += key.size() + record.size();
      next_.push_back('\0');
      more = false;
      return true;
    };
    absl::Status status = visit(begin, take);
    if (IsUnreadable(status)) {
      // The damage is somewhere after next_, so each call skips one hash slot.
      const HashSlot slot = SlotOfRecord(next_ + '\0').value_or(0);
      NoteUnreadable(slot);
      next_ = PrefixOfNextKept(slot);
      if (next_ >= SlotPrefix(kHashSlotCount)) next_ = kEnd;
    }
    if (!status.ok()) return status;
    if (!more) next_ = kEnd;
  }
  return absl::OkStatus();
}

// Skips the hash slots of other workers, which may be most of the database.
std::string SlotHashes::PrefixOfNextKept(HashSlot after) const {
  uint32_t slot = after + 1;
  while (slot < kHashSlotCount && !keeps_(static_cast<HashSlot>(slot))) ++slot;
  return SlotPrefix(slot);
}

void SlotHashes::Change(std::string_view stored_key, uint64_t change) {
  if (stored_key >= next_) return;
  const std::optional<HashSlot> slot = SlotOfRecord(stored_key);
  if (slot.has_value() && keeps_(*slot)) hashes_[*slot] ^= change;
}

void SlotHashes::Empty(uint32_t first, uint32_t end) {
  for (uint32_t slot = first; slot < end; ++slot) {
    hashes_.erase(static_cast<HashSlot>(slot));
    unreadable_.erase(static_cast<HashSlot>(slot));
  }
}

std::optional<uint64_t> SlotHashes::Of(HashSlot slot) const {
  if (next_ < SlotPrefix(slot + 1)) return std::nullopt;
  const auto it = hashes_.find(slot);
  return it == hashes_.end() ? 0 : it->second;
}

std::optional<std::vector<SlotHashes::SlotHash>> SlotHashes::Between(
    uint32_t first, uint32_t end) const {
  if (next_ < SlotPrefix(end)) return std::nullopt;
  std::vector<SlotHash> found;
  for (auto it = hashes_.lower_bound(static_cast<HashSlot>(first));
       it != hashes_.end() && it->first < end; ++it) {
    if (it->second != 0) found.push_back({it->first, it->second});
  }
  return found;
}

}  // namespace lissom::cluster
