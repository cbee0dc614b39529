#include "src/distributed/cluster/store/stored_keys.h"

#include "src/distributed/cluster/map/hash_slot.h"
#include "util/coding.h"

namespace lissom::cluster {
namespace {

void AppendBigEndian16(std::string* to, uint32_t number) {
  to->push_back(static_cast<char>(number >> 8));
  to->push_back(static_cast<char>(number));
}

HashSlot SlotBehindLetter(std::string_view key) {
  return static_cast<HashSlot>(static_cast<uint8_t>(key[1]) << 8 |
                               static_cast<uint8_t>(key[2]));
}

// Where a stored key has its database, and where an entry of the index has it.
constexpr size_t kDatabaseAt = 3;
constexpr size_t kDatabaseOfEntryAt = kDatabaseAt + sizeof(uint64_t);

std::string ExpiryKeyOf(uint32_t slot, uint64_t expiry_ms,
                        std::string_view database_and_key) {
  std::string entry;
  entry.reserve(kDatabaseOfEntryAt + database_and_key.size());
  entry.push_back('x');
  AppendBigEndian16(&entry, slot);
  for (int shift = 56; shift >= 0; shift -= 8) {
    entry.push_back(static_cast<char>(expiry_ms >> shift));
  }
  entry += database_and_key;
  return entry;
}

}  // namespace

std::string PlaceOfKey(uint32_t slot, Database database,
                       std::string_view from) {
  std::string stored;
  stored.reserve(kDatabaseAt + 1 + from.size());
  stored.push_back('d');
  AppendBigEndian16(&stored, slot);
  stored.push_back(static_cast<char>(database));
  stored += from;
  return stored;
}

std::string RecordKey(std::string_view key, Database database) {
  return PlaceOfKey(HashSlotOf(key), database, key);
}

std::string VersionsKey(std::string_view key) {
  return RecordKey(key, Database::kEventual);
}

Database DatabaseOfRecord(std::string_view stored_key) {
  return static_cast<Database>(stored_key[kDatabaseAt]);
}

std::string_view KeyOfRecord(std::string_view stored_key) {
  return stored_key.substr(kDatabaseAt + 1);
}

std::optional<std::string_view> KeyOfVersions(std::string_view stored_key) {
  if (!SlotOfRecord(stored_key).has_value() ||
      IsStrong(DatabaseOfRecord(stored_key))) {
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
  return SlotBehindLetter(stored_key);
}

std::string ExpiryKey(std::string_view stored_key, uint64_t expiry_ms) {
  return ExpiryKeyOf(SlotBehindLetter(stored_key), expiry_ms,
                     stored_key.substr(kDatabaseAt));
}

std::string ExpiryBound(uint32_t slot, uint64_t expiry_ms) {
  return ExpiryKeyOf(slot, expiry_ms, std::string_view("\0", 1));
}

std::optional<ExpiryEntry> ParseExpiryKey(std::string_view entry) {
  if (entry.size() <= kDatabaseOfEntryAt || entry[0] != 'x')
    return std::nullopt;
  return ExpiryEntry{
      .slot = SlotBehindLetter(entry),
      .expiry_ms = BigEndianHead(entry.substr(kDatabaseAt)),
      .database = static_cast<Database>(entry[kDatabaseOfEntryAt]),
      .key = entry.substr(kDatabaseOfEntryAt + 1)};
}

}  // namespace lissom::cluster
