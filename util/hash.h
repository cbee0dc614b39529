// XXH3 in the few forms that lissom uses. The values are part of the file
// formats: they never change.
#ifndef LISSOM_UTIL_HASH_H_
#define LISSOM_UTIL_HASH_H_

#include <cstdint>
#include <span>
#include <string_view>

namespace lissom {

uint64_t Hash64(std::string_view bytes);
uint64_t Hash64(std::string_view bytes, uint64_t seed);
// The same value as for the pieces joined to one string.
uint64_t Hash64(std::span<const std::string_view> pieces, uint64_t seed);

// The hash of a key for filters and block tags.
inline uint64_t KeyHash(std::string_view user_key) { return Hash64(user_key); }

// XXH3 with 128 bits, for callers that take equal hashes for equal contents.
struct Hash128Value {
  uint64_t low = 0;
  uint64_t high = 0;

  bool operator==(const Hash128Value&) const = default;
};

Hash128Value Hash128(std::string_view bytes, uint64_t seed);

}  // namespace lissom

#endif  // LISSOM_UTIL_HASH_H_
