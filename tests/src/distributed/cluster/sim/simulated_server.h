// SimulatedServer is one server of a simulated cluster: real workers over the
// real engine, on files in memory. It does what a server's threads would do, in
// the events of one loop, so that the simulator can stop it between any two
// steps.
//
//   begin of a turn   RunUntilCommit; early answers and requests leave
//   a moment later    Commit
//   then              answers leave, unless a pause was planned for that point
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SERVER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SERVER_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/store/numbers.h"
#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/inbox.h"
#include "src/distributed/cluster/threads/ordered_calls.h"
#include "src/distributed/cluster/threads/server_meter.h"
#include "src/distributed/cluster/threads/space_guard.h"
#include "src/distributed/cluster/worker/forwarder.h"
#include "src/distributed/cluster/worker/link_changes.h"
#include "src/distributed/cluster/worker/worker.h"
#include "tests/src/distributed/cluster/sim/faulty_store.h"
#include "tests/src/distributed/cluster/sim/skewed_clock.h"
#include "tests/src/distributed/cluster/sim/world.h"
#include "tests/support/small_disk.h"

namespace lissom::cluster {

// Until `end`, each sync or message takes so much longer.
struct Slowdown {
  absl::Duration delay = absl::ZeroDuration();
  Time end = absl::ZeroDuration();

  absl::Duration At(Time now) const {
    return std::max(absl::ZeroDuration(), std::min(delay, end - now));
  }
};

class SimulatedServer {
 public:
  // False: there was no link, so the message has not left, and is unchanged.
  using Send = std::function<bool(Outgoing&&)>;

  struct Options {
    ServerNumber number = 0;
    size_t workers = 1;
    absl::Duration sync_time;  // About how long a commit takes.
    uint64_t hash_seed = 0;    // See WorkerOptions.
    Rule left_out = Rule::kNone;
    // It has a SimulatedControl, which stores its maps and begins its workers.
    bool has_control = false;
    // This server has all records of these partitions.
    std::function<void(const CaughtUp&)> on_caught_up;
    // It greets all others anew, because a worker could not write.
    std::function<void()> on_reconnect;
    // It has heard of a map that it does not have.
    std::function<void(const Output::NewerMap&)> on_newer_map;
    // This call keeps its order, and is a put that waits for disk space now, or
    // is behind such a put in its stream.
    std::function<void(CallId)> on_wait_for_space;
    absl::Duration sweep_interval = absl::InfiniteDuration();
    bool is_spare = false;
    // While its map has no other server, most calls go through OrderedCalls.
    // Requires: it has one worker.
    bool orders_calls = false;
    bool answers_early = false;  // A planted bug: no answer awaits the commit.
  };

  // The clocks by which keys expire differ by less than this.
  static constexpr int64_t kMaxClockErrorMs = 500;

  SimulatedServer(World& world, Options options, Send send);
  ~SimulatedServer();
  SimulatedServer(const SimulatedServer&) = delete;
  SimulatedServer& operator=(const SimulatedServer&) = delete;

  // Opens the database as the last process has left it. `wall_clock` is what
  // the machine believes the time to be, `given` the map of a new server. After
  // an error it is not up. Requires: !is_up().
  absl::Status Start(absl::Duration wall_clock, const Map& given);
  // The server stores the map, and acts under it, if it is newer than its own
  // one. Requires: is_up().
  void Adopt(std::shared_ptr<const Map> map);

  // These are for SimulatedControl. Require: is_up().
  ServerNumber number() const { return options_.number; }
  DB& db() { return *db_; }
  const std::shared_ptr<MemoryFileSystem>& files() const { return files_; }
  Numbers& numbers() { return *numbers_; }
  const std::shared_ptr<SweepLedger>& ledger() const { return ledger_; }
  absl::Duration sweep_interval() const { return options_.sweep_interval; }
  bool is_spare() const { return options_.is_spare; }
  absl::Status BeginWorkers();
  // Runs `task` then, unless the process has ended; later, if it is paused.
  template <typename Task>
  void After(absl::Duration delay, Task task) {
    world_.After(delay,
                 [this, process = process_, task = std::move(task)]() mutable {
                   if (process != this->process()) return;
                   if (world_.now() >= paused_until_) return task();
                   After(paused_until_ - world_.now(), std::move(task));
                 });
  }

