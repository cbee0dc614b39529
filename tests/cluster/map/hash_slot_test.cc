#include "src/cluster/map/hash_slot.h"

#include "gtest/gtest.h"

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
