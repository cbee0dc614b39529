#include "tests/src/distributed/cluster/sim/instant_planner.h"

#include <optional>

#include "src/distributed/cluster/map/plan.h"

namespace lissom::cluster {

void InstantPlanner::NoteCaughtUp(ServerNumber server,
                                  const CaughtUp& caught_up) {
  for (const CaughtUp::Copy& copy : caught_up.copies) {
    caught_up_[{copy.partition, server}] = copy.epoch;
  }
  if (caught_up.is_empty) empty_.insert(server);
  PlanLater();
}

void InstantPlanner::PlanLater() {
  if (std::exchange(is_planning_, true)) return;
  World& world = parts_.world;
  world.After(world.Delay(absl::Milliseconds(1), absl::Seconds(1)), [this] {
    is_planning_ = false;
    Plan();
  });
}

void InstantPlanner::Plan() {
  const auto is_down = [this](ServerNumber server) {
    return !parts_.is_up(server);
  };
  const auto is_silent = [&](ServerNumber server) {
    return is_down(server) &&
           parts_.world.now() - down_since_[server] > absl::Seconds(10);
  };
  const auto is_caught_up = [this](PartitionNumber partition,
                                   ServerNumber server) {
    const auto report = caught_up_.find({partition, server});
    return !parts_.waits_for_catch_up ||
           (report != caught_up_.end() &&
            report->second == parts_.map->partitions[partition].epoch());
  };
  const auto is_empty = [this](ServerNumber server) {
    return empty_.contains(server);
  };
  std::optional<Map> next = NextMap(*parts_.map, {.is_down = is_down,
                                                  .is_silent = is_silent,
                                                  .is_caught_up = is_caught_up,
                                                  .is_empty = is_empty});
  const bool has_next = next.has_value();
  if (has_next) parts_.decide(*std::move(next));
  if (has_next || CountOpenMoves(*parts_.map) > 0) PlanLater();
}

}  // namespace lissom::cluster
