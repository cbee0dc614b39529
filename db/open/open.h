// OpenDb creates or recovers the files of a writable database. It locks the
// directory, writes what the logs contain to tables, switches to a new manifest
// and begins a new log. The result is all that a running database starts from.
#ifndef LISSOM_DB_OPEN_OPEN_H_
#define LISSOM_DB_OPEN_OPEN_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/family/family.h"
#include "db/files/disk_reserve.h"
#include "db/files/file_hold.h"
#include "db/files/kept_logs.h"
#include "db/memtable/memtable.h"
#include "db/options/binding_options.h"
#include "db/version/version_set.h"
#include "db/wal/log_writer.h"
#include "lissom/options.h"

namespace lissom {

class PoolExecutor;

struct OpenedDb {
  Options options;  // With every part that can be injected.
  std::string path;
  std::unique_ptr<FileLock> lock;
  std::shared_ptr<DiskReserve> reserve;  // Also options.file_system.
  std::shared_ptr<const TableSource> source;
  std::unique_ptr<VersionSet> versions;
  Ref<Memtable> memtable;
  std::unique_ptr<LogWriter> log;
  SequenceNumber last_sequence = 0;
  bool has_operands = false;  // As in FamilyParts, for the default family.
  std::vector<std::string> unremoved;      // Files that could not be removed.
  std::vector<FamilyParts> families = {};  // By id, without the default one.
  std::vector<LogFile> kept_logs = {};     // For Options::keep_wal_bytes.
  Options given = {};                      // As the user has passed them.
  // options.executor if that is the default one, or null.
  PoolExecutor* pool = nullptr;
  // For the end of each Close: closes LOG, and calls CloseMachineFiles.
  std::function<void()> close_files = [] {};
  std::shared_ptr<FileHold> hold = nullptr;  // See BindingOptions.
  bool close_saves_unlogged = true;          // Likewise.
  bool holds_events = false;                 // Likewise.
};

// Calls `start` as its last step. For the errors see DB::Open. An exception of
// `start` is one of them.
absl::Status OpenDb(const Options& options, const std::string& path,
                    absl::FunctionRef<void(OpenedDb)> start,
                    const BindingOptions& binding = {});

// Sets the sizes, the file system, the clock and the random seed where the user
// has not set them. Does not set the executor and the info log.
void FillIn(Options& options);
// Closes the directory of a closed database, and the tables that nothing pins.
// Requires: the user has given no file system. `opened` is the result of
// OpenDirectory.
void CloseMachineFiles(FileSystem& opened, OpenTables& tables);
// How many tables may be open. Requires: the sizes in `options` are set.
OpenTableLimits TableLimits(const Options& options);

// How many threads may check and open tables at once. A program that injects an
// executor decides itself which threads there are, so Open starts none for it.
size_t ThreadsForOpen(const Options& given);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPEN_H_
