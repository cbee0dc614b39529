#include "db/backup/checkpointer.h"

#include "db/backup/checkpoint.h"
#include "db/backup/rocksdb_options_file.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {

absl::Status Checkpointer::Freeze(const std::vector<uint32_t>& families,
                                  FrozenDbUser use) {
  Options options;
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Pin> pin,
                          FlushAndPin(&options));
  if (!deps_.state.BeginFileWork()) return ClosedError();
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const FrozenDb db,
                            FrozenAt(*pin, options, families));
    return use(db);
  });
  // Compactions may have replaced tables meanwhile that only the pin has kept.
  pin->tables.reset();
  deps_.cleaner.DeleteObsoleteFiles();
  deps_.state.EndFileWork();
  return status;
}

absl::StatusOr<FrozenDb> Checkpointer::FrozenAt(
    const Pin& pin, const Options& options,
    const std::vector<uint32_t>& families) {
  LISSOM_RETURN_IF_ERROR(deps_.lock->CheckInPlace());
  const auto may_go_on = [this] {
    return deps_.families.closed() ? ClosedError() : absl::OkStatus();
  };
  FrozenDb db = {.file_system = deps_.source.file_system,
                 .directory = deps_.source.directory,
                 .state = pin.tables->state,
                 .may_go_on = may_go_on,
                 .random_seed = deps_.versions.NewFileId().high,
                 .options = options.ToText()};
  // The tables have all changes up to here, so no WAL is needed.
  db.state.flushed_sequence = pin.sequence;
  LISSOM_RETURN_IF_ERROR(KeepFamilies(families, db.state));
  for (const DataFile& data : DataFilesOf(db.state.tables)) {
    db.files.push_back({data, data.PathIn(db.directory)});
  }
  LISSOM_ASSIGN_OR_RETURN(db.rocksdb_options,
                          ReadRocksDbOptions(*db.file_system, db.directory));
  return db;
}

absl::StatusOr<std::shared_ptr<Checkpointer::Pin>> Checkpointer::FlushAndPin(
    Options* options) {
  auto pin = std::make_shared<Pin>();
  {
    // Checkpoints that overlap each other must not keep a change waiting.
    MutexLock lock(deps_.mu);
    AwaitNoPins();
  }
  LISSOM_RETURN_IF_ERROR(deps_.writes.RunExclusive([&]() -> absl::Status {
    // The options are those of the families that the pin will have.
    LISSOM_RETURN_IF_ERROR(deps_.owner.SealForCheckpoint(options));
    {
      MutexLock lock(deps_.mu);
      pin->sequence = deps_.writes.last_sequence();
      if (!IsFlushed(*pin)) {
        pins_.push_back(pin);
        return absl::OkStatus();
      }
    }
    // All tables are there, and the flush job has nothing to do as long as this
    // thread is the leader. Leave the other pins to the job: it knows when
    // their tables are complete.
    return deps_.state.WithManifest(deps_.writes, {}, [&] {
      pin->tables =
          std::make_shared<const VersionSet::Pinned>(deps_.versions.PinState());
      return absl::OkStatus();
    });
  }));
  LISSOM_SYNC_POINT("Checkpointer:AwaitsPin");
  MutexLock lock(deps_.mu);
  const auto is_done = [&pin] {
    return pin->tables != nullptr || !pin->error.ok();
  };
  // Keep what has ended the wait: a Resume may accept writes again right after
  // it.
  absl::Status refused;
  deps_.state.Await([&]() LISSOM_DB_LOCKED {
    refused = deps_.writes.latched();
    return is_done() || deps_.state.closing() || !refused.ok();
  });
  if (!is_done()) {
    std::erase(pins_, pin);
    deps_.state.SignalAll();
    return deps_.state.closing() ? ClosedError() : refused;
  }
  LISSOM_RETURN_IF_ERROR(pin->error);
  return pin;
}

bool Checkpointer::IsFlushed(const Pin& pin) const {
  return !deps_.families.AnyKeyspace(
      [&pin](const Keyspace& keyspace) LISSOM_DB_LOCKED {
        return !keyspace.IsFlushedThrough(pin.sequence);
      });
}

// The flush job calls this after each flush. So no later memtable is flushed
// meanwhile: the tables have no changes after the last sequence of the pin. The
// leader calls it when it has resumed writes, and no flush runs. Two calls at
// the same time could give a pin the tables of a moment before its own.
void Checkpointer::PinTables() {
  bool is_any_due = false;
  {
    MutexLock lock(deps_.mu);
    for (const std::shared_ptr<Pin>& pin : pins_) {
      pin->is_due = IsFlushed(*pin);
      is_any_due = is_any_due || pin->is_due;
    }
  }
  if (!is_any_due) return;
  std::shared_ptr<const VersionSet::Pinned> tables;
  const absl::Status status = Guarded([&] {
    tables =
        std::make_shared<const VersionSet::Pinned>(deps_.versions.PinState());
    return absl::OkStatus();
  });
  LISSOM_SYNC_POINT("Checkpointer:StatePinned");
  MutexLock lock(deps_.mu);
  std::erase_if(pins_, [&](const std::shared_ptr<Pin>& pin) {
    if (!pin->is_due) return false;
    pin->tables = tables;
    pin->error = status;
    return true;
  });
  deps_.state.SignalAll();
}

void Checkpointer::AwaitNoPins() {
  const auto over = [this] {
    deps_.mu.AssertHeld();
    return pins_.empty() || changes_waiting_ == 0 || deps_.state.closing() ||
           !deps_.writes.latched().ok();
  };
  if (!over()) deps_.state.Await(over);
}

// Only a leader adds a pin. But one may do so before this thread leads.
absl::Status Checkpointer::LeadWithoutPins(
    absl::FunctionRef<absl::Status()> change) {
  absl::Status status;
  for (bool has_run = false; status.ok() && !has_run;) {
    {
      MutexLock lock(deps_.mu);
      ++changes_waiting_;
      AwaitNoPins();
      --changes_waiting_;
      deps_.state.AwaitEdits(absl::InfiniteDuration());
    }
    status = deps_.writes.RunExclusive([&]() -> absl::Status {
      {
        MutexLock lock(deps_.mu);
        if (deps_.state.closing()) return ClosedError();
        if (!pins_.empty()) return deps_.writes.latched();
      }
      has_run = true;
      return change();
    });
  }
  return status;
}

void Checkpointer::NoteRestart(SequenceNumber sequence) {
  for (const std::shared_ptr<Pin>& pin : pins_) pin->sequence = sequence;
}

}  // namespace lissom
