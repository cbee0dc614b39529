// FileRemover removes the files that an open database does not need any more.
// FileCleaner (db/jobs/file_cleaner.h) decides when to call it. It removes
//
//   a table      when an edit has removed it, and no version, view or iterator
//                uses it; or when the edit that should have added it has failed
//   a blob file  likewise, when no version in use has a table that refers to it
//   a log        when all its acknowledged changes are in durable tables, and
//                it is not kept for feeds (kept_logs.h)
//   a manifest   when a newer one has replaced it
//
// After a failed edit, only logs are removed until a Resume has
// succeeded.
//
// If a file cannot be removed, each later call of RemoveTables tries again. At
// the latest the next open removes it. Until then its size counts as used space
// (unremoved_bytes).
//
// Threads: thread-safe. No file is removed under mu_, and no other lock is
// taken under it. For retry_mu_ see below.
#ifndef LISSOM_DB_FILES_FILE_REMOVER_H_
#define LISSOM_DB_FILES_FILE_REMOVER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "db/files/file_hold.h"
#include "db/files/log_set.h"
#include "db/metrics/event_queue.h"
#include "db/version/version_set.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"
#include "util/threads/mutex.h"

namespace lissom {

struct FileRemoverDeps {  // Everything that removing files may touch.
  const TableSource& source;
  VersionSet& versions;
  LogSet& logs;
  EventQueue& events;  // Gets an event for each table.
  Logger& log;
  // Gets the error of each file that could not be removed, at the first
  // attempt.
  std::function<void(const absl::Status&)> on_error;
  // Returns how many bytes the kept logs may have; the argument is what they
  // have now.
  std::function<uint64_t(uint64_t)> space_for_logs;
  // While it is held, logs stay in `logs`, where feeds find them. May be null.
  const FileHold* hold = nullptr;
};

class FileRemover {
 public:
  explicit FileRemover(FileRemoverDeps deps) : deps_(std::move(deps)) {}

  // Removes the obsolete tables and blob files, and files that could not be
  // removed before. True: there were some.
  bool RemoveTables();
  void RemoveLogsAndManifests();
  // Removes all kept logs, because a write needs their space. True: there were
  // some. Does nothing during a hold, which would keep their space.
  bool RemoveKeptLogs() { return !IsHeld() && TrimKeptLogs(0); }

  // A function of db/filename.h.
  using NameOfFile = std::string(const std::string& directory, uint64_t number);
  // Removes a file that nothing needs. Exceptions are ignored.
  void RemoveUnneeded(NameOfFile& name, uint64_t number);
  // Takes over a file that others could not remove.
  void NoteUnremoved(const std::string& path);
  // The size of the files that could not be removed, and the last error.
  uint64_t unremoved_bytes() const;
  absl::Status last_error() const;
  // That error if such a file still exists, and otherwise OK.
  absl::Status CheckAllRemoved();

 private:
  struct Unremoved {
    std::string path;
    uint64_t bytes = 0;
  };

  absl::Status Remove(const std::string& path, IoContext::Kind kind);
  absl::Status TryRemove(const std::string& path, IoContext::Kind kind);
  bool IsHeld() const { return deps_.hold != nullptr && deps_.hold->is_held(); }
  void RemoveLogs();
  bool TrimKeptLogs(uint64_t space);
  bool RetryRemovals();

  const FileRemoverDeps deps_;
  // Held while files are removed that could not be removed before. So when
  // RemoveTables returns, unremoved_bytes does not count a file any more that
  // another thread was just removing. Taken before mu_ and the locks of the
  // file system.
  Mutex retry_mu_;
  mutable Mutex mu_;
  // The next one to try is at the front.
  std::deque<Unremoved> unremoved_ ABSL_GUARDED_BY(mu_);
  uint64_t unremoved_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status last_error_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_FILE_REMOVER_H_
