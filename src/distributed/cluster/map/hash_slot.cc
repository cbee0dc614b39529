#include "src/distributed/cluster/map/hash_slot.h"

#include <array>
#include <cstddef>

namespace lissom::cluster {
namespace {

// [n][byte] is the CRC of that byte and n zeros behind it.
using CrcTables = std::array<std::array<uint16_t, 256>, 4>;

constexpr CrcTables MakeTables() {
  CrcTables tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte << 8;
    for (std::array<uint16_t, 256>& table : tables) {
      for (int bit = 0; bit < 8; ++bit) {
        crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
      }
      table[byte] = static_cast<uint16_t>(crc);
    }
  }
  return tables;
}

constexpr CrcTables kTables = MakeTables();

// It takes four bytes at a time, whose loads do not wait for each other.
uint32_t Crc16(std::string_view bytes) {
  const auto at = [&](size_t i) { return static_cast<uint8_t>(bytes[i]); };
  uint32_t crc = 0;
  size_t i = 0;
  for (; i + 4 <= bytes.size(); i += 4) {
    crc = uint32_t{kTables[3][(crc >> 8) ^ at(i)]} ^
          kTables[2][(crc & 0xff) ^ at(i + 1)] ^ kTables[1][at(i + 2)] ^
          kTables[0][at(i + 3)];
  }
  for (; i < bytes.size(); ++i) {
    crc = ((crc << 8) ^ kTables[0][(crc >> 8) ^ at(i)]) & 0xffff;
  }
  return crc;
}

// The bytes between the first '{' and the next '}', or the whole key if there
// are none.
std::string_view HashedPart(std::string_view key) {
  const size_t open = key.find('{');
  if (open == std::string_view::npos) return key;
  const size_t close = key.find('}', open + 1);
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

}  // namespace

HashSlot HashSlotOf(std::string_view key) {
  return static_cast<HashSlot>(Crc16(HashedPart(key)) % kHashSlotCount);
}

}  // namespace lissom::cluster
