// The dependencies of the classes that make up a writable database. Each class
// names the parts that it uses, and cannot reach the others:
//
//   using ExampleDeps = DepsOn<part::State, part::Writes>;
//
// Such a list converts to any shorter one, so DbImpl passes the same DbDeps to
// all classes. A class calls those of its own folder and of lower ones
// directly. It reaches higher ones only through DbOwner, which a test can
// replace.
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

// clang-format off
namespace part {
struct Owner { DbOwner& owner; };
struct Options { const lissom::Options& options; };
struct Directory {
  const std::string& path;
  std::unique_ptr<FileLock>& lock;  // Close releases it.
  const TableSource& source;  // Of the default family.
};
struct Executor {
  lissom::Executor& executor;
  PoolExecutor* pool;  // `executor` if that is the default one, or null.
};
struct Versions { VersionSet& versions; };
struct Memory { MemtableMemory& memory; };
struct Metrics { MetricsRecorder& metrics; };
struct Events { EventQueue& events; };
struct Space { DiskSpace& space; DiskReserve& reserve; };
struct Logs { LogSet& logs; };
struct Writes { WritePath& writes; };
struct Snapshots { SnapshotList& snapshots; };
struct State {
  DbState& state;
  DbMutex& mu;  // The mutex of `state`.
};
struct Families { FamilyRegistry& families; };
struct Locks { LockTable& locks; };
struct Binding {  // As in BindingOptions.
  FileHold* hold = nullptr;  // Null: none was asked for.
  bool close_saves_unlogged = true;
};
// These are constructed in this order. The constructor of one may use only
// those before it.
struct Cleaner { FileCleaner& cleaner; };
struct Output { JobOutput& output; };
struct Compactions { CompactionManager& compactions; };
struct Flushes { FlushManager& flushes; };
struct Sealer { MemtableSealer& sealer; };
}  // namespace part
// clang-format on

template <typename... Parts>
struct DepsOn : Parts... {
  explicit DepsOn(Parts... parts) : Parts(parts)... {}
  template <typename... More>
  // NOLINTNEXTLINE(google-explicit-constructor): it only drops parts.
  DepsOn(const DepsOn<More...>& more)
      : Parts(static_cast<const Parts&>(more))... {}
};

using DbDeps =
    DepsOn<part::Owner, part::Options, part::Directory, part::Executor,
           part::Versions, part::Memory, part::Metrics, part::Events,
           part::Space, part::Logs, part::Writes, part::Snapshots, part::State,
           part::Families, part::Locks, part::Binding, part::Cleaner,
           part::Output, part::Compactions, part::Flushes, part::Sealer>;

}  // namespace lissom

#endif  // LISSOM_DB_CORE_DB_DEPS_H_
