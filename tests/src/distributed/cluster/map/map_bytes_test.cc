#include "src/distributed/cluster/map/map_bytes.h"

#include <functional>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::map_bytes_test {
namespace {

// With everything that a map can have.
Map FullMap() {
  Map map = WithPartitions(CreatedMap(6), "1 2");
  map.version = 300;
  map.servers[0] = {.number = 1,
                    .address = "a:1",
                    .directory = 1ull << 63,
                    .state = Server::State::kLeaving,
                    .weight = 250,
                    .rack = "r1",
                    .data_center = "east"};
  map.servers[5].state = Server::State::kGone;
  map.voters = {3};
  map.partitions[5] = ParsePartition("1>4 0>3 2", 300);
  map.partitions[6] = ParsePartition("2 +3 +5", 299);
  return map;
}

TEST(MapBytes, ReadBack) {
  const std::string bytes = EncodeMap(FullMap());
  const absl::StatusOr<Map> map = DecodeMap(bytes);
  ASSERT_OK(map);
  EXPECT_EQ(*map, FullMap());
  EXPECT_EQ(EncodeMap(*map), bytes);
}

// The example of FORMAT.md.
TEST(MapBytes, AreThoseOfTheDescription) {
  Map map = *FixedMap({.addresses = {"a:1", "b:1", "c:1"}, .partitions = 64});
  map = WithPartitions(map, "1 2 3");
  const std::string_view server_1(
      "\x03"
      "a:1\0\0\x64\0\0",
      9);
  const std::string_view voters("\x03\x01\x02\x03", 4);
  const std::string_view partition("\x01\x03\x01\0\x02\0\x03\0\0", 9);
  const std::string with_level = EncodeMap(map);
  map.level = kFirstLevel;
  const std::string bytes = EncodeMap(map);
  EXPECT_EQ(with_level, bytes + "\x05");
  EXPECT_EQ(DecodeMap(bytes).value(), map);
  EXPECT_EQ(bytes.substr(0, 4), std::string_view("\x01\0\x03\x03", 4));
  EXPECT_EQ(bytes.substr(4, 9), server_1);
  EXPECT_EQ(bytes.substr(4 + 3 * 9, 4), voters);
  EXPECT_EQ(bytes[4 + 3 * 9 + 4], 64);
  EXPECT_EQ(bytes.substr(bytes.size() - 9), partition);
}

TEST(MapBytes, EveryTruncationIsAnError) {
  Map map = FullMap();
  map.level = kFirstLevel;  // Without its level, any other map has this one.
  const std::string bytes = EncodeMap(map);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeMap(bytes.substr(0, size)).status()));
  }
}

TEST(MapBytes, ANumberHasOneForm) {
  const std::string bytes = EncodeMap(FullMap());
  ASSERT_EQ(bytes.substr(0, 2), "\xac\x02");  // The version.
  EXPECT_TRUE(absl::IsDataLoss(
      DecodeMap(std::string("\xac\x82\0", 3) + bytes.substr(2)).status()));
}

TEST(MapBytes, AnImpossibleMapIsAnError) {
  const Map good = FullMap();
  const auto is_refused = [&good](const std::function<void(Map&)>& change) {
    Map map = good;
    change(map);
    return absl::IsDataLoss(DecodeMap(EncodeMap(map)).status());
  };
  EXPECT_FALSE(is_refused([](Map&) {}));
  EXPECT_TRUE(is_refused([](Map& map) { map.version = 0; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.copies = 4; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.servers[1].address = ""; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.servers[1].address = "a:1"; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.servers[1].directory = 0; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.servers[1].weight = 100'001; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.voters = {}; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.voters = {1, 2}; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.voters = {1, 2, 1}; }));
  EXPECT_TRUE(is_refused([](Map& map) { map.voters = {6}; }));  // It is gone.
  EXPECT_TRUE(is_refused([](Map& map) { map.partitions.resize(32); }));
  const auto is_bad_partition = [&](const std::string& text, Epoch epoch = 7) {
    return is_refused(
        [&](Map& map) { map.partitions[5] = ParsePartition(text, epoch); });
  };
  EXPECT_FALSE(is_bad_partition("1 2 3"));
  EXPECT_TRUE(is_bad_partition("1 2 3", 0));
  EXPECT_TRUE(is_bad_partition("1 2 3", 301));
  EXPECT_TRUE(is_bad_partition(""));
  EXPECT_TRUE(is_bad_partition("1 2 6"));
  EXPECT_TRUE(is_bad_partition("1 2 3>7"));
  EXPECT_TRUE(is_bad_partition("1 2 3>2"));
  EXPECT_TRUE(is_bad_partition("1 2 +2"));
  EXPECT_TRUE(is_bad_partition("1 2 3 4"));
  EXPECT_TRUE(is_bad_partition("1 2 3 +4"));
}

TEST(MapBytes, TheSixthLevelHasTheNumberOfTheEventualDatabase) {
  Map map = FullMap();
  map.level = kSixthLevel;
  const std::string without = EncodeMap(map);
  EXPECT_EQ(DecodeMap(without).value().eventual_db, kNoEventualDb);
  map.eventual_db = 15;
  EXPECT_EQ(EncodeMap(map), without + "\x05\x0f");
  EXPECT_EQ(DecodeMap(EncodeMap(map)).value(), map);
  for (const int number : {0, 17}) {
    map.eventual_db = number;
    EXPECT_TRUE(absl::IsDataLoss(DecodeMap(EncodeMap(map)).status()));
  }
  map.eventual_db = 1;
  map.level = kMinLevel;
  EXPECT_TRUE(absl::IsDataLoss(DecodeMap(EncodeMap(map)).status()));
}

TEST(MapBytes, AMapThatReadsBackCanBeUsed) {
  Random random(TestSeed());
  const std::string good = EncodeMap(FullMap());
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    std::string bytes = good;
    bytes[random.Uniform(bytes.size())] = static_cast<char>(random.Next());
    const absl::StatusOr<Map> map = DecodeMap(bytes);
    if (!map.ok()) continue;
    ASSERT_EQ(EncodeMap(*map), bytes);
    const PartitionMap& partition =
        map->partitions[map->PartitionOf(kHashSlotCount - 1)];
    ASSERT_GE(partition.replicas().size(), 1u);
    for (const ServerNumber owner : partition.owners()) {
      ASSERT_NE(map->Find(owner), nullptr);
    }
  }
}

}  // namespace
}  // namespace lissom::cluster::map_bytes_test
