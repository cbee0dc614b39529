// TaskQueues decides which task of a ThreadPool may begin next. Each task
// belongs to a client, usually a database, and to one of three lanes. The lanes
// are independent. In each of them the clients take turns, and the tasks of one
// client begin in their order.
//
// A lane has a limit for all clients together, and one for each client. The
// state of a task that has begun decides where it counts:
//
//   state      for its client    for the other clients
//   kRunning   yes               yes
//   kPaused    yes               for those that use the resource it waits for
//   kWaiting   no                no
//
// So a task that waits for a rate limiter holds up only clients whose tasks
// would wait for the same limiter, and these do not need a thread each. A task
// continues as soon as its wait is over, even beyond a limit: others may be
// waiting for it.
//
// A listener may block where the pool cannot see it. So once its task has been
// running for 100 ms, it counts only for its client. So does a compaction while
// it stays in the same call of its filter. The filters are checked every 100
// ms, but only while other compactions are queued.
//
// Only NewTask and AddTimer allocate memory.
// Threads: thread-compatible.
#ifndef LISSOM_UTIL_THREADS_TASK_QUEUES_H_
#define LISSOM_UTIL_THREADS_TASK_QUEUES_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/time/time.h"

namespace lissom {

class TaskQueues {
 public:
  enum Lane : uint8_t { kFlushes, kCompactions, kListeners };
  static constexpr std::array<Lane, 3> kLanes = {kFlushes, kCompactions,
                                                 kListeners};
  using Limits = std::array<size_t, kLanes.size()>;
  // The addresses of what a client may share with others. Null: nothing.
  using Resources = std::array<const void*, 2>;

  enum State : uint8_t {
    kRunning,
    kPaused,   // Its wait ends without any queued task.
    kWaiting,  // It may wait for a queued task.
  };

  class Client;
  // The clients of paused tasks, by the resources that these wait for.
  using Pauses = std::multimap<const void*, const Client*>;
  struct Task {
    std::shared_ptr<Client> client;
    Lane lane;
    std::function<void()> call;
    State state = kRunning;
    absl::Duration since = {};  // When it has got its state.
    // Counts the entries into callbacks and the returns, so it is odd during a
    // callback. Null before the first one. Relaxed: it is only a hint.
    const std::atomic<uint64_t>* callbacks = nullptr;
    uint64_t checked_callbacks = 0;  // Its value at the last check.
    bool was_blocked = false;  // The last two checks found the same callback.
    // The task's element of LaneState::pauses. It is in `no_pause` while the
    // task waits for no resource.
    Pauses::iterator pause = {};
    Pauses no_pause = {{nullptr, client.get()}};
  };
  using Tasks = std::list<Task>;
  using Begun = Tasks::iterator;                         // Valid until Finish.
  using TimerKey = std::pair<absl::Duration, uint64_t>;  // Time, and a number.

  class Client {
   public:
    Client(const Limits& limits, const Resources& resources);
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Is a task queued, or has one begun? Timers do not count.
    bool has_tasks() const { return tasks_ > 0; }
    bool has_queued_tasks() const;
    bool is_closing() const { return is_closing_; }

   private:
    friend class TaskQueues;

    struct Queue {
      Tasks tasks;
      size_t limit = 0;
      size_t counted = 0;  // The tasks that are running or paused.
      // The client's element of LaneState::turns. It is in `no_turn` while
      // `tasks` is empty.
      std::list<Client*>::iterator turn;
      std::list<Client*> no_turn;
    };

    const Resources resources_;
    std::array<Queue, kLanes.size()> queues_;
    std::set<TimerKey> timers_;
    size_t tasks_ = 0;
    bool is_urgent_ = false;
    bool is_closing_ = false;
    bool has_stopped_timers_ = false;
  };

  void set_limits(const Limits& limits) { limits_ = limits; }
  size_t limit(Lane lane) const { return limits_[lane]; }
  size_t running(Lane lane) const {
    return lanes_[lane].begun[kRunning].size();
  }
  bool has_tasks() const { return tasks_ > 0; }
  bool has_queued_tasks() const;

  // For the compactions of an urgent client, paused tasks count only if their
  // clients are urgent, too.
  static void SetUrgent(Client& client, bool is_urgent) {
    client.is_urgent_ = is_urgent;
  }
  // From now on only its own limits apply to the client.
  void SetClosing(Client& client);

  // Returns a list of one task. Add and AddTimer take the task out of it.
  static Tasks NewTask(std::shared_ptr<Client> client, Lane lane,
                       std::function<void()> call);
  void Add(Tasks& task);

  // Returns the client whose task may begin now, or null.
  Client* Next(Lane lane) const;
  // Begins the client's first task, whatever the limits are. nullopt: none is
  // queued in that lane.
  std::optional<Begun> Begin(Client& client, Lane lane);
  void SetState(Begun task, State state, const void* resource = nullptr);
  // Requires: the task is running.
  void Finish(Begun task);

  // Long timers end a little late and together, so that many idle databases
  // cause few wake-ups. Does nothing after StopTimers.
  void AddTimer(absl::Duration now, absl::Duration delay, Tasks& task);
  // When a timer is due, or a listener or a filter may make room. Infinite:
  // never.
  absl::Duration NextTimer() const;
  // This class knows the time only from here. Call it before Begin.
  void QueueDueTimers(absl::Duration now);
  // Removes the client's timers, and returns their tasks.
  Tasks StopTimers(Client& client);

 private:
  struct LaneState {
    // The clients with queued tasks. Closing ones are at the front.
    std::list<Client*> turns;
    std::array<Tasks, 3> begun;  // By state, the newest first.
    Pauses pauses;
  };

  // Gives the client the last turn, or none if it has no queued task.
  void NewTurn(Client& client, Lane lane);
  size_t PausedFor(const Client& client, Lane lane) const;
  // The running tasks that count for all clients.
  size_t RunningForAll(Lane lane) const;
  void CheckCallbacks();

  Limits limits_ = {};
  std::array<LaneState, kLanes.size()> lanes_;
  size_t tasks_ = 0;
  std::map<TimerKey, Tasks> timers_;
  uint64_t last_timer_ = 0;
  absl::Duration now_;
  absl::Duration next_check_;  // Of the callbacks.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_TASK_QUEUES_H_
