#include "src/cluster/store/stored_keys.h"

#include "src/cluster/map/hash_slot.h"

namespace lissom::cluster {
namespace {

void AppendBigEndian16(std::string* to, uint32_t number) {
  to->push_back(static_cast<char>(number >> 8));
  to->push_back(static_cast<char>(number));
}

// The numbers of the databases, and where a stored key has them.
constexpr char kEventualDatabase = 1;
constexpr size_t kDatabaseAt = 3;

std::string KeyIn(char database, std::string_view key) {
  std::string stored = SlotPrefix(HashSlotOf(key));
  stored.push_back(database);
  stored += key;
  return stored;
}

}  // namespace

std::string RecordKey(std::string_view key, Database database) {
  return KeyIn(static_cast<char>(database), key);
}

std::string VersionsKey(std::string_view key) {
  return KeyIn(kEventualDatabase, key);
}

std::string_view KeyOfRecord(std::string_view stored_key) {
  return stored_key.substr(kDatabaseAt + 1);
}

std::optional<std::string_view> KeyOfVersions(std::string_view stored_key) {
  if (!SlotOfRecord(stored_key).has_value() ||
      stored_key[kDatabaseAt] != kEventualDatabase) {
    return std::nullopt;
  }
  return KeyOfRecord(stored_key);
}

std::string BallotKey(PartitionNumber partition) {
  std::string stored = "b";
  AppendBigEndian16(&stored, partition);
  return stored;
}

std::string SlotPrefix(uint32_t slot) {
  std::string prefix = "d";
  AppendBigEndian16(&prefix, slot);
  return prefix;
}

std::optional<HashSlot> SlotOfRecord(std::string_view stored_key) {
  if (stored_key.size() <= kDatabaseAt || stored_key[0] != 'd')
    return std::nullopt;
  const auto high = static_cast<uint8_t>(stored_key[1]);
  const auto low = static_cast<uint8_t>(stored_key[2]);
  return static_cast<HashSlot>(high << 8 | low);
}

}  // namespace lissom::cluster
