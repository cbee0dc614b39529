// ServerMeter measures a server for its ServerReport. Each worker reports its
// turns to a gauge of its own, and the controller takes a sample once a second.
//
// It also counts doubts: events after which the server may lack writes. Each
// makes the workers check their replicas again. Until a worker has begun that
// check, all its partitions count as open, so the report is never too good.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SERVER_METER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SERVER_METER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/cluster/wire/server_report.h"
#include "src/distributed/cluster/worker/worker_health.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

// Whether a write has failed because there is no space for it.
bool IsDiskFull(const absl::Status& error);

class ServerMeter {
 public:
  class Gauge {
   public:
    // The worker has committed a turn, which took the time `busy`.
    void NoteTurn(std::span<const Event> events, absl::Duration busy,
                  const WorkerHealth& health, uint64_t conflicts);
    // The turn has also run calls on these partitions.
    void NoteCalls(std::span<const PartitionNumber> partitions);
    // There is no worker until the next turn, because a write has failed.
    void NoteFailure(bool is_disk_full);

   private:
    friend class ServerMeter;

    void Count(size_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

    mutable Mutex mu_;
    // These two are since the last sample.
    absl::Duration busy_ ABSL_GUARDED_BY(mu_);
    std::vector<uint32_t> events_ ABSL_GUARDED_BY(mu_);  // By partition.
    WorkerHealth health_ ABSL_GUARDED_BY(mu_);
    uint64_t conflicts_ ABSL_GUARDED_BY(mu_) = 0;
    bool has_failed_ ABSL_GUARDED_BY(mu_) = false;
    bool is_disk_full_ ABSL_GUARDED_BY(mu_) = false;
  };

  // The gauge lives as long as this object.
  Gauge& GaugeOf(size_t worker);

  void Doubt() { doubts_.fetch_add(1); }
  uint64_t doubts() const { return doubts_.load(); }

  // The load is that of the last three intervals between samples.
  void Sample(absl::Duration now, const DiskUse& disk);
  // The result of the last attempt to store a heartbeat.
  void NoteWrite(const absl::Status& result);

  ServerReport Report() const;
  // Whether all workers have once been done with a check, except for servers
  // that did not answer. It then stays true.
  bool HasCaughtUp() const;

 private:
  struct Interval {
    absl::Duration length;  // Times the number of workers.
    absl::Duration busy;
    absl::Duration hottest;  // The part of `busy` for the busiest partition.
  };

  std::atomic<uint64_t> doubts_{1};
  mutable Mutex mu_;  // Taken before that of a gauge.
  std::deque<Gauge> gauges_ ABSL_GUARDED_BY(mu_);
  std::optional<absl::Duration> sampled_ ABSL_GUARDED_BY(mu_);
  std::deque<Interval> intervals_ ABSL_GUARDED_BY(mu_);
  // With the results of Sample and NoteWrite.
  ServerReport report_ ABSL_GUARDED_BY(mu_) = {.is_known = true};
  mutable bool has_caught_up_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SERVER_METER_H_
