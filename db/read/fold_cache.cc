#include "db/read/fold_cache.h"

#include "util/hash.h"
#include "util/threads/epoch.h"

namespace lissom {

// A slot is null if it is empty, or has another key with the same hash.
// Requires: the caller is in an epoch.
FoldCache::Slots FoldCache::SlotsOf(std::string_view key, uint64_t hash) const {
  Slots slots = {};
  for (size_t i = 0; i < kSlots; ++i) {
    const auto* const value =
        static_cast<const FoldedValue*>(cache_->Peek(KeyOf(hash, i)));
    if (value != nullptr && value->key() == key) slots[i] = value;
  }
  return slots;
}

Ref<const FoldedValue> FoldCache::Find(std::string_view key,
                                       SequenceNumber sequence) {
  const uint64_t hash = KeyHash(key);
  const EpochGuard guard;
  const Slots slots = SlotsOf(key, hash);
  size_t best = kSlots;
  for (size_t i = 0; i < kSlots; ++i) {
    if (slots[i] == nullptr || slots[i]->sequence() > sequence) continue;
    if (best == kSlots || slots[i]->sequence() > slots[best]->sequence()) {
      best = i;
    }
  }
  if (best == kSlots) return nullptr;
  cache_->Find(KeyOf(hash, best));  // A hit keeps it in the cache for longer.
  return Ref<const FoldedValue>(slots[best]);
}

// Returns kSlots if another reader has added the same value.
size_t FoldCache::SlotFor(const Slots& slots, const FoldedValue& value,
                          const FoldedValue* from) {
  size_t outdated = kSlots;
  size_t empty = kSlots;
  size_t newest = kSlots;
  for (size_t i = 0; i < kSlots; ++i) {
    if (slots[i] == nullptr) {
      empty = i;
      continue;
    }
    const SequenceNumber sequence = slots[i]->sequence();
    if (sequence == value.sequence()) return kSlots;
    if (from != nullptr && sequence == from->from()) outdated = i;
    if (newest == kSlots || sequence > slots[newest]->sequence()) newest = i;
  }
  if (outdated != kSlots) return outdated;
  if (empty != kSlots) return empty;
  // It is not known which values still have readers. With a fixed rule two
  // readers could always replace each other's, so the choice is a random one.
  constexpr uint64_t kMixer = 0x9e3779b97f4a7c15;
  size_t slot = (value.sequence() * kMixer >> 32) % kSlots;
  while (slot == newest || slots[slot] == from) slot = (slot + 1) % kSlots;
  return slot;
}

void FoldCache::Add(const Ref<const FoldedValue>& value,
                    const FoldedValue* from) {
  constexpr size_t kMaxReplacedBytes = size_t{16} << 10;
  const uint64_t hash = KeyHash(value->key());
  size_t slot = kSlots;
  {
    const EpochGuard guard;
    slot = SlotFor(SlotsOf(value->key(), hash), *value, from);
  }
  if (slot == kSlots) return;
  const Ref<const CachedBlock> replaced = cache_->Erase(KeyOf(hash, slot));
  cache_->Insert(KeyOf(hash, slot), value);
  if (!replaced) return;
  const size_t bytes = replaced->charge();
  if (replaced_bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes >
      kMaxReplacedBytes) {
    replaced_bytes_.store(0, std::memory_order_relaxed);
    cache_->Reclaim();
  }
}

}  // namespace lissom
