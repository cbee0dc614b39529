// DbDeps has the parts that the classes of a writable database share. DbImpl
// owns the parts, and gives each class a copy of this struct. A class calls
// those of its own folder and of lower ones directly. It reaches higher ones
// only through DbOwner, which a test can replace.
#ifndef LISSOM_DB_CORE_DB_DEPS_H_
#define LISSOM_DB_CORE_DB_DEPS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/db_mutex.h"
#include "db/family/family_registry.h"
#include "db/files/disk_reserve.h"
#include "db/files/disk_space.h"
#include "db/files/log_set.h"
#include "db/memtable/memtable_memory.h"
#include "db/metrics/event_queue.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/snapshot_list.h"
#include "db/version/version_set.h"
#include "db/write/write_path.h"
#include "lissom/options.h"

namespace lissom {

class CompactionManager;
class DbState;
class FileCleaner;
class FileHold;
class FlushManager;
class JobOutput;
class LockTable;
class MemtableSealer;
class PoolExecutor;

// The object that owns the parts. It passes their calls on to higher ones.
class DbOwner : public WriteOwner {
 public:
  // Do writes wait for space?
  virtual bool WritesWaitForSpace() LISSOM_DB_LOCKED = 0;
  // Called at the end of CompactionManager::NoteShape.
  virtual void OnShape() LISSOM_DB_LOCKED = 0;
  // Called after a seal, before its flush begins.
  virtual void OnSealed() LISSOM_DB_LOCKED = 0;
  // Called when the tables of a family are gone.
  virtual void OnFamilyDropped() LISSOM_DB_LOCKED = 0;
  // Resume has written all changes up to `last` to tables, and is about to
  // accept writes.
  virtual void OnRestart(SequenceNumber last) LISSOM_DB_LOCKED = 0;

  // The mutex is not held during the other calls.
  //
  // Gets the status of each compaction, before any thread that waits for it
  // continues, and the first error of each file that could not be removed.
  virtual void OnJobResult(const absl::Status& status) = 0;
  // Called after each flush and each Resume, before the next flush begins.
  // Throws no exception, like the next one.
  virtual void PinTables() = 0;
  // Called after each flush and compaction, and by Close.
  virtual void LogMetrics(bool closing) = 0;
  // The leader seals all memtables that have changes, and sets the options that
  // a checkpoint of this moment saves.
  virtual absl::Status SealForCheckpoint(Options* options) = 0;

  // As WritePath::RunExclusive, at a moment when no checkpoint waits for its
  // flush. Only then may a family be created or dropped, or a table ingested.
  virtual absl::Status LeadWithoutPins(
      absl::FunctionRef<absl::Status()> change) = 0;
  // Returns a Family of this database that has no Keyspace yet.
  virtual std::shared_ptr<Family> NewFamily(uint32_t id, std::string name) = 0;
  // Returns what the Reader of a family may touch.
  virtual ReaderDeps ReadsOf(std::shared_ptr<const TableSource> source,
                             const ColumnFamilyOptions& options) = 0;

 protected:
  ~DbOwner() = default;
};

struct DbDeps {
  DbOwner& owner;
  const Options& options;
  const std::string& path;
  std::unique_ptr<FileLock>& lock;  // Of the directory. Close releases it.
  const TableSource& source;        // Of the default family.
  PoolExecutor* pool;  // The executor if that is the default one, or null.
  VersionSet& versions;
  MemtableMemory& memory;
  MetricsRecorder& metrics;
  EventQueue& events;
  DiskSpace& space;
  DiskReserve& reserve;
  LogSet& logs;
  WritePath& writes;
  SnapshotList& snapshots;
  DbState& state;
  DbMutex& mu;  // The mutex of `state`.
  FamilyRegistry& families;
  LockTable& locks;
  FileHold* hold;             // Null unless BindingOptions ask for one.
  bool close_saves_unlogged;  // As in BindingOptions.
  // These are constructed in this order. The constructor of one may use only
  // those before it.
  FileCleaner& cleaner;
  JobOutput& output;
  CompactionManager& compactions;
  FlushManager& flushes;
  MemtableSealer& sealer;

  // Returns `status`. If it is an error, all later writes are rejected.
  absl::Status LatchIfFailed(absl::Status status) const {
    if (!status.ok()) writes.Latch(status);
    return status;
  }
};

}  // namespace lissom

#endif  // LISSOM_DB_CORE_DB_DEPS_H_
