#include "util/hash_avx2.h"

#ifdef __x86_64__
// All that xxhash.h includes comes first, so that only its own functions get
// the wider instructions.
#include <cpuid.h>
#include <immintrin.h>

#include <cassert>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace lissom {

bool HasAvx2() {
  unsigned a = 0, b = 0, c = 0, d = 0;
  if (__get_cpuid(1, &a, &b, &c, &d) == 0 || (c & bit_OSXSAVE) == 0)
    return false;
  constexpr unsigned kSystemSavesRegisters = 6;
  asm volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
  return (a & kSystemSavesRegisters) == kSystemSavesRegisters &&
         __get_cpuid_count(7, 0, &a, &b, &c, &d) != 0 && (b & bit_AVX2) != 0;
}

}  // namespace lissom

#ifdef __clang__
#pragma clang attribute push(__attribute__((target("avx2"))), \
                             apply_to = function)
#else
#pragma GCC push_options
#pragma GCC target("avx2")
#endif
#define XXH_INLINE_ALL
#define XXH_VECTOR 2  // AVX2.
#include <xxhash.h>
#ifdef __clang__
#pragma clang attribute pop
#else
#pragma GCC pop_options
#endif

namespace lissom {

uint64_t Hash64WithAvx2(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

uint64_t Hash64WithAvx2(std::span<const std::string_view> pieces,
                        uint64_t seed) {
  XXH3_state_t state;
  XXH3_INITSTATE(&state);  // As in hash.cc.
  XXH3_64bits_reset_withSeed(&state, seed);
  for (const std::string_view piece : pieces) {
    XXH3_64bits_update(&state, piece.data(), piece.size());
  }
  return XXH3_64bits_digest(&state);
}

}  // namespace lissom
#endif  // __x86_64__
