#include "util/memory/mapping.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/personality.h>
#endif

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <limits>
#include <string>
#include <thread>

#include "gtest/gtest.h"
#include "tests/support/in_child.h"
#include "tests/support/mapping_limit.h"
#include "tests/support/this_system.h"

#ifdef __linux__
// Takes the place of the C library's, and fails as in a service of systemd.
extern "C" int mincore(void*, size_t, unsigned char*) LISSOM_LIBC_NOEXCEPT {
  errno = EPERM;
  return -1;
}
#endif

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

#ifdef __linux__
int CountMappings() {
  std::ifstream maps("/proc/self/maps");
  int count = 0;
  for (std::string line; std::getline(maps, line);) ++count;
  return count;
}

// Do 100 and 1,000 mappings take only a few of those that a process may have?
// The first ones may fill gaps.
bool NeighboursMerge() {
  const int before = CountMappings();
  for (const int count : {100, 900}) {
    for (int i = 0; i < count; ++i)
      MapAligned(4 * kMaxPageBytes, 4 * kMaxPageBytes);
    if (CountMappings() > before + 50) return false;
  }
  return true;
}

TEST(Mapping, NeighboursMergeDownwardsAndUpwards) {
#if defined(__has_feature)
#if __has_feature(thread_sanitizer)
  GTEST_SKIP() << "the sanitizer adds its own mappings for each new one";
#endif
#endif
  EXPECT_TRUE(NeighboursMerge());
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
  GTEST_SKIP() << "the sanitizer needs the usual layout";
#endif
#elif defined(__SANITIZE_ADDRESS__)
  GTEST_SKIP() << "the sanitizer needs the usual layout";
#endif
  // The layout is chosen at exec, which this style of a death test calls.
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const int usual = personality(ADDR_COMPAT_LAYOUT);
  if (usual < 0) GTEST_SKIP() << "may not change the layout";
  EXPECT_EXIT(_exit(NeighboursMerge() ? 0 : 1), testing::ExitedWithCode(0), "");
  personality(static_cast<unsigned>(usual));
}
#endif

// False also if the process may not know that.
bool IsInHugePage(const void* address) {
  const auto word_of = [](const char* path, uint64_t index) {
    uint64_t word = 0;
    const int fd = open(path, O_RDONLY);
    if (fd < 0) return word;
    if (pread(fd, &word, 8, static_cast<off_t>(index * 8)) != 8) word = 0;
    close(fd);
    return word;
  };
  const uint64_t page = reinterpret_cast<uintptr_t>(address) /
                        static_cast<uint64_t>(getpagesize());
  // The bits are those of the kernel's admin-guide/mm/pagemap.
  const uint64_t frame = word_of("/proc/self/pagemap", page) << 9 >> 9;
  return frame != 0 && (word_of("/proc/kpageflags", frame) >> 22 & 1) != 0;
}

TEST(Mapping, AHugePageIsSplitWhenAPartIsUnmapped) {
  char* const memory = static_cast<char*>(MapHuge(kHugePageBytes));
  ASSERT_NE(memory, nullptr);
  std::memset(memory, 'x', kHugePageBytes);
  const bool was_huge = IsInHugePage(memory);
  UnmapPart(memory + kMaxPageBytes, kMaxPageBytes);
  EXPECT_FALSE(IsInHugePage(memory));
  EXPECT_EQ(memory[kMaxPageBytes - 1], 'x');
  EXPECT_EQ(memory[2 * kMaxPageBytes], 'x');
  munmap(memory, kMaxPageBytes);
  munmap(memory + 2 * kMaxPageBytes, kHugePageBytes - 2 * kMaxPageBytes);
  if (!was_huge) GTEST_SKIP() << "no huge page was seen";
}

TEST(Mapping, MallocServesWhatCannotBeMapped) {
  if (!kCanLimitMappings) GTEST_SKIP() << "this build cannot use the limit";
  const auto allocate = [] {
    LeaveAddressSpace(0);
    // Together they are larger than an arena, so they must be freed.
    for (size_t i = 0; i < 100; ++i) {
      const std::string shifts_the_address(100 + 16 * i, 'x');
      char* const memory = MapOrAllocate(kHugePageBytes);
      if (IsMapped(memory) || reinterpret_cast<uintptr_t>(memory) % 64 != 0) {
        _exit(1);
      }
      memory[0] = memory[kHugePageBytes - 1] = 'x';
      UnmapOrFree(memory, kHugePageBytes);
    }
  };
  // Unlike the main thread, a new one has an arena with reserved addresses.
  EXPECT_EQ(InChild([&] {
              std::thread(allocate).join();
              return 0;
            }),
            0);
}

TEST(Mapping, TooMuchIsNull) {
  constexpr size_t kAll = std::numeric_limits<size_t>::max();
  EXPECT_EQ(MapHuge(kAll - kAll % kMaxPageBytes), nullptr);
  EXPECT_EQ(MapHuge(kAll / 2 + 1), nullptr);
}

}  // namespace
}  // namespace lissom::mapping_test