  // The process ends at once. Everything that it wrote is there at the next
  // start; after a power cut only what was synced, and any part of the rest.
  void Kill(bool power_cut);
  // What is on its disk now.
  std::shared_ptr<MemoryFileSystem> CopyFiles() const {
    return files_->Clone();
  }
  // The next start finds these instead. Requires: !is_up().
  void ReplaceFiles(std::shared_ptr<MemoryFileSystem> files);
  // Nothing happens in the process until then; messages wait.
  void PauseUntil(Time end) { paused_until_ = std::max(paused_until_, end); }
  // The same, from the moment just before the next commit, or just after it,
  // when no answer has left yet. Zero: no longer wanted.
  void PauseBeforeCommit(absl::Duration time) { pause_before_commit_ = time; }
  void PauseAfterCommit(absl::Duration time) { pause_after_commit_ = time; }
  // Only the worker that has the partition begins no turn until then.
  void HangWorkerUntil(PartitionNumber partition, Time end) {
    workers_[partition % workers_.size()].hangs_until = end;
    hangs_until_ = std::max(hangs_until_, end);
  }
  // See Worker::Retire. Requires: is_up().
  void Retire();
  bool has_retired() const;
  Time paused_until() const { return paused_until_; }
  // The end of the last pause of the process or of one of its workers, or of
  // the last time when its disk was slow and nothing rescued its calls.
  Time stalled_until() const;
  // Does what WorkerThread::RescueCalls does, if the server has noticed that
  // its disk is slow. Requires: SetHealth was called.
  void RescueCalls(Bypass& bypass);
  // After a failed write a worker begins again a little later; its clients are
  // told that nobody knows.
  DiskFaults& disk() { return disk_; }

  Slowdown& slow_disk() { return slow_disk_; }
  Slowdown& slow_links() { return slow_links_; }  // In both directions.

  // The database can append nothing to its log, until FreeDisk or the next
  // start. Requires: is_up(), and it has a control part.
  void FillDisk();
  void FreeDisk();
  // The same, but the disk has so many bytes left beyond its present files.
  void BoundDisk(uint64_t free_bytes);
  // Sets max_space_bytes, also for later starts. Requires: is_up().
  void LimitSpace(uint64_t bytes);
  // As if compactions needed so long to free space.
  void LetPutsWaitUntil(Time end) { puts_wait_until_ = end; }
  void SetSpace(SpaceGuard* space) { space_ = space; }  // For this process.
  // Whether writes of this process may fail because of that.
  bool had_full_disk() const { return had_full_disk_; }
  void InterruptWorkers();  // See Controller::Workers.
  // The workers of this process report to `meter` and check their replicas.
  void SetMeter(ServerMeter* meter) { meter_ = meter; }
  // They take the time and the slow servers from `health`, and show it their
  // commits.
  void SetHealth(HealthChecks& health);
  // What its reports say: each worker has been busy for this time too, and so
  // much of the disk is used.
  void AddBusyTime(absl::Duration time);
  DiskUse& disk_use() { return disk_use_; }

  bool is_up() const { return db_ != nullptr; }
  // The start number of the worker that has a partition; 0: it is down. A
  // message to an earlier worker is lost.
  uint64_t StartOf(PartitionNumber partition) const;
  bool was_up() const { return process_ != 0; }
  // Counts the starts. 0: it is down.
  uint64_t process() const { return is_up() ? process_ : 0; }

  // Its clock for expiry. Each start gives it another error.
  uint64_t wall_ms() const {
    return static_cast<uint64_t>(absl::ToUnixMillis(clock_->Now()));
  }
  const std::shared_ptr<SkewedClock>& clock() const { return clock_; }
  // The newest map that it has. Requires: was_up().
  const Map& map() const { return *map_; }
  // The tombstones that sweeps have removed, in all its processes.
  uint64_t CountSwept() const { return swept_before_ + ledger_->removed(); }
  // What it has stored of records, by their stored keys. Requires: is_up().
  Store::Changes Records() const;
  // As its worker knows it. Requires: is_up().
  std::optional<uint64_t> HashOf(HashSlot slot) const;

