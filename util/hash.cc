#include "util/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "util/hash_avx2.h"

namespace lissom {

#ifdef __x86_64__
// It is false until it is initialised, which does no harm.
static const bool kHasAvx2 = HasAvx2();
#endif

uint64_t Hash64(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

uint64_t Hash64(std::string_view bytes, uint64_t seed) {
#ifdef __x86_64__
  // XXH3 uses no vectors for shorter strings.
  if (bytes.size() > 240 && kHasAvx2) return Hash64WithAvx2(bytes, seed);
#endif
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

uint64_t Hash64(std::span<const std::string_view> pieces, uint64_t seed) {
#ifdef __x86_64__
  if (kHasAvx2) return Hash64WithAvx2(pieces, seed);
#endif
  XXH3_state_t state;
  // Without this, reset would compare `seed` with uninitialised memory. If they
  // were equal, it would also use a secret from uninitialised memory.
  XXH3_INITSTATE(&state);
  XXH3_64bits_reset_withSeed(&state, seed);
  for (const std::string_view piece : pieces) {
    XXH3_64bits_update(&state, piece.data(), piece.size());
  }
  return XXH3_64bits_digest(&state);
}

Hash128Value Hash128(std::string_view bytes, uint64_t seed) {
  const XXH128_hash_t hash =
      XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  return {.low = hash.low64, .high = hash.high64};
}

}  // namespace lissom
