#include "tests/src/distributed/cluster/sim/simulated_backups.h"

#include "absl/time/time.h"
#include "src/distributed/cluster/map/change.h"

namespace lissom::cluster {

void SimulatedBackups::PauseLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Seconds(1), end_ / 4), [this] { Pause(); });
}

// A pause is rejected while another one lasts.
void SimulatedBackups::Pause() {
  World& world = cluster_.world();
  const absl::Duration length =
      world.Delay(absl::Milliseconds(500), absl::Seconds(10));
  if (world.now() + length >= end_) return;
  const uint64_t id = ++last_id_;
  cluster_
      .Change({.kind = MapChange::Kind::kBeginBackup,
               .backup = "simulated",
               .backup_id = id})
      .IgnoreError();
  world.After(length, [this, id] {
    PauseLater();
    if (cluster_.map().backup_id == id) ++pause_count_;
    if (has_voters_ && cluster_.world().random.OneIn(4)) return;
    cluster_.Change({.kind = MapChange::Kind::kEndBackup, .backup_id = id})
        .IgnoreError();
  });
}

}  // namespace lissom::cluster
