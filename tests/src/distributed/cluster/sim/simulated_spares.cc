#include "tests/src/distributed/cluster/sim/simulated_spares.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/change.h"

namespace lissom::cluster {
namespace {

// A server that has joined counts before the map calls it a spare.
bool HasIdleSpare(const Map& map) {
  return std::ranges::any_of(map.servers, [](const Server& server) {
    return server.state == Server::State::kMember && server.weight == 0;
  });
}

// The spare that is to be released next. 0: none has data, or the replicas
// need it.
ServerNumber FindNeedlessSpare(const Map& map) {
  ServerNumber newest = 0;
  for (const Server& server : map.servers) {
    if (server.IsSpare() && server.KeepsData()) newest = server.number;
  }
  const MapChange release = {.kind = MapChange::Kind::kRelease,
                             .server = newest};
  return Apply(map, release).ok() ? newest : 0;
}

void CountScalingStep(const Map& from, const Map& to,
                      SimulatedSpares::Counts* counts) {
  const bool has_lost_server = std::any_of(
      from.servers.begin(), from.servers.end(), [&](const Server& server) {
        return server.KeepsData() &&
               to.servers[server.number - 1].state != Server::State::kMember;
      });
  for (const Server& before : from.servers) {
    const Server& after = to.servers[before.number - 1];
    if (before.KeepsData() && after.IsIdleSpare()) ++counts->released;
    if (!before.IsIdleSpare() || !after.KeepsData()) continue;
    if (has_lost_server) {
      ++counts->replaced;
    } else if (after.IsSpare()) {  // Otherwise an operator has set its weight.
      ++counts->taken_in;
    }
  }
}

}  // namespace

ScalingOptions SimulatedSpares::QuickScaling(bool replaces) {
  return {
      .up_after = absl::Seconds(1),
      .down_after = absl::Seconds(2),
      .replace_after = replaces ? absl::Seconds(5) : absl::InfiniteDuration()};
}

SimulatedSpares::SimulatedSpares(SimulatedCluster& cluster, bool loses_servers,
                                 Time end)
    : cluster_(cluster), end_(end) {
  JoinLater();
  ChangeDemandLater();
  WorkLater();
  if (loses_servers) LoseServerLater();
}

// A server that has joined counts before the map calls it a spare. The limit
// of all members is needed because each replacement uses up a spare.
void SimulatedSpares::JoinLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Milliseconds(1), absl::Seconds(6)), [this] {
    if (has_ended()) return;
    int spares = 0;
    int members = 0;
    for (const Server& server : cluster_.map().servers) {
      if (server.state != Server::State::kMember) continue;
      ++members;
      if (server.IsSpare() || server.weight == 0) ++spares;
    }
    if (spares < 2 && members < 9) cluster_.Join(/*weight=*/0).IgnoreError();
    JoinLater();
  });
}

void SimulatedSpares::ChangeDemandLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Seconds(2), absl::Seconds(20)), [this] {
    if (has_ended()) return;
    const uint64_t draw = cluster_.world().random.Uniform(6);
    SetDemand(/*is_busy=*/draw < 2, draw == 2 ? cluster_.DrawServer() : 0);
    ChangeDemandLater();
  });
}

// `full` is the server whose disk is nearly full. 0: none.
void SimulatedSpares::SetDemand(bool is_busy, ServerNumber full) {
  is_busy_ = is_busy;
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    cluster_.server(number).disk_use() =
        number == full ? DiskUse{.disk_percent = 90, .data_percent = 80}
                       : DiskUse();
  }
}

void SimulatedSpares::WorkLater() {
  static constexpr absl::Duration kInterval = absl::Milliseconds(250);
  World& world = cluster_.world();
  if (world.now() < end_ && world.now() + kInterval >= end_) {
    world.After(kInterval, [this] { SetDemand(/*is_busy=*/false, 0); });
  }
  world.After(kInterval, [this] {
    for (ServerNumber number = 1; is_busy_ && number <= cluster_.size();
         ++number) {
      cluster_.server(number).AddBusyTime(kInterval * 9 / 10);
    }
    WorkLater();
  });
}

// The server comes back, whether or not it has been replaced.
void SimulatedSpares::LoseServerLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Seconds(5), absl::Minutes(2)), [this] {
    if (has_ended()) return;
    LoseServerLater();
    const ServerNumber number = cluster_.DrawServer();
    if (!cluster_.is_up(number)) return;
    World& now = cluster_.world();
    cluster_.Kill(number, /*power_cut=*/now.random.OneIn(2));
    now.After(now.Delay(absl::Seconds(10), absl::Seconds(15)),
              [this, number] { cluster_.Start(number); });
  });
}

bool SimulatedSpares::Await(const std::function<bool()>& is_done) {
  const World& world = cluster_.world();
  const Time end = world.now() + absl::Minutes(5);
  while (!is_done()) {
    if (world.now() >= end || !world.error.empty()) return false;
    cluster_.RunUntil(world.now() + absl::Seconds(1));
  }
  return true;
}

std::string SimulatedSpares::Finish() {
  const auto is_released = [this] {
    return FindNeedlessSpare(cluster_.map()) == 0 && cluster_.has_settled();
  };
  const auto not_released = [this] {
    return absl::StrCat("under a low load, spare ",
                        FindNeedlessSpare(cluster_.map()), " is not released; ",
                        cluster_.FindOpenMove());
  };
  // A join that timed out earlier may be decided in place of this one.
  const auto joins_spare = [this] {
    if (HasIdleSpare(cluster_.map())) return true;
    cluster_.Join(/*weight=*/0).IgnoreError();
    return false;
  };
  if (!Await(is_released)) return not_released();
  // A cluster with fewer servers than replicas keeps its first spares.
  constexpr int kMaxRounds = 10;
  const uint64_t released = Count().released;
  for (int round = 0; Count().released == released; ++round) {
    if (round == kMaxRounds) return "spares are taken in, but never released";
    const uint64_t taken_in = Count().taken_in;
    if (!Await(joins_spare)) return "no spare can join";
    SetDemand(/*is_busy=*/true, 0);
    if (!Await([&] { return Count().taken_in > taken_in; })) {
      return "under a high load, no spare is taken in";
    }
    SetDemand(/*is_busy=*/false, 0);
    // The reports show the high load for a few more seconds.
    cluster_.RunUntil(cluster_.world().now() + absl::Seconds(5));
    if (!Await(is_released)) return not_released();
  }
  return "";
}

SimulatedSpares::Counts SimulatedSpares::Count() const {
  Counts counts;
  const Map* before = nullptr;
  for (const auto& [version, map] : cluster_.maps()) {
    if (before != nullptr) CountScalingStep(*before, *map, &counts);
    before = map.get();
  }
  return counts;
}

}  // namespace lissom::cluster
