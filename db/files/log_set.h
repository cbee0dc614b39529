// LogSet creates the write-ahead logs of an open database, and knows which log
// files exist until they can be removed.
//
// Three syncs make a new log usable: of the file, of its directory, and of the
// manifest that names it. While a compaction runs they take tens of
// milliseconds. So that no writer has to wait for them, a background job
// creates the next log while the current one is still being filled:
//
//   WantNext --> CreateNext (background job) --> TakeNext (writer)
//
// If a writer needs the log before the job has begun, it calls CancelNext and
// creates the log itself. One that must not wait for syncs sets is_needed.
//
// When CreateNext runs, nobody knows yet at which sequence the log will begin.
// So the log's first record says that.
//
// A log may be created and never used, for example after a failure. It stays in
// the set, and its file is removed when the logs before a later one are
// obsolete.
//
// Threads: thread-safe. No file is touched under mu_, and only the lock of
// KeptLogs is taken under it.
#ifndef LISSOM_DB_FILES_LOG_SET_H_
#define LISSOM_DB_FILES_LOG_SET_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/files/kept_logs.h"
#include "db/files/log_bookmarks.h"
#include "db/version/version_set.h"
#include "db/wal/log_writer.h"
#include "util/threads/mutex.h"

namespace lissom {

struct LogSetDeps {  // Everything that creating a log may touch.
  const TableSource& source;
  VersionSet& versions;
  // Logs take space from it when the disk is full, also after their creation.
  size_t write_buffer_size;
  uint64_t keep_bytes = 0;                // Options::keep_wal_bytes.
  bool map = false;                       // Options::map_wal.
  uint64_t write_back_bytes = 0;          // Options::wal_bytes_per_sync.
  LogWriter::IsExact is_exact = nullptr;  // For all logs.
};

class LogSet {
 public:
  // `first` is the log that Open has created.
  LogSet(const LogSetDeps& deps, LogWriter& first);

  // Creates a log for the changes after the sequence `base`. When it returns,
  // the file, its name and its header are durable. The manifest does not name
  // it yet. For `abandoned` see LogHeader.
  absl::StatusOr<std::unique_ptr<LogWriter>> Create(SequenceNumber base,
                                                    uint64_t abandoned = 0);
  // The same for Resume. The writes after `acknowledged` have failed.
  absl::StatusOr<std::unique_ptr<LogWriter>> CreateAfterFailure(
      SequenceNumber base, SequenceNumber acknowledged);
  // Like Create, and the manifest names the log: writes may go into it.
  absl::StatusOr<std::unique_ptr<LogWriter>> CreateRegistered(
      SequenceNumber base);
  // Removes the file of a log of Create that no manifest can name. If that
  // fails, the log stays in the set.
  void Discard(uint64_t number);

  // Asks CreateNext to create the next log. `base`: the last sequence before
  // the current log. `is_needed`: the writer will not create the log itself, so
  // CreateNext returns every failure.
  void WantNext(SequenceNumber base, bool is_needed = false);
  // Withdraws that, unless CreateNext has begun.
  void CancelNext();
  bool next_is_wanted() const;
  // Creates and registers the next log if it is wanted. Returns OK also if disk
  // space, memory or descriptors were lacking for the log file itself: the
  // writer that needs the log tries again. After any other error no write may
  // be acknowledged, because the directory or the manifest may not be durable.
  // `visible`: the last visible sequence. One caller at a time.
  absl::Status CreateNext(const std::atomic<SequenceNumber>& visible);
  bool has_next() const;
  // The log that CreateNext has created, or null.
  std::unique_ptr<LogWriter> TakeNext();
  // Calls Trim for that log. Only the thread that may take it may call this.
  absl::Status TrimNext();

  // Makes sure that no crash leads to a reuse of the sequences up to this one,
  // even if no log has them. It writes an edit, unless an earlier call has.
  absl::Status Reserve(SequenceNumber sequence);

  // How many log files exist, without the kept ones.
  size_t count() const;
  // Takes the logs with smaller numbers out of the set. The caller removes
  // their files.
  std::vector<uint64_t> TakeBelow(uint64_t number);
  // Moves them to kept() instead. Asks the file system for their sizes.
  void KeepBelow(uint64_t number);
  KeptLogs& kept() { return kept_; }
  const KeptLogs& kept() const { return kept_; }
  LogBookmarks& bookmarks() const { return bookmarks_; }

  // The logs from this number on, also kept ones, in order.
  struct Listing {
    std::vector<LogFile> logs;
    // The logs that Open and Resume have created, even if they are removed, and
    // kept ones with abandoned sequences.
    std::vector<LogFile> restarts;
  };
  Listing ListFrom(uint64_t number) const;

 private:
  const LogSetDeps deps_;
  KeptLogs kept_;
  mutable LogBookmarks bookmarks_;
  std::atomic<SequenceNumber> reserved_{0};  // Relaxed: it only saves edits.
  mutable Mutex mu_;
  std::map<uint64_t, LogFile> files_ ABSL_GUARDED_BY(mu_);  // By number.
  std::vector<LogFile> restarts_ ABSL_GUARDED_BY(mu_);      // See Listing.
  // The arguments of WantNext, as long as the next log is wanted.
  std::optional<SequenceNumber> next_base_ ABSL_GUARDED_BY(mu_);
  bool next_is_needed_ ABSL_GUARDED_BY(mu_) = false;
  std::unique_ptr<LogWriter> next_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_LOG_SET_H_
