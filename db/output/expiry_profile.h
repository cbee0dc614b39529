// ExpiryProfile finds the time at which a third of a new table has expired
// (TableMetadata::expiry_due). The first and the last expiry would not tell:
// a few values that live for a year would keep a million that live for an hour.
//
// Idea: it adds up the bytes in buckets of the time that is left. Each bucket
//   spans at most a quarter of that time, so the result is at most that late.
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_EXPIRY_PROFILE_H_
#define LISSOM_DB_OUTPUT_EXPIRY_PROFILE_H_

#include <array>
#include <cstdint>

#include "table/format/internal_key.h"

namespace lissom {

class ExpiryProfile {
 public:
  explicit ExpiryProfile(ExpiryTime now) : now_(now) {}

  // Adds an entry whose key and value have `bytes`.
  void Add(ExpiryTime expiry, uint64_t bytes);
  // Returns the expiry of an entry by which at least a third of `table_bytes`
  // has expired. 0: that never happens.
  ExpiryTime Due(uint64_t table_bytes) const;

 private:
  struct Bucket {
    uint64_t bytes = 0;
    ExpiryTime last = 0;
  };

  const ExpiryTime now_;
  std::array<Bucket, 256> buckets_ = {};  // Four for each power of two.
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_EXPIRY_PROFILE_H_
