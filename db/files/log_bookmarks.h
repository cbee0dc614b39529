// LogBookmarks remembers where feeds have begun in the logs. A program that
// makes a new feed for each poll then does not read its log from the beginning.
//
// Each feed replaces the bookmark that it has used. So there is about one for
// each reader, and a reader that polls often does not push out the others.
// Threads: thread-safe. No other lock is taken under mu_.
#ifndef LISSOM_DB_FILES_LOG_BOOKMARKS_H_
#define LISSOM_DB_FILES_LOG_BOOKMARKS_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>

#include "table/format/internal_key.h"
#include "util/threads/mutex.h"

namespace lissom {

// The beginning of a record. With log 0 it is none.
struct LogBookmark {
  SequenceNumber sequence = 0;
  uint64_t log = 0;
  uint64_t offset = 0;
};

class LogBookmarks {
 public:
  // Returns the last bookmark at or before `sequence`, if it is in this log.
  LogBookmark Find(uint64_t log, SequenceNumber sequence) {
    MutexLock lock(mu_);
    const auto after = all_.upper_bound(sequence);
    if (after == all_.begin() || std::prev(after)->second.log != log) return {};
    return std::prev(after)->second;
  }

  void Replace(const LogBookmark& used, const LogBookmark& next) {
    MutexLock lock(mu_);
    const auto found = all_.find(used.sequence);
    if (found != all_.end()) all_.erase(found);
    if (all_.size() == kMaxBookmarks) all_.erase(all_.begin());
    all_.emplace(next.sequence, next);
  }

 private:
  static constexpr size_t kMaxBookmarks = 1024;

  Mutex mu_;
  // Several readers may be at one sequence.
  std::multimap<SequenceNumber, LogBookmark> all_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_LOG_BOOKMARKS_H_
