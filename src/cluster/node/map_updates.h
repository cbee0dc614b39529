// MapUpdates runs the MapKeeper of a server. It brings it what other threads
// have for it, and stores and sends what it decides.
//
//   other threads --> waiting --> MapKeeper --> database --> new map --> others
//                                     (control thread)
//
// Threads: thread-safe, but Begin, EndOverdue, Run and NextTimer are for the
// control thread.
#ifndef LISSOM_SRC_CLUSTER_NODE_MAP_UPDATES_H_
#define LISSOM_SRC_CLUSTER_NODE_MAP_UPDATES_H_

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
#include "src/cluster/control/map_keeper.h"
#include "src/cluster/map/change.h"
#include "src/cluster/map/map.h"
#include "src/cluster/node/transport.h"
#include "src/cluster/wire/message.h"
#include "util/mutex.h"

namespace lissom::cluster {

class MapUpdates {
 public:
  using Done = std::function<void(absl::Status)>;

  // All of it outlives it.
  struct Parts {
    DB& db;
    // Whether all that the workers have written is durable. If not, it is
    // synced before this server says which copies it has.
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

  // What MapKeeper gets. If too much waits, it is lost, and comes again.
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
  // Does what is to be done now. `down` and `unreachable` as for
  // MapKeeper::Tick; nullopt: this server does not know yet who is down, and
  // only takes what waits. An error is the database's; the next Run begins with
  // what could not be stored.
  absl::Status Run(const std::optional<std::vector<ServerNumber>>& down,
                   const std::vector<ServerNumber>& unreachable = {});
  // Run should be called then, at the latest.
  absl::Duration NextTimer() const;

  // Ends all changes that somebody waits for, and later ones, with `why`. No
  // effect if it has stopped. Not while Run is running.
  void Stop(const absl::Status& why);

 private:
  using Task =
      std::function<void(MapKeeper&, Time now, MapKeeper::Output* output)>;

  // A change that somebody waits for.
  struct Wanted {
    MapChange change = {};
    Time deadline = absl::ZeroDuration();
    Done done = nullptr;
    uint64_t request = 0;  // Its number at the keeper. 0: that has not got it.
  };
  using Changes = std::list<Wanted>;  // They move without memory.

  // If too much waits, it is dropped.
  void Add(Task task);
  std::optional<Task> NextTask();
  // Hands the new changes to the keeper.
  void RequestChanges();
  // Tells the keeper what the workers have reported.
  absl::Status TakeCaughtUp();
  // Does what the keeper has said.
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
  MapKeeper::Output output_;  // That could not be stored yet.
  Time next_caught_up_ = -absl::InfiniteDuration();

  mutable Mutex mu_;
  std::deque<Task> tasks_ ABSL_GUARDED_BY(mu_);
  std::vector<CaughtUp> caught_up_
      ABSL_GUARDED_BY(mu_);  // That the workers report.
  Changes changes_ ABSL_GUARDED_BY(mu_);
  absl::Status stopped_ ABSL_GUARDED_BY(mu_);  // Not OK: it has.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_NODE_MAP_UPDATES_H_
