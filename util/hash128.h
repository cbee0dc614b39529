// XXH3 with 128 bits, for callers that take equal hashes for equal contents.
// It is defined in hash.cc.
#ifndef LISSOM_UTIL_HASH128_H_
#define LISSOM_UTIL_HASH128_H_

#include <cstdint>
#include <string_view>

namespace lissom {

struct Hash128Value {
  uint64_t low = 0;
  uint64_t high = 0;

  bool operator==(const Hash128Value&) const = default;
};

Hash128Value Hash128(std::string_view bytes, uint64_t seed);

}  // namespace lissom

#endif  // LISSOM_UTIL_HASH128_H_
