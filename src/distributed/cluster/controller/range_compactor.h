// RangeCompactor compacts ranges of a database in a thread of its own, so that
// the space of removed records comes back. DB::CompactRange also flushes the
// memtables, which frees the logs.
//
// Threads: thread-safe, but only the owner may call Stop.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RANGE_COMPACTOR_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RANGE_COMPACTOR_H_

#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "lissom/db.h"
#include "lissom/logger.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class RangeCompactor {
 public:
  struct Range {
    std::string begin;
    std::string end;
  };

  // Both outlive it. Failures go to the log.
  RangeCompactor(DB& db, Logger& log) : db_(db), log_(log) {}
  ~RangeCompactor() { Stop(); }
  RangeCompactor(const RangeCompactor&) = delete;
  RangeCompactor& operator=(const RangeCompactor&) = delete;

  // Compacts the ranges, which are in order. Throws what std::thread does.
  // Requires: !busy(), and Stop does not run.
  void Start(std::vector<Range> ranges);
  bool busy() const;
  bool TakeFailure();  // Whether a compaction has failed since the last call.
  uint64_t DatabaseBytes() const;  // Of its tables, blob files and logs.
  // Cancels the compaction, and all later ones.
  void Stop();

 private:
  absl::Status Compact(const std::vector<Range>& ranges);

  DB& db_;
  Logger& log_;
  std::stop_source stop_;
  std::thread thread_;
  mutable Mutex mu_;
  bool busy_ ABSL_GUARDED_BY(mu_) = false;
  bool has_failed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RANGE_COMPACTOR_H_
