// The keys under which a Store keeps things (record/FORMAT.md). With the hash
// slot first, the records of a hash slot lie together, and so do those of a
// partition.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_KEYS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_KEYS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/database.h"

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
// Returns its database. Requires: the same.
Database DatabaseOfRecord(std::string_view stored_key);
// Returns the user's key of a record of the eventual database, or nullopt for
// any other stored key.
std::optional<std::string_view> KeyOfVersions(std::string_view stored_key);

// Returns the stored key at which the keys from `from` on begin in a hash slot
// and a database. `from` need not be of that hash slot.
std::string PlaceOfKey(uint32_t slot, Database database, std::string_view from);

// The index by expiry has an entry for each strong record with an expiry. The
// entries of a hash slot lie together, in the order of their times.
struct ExpiryEntry {
  HashSlot slot = 0;
  uint64_t expiry_ms = 0;
  Database database = Database::kStrong;
  std::string_view key = {};
};
// Requires: `stored_key` is the key of a record.
std::string ExpiryKey(std::string_view stored_key, uint64_t expiry_ms);
// Returns the lowest key that an entry of this hash slot and time can have.
// kHashSlotCount is after all entries.
std::string ExpiryBound(uint32_t slot, uint64_t expiry_ms = 0);
// Returns nullopt if `entry` is no key of the index. The result points into it.
std::optional<ExpiryEntry> ParseExpiryKey(std::string_view entry);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_KEYS_H_
