#include "tests/src/distributed/cluster/sim/rolling_upgrade.h"

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/store/stored_map.h"

namespace lissom::cluster {

RollingUpgrade::RollingUpgrade(SimulatedCluster& cluster, Time end)
    : cluster_(cluster), end_(end) {
  // The servers that join are new.
  for (ServerNumber later = 1; later <= 100; ++later) {
    cluster_.KeepLevel(cluster_.size() + later, false);
  }
  if (cluster_.map().level < kMinLevel) CutLinks();
  RestartLater();
}

void RollingUpgrade::CutLinks() {
  World& world = cluster_.world();
  for (ServerNumber from = 1; from <= cluster_.size(); ++from) {
    for (ServerNumber to = 1; to < from; ++to) {
      if (world.random.OneIn(3)) continue;
      cluster_.Cut(from, to, world.now() + world.Delay({}, absl::Seconds(3)));
    }
  }
}

// While a server has an old directory, the others must be there to refuse it.
void RollingUpgrade::RestartLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Milliseconds(1), absl::Seconds(3)), [this] {
    if (cluster_.world().now() >= end_ || cluster_.map().level == kMaxLevel)
      return;
    if (cluster_.restored() == 0) {
      const bool goes_back = last_ != 0 && cluster_.world().random.OneIn(4);
      if (!goes_back) last_ = last_ % cluster_.size() + 1;
      Restart(last_, /*keep_level=*/goes_back);
      if (goes_back) --last_;
    }
    RestartLater();
  });
}

void RollingUpgrade::Restart(ServerNumber number, bool keep_level) {
  cluster_.KeepLevel(number, keep_level);
  if (!cluster_.is_up(number)) return;
  cluster_.Kill(number, /*power_cut=*/cluster_.world().random.OneIn(2));
  cluster_.Start(number);
}

std::string RollingUpgrade::Finish() {
  if (cluster_.map().level == kMaxLevel) return "";
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    const SimulatedControl* const control = cluster_.control_of(number);
    if (control != nullptr &&
        control->controller().OwnHello().levels.offered < kMaxLevel) {
      Restart(number, /*keep_level=*/false);
    }
  }
  cluster_.RunUntil(cluster_.world().now() + absl::Seconds(15));
  return cluster_.map().level == kMaxLevel ? "" : "the level has not risen";
}

std::string CheckAccepted(SimulatedServer& server, FeatureLevel level) {
  const absl::StatusOr<StoredPlace> place = ReadPlace(server.db());
  if (!place.ok()) return place.status().ToString();
  if (place->accepted >= level) return "";
  return absl::StrCat("the level has risen without server ", server.number());
}

}  // namespace lissom::cluster
