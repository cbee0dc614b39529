// SimulatedWatchdog drives the real HealthChecks and Bypass of a server in the
// loop of the simulator, as Watchdog does in its thread.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WATCHDOG_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WATCHDOG_H_

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/transport.h"
#include "tests/src/distributed/cluster/sim/simulated_server.h"
#include "tests/src/distributed/cluster/sim/world.h"

namespace lissom::cluster {

class SimulatedWatchdog {
 public:
  // The references outlive it, and it ends with the process of `server`.
  SimulatedWatchdog(World& world, SimulatedServer& server, HealthChecks& health,
                    Transport& transport, std::shared_ptr<const Map> map)
      : world_(world),
        server_(server),
        health_(health),
        transport_(transport),
        bypass_({.health = health,
                 .transport = transport,
                 .self = server.number(),
                 .start = server.numbers().Next().value_or(0),
                 .wake = [this] { Wake(); }},
                std::move(map)) {
    server_.After({}, [this] { Check(); });
  }

  Bypass& bypass() { return bypass_; }
  void Wake() { RunAt(world_.now()); }

 private:
  void Check() {
    health_.Step();
    server_.RescueCalls(bypass_);
    health_.Send(transport_);
    server_.After(SlownessCheck::kInterval, [this] { Check(); });
  }
  void RunAt(Time when) {
    if (when >= next_run_) return;
    next_run_ = when;
    server_.After(when - world_.now(), [this, when] {
      if (next_run_ != when) return;
      next_run_ = absl::InfiniteDuration();
      health_.Send(transport_);
      RunAt(world_.now() + std::max(bypass_.Step(), absl::ZeroDuration()));
    });
  }

  World& world_;
  SimulatedServer& server_;
  HealthChecks& health_;
  Transport& transport_;
  Bypass bypass_;
  Time next_run_ = absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WATCHDOG_H_
