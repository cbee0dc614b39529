// Snapshot is the state of a database at one moment. A read with
// ReadOptions::snapshot sees exactly the writes that were acknowledged before
// the snapshot was taken, and the values that had not expired then. Its only
// cost is that compactions must keep the old versions that it needs.
//
// A snapshot is immutable and thread-safe. Destroy it to release it. It may
// outlive the database.
#ifndef LISSOM_SNAPSHOT_H_
#define LISSOM_SNAPSHOT_H_

#include <cstdint>

#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT Snapshot {
 public:
  virtual ~Snapshot() = default;
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  // Returns the sequence number of the last write that the snapshot includes.
  virtual uint64_t sequence() const = 0;

 protected:
  Snapshot() = default;
};

}  // namespace lissom

#endif  // LISSOM_SNAPSHOT_H_
