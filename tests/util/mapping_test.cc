#include "util/mapping.h"

#include <sys/mman.h>

#include <cstdint>
#include <limits>

#include "gtest/gtest.h"

namespace lissom::mapping_test {
namespace {

TEST(Mapping, IsAlignedZeroedAndWritableToItsEnd) {
  for (const size_t alignment : {kMaxPageBytes, 4 * kMaxPageBytes}) {
    for (const size_t bytes : {kMaxPageBytes, 3 * kMaxPageBytes}) {
      char* const memory = static_cast<char*>(MapAligned(bytes, alignment));
      ASSERT_NE(memory, nullptr);
      EXPECT_EQ(reinterpret_cast<uintptr_t>(memory) % alignment, 0u);
      EXPECT_EQ(memory[0], 0);
      memory[bytes - 1] = 'x';
      EXPECT_EQ(munmap(memory, bytes), 0);
    }
  }
}

TEST(Mapping, HugePagesBeginAtAHugePage) {
  void* const memory = MapHuge(kHugePageBytes);
  ASSERT_NE(memory, nullptr);
  EXPECT_EQ(reinterpret_cast<uintptr_t>(memory) % kHugePageBytes, 0u);
  EXPECT_EQ(munmap(memory, kHugePageBytes), 0);
}

TEST(Mapping, TooMuchIsNull) {
  constexpr size_t kAll = std::numeric_limits<size_t>::max();
  EXPECT_EQ(MapHuge(kAll - kAll % kMaxPageBytes), nullptr);
  EXPECT_EQ(MapHuge(kAll / 2 + 1), nullptr);
}

}  // namespace
}  // namespace lissom::mapping_test
