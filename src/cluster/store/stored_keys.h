// The keys under which a Store keeps things (record/FORMAT.md). With the hash
// slot first, the records of a hash slot lie together, and so do those of a
// partition.
#ifndef LISSOM_SRC_CLUSTER_STORE_STORED_KEYS_H_
#define LISSOM_SRC_CLUSTER_STORE_STORED_KEYS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/cluster/map/map.h"
#include "src/cluster/record/database.h"

namespace lissom::cluster {

std::string RecordKey(std::string_view key,
                      Database database = Database::kStrong);
std::string VersionsKey(std::string_view key);  // Of the eventual database.
std::string BallotKey(PartitionNumber partition);

// Returns the prefix of the stored keys of all records in a hash slot. For
// kHashSlotCount it returns a key after those of all records.
std::string SlotPrefix(uint32_t slot);
// Returns nullopt if `stored_key` is not the key of a record.
std::optional<HashSlot> SlotOfRecord(std::string_view stored_key);
// Returns the user's key. Requires: `stored_key` is the key of a record.
std::string_view KeyOfRecord(std::string_view stored_key);
// Returns the user's key of a record of the eventual database, or nullopt for
// any other stored key.
std::optional<std::string_view> KeyOfVersions(std::string_view stored_key);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_STORED_KEYS_H_
