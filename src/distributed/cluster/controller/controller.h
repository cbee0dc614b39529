// Controller does the work of a server that belongs to no partition: it makes
// handshakes, joins the cluster, starts the workers, sends heartbeats, and
// agrees with the other servers on the next map.
//
// It has no thread and never waits for an event. A driver calls Step: Node in
// its control thread, and the simulator in its loop.
//
//   Open --> Start --> Step, Step, ... --has_failed()--> GiveUp
//
// To add periodic work, write a private function and call it in StepInOrder. If
// it must run more often than heartbeats, add its timer to NextWait.
//
// Threads: the functions for the driver must not run concurrently. The others
// are thread-safe after Open.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CONTROLLER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CONTROLLER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "src/distributed/cluster/agreement/heartbeats.h"
#include "src/distributed/cluster/agreement/report_table.h"
#include "src/distributed/cluster/controller/autoscaling.h"
#include "src/distributed/cluster/controller/backups.h"
#include "src/distributed/cluster/controller/cluster_view.h"
#include "src/distributed/cluster/controller/level_rise.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/membership.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/controller/range_compactor.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "src/distributed/cluster/controller/sweeps.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/store/numbers.h"
#include "src/distributed/cluster/sweep/sweep_ledger.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/server_meter.h"
#include "src/distributed/cluster/threads/space_guard.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Controller {
 public:
  // The workers of the server. Start, Step and GiveUp call these functions,
  // without holding a lock.
  class Workers {
   public:
    virtual ~Workers() = default;

    // After an error there are no workers, and a later Step tries again.
    virtual absl::Status StartWorkers(const std::shared_ptr<const Map>& map,
                                      ServerNumber self) = 0;
    // The server has stored `map`. This and FailWorkers may be called before
    // the workers have started.
    virtual void AdoptMap(const std::shared_ptr<const Map>& map) = 0;
    virtual void FailWorkers(const absl::Status& why) = 0;
    // The disk takes no write. Workers that go on would fail at their next
    // write, and leave its outcome unknown.
    virtual void InterruptWorkers(const absl::Status& /*why*/) {}
  };

  // All parts outlive the controller.
  struct Parts {
    const NodeOptions& options;  // With the clock and the log.
    DB& db;
    Workers& workers;
    // It paces the heartbeats. Node passes the system clock, so that heartbeats
    // go on in tests that stop `options.clock`.
    std::shared_ptr<Clock> heartbeat_clock;
    uint64_t seed = 0;  // The source of all random choices.
    // Asks the driver to call Step soon, or GiveUp after a failure. Any thread
    // may call it, also under mu_, so it must not call the controller.
    std::function<void()> wake;
    RunInBackground run_in_background = nullptr;  // For the files of backups.
    // The server acts under a new map. Called before the transport and the
    // workers get that map.
    std::function<void(const std::shared_ptr<const Map>&)> on_map;
    std::function<void()> on_ready = nullptr;  // ready() has become true.

    // For the simulator. If set, it gets the task that stores and sends a new
    // heartbeat, and runs it later, unless the server is killed first.
    std::function<void(std::function<absl::Status()>)> defer_heartbeat =
        nullptr;
    LeftOutRule left_out = Rule::kNone;  // For MapKeeper and Backups.

    // The workers must get the same ledger. See Sweeps for both.
    std::shared_ptr<SweepLedger> ledger = std::make_shared<SweepLedger>();
    RangeCompactor* compactor = nullptr;
    // Another thread than the driver's runs health(). This wakes it.
    std::function<void()> wake_health = [] {};
  };

  explicit Controller(Parts parts);
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  // --- For the driver --------------------------------------------------------

  // Chooses and stores the place of the server. Errors: those of Node::Open.
  absl::Status Open();
  // Replaces Open for a driver that has stored the place itself.
  absl::Status OpenAt(const Membership::Options& membership,
                      std::optional<std::string> vote);
  // Tells `transport` the servers, and starts the workers if they need not wait
  // for handshakes. Both arguments outlive the last Step and GiveUp.
  absl::Status Start(Transport& transport, Numbers& numbers);
  // Does the work that is due. After an error, call it again later.
  absl::Status Step();
  // The time until the next Step is due, unless `wake` is called earlier.
  absl::Duration NextWait() const;
  // Ends the work of a server that has failed; otherwise it has no effect. An
  // error means that the reason of the failure could not be stored.
  absl::Status GiveUp();
  // Ends all pending and later changes of the map and backups with `why`.
  void Stop(const absl::Status& why) {
    updates_.Stop(why);
    backups_.Stop(why);
    sweeps_.Stop(why);
  }

  // --- The state; see Node ---------------------------------------------------

  std::shared_ptr<const Map> map() const;
  ServerNumber self() const;
  bool ready() const { return ready_.load(std::memory_order_acquire); }
  bool has_failed() const;  // Unlike failure(), it needs no memory.
  absl::Status failure() const;
  absl::Status NotReadyError() const;  // See ClusterView.
  std::string refusal() const;
  // The servers that store no heartbeats, and so can take part in nothing.
  std::vector<ServerNumber> DownServers() const;
  // The same without those that report that their databases refuse writes,
  // or that they are slow.
  std::vector<ServerNumber> UnheardServers() const;
  HealthChecks& health() { return health_; }
  const HealthChecks& health() const { return health_; }
  ServerMeter& meter() { return meter_; }
  SpaceGuard& space() { return space_; }
  std::vector<ServerReport> Reports() const;
  std::vector<ServerNumber> SweepBlockers() const {
    return sweeps_.OverdueBlockers();
  }
  bool caught_up() const { return ready() && meter_.HasCaughtUp(); }
  size_t servers_wanted() const { return autoscaling_.servers_wanted(); }
  std::vector<ServerNumber> LevelHeldBackBy() const;
  // The number that Handshake has returned last.
  const std::atomic<uint64_t>& newest_link() const { return newest_link_; }

  // --- From other servers; see Receiver --------------------------------------

  Hello OwnHello() const;
  absl::StatusOr<uint64_t> Handshake(const Hello& peer);
  void TakeRefusal(ServerNumber server, const absl::Status& why,
                   const std::string& map);
  // Whether a message is for the controller, and not for a worker.
  static bool IsControlMessage(const Body& body);
  // These two require that ready() has been true.
  void Receive(ServerNumber from, Body body);
  void SetLinked(ServerNumber server, bool linked);

  // --- From workers and operators; see MapUpdates and ClusterView ------------

  void NoteOwnCaughtUp(CaughtUp caught_up);
  void NoteNewerMap(ServerNumber server, uint64_t version);
  absl::Status CheckChange(const MapChange& change) const;
  // Does not call CheckChange.
  void Change(MapChange change, absl::Duration timeout, MapUpdates::Done done);
  // See Node::Sweep.
  void Sweep(absl::Duration timeout, Sweeps::Done done);
  // See Node::Backup. Requires: ready() has been true.
  void Backup(const BackupRequest& request, Backups::Done done);

 private:
  // The parts of Step.
  absl::Status StepInOrder();
  absl::Status ResumeWrites();
  void AskToJoin();
  void FollowAddresses();
  absl::Status TakeLearnedMap();
  absl::Status StartWorkersWhenMet();
  absl::Status UpdateMap();
  absl::Status RaiseLevel();
  void Scale();
  void RunSweeps();
  absl::Status Heartbeat();

  // Requires: the map is stored.
  void Adopt(const std::shared_ptr<const Map>& map);
  void SetLinks();  // Tells the transport the servers. Requires: a map.
  absl::Status StartWorkers();
  absl::Status StoreAndSend(const HeartbeatTable::Heartbeat& heartbeat);
  absl::Status Timed(absl::FunctionRef<absl::Status()> write);
  ServerReport OwnReport(const Map& map) const;
  void NoteFullOthers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeHeartbeats(ServerNumber from, const Heartbeats& heartbeats);
  // Returns the answer to a server that wants to join. It is never OK.
  absl::Status PassOnJoin(const Hello& hello);

  const Parts parts_;
  const NodeOptions& options_;
  DB& db_;
  const absl::Duration opened_;  // When, by the monotonic clock.
  MapUpdates updates_;
  Autoscaling autoscaling_{options_, updates_};
  Sweeps sweeps_{{.options = options_,
                  .updates = updates_,
                  .ledger = *parts_.ledger,
                  .compactor = parts_.compactor,
                  .wake = parts_.wake}};
  Backups backups_{{.options = options_,
                    .db = db_,
                    .updates = updates_,
                    .run = parts_.run_in_background,
                    .wake = parts_.wake,
                    .left_out = parts_.left_out}};
  Relocation relocation_{options_, updates_};
  LevelRise level_rise_{options_, db_, updates_};
  std::atomic<uint64_t> newest_link_{0};
  ServerMeter meter_;
  SpaceGuard space_{db_, *parts_.heartbeat_clock, options_.measure_disk,
                    parts_.wake};
  HealthChecks health_{options_.clock, parts_.heartbeat_clock,
                       parts_.wake_health, parts_.left_out};
  Stopwatch& heartbeat_watch_ = health_.NewStopwatch();

  // Only the functions for the driver use these.
  Transport* transport_ = nullptr;
  Numbers* numbers_ = nullptr;
  Random random_;
  std::optional<std::string> vote_;  // As it was stored at Open.
  bool has_workers_ = false;
  uint64_t address_changes_ = 0;  // Those that the transport knows.
  // By Parts::heartbeat_clock.
  absl::Duration next_heartbeat_ = absl::ZeroDuration();
  std::vector<ServerNumber> told_full_;  // By the last one.
  absl::Status heartbeat_write_;         // The result of the last one.
  DiskShortage disks_;                   // At the last heartbeat.
  absl::Duration next_ask_ = -absl::InfiniteDuration();
  size_t asked_ = 0;  // How many servers it has asked to let it join.
  absl::Duration next_resume_ = -absl::InfiniteDuration();
  absl::Duration resume_wait_ = absl::ZeroDuration();

  // ClusterView::ready, for all threads. Release after the workers have
  // started; acquire before they are used.
  std::atomic<bool> ready_{false};

  mutable Mutex mu_;  // Taken before Node::mu_.
  std::optional<ClusterView> cluster_view_
      ABSL_GUARDED_BY(mu_);  // Set by Open.
  ReportTable reports_ ABSL_GUARDED_BY(mu_);
  bool join_is_asked_ ABSL_GUARDED_BY(mu_) = false;  // See PassOnJoin.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CONTROLLER_H_
