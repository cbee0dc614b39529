// UpdateIterator is a feed of a database's changes, read from its write-ahead
// log (WAL). See DB::GetUpdatesSince and docs/followers.md.
//
// It returns only acknowledged changes, in order of their sequence numbers. It
// accounts for every sequence number: each Update begins where the previous one
// ended. Changes that are not in the WAL are never skipped silently. They are
// reported as an Update whose kind is not kBatch, so always check the kind.
//
// It returns a change only when it is durable, and syncs the WAL if necessary.
// A position that GetUpdatesSince has accepted, or that Next has returned,
// therefore keeps its meaning after a crash or power loss.
//
// The iterator keeps one WAL file open. It may outlive the database; after
// Close, Next returns kCancelled. It is thread-compatible.
//
// Cost: Next reads only new records, and does no file I/O if there are none.
// If it finds new writes that were not synced, one sync covers all of them.
// Writes with disable_wal cost a sync of the manifest in the same way.
// GetUpdatesSince searches one WAL file for the sequence number. It starts at
// the position where an earlier feed began, so if you create a new feed for
// each poll, each record is read only about twice.
#ifndef LISSOM_UPDATE_ITERATOR_H_
#define LISSOM_UPDATE_ITERATOR_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "lissom/export.h"
#include "lissom/write_batch.h"

namespace lissom {

// One item of a feed: either a batch, or a range of sequence numbers for which
// the WAL has no batch.
struct Update {
  // What the sequence numbers of an update were used for.
  enum class Kind : uint8_t {
    // A write. Its changes may be for a column family that was dropped later.
    // Batches without any changes have no sequence number, and are not
    // returned.
    kBatch,
    // Files were ingested, unless a crash interrupted the ingestion. Their keys
    // are not in the WAL.
    kIngestion,
    // The WAL does not record what these sequence numbers were used for. They
    // may belong to writes with disable_wal, to creating or dropping a column
    // family, or to no change at all, as after a failed write or a crash.
    kNotLogged,
  };

  Kind kind = Kind::kBatch;     // The kind of this update.
  uint64_t first_sequence = 0;  // The first sequence number that it covers.
  uint64_t next_sequence = 0;   // Where a new feed would continue.
  WriteBatch batch = {};        // The changes; empty unless the kind is kBatch.
  // For kNotLogged, whether writes with disable_wal may be among these sequence
  // numbers, or the feed starts after writes that a crash has undone. If false,
  // none of the numbers put or deleted a key.
  bool may_have_writes = false;
};

class LISSOM_EXPORT UpdateIterator {
 public:
  virtual ~UpdateIterator() = default;
  UpdateIterator(const UpdateIterator&) = delete;
  UpdateIterator& operator=(const UpdateIterator&) = delete;

  // Stores the next update in *update and returns true, or returns false if
  // there is currently none. It does not wait. After false or an error, you can
  // call it again later, and it continues from the same position.
  // kUnavailable: the next update is no longer in the WAL
  // (Options::keep_wal_bytes).
  // kDataLoss: a WAL file is corrupt.
  // If a sync has failed, its error is returned until the database has resumed.
  virtual absl::StatusOr<bool> Next(Update* update) = 0;

 protected:
  UpdateIterator() = default;
};

}  // namespace lissom

#endif  // LISSOM_UPDATE_ITERATOR_H_
