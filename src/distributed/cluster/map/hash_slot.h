// HashSlot is the number from 0 to 16383 that a key hashes to. Redis Cluster
// computes the same number, so a {tag} has the same effect here. Clients cannot
// learn which server keeps a slot: any server forwards their commands.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_HASH_SLOT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_HASH_SLOT_H_

#include <cstdint>
#include <string_view>

namespace lissom::cluster {

using HashSlot = uint16_t;
inline constexpr uint32_t kHashSlotCount = 16384;

// Returns the CRC16 (XMODEM) of `key`, modulo 16384. If the first {tag} of the
// key is not empty, only that tag is hashed, so keys with the same tag are
// stored together.
HashSlot HashSlotOf(std::string_view key);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_HASH_SLOT_H_
