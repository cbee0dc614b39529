#include "db/backup/checkpointer.h"

#include <optional>
#include <utility>

#include "db/backup/checkpoint.h"
#include "db/backup/rocksdb_options_file.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {

absl::StatusOr<uint64_t> Checkpointer::Create(
    const std::string& path, const std::vector<uint32_t>& families) {
  return WithTables(families, [&](ManifestState state, std::string options) {
    return CheckpointTables(std::move(state), std::move(options), path);
  });
}

absl::Status Checkpointer::Freeze(FrozenDbUser use) {
  const TableSource& source = deps_.source;
  const auto open = [&source](const DataFile& data) {
    return source.file_system->OpenForRead(data.PathIn(source.directory),
                                           kCheckpointIo);
  };
  const auto lend = [&](ManifestState state,
                        std::string options) -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(
        std::optional<std::string> rocksdb_options,
        ReadRocksDbOptions(*source.file_system, source.directory));
    return use({.state = std::move(state),
                .directory = source.directory,
                .open = open,
                .cancelled = [this] { return deps_.families.closed(); },
                .options = std::move(options),
                .rocksdb_options = std::move(rocksdb_options)});
  };
  return WithTables({}, lend).status();
}

absl::StatusOr<uint64_t> Checkpointer::WithTables(
    const std::vector<uint32_t>& families,
    absl::FunctionRef<absl::Status(ManifestState, std::string options)> use) {
  Options options;
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Pin> pin,
                          FlushAndPin(&options));
  ManifestState state = pin->tables->state;
  // The tables have all changes up to here, so no log is needed.
  state.flushed_sequence = pin->sequence;
  LISSOM_RETURN_IF_ERROR(KeepFamilies(families, state));
  if (!deps_.state.BeginFileWork()) return ClosedError();
  absl::Status status =
      Guarded([&] { return use(std::move(state), options.ToText()); });
  // Compactions may have replaced tables meanwhile that only the checkpoint has
  // kept.
  const SequenceNumber sequence = pin->sequence;
  pin->tables.reset();
  deps_.cleaner.DeleteObsoleteFiles();
  deps_.state.EndFileWork();
  if (!status.ok()) return status;
  return sequence;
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
    return WithManifest(deps_.state, deps_.writes, {}, [&] {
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

absl::Status Checkpointer::CheckpointTables(ManifestState state,
                                            std::string options,
                                            const std::string& path) {
  LISSOM_RETURN_IF_ERROR(deps_.lock->CheckInPlace());
  const size_t tables = state.tables.size();
  const SequenceNumber sequence = state.flushed_sequence;
  LISSOM_ASSIGN_OR_RETURN(
      std::optional<std::string> rocksdb_options,
      ReadRocksDbOptions(*deps_.source.file_system, deps_.source.directory));
  LISSOM_RETURN_IF_ERROR(
      WriteCheckpoint({.files = deps_.source.file_system,
                       .source = deps_.source.directory,
                       .id = deps_.versions.NewFileId(),
                       .cancelled = [this] { return deps_.families.closed(); },
                       .options = std::move(options),
                       .rocksdb_options = std::move(rocksdb_options)},
                      std::move(state), path));
  LogQuietly(*deps_.options.info_log, LogLevel::kInfo,
             "created a checkpoint in ", path, ": ", tables,
             " tables, last sequence number ", sequence);
  return absl::OkStatus();
}

void Checkpointer::NoteRestart(SequenceNumber sequence) {
  for (const std::shared_ptr<Pin>& pin : pins_) pin->sequence = sequence;
}

}  // namespace lissom
