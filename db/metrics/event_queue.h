// EventQueue writes the events of a database to the log at once, as a line of
// text and a line of JSON. Soon after, a task on the executor delivers them to
// the listeners, in order. The queue has no thread of its own.
//
//   engine --Post--> log
//              |
//              +---> queue --task, one at a time, no lock held--> listeners
//
// So a listener may call the database, and nothing in the engine waits for a
// listener. The executor may run the task on a thread for which the listener's
// call would wait. Then the owner postpones the delivery.
//
// The length of the queue is not limited. Only changes of the stall condition
// may be very frequent. Such a change is merged with the last event in the
// queue if that is one, too.
//
// Close: when it returns, all events that were posted before were delivered. If
//   no task delivers them, Close does. If a listener calls Close on the thread
//   on which the listener was called, Close returns at once. The remaining
//   events are delivered when the listener has returned.
// Exceptions of a listener, the logger or the clock are ignored. If there is no
//   memory for an event, it is lost.
// Threads: thread-safe. Only the executor's lock is taken under the queue's
//   own.
#ifndef LISSOM_DB_METRICS_EVENT_QUEUE_H_
#define LISSOM_DB_METRICS_EVENT_QUEUE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "db/metrics/event.h"
#include "lissom/clock.h"
#include "lissom/event_listener.h"
#include "lissom/executor.h"
#include "lissom/logger.h"

namespace lissom {

struct EventQueueDeps {
  Executor& executor;  // Must live until Close has returned.
  Clock& clock;        // Must outlive the queue.
  std::shared_ptr<Logger> log;
  std::vector<std::shared_ptr<EventListener>> listeners;
  // The task asks this before it calls the listeners. True: they must not be
  // called on this thread now. Then `deliver` will be called later, or Close
  // delivers the events. The queue's lock is held, so this function must not
  // post events, call `deliver` or take a lock. It is not called after Close.
  // Null: always false.
  std::function<bool(std::function<void()> deliver)> postpone = nullptr;
  bool is_held = false;  // Nothing is delivered before Release or Close.
};

class EventQueue {
 public:
  explicit EventQueue(EventQueueDeps deps);
  // Requires: Close was called.
  ~EventQueue();
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;

  // Writes both lines, then queues the event. Requires: no lock is held,
  // because the log is a file. After Close it only writes the lines.
  void Post(EventKind kind, EventData data) noexcept;
  // The same for callers that hold a lock, so that the events have the order in
  // which the lock was held. The lines are written when the event is delivered.
  void PostLocked(EventKind kind, EventData data) noexcept;

  void Release();  // See EventQueueDeps::is_held.

  // See above. May be called repeatedly, and every call waits. Requires: no
  // lock is held.
  void Close();
  void Drain();  // As Close, but later events are still accepted.

  // Returns the number for a new flush or compaction: 1, 2, 3, ...
  uint64_t NewJob() { return ++last_job_; }
  uint64_t queued() const;  // See Metrics::listener_events.

 private:
  class Core;

  Event Stamped(EventKind kind, EventData data) const;

  Clock& clock_;
  const std::shared_ptr<Core> core_;  // Shared with the task.
  std::atomic<uint64_t> last_job_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_EVENT_QUEUE_H_
