// SweepCoordinator leads one run of sweeps through the whole cluster. The
// safety of sweeps does not depend on it (sweeper.h), so two servers may run
// one at once.
//
//   survey --> raise the epochs of a batch --> poll its owners --> done
//                ^                                   |
//                +-----------------------------------+
//
// The survey asks all servers which partitions need a sweep; a run for all
// partitions has none. A partition that an owner could not finish comes again
// in a later batch. The run fails after three batches in a row without a
// finished partition.
//
// It is a state machine without threads or a clock. Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_COORDINATOR_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_COORDINATOR_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/sweep_messages.h"

namespace lissom::cluster {

class SweepCoordinator {
 public:
  // The partitions of a batch all need a new ballot at once.
  static constexpr size_t kMaxBatch = 1024;

  struct View {
    const Map& map;
    const std::vector<ServerNumber>& down;
    Time now;
    // Names a server that runs but refuses writes. Empty: there is none.
    std::string refused_writes = {};
    bool lacks_space = false;  // MovesWaitForSpace.
  };
  struct Output {
    SweepPoll poll = {};
    std::vector<ServerNumber> polled = {};           // They get `poll`.
    std::optional<MapChange> change = std::nullopt;  // To be asked for.
    // The run has ended, and all owners together have removed so many
    // tombstones. kUnavailable: the message says what prevents the sweep.
    std::optional<absl::StatusOr<uint64_t>> result = std::nullopt;
  };

  enum class Scope : uint8_t { kDue, kAll };
  // Requires: !running().
  void Begin(Scope scope);
  bool running() const { return phase_ != Phase::kIdle; }

  void Take(ServerNumber from, const SweepReport& report, Time now);
  // Call it at NextTimer, after Take, and when the map has changed.
  Output Step(const View& view);
  Time NextTimer() const {
    return running() ? next_step_ : absl::InfiniteDuration();
  }

  // The server whose silence has ended a run, and that has finished no batch
  // since. 0: none.
  ServerNumber silent() const { return silent_; }

 private:
  enum class Phase : uint8_t { kIdle, kBegin, kPause, kRaise, kPoll };
  struct Awaited {
    uint64_t progress = 0;
    Time since = absl::ZeroDuration();  // When `progress` has changed.
  };

  // An error ends the run.
  absl::Status Advance(const View& view, Output* output);
  absl::Status BeginRun(const View& view);
  absl::Status BeginBatch(const View& view, Output* output);
  absl::Status AwaitEpochs(const View& view);
  void BeginPolls(const View& view);
  absl::Status Poll(const View& view, Output* output);
  absl::Status EndBatch(const View& view);

  Phase phase_ = Phase::kIdle;
  Scope scope_ = Scope::kDue;
  Time next_step_ = absl::ZeroDuration();
  Time phase_began_ = absl::ZeroDuration();
  std::deque<PartitionNumber> to_do_;
  size_t batch_size_ = kMaxBatch;
  int failed_batches_ = 0;  // In a row.
  bool has_left_out_ = false;
  uint64_t removed_ = 0;
  ServerNumber silent_ = 0;

  // The present batch, or the survey.
  SweepPoll poll_;
  std::map<ServerNumber, Awaited> awaited_;
  std::set<PartitionNumber> reported_;  // They still need a sweep.
  SweepObstacle obstacle_ = SweepObstacle::kNone;
  ServerNumber obstacle_at_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_COORDINATOR_H_
