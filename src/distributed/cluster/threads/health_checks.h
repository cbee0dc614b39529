// HealthChecks finds out whether this server is sick: much slower than the
// others (SlownessCheck), or wrong about the time (ClockAgreement). For both it
// asks up to six servers twice a second, the voters first. A sick server tells
// all others, and they forget that if it stops doing so.
//
// Threads: thread-safe. No function waits for the disk, and only Send calls the
// transport.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_HEALTH_CHECKS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_HEALTH_CHECKS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "lissom/write_batch.h"
#include "src/distributed/cluster/agreement/clock_agreement.h"
#include "src/distributed/cluster/agreement/slowness_check.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/threads/cluster_clock.h"
#include "src/distributed/cluster/threads/failed_calls.h"
#include "src/distributed/cluster/threads/stopwatch.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/health_check.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class HealthChecks {
 public:
  // `own_clock` is the server's. `pace` measures delays: tests may stop the
  // first one, or move it by hours. `wake` asks the driver to call Send.
  HealthChecks(const std::shared_ptr<Clock>& own_clock,
               std::shared_ptr<Clock> pace, std::function<void()> wake,
               LeftOutRule left_out)
      : own_clock_(own_clock),
        pace_(std::move(pace)),
        wake_(std::move(wake)),
        left_out_(left_out),
        clock_(std::make_shared<ClusterClock>(own_clock)) {}

  // With each heartbeat a server stores a time that has certainly passed, if it
  // knows one. If it starts again alone, it does not go back behind that.
  bool PutLastTime(WriteBatch& batch) const;
  void ReadLastTime(DB& db);  // After an error the server does without it.
  // The server acts under this map. Nothing is checked before the first call.
  void Adopt(std::shared_ptr<const Map> map, ServerNumber self);
  void SetLinked(ServerNumber server, bool linked);
  void Take(ServerNumber from, const HealthCheck& check);
  // The driver calls Step once every SlownessCheck::kInterval, and then Send.
  void Step();
  void Send(Transport& transport);

  // For a thread that writes. It lives as long as this object.
  Stopwatch& NewStopwatch();
  // A heartbeat took so long to store. An idle server has no other sample.
  void NoteHeartbeatWrite(absl::Duration time);

  const std::shared_ptr<ClusterClock>& clock() const { return clock_; }
  FailedCalls& failed_calls() const { return failed_calls_; }
  Slowness slowness() const { return slowness_.load(); }
  // The servers that are not healthy, perhaps with this one.
  std::map<ServerNumber, ServerHealth> SickServers() const;
  // Those that are slow. It costs one load if there is none.
  ServerSet SlowServers() const;
  // Whether a server with a link has a copy of the partition, and is not slow.
  bool HasFitCopy(PartitionNumber partition) const;

 private:
  struct Notice {
    ServerHealth health;
    absl::Duration arrived;
  };

  bool Compares() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return servers_ > 1;
  }
  void ChooseReferences() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void JudgeClocks() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Publishes what has changed, and queues the messages that are due.
  void Conclude(absl::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  HealthCheck NewRequest() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  HealthCheck AnswerTo(HealthCheck request) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<Clock> own_clock_;
  const std::shared_ptr<Clock> pace_;
  const std::function<void()> wake_;
  const LeftOutRule left_out_;
  const std::shared_ptr<ClusterClock> clock_;
  mutable FailedCalls failed_calls_{*own_clock_};
  // These two repeat what the fields below say, for readers without the lock.
  std::atomic<Slowness> slowness_{Slowness::kNone};
  std::atomic<bool> is_any_slow_{false};

  mutable Mutex mu_;  // Only that of the clock is taken under it.
  std::shared_ptr<const Map> map_ ABSL_GUARDED_BY(mu_);
  ServerNumber self_ ABSL_GUARDED_BY(mu_) = 0;
  size_t servers_ ABSL_GUARDED_BY(mu_) =
      0;  // Of the map, unless they are gone.
  std::set<ServerNumber> linked_ ABSL_GUARDED_BY(mu_);
  std::vector<ServerNumber> references_ ABSL_GUARDED_BY(mu_);  // It asks these.
  std::deque<Stopwatch> stopwatches_ ABSL_GUARDED_BY(mu_);
  absl::Duration heartbeat_write_ ABSL_GUARDED_BY(mu_);
  SlownessCheck slowness_check_ ABSL_GUARDED_BY(mu_);
  ClockAgreement agreement_ ABSL_GUARDED_BY(mu_);
  absl::Duration without_time_since_ ABSL_GUARDED_BY(mu_) =
      absl::InfiniteDuration();
  ServerHealth own_ ABSL_GUARDED_BY(mu_);
  ServerHealth told_ ABSL_GUARDED_BY(mu_);  // In its last notice.
  absl::Duration asked_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  std::map<ServerNumber, Notice> notices_ ABSL_GUARDED_BY(mu_);  // Of the sick.
  std::vector<std::pair<ServerNumber, HealthCheck>> outbox_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_HEALTH_CHECKS_H_
