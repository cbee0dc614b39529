#include "src/distributed/cluster/map/hash_slot.h"

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::hash_slot_test {
namespace {

// The numbers are what `CLUSTER KEYSLOT` of Redis 7.0 answers.
TEST(HashSlot, IsThatOfRedis) {
  EXPECT_EQ(HashSlotOf("123456789"), 0x31c3);  // The standard check value.
  EXPECT_EQ(HashSlotOf(""), 0);
  EXPECT_EQ(HashSlotOf("foo"), 12182);
  EXPECT_EQ(HashSlotOf("bar"), 5061);
  EXPECT_EQ(HashSlotOf("hello"), 866);
}

TEST(HashSlot, IsTheCrcOfKeysOfEachLength) {
  Random random(TestSeed());
  std::string key;
  uint32_t crc = 0;
  while (key.size() < 5000) {
    const auto byte = static_cast<uint8_t>(random.Uniform(256));
    if (byte == '{') continue;
    key.push_back(static_cast<char>(byte));
    crc ^= uint32_t{byte} << 8;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x11021 : crc << 1;
    }
    ASSERT_EQ(HashSlotOf(key), crc % kHashSlotCount) << key.size();
  }
}

TEST(HashSlot, KeysWithOneTagLieTogether) {
  EXPECT_EQ(HashSlotOf("{user1000}.following"), HashSlotOf("user1000"));
  EXPECT_EQ(HashSlotOf("a{user1000}b{c}"), HashSlotOf("user1000"));
  EXPECT_EQ(HashSlotOf("foo{{bar}}zap"), HashSlotOf("{bar"));
}

TEST(HashSlot, AnEmptyOrOpenTagIsNone) {
  EXPECT_NE(HashSlotOf("foo{}{bar}"), HashSlotOf("bar"));
  EXPECT_NE(HashSlotOf("foo{bar"), HashSlotOf("bar"));
  EXPECT_NE(HashSlotOf("foo{}1"), HashSlotOf("foo{}2"));
}

}  // namespace
}  // namespace lissom::cluster::hash_slot_test
