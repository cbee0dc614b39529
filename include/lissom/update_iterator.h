// UpdateIterator is a feed of the changes of a database, read from its
// write-ahead logs (DB::GetUpdatesSince, docs/followers.md).
//
// It returns only what was acknowledged, in the order of the sequences, and it
// accounts for every sequence: each Update begins where the one before it
// ended. Changes that no log has are never left out silently. They come as an
// Update of another kind than kBatch, so always look at the kind.
//
// It keeps one log open. It may outlive the database; after Close, Next returns
// kCancelled. Thread-compatible.
//
// Next reads only new records, and no file if there are none. GetUpdatesSince
// searches one log, from where an earlier feed began, so creating a new feed
// for each poll reads each record about twice.
#ifndef LISSOM_UPDATE_ITERATOR_H_
#define LISSOM_UPDATE_ITERATOR_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "lissom/export.h"
#include "lissom/write_batch.h"

namespace lissom {

// One step of a feed: a batch, or sequence numbers that no batch explains.
struct Update {
  // What the sequence numbers of an update were used for.
  enum class Kind : uint8_t {
    // A write. Its changes may be for a column family that was dropped later.
    // Batches without any change have no sequence, and are not returned.
    kBatch,
    // Files were ingested, unless a crash came between. No log has their keys.
    kIngestion,
    // No log says what these sequences were used for: writes with disable_wal,
    // column families that were created or dropped, or no change at all, as
    // after a failed write.
    kNotLogged,
  };

  Kind kind = Kind::kBatch;     // What this update is.
  uint64_t first_sequence = 0;  // The first sequence number that it covers.
  uint64_t next_sequence = 0;   // Where a new feed would continue.
  WriteBatch batch = {};        // The changes; empty unless it is a kBatch.
  // For kNotLogged: writes with disable_wal may be among these sequences. If it
  // is false, none of them has put or deleted a key.
  bool may_have_writes = false;
};

class LISSOM_EXPORT UpdateIterator {
 public:
  virtual ~UpdateIterator() = default;
  UpdateIterator(const UpdateIterator&) = delete;
  UpdateIterator& operator=(const UpdateIterator&) = delete;

  // Writes the next update to *update and returns true, or returns false if
  // there is none at the moment. It does not wait: call it again later, and it
  // continues where it was. The same holds after an error. kUnavailable: the
  // logs no longer have the next update (Options::keep_wal_bytes). kDataLoss: a
  // log is damaged.
  virtual absl::StatusOr<bool> Next(Update* update) = 0;

 protected:
  UpdateIterator() = default;
};

}  // namespace lissom

#endif  // LISSOM_UPDATE_ITERATOR_H_
