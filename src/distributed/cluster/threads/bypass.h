// Bypass forwards the calls of clients to other owners while this server's disk
// is too slow, and so keeps them away from the workers, which wait for it. The
// workers go on as replicas meanwhile.
//
//   client --> Bypass --> Forwarder --> the leader, on another server
//
// Calls that the workers had begun end after their timeout, or when the server
// notices the slow disk, which takes over a second. Commands on all keys are
// not forwarded, and time out while the disk hangs.
//
// Its calls are numbered apart from those of the workers (IsOfBypass).
//
// Threads: Step and End are for one driver. The rest is thread-safe. No
// function waits for the disk.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_BYPASS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_BYPASS_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/open_calls.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/worker/forwarder.h"
#include "src/distributed/cluster/worker/link_changes.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Bypass {
 public:
  // The references outlive it.
  struct Parts {
    const HealthChecks& health;
    Transport& transport;
    ServerNumber self = 0;
    uint64_t start = 0;  // From Numbers. 0: it has none, and wants no call.
    // Asks the driver for a Step. It must not call the bypass.
    std::function<void()> wake;
  };

  Bypass(Parts parts, std::shared_ptr<const Map> map)
      : parts_(std::move(parts)), map_(std::move(map)) {}

  // Whether the call should take the bypass. It costs one load while the disk
  // is healthy.
  bool Wants(const Call& call, PartitionNumber partition) const {
    return IsOfDisk(parts_.health.slowness()) && parts_.start != 0 &&
           !retires_.load() && call.kind != Call::Kind::kList &&
           call.kind != Call::Kind::kOffer &&
           parts_.health.HasFitCopy(partition) &&
           parts_.health.clock()->KnownMs().has_value();
  }
  // As WorkerThread::Submit. Takes `*done`, unless it throws.
  void Submit(PartitionNumber partition, Call call, absl::Duration timeout,
              OpenCalls::Done* done);

  // The server is about to stop: it wants no more calls.
  void Retire() { retires_.store(true); }
  bool idle() { return calls_.empty(); }

  // Whether a message of another server is for Receive.
  static bool IsAnswer(const Message& message);
  void Receive(ServerNumber from, Message message);
  void SetLinked(ServerNumber server, bool linked);
  void Adopt(std::shared_ptr<const Map> map);

  // Returns the time until the next Step, unless `wake` is called earlier.
  absl::Duration Step();
  // Ends the calls under way. Later ones end with kCancelled.
  void End();

 private:
  absl::Duration Forward();
  void EndCalls();

  const Parts parts_;
  OpenCalls calls_{&parts_.health.failed_calls()};
  std::atomic<bool> retires_{false};
  // Used by the driver.
  std::optional<Forwarder> forwarder_;
  uint64_t forwarders_ = 0;  // How many there have been.

  Mutex mu_;
  std::shared_ptr<const Map> map_ ABSL_GUARDED_BY(mu_);
  std::vector<Event> inbox_ ABSL_GUARDED_BY(mu_);
  LinkChanges links_ ABSL_GUARDED_BY(mu_);
  std::set<ServerNumber> linked_ ABSL_GUARDED_BY(mu_);
  uint64_t last_call_ ABSL_GUARDED_BY(mu_) = 0;
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_BYPASS_H_
