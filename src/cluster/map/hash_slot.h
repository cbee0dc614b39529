// HashSlot is the number from 0 to 16383 that a key hashes to. It is the one
// that Redis Cluster computes, so every cluster-aware Redis client finds the
// right server by itself.
#ifndef LISSOM_SRC_CLUSTER_MAP_HASH_SLOT_H_
#define LISSOM_SRC_CLUSTER_MAP_HASH_SLOT_H_

#include <cstdint>
#include <string_view>

namespace lissom::cluster {

using HashSlot = uint16_t;
inline constexpr uint32_t kHashSlotCount = 16384;

// CRC16 (XMODEM) of `key`, modulo 16384. If the key has a {tag}, which is not
// empty, then of the first tag alone: keys with one tag lie together.
HashSlot HashSlotOf(std::string_view key);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_MAP_HASH_SLOT_H_
