#include "src/cluster/map/slot16.h"

#include "gtest/gtest.h"

namespace lissom::cluster::slot16_test {
namespace {

// The numbers are what `CLUSTER KEYSLOT` of Redis 7.0 answers.
TEST(Slot16, IsThatOfRedis) {
  EXPECT_EQ(Slot16Of("123456789"), 0x31c3);  // The standard check value.
  EXPECT_EQ(Slot16Of(""), 0);
  EXPECT_EQ(Slot16Of("foo"), 12182);
  EXPECT_EQ(Slot16Of("bar"), 5061);
  EXPECT_EQ(Slot16Of("hello"), 866);
}

TEST(Slot16, KeysWithOneTagLieTogether) {
  EXPECT_EQ(Slot16Of("{user1000}.following"), Slot16Of("user1000"));
  EXPECT_EQ(Slot16Of("a{user1000}b{c}"), Slot16Of("user1000"));
  EXPECT_EQ(Slot16Of("foo{{bar}}zap"), Slot16Of("{bar"));
}

TEST(Slot16, AnEmptyOrOpenTagIsNone) {
  EXPECT_NE(Slot16Of("foo{}{bar}"), Slot16Of("bar"));
  EXPECT_NE(Slot16Of("foo{bar"), Slot16Of("bar"));
  EXPECT_NE(Slot16Of("foo{}1"), Slot16Of("foo{}2"));
}

}  // namespace
}  // namespace lissom::cluster::slot16_test
