#include "util/hash_avx2.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <fstream>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::hash_avx2_test {
namespace {

#ifdef __x86_64__
bool SystemReportsAvx2() {
#ifdef __linux__
  // With zig's runtime, which the build for musl uses, the builtin is always 0.
  std::ifstream processors("/proc/cpuinfo");
  for (std::string word; processors >> word;) {
    if (word == "avx2") return true;
  }
  return false;
#else
  return __builtin_cpu_supports("avx2") != 0;
#endif
}
#endif

// The sizes cover each way of XXH3, and two of its blocks of 1 KiB.
TEST(HashWithAvx2, AgreesWithTheLibraryAtEachSizeAndAnyAlignment) {
#ifdef __x86_64__
  ASSERT_EQ(HasAvx2(), SystemReportsAvx2());
  if (!HasAvx2()) GTEST_SKIP() << "this processor has no AVX2";
  Random random(TestSeed());
  std::string noise(2300, '\0');
  for (char& byte : noise) byte = static_cast<char>(random.Next());
  for (size_t size = 0; size <= 2200; ++size) {
    const std::string_view bytes(&noise[random.Uniform(64)], size);
    const size_t cut = random.Uniform(size + 1);
    const std::string_view pieces[] = {
        bytes.substr(0, cut), {}, bytes.substr(cut)};
    for (const uint64_t seed : {uint64_t{0}, random.Next()}) {
      const uint64_t expected = XXH3_64bits_withSeed(bytes.data(), size, seed);
      ASSERT_EQ(Hash64WithAvx2(bytes, seed), expected) << size;
      ASSERT_EQ(Hash64WithAvx2(pieces, seed), expected) << size;
    }
  }
#else
  GTEST_SKIP() << "only x86-64 has AVX2";
#endif
}

}  // namespace
}  // namespace lissom::hash_avx2_test
