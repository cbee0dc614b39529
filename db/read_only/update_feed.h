// The UpdateIterator of a writable database. It reads the logs with a
// LogReader, and shows a record only when the visible sequence has passed it.
//
// The feed accepts and returns only positions that survive a crash, even if the
// database reserves no sequences: it syncs the logs, and has the manifest
// record the sequences that are in no log.
//
// A sequence that has no record is explained in one of three ways, and is then
// reported as Update::Kind::kNotLogged:
//   - the next record says that it was skipped,
//   - a later log says that it was abandoned (LogHeader), or
//   - it comes after the last record, and no flush has covered it yet. So its
//     log has not ended, and is not removed.
// Otherwise its record is gone, which is kUnavailable.
//
// Update::may_have_writes has the same three sources. The record says which of
// its skipped sequences changed no key. Nothing that was abandoned is in the
// database, but the caller may have seen it. And after the last record, the
// write path knows.
#ifndef LISSOM_DB_READ_ONLY_UPDATE_FEED_H_
#define LISSOM_DB_READ_ONLY_UPDATE_FEED_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "lissom/update_iterator.h"

namespace lissom {

// DB::GetUpdatesSince. Cost: it reads the log that has `sequence` up to there,
// from the last place where another feed has begun. `owner` keeps `deps` alive.
absl::StatusOr<std::unique_ptr<UpdateIterator>> NewUpdateIterator(
    std::shared_ptr<const void> owner, const DbDeps& deps, uint64_t sequence);

// Makes a feed of NewUpdateIterator also return the batches without changes
// that follow its first update, because they may have log data. Such a batch
// has the sequence number of the next change, and is returned only when that
// change exists.
void ShowBatchesWithoutChanges(UpdateIterator& feed);

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_UPDATE_FEED_H_
