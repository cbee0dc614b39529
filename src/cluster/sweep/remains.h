// What a sweep leaves of a record.
//
// - Nothing remains of a strong tombstone, or of an eventual record whose
//   versions are all tombstones.
// - Any other eventual record loses the entries of its clock whose actors have
//   made none of its versions. It keeps all versions: a tombstone beside a
//   value decides what GET shows.
#ifndef LISSOM_SRC_CLUSTER_SWEEP_REMAINS_H_
#define LISSOM_SRC_CLUSTER_SWEEP_REMAINS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "src/cluster/map/map.h"

namespace lissom::cluster {

struct Remains {
  // kDamaged: the record cannot be decoded, so it may be anything.
  enum class Kind : uint8_t { kAll, kPart, kNothing, kDamaged };

  Kind kind = Kind::kAll;
  std::string record = {};  // kPart: the smaller record, as it is stored.
  uint64_t time_ms = 0;     // kNothing: of the newest eventual tombstone.

  bool IsSmaller() const {
    return kind == Kind::kPart || kind == Kind::kNothing;
  }
};

// `record` is the stored form at server `self`.
Remains RemainsOf(std::string_view stored_key, std::string_view record,
                  ServerNumber self);

// Returns the hash of SweepQuestion::Record, which is the same at all servers
// that would keep the same. `remains` are those of `record`.
uint64_t HashOfRemains(uint64_t seed, std::string_view stored_key,
                       std::string_view record, const Remains& remains);

// Whether the record is a reason for a sweep: a tombstone, or a record with a
// long clock. For almost all other records it looks at two bytes only.
bool IsGarbage(std::string_view stored_key, std::string_view record);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_SWEEP_REMAINS_H_
