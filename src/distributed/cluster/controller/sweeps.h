// Sweeps does a controller's part of sweeps. It runs the SweepCoordinator when
// an operator asks for that and, at the planner, after each sweep interval. It
// answers the polls of coordinators, has swept ranges and other dead bytes
// compacted, and finds the servers that an alarm must name.
//
// A periodic sweep takes the partitions in which tombstones are at least 5 % of
// the records. While a disk is too full for copies, one begins every 15
// seconds, and leaves out the partitions whose moves wait for space. A sweep
// gives up a partition if more keys change meanwhile than SweepWatch can hold.
//
// Where a sweep removes a tenth of the records, they are compacted at once. The
// compaction that DeadBytes asks for waits during a backup, and while a second
// copy of the data would fill the disk beyond 90 %. An operator's sweep does
// not wait for that space.
//
// Threads: thread-safe, but EndOverdue, Step and NextTimer are for the control
// thread.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SWEEPS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SWEEPS_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/controller/dead_bytes.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/controller/range_compactor.h"
#include "src/distributed/cluster/sweep/sweep_blockers.h"
#include "src/distributed/cluster/sweep/sweep_coordinator.h"
#include "src/distributed/cluster/sweep/sweep_ledger.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Sweeps {
 public:
  using Done = std::function<void(absl::Status)>;
  using View = SweepCoordinator::View;

  // All parts outlive it.
  struct Parts {
    const NodeOptions& options;
    MapUpdates& updates;
    SweepLedger& ledger;
    RangeCompactor* compactor = nullptr;  // Null: nothing is compacted.
    std::function<void()> wake;           // Step should be called soon.
  };

  explicit Sweeps(Parts parts) : parts_(std::move(parts)) {}

  // Sweeps all partitions, in a run that begins after this call. Calls `done`
  // once, in this thread or the control thread. kUnavailable: the run has not
  // ended within `timeout`. Others: those of SweepCoordinator::Output and Stop.
  void Request(absl::Duration timeout, Done done);
  // Queues a SweepPoll or a SweepReport. It may be dropped.
  void Take(ServerNumber from, Body message);
  // The servers that have prevented sweeps for a day.
  std::vector<ServerNumber> OverdueBlockers() const;
  // Ends all pending and later requests with `why`.
  void Stop(const absl::Status& why);

  // Call it also if Step cannot be called.
  void EndOverdue();
  // Call it at NextTimer and with each heartbeat of server `self`, once that is
  // ready.
  void Step(const View& view, ServerNumber self, Transport& transport);
  Time NextTimer() const;

 private:
  struct Waiter {
    Time deadline = absl::ZeroDuration();
    Done done = nullptr;
    bool is_served = false;  // By the present run.
  };
  using Waiters = std::list<Waiter>;  // Splicing does not allocate.

  void Compact(const Map& map);
  void CompactDeadBytes(Time now, bool at_once);
  SweepReport Answer(const View& view, ServerNumber self,
                     const SweepPoll& poll);
  void BeginRun(const View& view, ServerNumber self);
  void EndRun(const absl::StatusOr<uint64_t>& result, Time now);
  void FindBlockers(const View& view, ServerNumber self);
  void EndWaiters(absl::FunctionRef<bool(const Waiter&)> is_ended,
                  const absl::Status& result);

  const Parts parts_;
  // Made early: later there may be no memory.
  const absl::Status overdue_ =
      absl::UnavailableError("the sweep has not ended yet");

  // Used by the control thread.
  SweepCoordinator coordinator_;
  SweepBlockers blockers_;
  DeadBytes dead_bytes_;
  Epoch finished_epoch_ = 0;  // Of the last poll that found its sweeps done.
  bool has_begun_ = false;
  Time next_run_ = absl::InfiniteDuration();  // Without a request.
  Time rests_until_ = -absl::InfiniteDuration();
  Time next_look_ = -absl::InfiniteDuration();  // For blockers.
  uint64_t busy_polls_ = 0;  // That were answered during compactions.

  mutable Mutex mu_;
  std::vector<std::pair<ServerNumber, Body>> inbox_ ABSL_GUARDED_BY(mu_);
  Waiters waiters_ ABSL_GUARDED_BY(mu_);
  std::vector<ServerNumber> overdue_blockers_ ABSL_GUARDED_BY(mu_);
  absl::Status stopped_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SWEEPS_H_
