// WorkerThread runs one worker of a server in a thread of its own.
//
//   wait    for messages, calls, or the worker's next timer
//   step    requests to other servers leave at once, and so do answers that
//           depend on no write of this turn (worker_turn.h)
//   commit  one batch for everything that the turn has written
//   answer  other servers and clients
//
// After a failed commit the state on disk is unknown. The worker then restarts,
// as if the process had restarted: its calls end as "unknown", and messages to
// the earlier worker are dropped. The thread checks once a second whether the
// database accepts writes again. Until then a Forwarder passes the calls of
// clients to other owners, and keys whose only copy is on this server can still
// be read. Calls that other servers forward to it are refused, so that another
// server takes them.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREAD_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREAD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/store/numbers.h"
#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/inbox.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/threads/open_calls.h"
#include "src/distributed/cluster/threads/ordered_calls.h"
#include "src/distributed/cluster/threads/result_groups.h"
#include "src/distributed/cluster/threads/server_meter.h"
#include "src/distributed/cluster/threads/space_guard.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/worker/forwarder.h"
#include "src/distributed/cluster/worker/link_changes.h"
#include "src/distributed/cluster/worker/worker.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class WorkerThread {
 public:
  using Done = OpenCalls::Done;

  // What the workers of a server share. All of it outlives them.
  struct Parts {
    DB& db;
    Numbers& numbers;
    Clock& clock;
    Logger& log;
    Transport& transport;
    // The number of the newest link (Receiver::Handshake).
    const std::atomic<uint64_t>& newest_link;
    std::shared_ptr<const Map> map;  // The first map.
    ServerNumber self = 0;
    bool sync = true;
    // See WorkerOptions.
    uint64_t hash_seed = 0;
    size_t worker = 0;
    size_t workers = 1;
    // These report Output::caught_up, when it is new and durable, and
    // Output::newer_map. The worker's thread calls them; they must not block.
    std::function<void(CaughtUp)> on_caught_up;
    std::function<void(Output::NewerMap)> on_newer_map;
    ServerMeter* meter = nullptr;  // Null: nothing is measured or checked.
    std::shared_ptr<SweepLedger> ledger = nullptr;  // See Worker.
    RunRequest run_request = nullptr;
    std::function<void(PartitionNumber, ServerNumber)> on_leader = nullptr;
    // Both or neither. Null: no server is slow, and `clock` is right.
    HealthChecks* health = nullptr;
    Bypass* bypass = nullptr;
    LargeKeys* large_keys = nullptr;
    SpaceGuard* space = nullptr;  // Null: a disk that has become full stays so.
  };

  // `seed` is for waits of random length. Throws what std::thread does.
  WorkerThread(Parts parts, uint64_t seed);
  ~WorkerThread();  // Stop.
  WorkerThread(const WorkerThread&) = delete;
  WorkerThread& operator=(const WorkerThread&) = delete;

  // Calls `done` once, from the worker's thread or from this one. The errors
  // are those of ClientAnswer, and kCancelled: it was stopped before the call
  // began.
  void Submit(PartitionNumber partition, Call call, absl::Duration timeout,
              Done done);

  // As KeyAccess::CallAll, for calls on this worker's partitions. Either all of
  // them are TaggedCall::alone or none is.
  void CallAll(std::vector<TaggedCall> calls,
               const std::shared_ptr<ResultSink>& sink);

  // Messages that came on a link. They may be dropped.
  void Receive(ServerNumber from, uint64_t link, std::vector<Message> messages);
  // The server has stored this map, and acts under it from now on.
  void Adopt(std::shared_ptr<const Map> map);
  // See Receiver.
  void LoseLink(ServerNumber server);
  void GainLink(ServerNumber server);

  // Later calls end with kCancelled. The worker finishes the others, and passes
  // its leads on.
  void Retire();
  // Waits until that is done, but not beyond `end` on the system's monotonic
  // clock.
  void AwaitRetired(absl::Duration end);

  // For another thread, while the disk is too slow. Passes the calls that the
  // worker has not begun to the bypass, and ends those whose time is over.
  // Requires: Parts::health.
  void RescueCalls();

  // Restarts the worker as if its write had failed with `why`. No effect if
  // there is no worker.
  void Interrupt(const absl::Status& why);

  // Ends the thread and all calls. Later calls end with kCancelled.
  void Stop();
  // The same, but calls that wrote nothing end with `why`. No effect if it has
  // stopped.
  void Fail(const absl::Status& why);

 private:
  using Item = Inbox::Item;
  // What a turn begins with.
  struct Work {
    std::vector<Event> events;
    LinkChanges links;
    std::shared_ptr<const Map> new_map;  // Null: it has not changed.
    bool retires = false;
  };

  static Item ItemOf(PartitionNumber partition, Call call,
                     absl::Duration timeout, Done done);
  // Adds a client's call to the inbox, or returns why not. The caller then
  // signals changed_, outside the lock, which the worker needs at once.
  absl::Status Accept(Item* call) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The same for calls that keep their order. Their callers limit them, so
  // there is always room. False: there is no worker; `calls` is unchanged.
  bool AcceptInOrder(std::vector<TaggedCall>* calls,
                     const std::shared_ptr<ResultSink>& sink);

  void Run();
  // Returns OK after Stop, or else the error after which the worker must
  // restart.
  absl::Status RunWorker();
  // The present map, for a worker that begins.
  std::shared_ptr<const Map> TakeMap();
  // Waits for work until `timer`. nullopt: it is stopped or interrupted.
  std::optional<Work> TakeWork(Time timer);
  void Report(CaughtUp caught_up);
  void NoteRetired();
  uint64_t WallClockMs() const;
  void LogUnreadable(const absl::Status& why);
  void Send(std::vector<Outgoing> messages);
  void SendTo(ServerNumber server, std::vector<Message> messages);
  absl::Status Commit(Store& store, const WaitingPuts& puts);
  void RescueOrderedCalls(const absl::Status& wrote_nothing,
                          const absl::Status& unknown);

  // There is no worker from now on.
  void EndWorker(const absl::Status& cause);
  // These two serve calls until the database accepts writes. False: it is
  // stopped. The second is for a server that cannot forward.
  bool ForwardCalls(const absl::Status& cause);
  bool AwaitDatabase(const absl::Status& cause);
  bool RunForwarder(Forwarder& forwarder);
  // Answers the reads that need no other server, and removes them.
  void ServeOwnReads(std::vector<Event>* events);
  bool AcceptsWrites();
  // Waits until something is to be done, at the latest until `end`. Takes the
  // inbox. False: it is stopped.
  bool TakeCalls(Time end);
  // Serves a call as far as possible while the database refuses writes.
  void ServeWithoutWorker(const Item& call, const absl::Status& cause);
  absl::StatusOr<Reply> ReadHere(const Call& call);
  bool CanReadHere(const Message& call) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasOtherCopy(PartitionNumber partition) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Parts parts_;
  const uint64_t seed_;
  ServerMeter::Gauge* const gauge_;  // Null without Parts::meter.
  Stopwatch unwatched_{parts_.clock};
  Stopwatch& stopwatch_;  // `unwatched_` without Parts::health.
  SpaceGuard own_space_{parts_.db, parts_.clock, nullptr, [] {}};
  SpaceGuard& space_ = parts_.space == nullptr ? own_space_ : *parts_.space;
  // Those that the worker has begun.
  OpenCalls clients_{parts_.health == nullptr ? nullptr
                                              : &parts_.health->failed_calls()};
  std::atomic<std::thread::id> thread_id_;

  // Used by the thread only.
  absl::Duration put_timeout_ = absl::InfiniteDuration();  // For a commit.
  uint64_t reads_here_ = 0;
  Work left_;  // What a forwarder has left for the next worker.
  absl::StatusCode logged_ = absl::StatusCode::kOk;  // By LogUnreadable.
  bool is_empty_ = false;  // What on_caught_up was told last.
  bool had_worker_ = false;
  std::deque<Item> taken_;  // A member, because a new deque needs memory.
  ResultGroups results_;    // Of CallAll. They leave before the thread waits.
  OrderedCalls ordered_{*parts_.map, parts_.clock};

  // During a commit, RescueCalls may use ordered_ under this lock.
  Mutex commit_mu_ ABSL_ACQUIRED_BEFORE(mu_);
  bool commits_ ABSL_GUARDED_BY(commit_mu_) = false;

  Mutex mu_;
  CondVar changed_;
  std::shared_ptr<const Map> map_ ABSL_GUARDED_BY(mu_);
  bool map_is_new_ ABSL_GUARDED_BY(mu_) = false;  // For the worker.
  Inbox inbox_ ABSL_GUARDED_BY(mu_);
  std::vector<OrderedCalls::Batch> batches_
      ABSL_GUARDED_BY(mu_);                              // For ordered_.
  absl::Duration ordered_timeout_ ABSL_GUARDED_BY(mu_);  // Of the last batch.
  uint64_t calls_ ABSL_GUARDED_BY(mu_) = 0;              // Ever made.
  // What came on earlier links was sent to an earlier worker.
  uint64_t first_link_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);  // Not OK: there is no worker.
  bool retires_ ABSL_GUARDED_BY(mu_) = false;
  bool worker_retires_ ABSL_GUARDED_BY(mu_) = false;  // The worker knows it.
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  bool has_retired_ ABSL_GUARDED_BY(mu_) = false;
  CondVar retired_;
  absl::Status interruption_ ABSL_GUARDED_BY(mu_);
  // How calls that wrote nothing end when it is stopped.
  absl::Status ending_ ABSL_GUARDED_BY(mu_) =
      absl::CancelledError("the server has stopped");

  std::thread thread_;  // Last: it uses all of the above.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREAD_H_
