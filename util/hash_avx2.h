// The functions of hash.h for long strings, compiled for processors with AVX2.
// They give the same values in about half the time. Only hash.cc uses them.
#ifndef LISSOM_UTIL_HASH_AVX2_H_
#define LISSOM_UTIL_HASH_AVX2_H_

#include <cstdint>
#include <span>
#include <string_view>

namespace lissom {

// Can this processor run them? It takes microseconds in a virtual machine.
bool HasAvx2();

uint64_t Hash64WithAvx2(std::string_view bytes, uint64_t seed);
uint64_t Hash64WithAvx2(std::span<const std::string_view> pieces,
                        uint64_t seed);

}  // namespace lissom

#endif  // LISSOM_UTIL_HASH_AVX2_H_
