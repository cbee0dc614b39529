// What a sweep leaves of a record.
//
// - Nothing remains of a strong tombstone, or of an eventual record whose
//   versions are all tombstones.
// - Nothing remains of an eventual record whose versions are expired or
//   tombstones. But an owner agrees to that only if it has the same record or
//   none, and its own clock is past the expiry too. Otherwise a wrong clock
//   could remove the tombstone that hides an older value.
// - Any other eventual record loses the entries of its clock whose actors have
//   made none of its versions. It keeps all versions: a tombstone beside a
//   value decides what GET shows.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_REMAINS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_REMAINS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct Remains {
  // kDamaged: the record cannot be decoded, so it may be anything.
  enum class Kind : uint8_t { kAll, kPart, kNothing, kExpired, kDamaged };

  Kind kind = Kind::kAll;
  std::string record = {};  // kPart: the smaller record, as it is stored.
  uint64_t time_ms = 0;     // Of the newest version, if none remains.

  bool IsSmaller() const {
    return kind == Kind::kPart || kind == Kind::kNothing ||
           kind == Kind::kExpired;
  }
};

// `record` is the stored form at server `self`, whose clock shows `now_ms`.
Remains RemainsOf(std::string_view stored_key, std::string_view record,
                  ServerNumber self, uint64_t now_ms = 0);

// Returns the hash of SweepQuestion::Record, which is the same at all servers
// that would keep the same. `remains` are those of `record`.
uint64_t HashOfRemains(uint64_t seed, std::string_view stored_key,
                       std::string_view record, const Remains& remains);

// Whether such a hash is of a record of the kind kExpired.
inline bool IsHashOfExpired(uint64_t hash) { return hash % 4 == 2; }

// Whether the record is a reason for a sweep: a tombstone, or an eventual
// record with a long clock or an expiry. It copies no value of almost all
// others.
bool IsGarbage(std::string_view stored_key, std::string_view record);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_REMAINS_H_
