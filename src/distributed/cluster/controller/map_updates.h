// MapUpdates runs the MapKeeper of a server. It queues the input from other
// threads for the keeper, and stores and sends what the keeper decides.
//
//   other threads --> waiting --> MapKeeper --> database --> new map --> others
//                                     (control thread)
//
// Threads: thread-safe, but Begin, EndOverdue, Run and NextTimer are for the
// control thread.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MAP_UPDATES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MAP_UPDATES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "src/distributed/cluster/agreement/map_keeper.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class MapUpdates {
 public:
  using Done = std::function<void(absl::Status)>;

  // All parts outlive the MapUpdates.
  struct Parts {
    DB& db;
    // Whether all writes of the workers are durable. If not, the database is
    // synced before this server reports which copies it has.
    bool workers_sync = true;
    Clock& clock;
    // The map is stored, and the server is to act under it. Called by Run,
    // before any other server is told of it.
    std::function<void(std::shared_ptr<const Map>)> adopt;
    // Run should be called soon. Called in any thread.
    std::function<void()> wake;
  };

  explicit MapUpdates(Parts parts) : parts_(std::move(parts)) {}
  MapUpdates(const MapUpdates&) = delete;
  MapUpdates& operator=(const MapUpdates&) = delete;

  // The cluster exists, and the server has stored `map` and `vote`. Until then
  // everything waits. kDataLoss: the vote is damaged.
  absl::Status Begin(const MapKeeper::Options& options,
                     std::shared_ptr<const Map> map,
                     const std::optional<std::string>& vote,
                     Transport& transport);
  bool has_begun() const { return keeper_.has_value(); }

  // These queue input for MapKeeper. If the queue is full, the input is
  // dropped; the other servers send it again.
  void Take(ServerNumber from, Body message);
  void Learn(std::string map);
  void Hear(ServerNumber from, uint64_t version);
  void NoteOwnCaughtUp(CaughtUp caught_up);
  // Calls `done` once, in the control thread or in this one, whatever fails.
  // kUnavailable: the change was not decided within `timeout`, but may still
  // come. kResourceExhausted: there is no memory. Others: those of
  // MapKeeper::Answer, and that of Stop.
  void Change(MapChange change, absl::Duration timeout, Done done);

  // Ends the changes that were not decided in time. Call it before Run, and at
  // NextTimer also if Run cannot be called.
  void EndOverdue();
  // Does the work that is due. `down` and `unreachable` are as for
  // MapKeeper::Tick. If `down` is nullopt, this server does not know yet which
  // servers are down, and only processes the queue. Errors are those of the
  // database; the next Run first retries what could not be stored.
  absl::Status Run(const std::optional<std::vector<ServerNumber>>& down,
                   const std::vector<ServerNumber>& unreachable = {});
  // Requires: has_begun().
  void SetDiskShortage(const DiskShortage& disks) {
    keeper_->SetDiskShortage(disks);
  }
  // Run should be called then, at the latest.
  absl::Duration NextTimer() const;

  // Ends all pending and later changes with `why`. A second call has no effect.
  // Requires: Run is not running.
  void Stop(const absl::Status& why);

 private:
  using Task =
      std::function<void(MapKeeper&, Time now, MapKeeper::Output* output)>;

  // A change that a caller waits for.
  struct Wanted {
    MapChange change = {};
    Time deadline = absl::ZeroDuration();
    Done done = nullptr;
    uint64_t request = 0;  // The keeper's number for it. 0: not requested.
  };
  using Changes = std::list<Wanted>;  // Splicing does not allocate.

  // Drops the task if the queue is full.
  void Add(Task task);
  std::optional<Task> NextTask();
  // Passes the new changes to the keeper.
  void RequestChanges();
  // Tells the keeper what the workers have reported.
  absl::Status TakeCaughtUp();
  // Stores, adopts and sends the output of the keeper.
  absl::Status Finish();
  // These two need no memory, and do not throw.
  Changes Remove(absl::FunctionRef<bool(const Wanted&)> is_removed);
  static void End(const Changes& changes, const absl::Status& result);

  const Parts parts_;
  // Made early: later there may be no memory.
  const absl::Status overdue_ = absl::UnavailableError(
      "no majority of the voters has agreed in time. The change may still "
      "come");

  // Used by the control thread.
  std::optional<MapKeeper> keeper_;
  Transport* transport_ = nullptr;
  MapKeeper::Output output_;  // It stays here until it is stored.
  Time next_caught_up_ = -absl::InfiniteDuration();

  mutable Mutex mu_;
  std::deque<Task> tasks_ ABSL_GUARDED_BY(mu_);
  std::vector<CaughtUp> caught_up_ ABSL_GUARDED_BY(mu_);  // From the workers.
  Changes changes_ ABSL_GUARDED_BY(mu_);
  absl::Status stopped_ ABSL_GUARDED_BY(mu_);  // Not OK after Stop.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MAP_UPDATES_H_
