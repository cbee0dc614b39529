#include "db/metrics/event_queue.h"

#include <thread>
#include <utility>

#include "util/guarded.h"
#include "util/threads/mutex.h"

namespace lissom {

// Everything that the tasks need. They keep it alive, because a task may start
// after the database was destroyed.
class EventQueue::Core : public std::enable_shared_from_this<Core> {
 public:
  explicit Core(EventQueueDeps deps)
      : deps_(std::move(deps)), is_held_(deps_.is_held) {}

  void Log(const Event& event) const noexcept {
    Quietly([&] { deps_.log->Log(EventLevel(event), EventAsText(event)); });
    Quietly([&] { deps_.log->Log(EventLevel(event), EventAsJson(event)); });
  }

  // Throws std::bad_alloc.
  void Add(Event event, bool logged);
  void Release();
  void Drain(bool closes);
  void Abandon();
  uint64_t queued() const { return queued_; }

 private:
  struct Item {
    Event event;
    bool logged = false;
  };

  // Merges a change of the stall condition into the last event. False: it must
  // be added as an event of its own.
  bool Merge(const Event& event, bool logged)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Schedule() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void RunTask();
  void Deliver() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TellQueued() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TellOne(const Item& item) const;

  // The executor is not used after Close, because it may be destroyed then.
  const EventQueueDeps deps_;

  std::atomic<uint64_t> queued_{0};  // Changes under mu_, with the queue.

  Mutex mu_;
  CondVar cv_;  // A round of deliveries has ended.
  // A vector, because an empty one needs no memory.
  std::vector<Item> queue_ ABSL_GUARDED_BY(mu_);
  bool is_held_ ABSL_GUARDED_BY(mu_);
  bool scheduled_ ABSL_GUARDED_BY(mu_) = false;
  bool telling_ ABSL_GUARDED_BY(mu_) = false;
  std::thread::id teller_ ABSL_GUARDED_BY(mu_);  // Valid if telling_ is true.
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
};

void EventQueue::Core::Add(Event event, bool logged) {
  if (logged && deps_.listeners.empty()) return;
  MutexLock lock(mu_);
  if (closed_) return;
  const bool counts = event.kind != EventKind::kStallConditionChanged;
  if (!Merge(event, logged)) queue_.push_back({std::move(event), logged});
  if (counts) ++queued_;
  // A thread that is delivering events looks at the queue again when it is
  // done.
  if (!telling_ && !queue_.empty()) Schedule();
}

bool EventQueue::Core::Merge(const Event& event, bool logged) {
  if (event.kind != EventKind::kStallConditionChanged || queue_.empty() ||
      queue_.back().event.kind != event.kind) {
    return false;
  }
  auto& last = std::get<StallEvent>(queue_.back().event.data);
  const auto& next = std::get<StallEvent>(event.data);
  if (next.now == last.before) {
    queue_.pop_back();  // The condition is the same as before.
    return true;
  }
  if (next.now > last.before) {
    last.family = next.family;
    last.cause = next.cause;
  }
  last.now = next.now;
  queue_.back().event.at = event.at;
  queue_.back().logged = queue_.back().logged && logged;
  return true;
}

void EventQueue::Core::Schedule() {
  if (scheduled_ || is_held_) return;
  // If the task cannot be scheduled, the next event tries again. Close needs no
  // task.
  Quietly([this] {
    mu_.AssertHeld();
    deps_.executor.Schedule(Executor::Priority::kLow,
                            [self = shared_from_this()] { self->RunTask(); });
    scheduled_ = true;
  });
}

void EventQueue::Core::Release() {
  MutexLock lock(mu_);
  is_held_ = false;
  if (!closed_ && !queue_.empty()) Schedule();
}

void EventQueue::Core::RunTask() {
  MutexLock lock(mu_);
  scheduled_ = false;
  Deliver();
}

void EventQueue::Core::Deliver() {
  // This task may run inside another one: a listener waits, and its thread runs
  // other tasks meanwhile.
  if (telling_) return;
  // After Close the owner may be gone. Close itself delivers what is left.
  if (closed_) return;
  // If there is no memory to postpone the delivery, the next event tries again.
  bool postponed = deps_.postpone != nullptr;
  Quietly([&] {
    postponed = postponed && deps_.postpone([self = shared_from_this()] {
      MutexLock lock(self->mu_);
      self->Deliver();
    });
  });
  if (!postponed) TellQueued();
}

// Delivers the events that are in the queue now. Later ones get a new task, so
// that other tasks get the thread in between. After Close it delivers all of
// them.
void EventQueue::Core::TellQueued() {
  telling_ = true;
  teller_ = std::this_thread::get_id();
  do {
    std::vector<Item> items;
    items.swap(queue_);
    MutexUnlock unlock(mu_);
    for (const Item& item : items) TellOne(item);
    items = {};
  } while (closed_ && !queue_.empty());
  telling_ = false;
  cv_.SignalAll();
  if (!queue_.empty()) Schedule();
}

void EventQueue::Core::TellOne(const Item& item) const {
  if (!item.logged) Log(item.event);
  for (const std::shared_ptr<EventListener>& listener : deps_.listeners) {
    Quietly([&] { Tell(*listener, item.event); });
  }
}

void EventQueue::Core::Drain(bool closes) {
  MutexLock lock(mu_);
  if (closes) closed_ = true;
  if (telling_ && teller_ == std::this_thread::get_id()) return;
  const auto is_idle = [this] {
    mu_.AssertHeld();
    return !telling_;
  };
  if (telling_) Await(deps_.executor, mu_, cv_, is_idle);
  if (!queue_.empty()) TellQueued();
}

void EventQueue::Core::Abandon() {
  MutexLock lock(mu_);
  closed_ = true;
}

EventQueue::EventQueue(EventQueueDeps deps)
    : clock_(deps.clock), core_(std::make_shared<Core>(std::move(deps))) {}

EventQueue::~EventQueue() { core_->Abandon(); }

Event EventQueue::Stamped(EventKind kind, EventData data) const {
  Event event{.kind = kind, .data = std::move(data)};
  Quietly([&] { event.at = clock_.Now(); });
  return event;
}

void EventQueue::Post(EventKind kind, EventData data) noexcept {
  Quietly([&] {
    Event event = Stamped(kind, std::move(data));
    core_->Log(event);
    core_->Add(std::move(event), /*logged=*/true);
  });
}

void EventQueue::PostLocked(EventKind kind, EventData data) noexcept {
  Quietly(
      [&] { core_->Add(Stamped(kind, std::move(data)), /*logged=*/false); });
}

uint64_t EventQueue::queued() const { return core_->queued(); }

void EventQueue::Release() { core_->Release(); }

void EventQueue::Drain() { core_->Drain(/*closes=*/false); }

void EventQueue::Close() { core_->Drain(/*closes=*/true); }

}  // namespace lissom
