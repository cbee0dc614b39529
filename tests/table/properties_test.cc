// Which properties of a table are refused. Tests of whole tables check that the
// others are read as they were written.
#include "table/properties.h"

#include <cstdint>
#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace lissom::properties_test {
namespace {

// Are properties read that say that this block has `size` bytes?
bool IsRead(std::optional<BlockHandle> TableProperties::*block, uint64_t size) {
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

}  // namespace
}  // namespace lissom::properties_test
