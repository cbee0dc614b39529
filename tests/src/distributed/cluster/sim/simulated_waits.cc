#include "tests/src/distributed/cluster/sim/simulated_waits.h"

#include "absl/strings/str_cat.h"
#include "src/distributed/member/alarms.h"

namespace lissom::cluster {

ClusterStatus SimulatedStatus(Controller& server) {
  return {.map = server.map(),
          .self = server.self(),
          .down = server.UnheardServers(),
          .reports = server.Reports(),
          .sick = server.health().SickServers()};
}

SimulatedWaits::SimulatedWaits(SimulatedCluster& cluster, Time end)
    : cluster_(cluster), world_(cluster.world()), end_(end) {
  AskLater();
}

void SimulatedWaits::AskLater() {
  world_.After(world_.Delay(absl::Milliseconds(10), absl::Seconds(4)), [this] {
    if (world_.now() >= end_) return;
    Ask(cluster_.DrawServer());
    AskLater();
  });
}

void SimulatedWaits::Ask(ServerNumber number) {
  SimulatedControl* const control = cluster_.control_of(number);
  if (control == nullptr || !control->is_ready()) return;
  control->controller().Change(
      {.kind = MapChange::Kind::kConfirm}, absl::Seconds(2),
      [this, control, number,
       decided = cluster_.map().version](const absl::Status& status) {
        if (!status.ok()) return;
        ++confirmed_;
        if (control->controller().map()->version >= decided) return;
        world_.Fail(
            absl::StrCat("WAIT at server ", number, " misses map ", decided));
      });
}

std::string SimulatedWaits::Finish() {
  const Time end = world_.now() + absl::Minutes(3);
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    while (cluster_.is_up(number) && world_.error.empty()) {
      const std::string left = DescribeUnhealthy(
          SimulatedStatus(cluster_.control_of(number)->controller()));
      const uint64_t before = confirmed_;
      if (left.empty()) Ask(number);
      cluster_.RunUntil(world_.now() +
                        absl::Milliseconds(left.empty() ? 100 : 1000));
      if (confirmed_ > before) break;
      if (world_.now() > end)
        return absl::StrCat("WAIT at server ", number, " never ends: ", left);
    }
  }
  return "";
}

}  // namespace lissom::cluster
