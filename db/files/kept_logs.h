// KeptLogs lists the write-ahead logs that recovery does not need any more, and
// whose files stay for DB::GetUpdatesSince (Options::keep_wal_bytes).
//
// The manifest does not name these logs: they have numbers below its oldest
// log. So recovery never reads them, and a version of lissom that does not keep
// logs removes them when it opens the database.
//
// Threads: thread-safe. No file is touched under mu_, and no other lock is
// taken under it.
#ifndef LISSOM_DB_FILES_KEPT_LOGS_H_
#define LISSOM_DB_FILES_KEPT_LOGS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "db/wal/log_format.h"
#include "util/threads/mutex.h"

namespace lissom {

// What is known of a WAL without reading it.
struct LogFile {
  static LogFile Of(const LogHeader& header) {
    return {.number = header.number,
            .base = header.base_sequence,
            .abandoned = header.abandoned};
  }

  uint64_t number = 0;
  SequenceNumber base = 0;  // These two are as in LogHeader.
  uint64_t abandoned = 0;
  uint64_t bytes = 0;  // Only of a kept log: the size of its file.
};

class KeptLogs {
 public:
  // The newest logs are kept, until they have `keep_bytes`.
  explicit KeptLogs(uint64_t keep_bytes) : keep_bytes_(keep_bytes) {}

  bool is_on() const { return keep_bytes_ != 0; }
  uint64_t bytes() const;

  // Adds logs. One that is in the list already is ignored.
  void Adopt(const std::vector<LogFile>& logs);
  // Takes the oldest log out of the list if the others have enough bytes, or if
  // all have more than `space`, or if it is too old. Returns its number, or 0.
  // The caller removes the file.
  uint64_t TakeSurplus(uint64_t space);
  // Sets the test of a log's age, which gets its number and must not throw.
  // Call this at most once.
  void SetAgeLimit(std::function<bool(uint64_t)> is_too_old);
  // Appends the logs from this number on, in order.
  void AppendFrom(uint64_t number, std::vector<LogFile>* logs) const;

 private:
  const uint64_t keep_bytes_;
  mutable Mutex mu_;
  std::map<uint64_t, LogFile> logs_ ABSL_GUARDED_BY(mu_);  // By number.
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  // May be null. It never changes once it is set.
  std::function<bool(uint64_t)> is_too_old_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_KEPT_LOGS_H_
