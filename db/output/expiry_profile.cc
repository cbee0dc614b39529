#include "db/output/expiry_profile.h"

#include <algorithm>
#include <bit>

namespace lissom {

void ExpiryProfile::Add(ExpiryTime expiry, uint64_t bytes) {
  if (expiry == kNeverExpires) return;
  const uint64_t left = expiry - std::min(expiry, now_);
  // The three highest bits of `left` and their place select the bucket.
  const auto shift = static_cast<uint64_t>(std::bit_width(left >> 3));
  Bucket& bucket = buckets_[4 * shift + (left >> shift)];
  bucket.bytes += bytes;
  bucket.last = std::max(bucket.last, expiry);
}

ExpiryTime ExpiryProfile::Due(uint64_t table_bytes) const {
  uint64_t bytes = 0;
  for (const Bucket& bucket : buckets_) {
    bytes += bucket.bytes;
    if (bucket.bytes > 0 && 3 * bytes >= table_bytes) return bucket.last;
  }
  return 0;
}

}  // namespace lissom
