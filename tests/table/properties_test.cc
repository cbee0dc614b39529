// Which properties of a table are refused. Tests of whole tables check that the
// others are read as they were written.
#include "table/properties.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "util/coding.h"

namespace lissom::properties_test {
namespace {

// Are properties read that say that this block has `size` bytes?
bool IsRead(std::optional<BlockHandle> TableProperties::* block,
            uint64_t size) {
  TableProperties properties;
  properties.*block =
      BlockHandle{.offset = 0, .stored_size = static_cast<uint32_t>(size)};
  std::string bytes;
  properties.AppendTo(&bytes);
  return !TableProperties().Decode(bytes);
}

TEST(TableProperties, OnlyTheBlockOfRangeDeletesMayBeLargerThanOthers) {
  EXPECT_TRUE(IsRead(&TableProperties::dictionary, kMaxBlockSize));
  EXPECT_FALSE(IsRead(&TableProperties::dictionary, kMaxBlockSize + 1));
  EXPECT_TRUE(IsRead(&TableProperties::range_deletes, kMaxRangeDeletesSize));
  EXPECT_FALSE(
      IsRead(&TableProperties::range_deletes, kMaxRangeDeletesSize + 1));
}

TEST(TableProperties, FixedStepsHaveAnOddTagSoThatOlderReleasesRejectThem) {
  TableProperties properties;
  std::string plain;
  properties.AppendTo(&plain);
  properties.has_fixed_steps = true;
  std::string bytes;
  properties.AppendTo(&bytes);
  EXPECT_EQ(bytes, plain + "\x2d\x01\x01");
  for (const std::string& stored : {plain, bytes}) {
    TableProperties read;
    EXPECT_FALSE(read.Decode(stored));
    EXPECT_EQ(read.has_fixed_steps, stored == bytes);
  }
  for (const size_t kept : {1u, 2u}) {
    EXPECT_TRUE(TableProperties().Decode(bytes.substr(0, plain.size() + kept)));
  }
}

// Earlier releases skip even tags, so they can read tables with these.
TEST(TableProperties, PrefixesAndReplacedTablesAreOptional) {
  TableProperties properties;
  std::string plain;
  properties.AppendTo(&plain);
  properties.prefix_length = 300;
  properties.replaces = {{7, {.high = 1, .low = 2}}, {900, {.high = 3}}};
  properties.external = true;
  std::string bytes;
  properties.AppendTo(&bytes);
  ASSERT_TRUE(bytes.starts_with(plain));
  Decoder added(std::string_view(bytes).substr(plain.size()));
  for (const uint64_t expected : {32u, 34u, 36u}) {
    uint64_t tag = 0;
    std::string_view field;
    EXPECT_TRUE(added.ReadVarint64(&tag));
    EXPECT_TRUE(added.ReadLengthPrefixed(&field));
    EXPECT_EQ(tag, expected);
  }
  TableProperties read;
  EXPECT_FALSE(read.Decode(bytes));
  EXPECT_EQ(read.prefix_length, 300);
  EXPECT_EQ(read.replaces, properties.replaces);
  EXPECT_TRUE(read.external);

  TableProperties newer;  // With an extractor of the kind 2.
  EXPECT_FALSE(newer.Decode(plain + "\x20\x02\x02\x08"));
  EXPECT_EQ(newer.prefix_length, 0);
}

}  // namespace
}  // namespace lissom::properties_test
