// Checkpointer produces the FrozenDb of a writable database, for a checkpoint
// or a backup, while writes continue. It has the memtables flushed, pins the
// tables that the database has at that moment, and keeps them until the caller
// has linked or copied them.
//
//   Freeze: seal --> wait --------------------------> use
//   flush job:         +--> flush --> PinTables --+
//
// Invariant: the pinned tables have all changes up to the sequence of the
//   checkpoint, and no later ones.
// Threads: thread-safe. Functions require that the database's mutex is not
//   held, unless they say otherwise.
#ifndef LISSOM_DB_BACKUP_CHECKPOINTER_H_
#define LISSOM_DB_BACKUP_CHECKPOINTER_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/frozen_db.h"
#include "db/core/db_deps.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "lissom/options.h"

namespace lissom {

class Checkpointer {
 public:
  explicit Checkpointer(const DbDeps& deps) : deps_(deps) {}

  // Implements DbCore::Freeze.
  absl::Status Freeze(const std::vector<uint32_t>& families, FrozenDbUser use);

  // Gives the checkpoints whose memtables are flushed their tables. Throws no
  // exception. Requires: no other thread is in this function.
  void PinTables();
  // Runs `change`, which creates or drops a column family, as the leader of the
  // writes. A checkpoint that waits for a flush must get the families of its
  // moment. So this first waits for such checkpoints, while writes go on.
  absl::Status LeadWithoutPins(absl::FunctionRef<absl::Status()> change);

  // Resume has written all changes up to `sequence` to tables.
  void NoteRestart(SequenceNumber sequence) LISSOM_DB_LOCKED;

 private:
  // The tables of a checkpoint. They exist as long as the Pin.
  struct Pin {
    SequenceNumber sequence = 0;
    bool is_due = false;  // The memtables with these changes are flushed.
    // One of these is set when the Pin leaves pins_.
    std::shared_ptr<const VersionSet::Pinned> tables;
    absl::Status error;
  };

  absl::StatusOr<std::shared_ptr<Pin>> FlushAndPin(Options* options);
  absl::StatusOr<FrozenDb> FrozenAt(const Pin& pin, const Options& options,
                                    const std::vector<uint32_t>& families);
  // If a change waits, waits until no checkpoint waits for a flush.
  void AwaitNoPins() LISSOM_DB_LOCKED;
  // Are all memtables flushed that have changes up to the sequence of `pin`?
  bool IsFlushed(const Pin& pin) const LISSOM_DB_LOCKED;

  const DbDeps deps_;
  int changes_waiting_ ABSL_GUARDED_BY(db_mutex) = 0;  // In LeadWithoutPins.
  // Of the checkpoints that wait for a flush.
  std::vector<std::shared_ptr<Pin>> pins_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_CHECKPOINTER_H_