  // Requires: is_up().
  void Receive(Event event);
  // The link to `server` broke, or opened. Nothing happens if this one is down.
  void LoseLink(ServerNumber server);
  void GainLink(ServerNumber server);

 private:
  class Streams;

  struct WorkerOfServer {
    std::unique_ptr<FaultyStore> store;
    std::unique_ptr<Worker> worker;         // Null after a failed commit.
    std::shared_ptr<const Map> first_map;   // `ordered` refers to it.
    std::unique_ptr<OrderedCalls> ordered;  // Null if `worker` is.
    std::shared_ptr<Streams> streams;       // Null if `worker` is.
    std::unique_ptr<Forwarder> forwarder;   // In its place on a full disk.
    LinkChanges forwarder_links;            // All that the forwarder has seen.
    bool is_interrupted = false;
    uint64_t start = 0;
    std::map<CallId, Time> clients;  // The deadlines of open calls.
    std::set<CallId> rescued;        // Their answers are to be dropped.
    Inbox inbox;                     // Only for events. A turn takes them all.
    LinkChanges links;
    Output output;  // Of the present turn.
    bool in_turn = false;
    bool is_empty = false;  // See CaughtUp.
    bool has_map = false;   // That it does not act under yet.
    bool needs_turn = false;
    bool has_retired = false;
    Time hangs_until = absl::ZeroDuration();
    Time next_wake = absl::InfiniteDuration();
    // The time of an event that waits in the queue, and can be used again.
    Time spare_wake = absl::InfiniteDuration();
  };

  absl::Status OpenAll(absl::Duration wall_clock, const Map& given);
  void WakeAt(size_t index, Time when);
  template <typename Change>
  void ChangeLinks(Change change);
  void ReceiveInOrder(Message call);
  void AddToInbox(size_t index, Event event);
  std::vector<Event> TakeInbox(size_t index);
  void AnswerClient(CallId call, absl::StatusOr<Reply> reply);
  void BeginTurn(size_t index);
  void Commit(size_t index);
  void EndTurn(size_t index);
  absl::Status BeginWorker(size_t index, bool has_links);
  void EndWorker(size_t index);
  void BeginForwarder(size_t index);
  void ForwardTurn(size_t index);
  void AwaitSpace(size_t index);
  void SendRequests(size_t index, Output& output);
  void SendAnswers(size_t index, std::vector<Outgoing> answers);

  World& world_;
  const Options options_;
  const Send send_;
  std::shared_ptr<MemoryFileSystem> files_;
  std::shared_ptr<SmallDisk> bounded_files_;                // Over files_.
  std::shared_ptr<FaultInjectionFileSystem> faulty_files_;  // Over that.
  bool had_full_disk_ = false;
  const std::shared_ptr<SkewedClock> clock_ =
      std::make_shared<SkewedClock>(world_.clock);
  HealthChecks* health_ = nullptr;
  std::vector<Stopwatch*> stopwatches_;  // By worker, if there is health_.
  Slowdown slow_disk_;
  Slowdown slow_links_;
  ServerMeter* meter_ = nullptr;
  Time puts_wait_until_;
  SpaceGuard* space_ = nullptr;
  uint64_t max_space_bytes_ = 0;
  std::unique_ptr<DB> db_;
  std::unique_ptr<Numbers> numbers_;
  std::shared_ptr<SweepLedger> ledger_ = std::make_shared<SweepLedger>();
  uint64_t swept_before_ = 0;
  std::shared_ptr<const Map> map_;  // The newest one that it has adopted.
  std::vector<WorkerOfServer> workers_;
  uint64_t process_ = 0;  // Counts the starts.
  DiskFaults disk_;
  DiskUse disk_use_;
  Time paused_until_ = absl::ZeroDuration();
  Time hangs_until_ = absl::ZeroDuration();
  Time unnoticed_until_ = absl::ZeroDuration();  // Its disk was slow.
  absl::Duration pause_before_commit_ = absl::ZeroDuration();
  absl::Duration pause_after_commit_ = absl::ZeroDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SERVER_H_
