// Node is one server of a cluster, without its network: workers over a
// database, the map of the cluster, and heartbeats.
//
//   clients --Submit--> worker --Transport--> other nodes
//                      |
//                   database
//
// A node works as soon as it belongs to a cluster. A single server creates its
// cluster at once; several servers create it when all have met; later servers
// join it (Membership). A restarted server first makes handshakes with the
// others, because they know whether its directory is an old copy. If it is, the
// server fails (HeartbeatTable). It also fails when it has left the cluster, or
// was replaced.
//
//   joins, or waits for the cluster --> handshakes --> ready --> failed
//
// The map may change at any time (MapUpdates). The server stores the new one,
// and then acts under it (rule S1).
//
// Threads: thread-safe. A node has one thread for each worker, and a control
// thread that drives the Controller. That changes the map when needed. Once a
// second it sends a heartbeat and, without `sync_every_write`, makes the writes
// of that second durable. If the database refuses writes, it calls DB::Resume.
// A Watchdog notices when these threads wait too long for the disk.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/controller/controller.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/controller/range_compactor.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/node/leader_board.h"
#include "src/distributed/cluster/node/node_keys.h"
#include "src/distributed/cluster/store/numbers.h"
#include "src/distributed/cluster/sweep/sweep_ledger.h"
#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/threads/operator_requests.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/threads/watchdog.h"
#include "src/distributed/cluster/threads/worker_threads.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Node final : public Receiver, private Controller::Workers {
 public:
  using Done = WorkerThread::Done;

  // `db` outlives the node. kInvalidArgument: there is no cluster for a new
  // directory. kFailedPrecondition: the directory contradicts the options.
  // kDataLoss: it is damaged, or a node has failed with it before. kCancelled:
  // the server has left the cluster. Others: those of the database.
  static absl::StatusOr<std::unique_ptr<Node>> Open(NodeOptions options,
                                                    DB& db);
  ~Node() override;  // Stop.
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Begins to work. `transport` has this node as its Receiver, and outlives
  // Stop. The node tells it the servers. Call it once. kResourceExhausted,
  // kInternal: the system gives no threads.
  absl::Status Start(Transport& transport);

  // Prepares for Stop while the transport still works. New calls end with
  // kCancelled. Returns when the calls under way are answered and other servers
  // have taken this one's leads, or after about `limit` of real time.
  void Retire(absl::Duration limit);

  // Ends all calls and threads. The transport should have stopped before;
  // messages that it still delivers are dropped. A second call has no effect.
  void Stop();

  // Calls `done` once, in this thread or another. It must not block or throw.
  // kUnavailable: nothing was written, try again. kUnknown: it may have been
  // written. kInvalidArgument, kFailedPrecondition: of the call.
  // kCancelled: stopped before the call began. Or it is failure().
  void Submit(Call call, absl::Duration timeout, Done done);

  KeyAccess& keys() { return keys_; }  // For many calls at once.

  // Waits until calls can succeed. kUnavailable: they cannot after `timeout`,
  // and why. kCancelled: stopped meanwhile. Or it is failure(), at once.
  absl::Status AwaitReady(absl::Duration timeout);

  // Changes the map. The copies move later: see AwaitSettled. Calls `done`
  // once, in this thread or another. It must not block or throw. OK: it is so
  // now, or it was so already. kNotFound, kInvalidArgument,
  // kFailedPrecondition: those of Apply, or the server that is to be replaced
  // is up. kUnavailable: the voters have not agreed in time, or this server is
  // not ready; the change may still come. kCancelled, or failure(): as in
  // Submit.
  void Change(MapChange change, absl::Duration timeout,
              std::function<void(absl::Status)> done);

  // Sweeps all partitions. Calls `done` once, as Change does. The errors are
  // those of Cluster::Sweep.
  void Sweep(absl::Duration timeout, std::function<void(absl::Status)> done) {
    controller_.Sweep(timeout, requests_.Track(timeout, std::move(done)));
  }
  // The servers that have prevented sweeps for a day.
  std::vector<ServerNumber> SweepBlockers() const {
    return controller_.SweepBlockers();
  }

  // Has all servers write their parts of a backup. Calls `done` once,
  // as Change does. The errors are those of Cluster::Backup.
  void Backup(const BackupRequest& request,
              std::function<void(BackupResult)> done);

  // Waits until no copy has to move and no server is leaving, in the newest map
  // that this server knows. kUnavailable: not yet; the message says what is
  // left. Others: those of AwaitReady.
  absl::Status AwaitSettled(absl::Duration timeout);

  // The map that the server acts under. Null: it is joining a cluster and has
  // none yet. If `cluster` is 0 in the map, the cluster does not exist yet.
  std::shared_ptr<const Map> map() const;
  ServerNumber self() const;  // 0: it joins a cluster, and has no number yet.
  size_t workers() const { return worker_count_; }
  // Whether calls can succeed.
  bool ready() const { return controller_.ready(); }
  // Whether it is ready, and has got the writes that it missed before its start
  // from all servers that answer. Later faults of links do not make it false.
  bool caught_up() const { return controller_.caught_up(); }
  // See FailedCalls.
  std::string LastingError() const {
    return controller_.health().failed_calls().LastingError();
  }
  std::map<ServerNumber, ServerHealth> SickServers() const {
    return controller_.health().SickServers();
  }
  // The clock for expiries: see ClusterClock. It may outlive the node.
  std::shared_ptr<Clock> clock() const { return controller_.health().clock(); }
  // OK until the node has failed. Then it does nothing any more, and calls end
  // with this error. kDataLoss: its data are old or lost
  // (HeartbeatTable::Handshake, Membership::Check), or it was replaced.
  // kCancelled: it has left the cluster, and all is well.
  absl::Status failure() const;
  // Membership::refusal.
  std::string refusal() const;
  // The servers that no server has heard for some seconds:
  // Controller::UnheardServers.
  std::vector<ServerNumber> DownServers() const;
  // Those that Leaders avoids: they are down or slow, or their link is broken.
  std::vector<ServerNumber> AbsentServers() const;
  // LeaderBoard::Find for all partitions, and FindPresent for one. Without a
  // map there are none, and the leader is 0.
  std::vector<ServerNumber> Leaders() const;
  ServerNumber LeaderOf(PartitionNumber partition) const;
  // The newest report of each server, from server 1 on. The list may be too
  // short.
  std::vector<ServerReport> Reports() const { return controller_.Reports(); }
  // See LevelRise::HeldBackBy.
  std::vector<ServerNumber> LevelHeldBackBy() const {
    return controller_.LevelHeldBackBy();
  }
  // See Scaler.
  size_t servers_wanted() const { return controller_.servers_wanted(); }

  // Receiver.
  Hello OwnHello() override;
  absl::StatusOr<uint64_t> Handshake(const Hello& peer) override;
  void TakeRefusal(ServerNumber server, const absl::Status& why,
                   const std::string& map) override;
  void Receive(ServerNumber from, uint64_t link,
               std::vector<Message> messages) override;
  void LoseLink(ServerNumber server) override;
  void GainLink(ServerNumber server) override;

 private:
  Node(NodeOptions options, DB& db);

  // The control thread.
  void RunControl();
  // Waits until something is to be done. False: the node has stopped or failed.
  bool AwaitWork(absl::Duration wait);

  // Those that are down or slow.
  std::vector<ServerNumber> UnfitServers() const;

  // Controller::Parts::run_in_background.
  void RunBackupTask(std::function<void()> task);

  // Controller::Workers.
  absl::Status StartWorkers(const std::shared_ptr<const Map>& map,
                            ServerNumber self) override;
  absl::Status StartWorkerThreads(const std::shared_ptr<const Map>& map,
                                  ServerNumber self);
  void AdoptMap(const std::shared_ptr<const Map>& map) override;
  void FailWorkers(const absl::Status& why) override;
  void InterruptWorkers(const absl::Status& why) override {
    workers_.Interrupt(why);
  }

  // Signal tells waiting clients that the controller's state has changed. Wake
  // also makes the control thread take a step.
  void Signal();
  void Wake();
  // A client counts the signals, then reads the controller's state, and then
  // waits for a later signal, so it misses no change. nullopt: the node has
  // stopped. AwaitSignal may return early.
  std::optional<uint64_t> CountSignals() const;
  void AwaitSignal(uint64_t seen, absl::Duration timeout);

  const NodeOptions options_;
  DB& db_;
  std::unique_ptr<Numbers> numbers_;
  Transport* transport_ = nullptr;
  const std::shared_ptr<SweepLedger> ledger_ = std::make_shared<SweepLedger>();
  RangeCompactor compactor_{db_, *options_.log};
  LeaderBoard leaders_;
  OperatorRequests requests_{*options_.clock};
  Watchdog watchdog_;
  LargeKeys large_keys_{*options_.clock, *options_.log};
  Controller controller_;
  // Other threads use these two only after ready().
  std::optional<Bypass> bypass_;
  WorkerThreads workers_;
  size_t worker_count_ = 0;  // Open sets it.
  NodeKeys keys_{db_, controller_, workers_, large_keys_};

  // Never call the controller under mu_: it calls Wake under its own lock.
  mutable Mutex mu_;
  CondVar changed_;
  uint64_t signals_ ABSL_GUARDED_BY(mu_) = 0;
  bool woken_ ABSL_GUARDED_BY(mu_) = false;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread control_;
  // Stop does not wait for it, because closing the database ends it sooner.
  std::thread backup_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_H_
