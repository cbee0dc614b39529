#include "util/threads/thread_pool.h"

#include <algorithm>
#include <exception>
#include <functional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "util/guarded.h"
#include "util/threads/starter_switch.h"
#include "util/threads/sync_point.h"

namespace lissom {

constinit thread_local ThreadPool::Frame* ThreadPool::innermost_ = nullptr;

// Only the thread of a task changes its state, so it may read that unlocked.
ThreadPool::Absence::Absence(TaskQueues::State state, const void* resource) {
  if (innermost_ == nullptr || innermost_->pool.inherited() ||
      innermost_->task->state != TaskQueues::kRunning) {
    return;
  }
  frame_ = innermost_;
  frame_->pool.SetState(*frame_, state, resource);
}

ThreadPool::Absence::~Absence() {
  if (frame_ == nullptr) return;
  frame_->pool.SetState(*frame_, TaskQueues::kRunning, nullptr);
}

ThreadPool::Callback::Callback() {
  if (frame_ == nullptr) return;
  const uint64_t before = frame_->callbacks.load(std::memory_order_relaxed);
  frame_->callbacks.store(before + 1, std::memory_order_relaxed);
  if (before != 0 || frame_->pool.inherited()) return;
  MutexLock lock(frame_->pool.mu_);
  frame_->task->callbacks = &frame_->callbacks;
  frame_->pool.ProvideTimekeeper();
}

ThreadPool::Callback::~Callback() {
  if (frame_ == nullptr) return;
  const uint64_t before = frame_->callbacks.load(std::memory_order_relaxed);
  frame_->callbacks.store(before + 1, std::memory_order_relaxed);
}

void ThreadPool::SetState(const Frame& frame, TaskQueues::State state,
                          const void* resource) {
  MutexLock lock(mu_);
  if (frame.worker != nullptr) {
    size_t& waiting = lanes_[frame.worker->lane].waiting;
    if (frame.task->state == TaskQueues::kWaiting) --waiting;
    if (state == TaskQueues::kWaiting) ++waiting;
  }
  queues_.SetState(frame.task, state, resource);
  state == TaskQueues::kRunning ? NoteStranded() : ProvideAll();
  if (frame.task->callbacks != nullptr) ProvideTimekeeper();
}

std::shared_ptr<ThreadPool> ThreadPool::Create(
    const TaskQueues::Limits& limits) {
  // The threads share this pointer, because they may outlive the result.
  std::shared_ptr<ThreadPool> pool(new ThreadPool);
  pool->SetLimits(limits);
  return {pool.get(),
          [pool](ThreadPool*) mutable { std::exchange(pool, nullptr)->End(); }};
}

ThreadPool::~ThreadPool() {
  if (retired_.joinable()) retired_.detach();  // A task has called End.
}

void ThreadPool::End() {
  MutexLock lock(mu_);
  is_ending_ = true;
  if (const auto idle = AnyIdle()) (*idle)->cv.Signal();
  if (IsInTaskOf(nullptr)) return;
  while (queues_.has_tasks() || AnyPresent()) ended_.Wait(mu_);
  JoinRetired();
}

bool ThreadPool::IsInTaskOf(const Client* client) const {
  for (const Frame* it = innermost_; it != nullptr; it = it->outer) {
    if (&it->pool != this) continue;
    if (client == nullptr || it->task->client.get() == client) return true;
  }
  return false;
}

void ThreadPool::InheritFromThisThread() {
  if (!pools_have_starters) return;
  Quietly([this] {
    MutexLock lock(mu_);
    if (starter_ == nullptr) starter_ = std::make_unique<ThreadStarter>();
  });
}

void ThreadPool::SetLimits(const TaskQueues::Limits& limits) {
  MutexLock lock(mu_);
  queues_.set_limits(limits);
  ProvideAll();
}

void ThreadPool::SetUrgent(Client& client, bool is_urgent) {
  MutexLock lock(mu_);
  TaskQueues::SetUrgent(client, is_urgent);
  Provide(TaskQueues::kCompactions);
}

void ThreadPool::SetClosing(Client& client) {
  MutexLock lock(mu_);
  queues_.SetClosing(client);
  ProvideAll();
}

void ThreadPool::Add(TaskQueues::Tasks task) {
  const Lane lane = task.front().lane;
  MutexLock lock(mu_);
  queues_.Add(task);
  Provide(lane);
  if (lane != TaskQueues::kFlushes) ProvideTimekeeper();
}

// A task is never destroyed under the lock: a destructor may call the pool.
bool ThreadPool::AddTimer(absl::Duration delay, TaskQueues::Tasks task) {
  MutexLock lock(mu_);
  if (!AnyPresent()) Start(task.front().lane);
  if (!AnyPresent()) return false;
  queues_.AddTimer(clock_->Monotonic(), delay, task);
  ProvideTimekeeper();
  return true;
}

void ThreadPool::Remove(Client& client) {
  TaskQueues::Tasks dropped;
  {
    MutexLock lock(mu_);
    dropped = queues_.StopTimers(client);
  }
  dropped.clear();
  SetClosing(client);
  LISSOM_SYNC_POINT("ThreadPool:Ending");
  if (IsInTaskOf(&client)) return;
  const Absence absence(TaskQueues::kWaiting);
  MutexLock lock(mu_);
  while (client.has_tasks()) {
    if (AnyPresent() || !client.has_queued_tasks()) {
      ended_.Wait(mu_);
    } else {
      MutexUnlock unlock(mu_);
      RunStranded(client);
    }
  }
}

bool ThreadPool::HasStranded(const Client& client) {
  if (!has_stranded_.load(std::memory_order_relaxed)) return false;
  MutexLock lock(mu_);
  return client.has_queued_tasks();
}

void ThreadPool::RunStranded(Client& client) {
  MutexLock lock(mu_);
  if (AnyPresent()) return;
  for (const Lane lane : TaskQueues::kLanes) {
    if (const auto task = queues_.Begin(client, lane)) {
      Run(*task, nullptr);
      ProvideAll();
      return;
    }
  }
}

void ThreadPool::Provide(Lane lane) {
  LaneThreads& threads = lanes_[lane];
  if (threads.seeking == 0 && queues_.Next(lane) != nullptr) {
    threads.idle.empty() ? Start(lane) : Wake(threads.idle.begin());
    if (threads.needs_help()) {
      if (const auto idle = AnyIdle()) Wake(*idle);
    }
  }
  NoteStranded();
}

void ThreadPool::ProvideTimekeeper() {
  const absl::Duration due = queues_.NextTimer();
  if (timekeeper_ != nullptr) {
    if (due < timekeeper_due_) timekeeper_->cv.Signal();
    return;
  }
  if (due == absl::InfiniteDuration() ||
      std::ranges::any_of(
          lanes_, [](const LaneThreads& lane) { return lane.seeking > 0; })) {
    return;
  }
  if (const auto idle = AnyIdle()) {
    timekeeper_ = &**idle;
    timekeeper_->cv.Signal();
    return;
  }
  // Each further thread that writes tables makes malloc keep more memory. If no
  // lane has room, a timer could not run anyway.
  for (const Lane lane : {TaskQueues::kListeners, TaskQueues::kFlushes,
                          TaskQueues::kCompactions}) {
    if (queues_.running(lane) < queues_.limit(lane)) return Start(lane);
  }
}

void ThreadPool::ProvideAll() {
  for (const Lane lane : TaskQueues::kLanes) Provide(lane);
  ProvideTimekeeper();
}

void ThreadPool::Start(Lane lane) {
  constexpr std::array<const char*, TaskQueues::kLanes.size()> kNames = {
      "lissom-flush", "lissom-compact", "lissom-events"};
  LaneThreads& threads = lanes_[lane];
  try {
    LISSOM_SYNC_POINT("ThreadPool:StartThread");  // mu_ is held.
    Workers added(1);
    const auto worker = added.begin();
    worker->lane = lane;
    const std::function<void()> serve = [self = shared_from_this(), worker] {
      self->Serve(worker);
    };
    // A forked child does not have the thread of the starter.
    if (inherited() && starter_ != nullptr) KeepForever(starter_.release());
    if (starter_ != nullptr) {
      worker->thread = starter_->Start(kNames[lane], serve);
    }
    if (!worker->thread.joinable()) {
      starter_.reset();  // If threads are scarce, a worker is more important.
      worker->thread = StartBackgroundThread(kNames[lane], serve);
    }
    threads.awake.splice(threads.awake.end(), added);
    ++threads.seeking;
    threads.was_refused = false;
  } catch (const std::exception&) {  // system_error or bad_alloc.
    threads.was_refused = true;
  }
  NoteStranded();
}

void ThreadPool::Wake(Workers::iterator worker) {
  LaneThreads& threads = lanes_[worker->lane];
  threads.awake.splice(threads.awake.end(), threads.idle, worker);
  ++threads.seeking;
  worker->is_idle = false;
  if (timekeeper_ == &*worker) timekeeper_ = nullptr;
  worker->cv.Signal();
}

std::optional<ThreadPool::Workers::iterator> ThreadPool::AnyIdle() {
  for (LaneThreads& lane : lanes_) {
    if (!lane.idle.empty()) return lane.idle.begin();
  }
  return std::nullopt;
}

bool ThreadPool::AnyPresent() const {
  return std::ranges::any_of(
      lanes_, [](const LaneThreads& lane) { return lane.present() > 0; });
}

void ThreadPool::NoteStranded() {
  has_stranded_.store(!AnyPresent() && queues_.has_queued_tasks(),
                      std::memory_order_relaxed);
}

void ThreadPool::Serve(Workers::iterator worker) {
  MutexLock lock(mu_);
  do {
    --lanes_[worker->lane].seeking;
    while (const auto task = Take(worker->lane)) {
      ProvideAll();
      Run(*task, &*worker);
    }
  } while (Sleep(worker));
  Retire(worker);
}

std::optional<TaskQueues::Begun> ThreadPool::Take(Lane own) {
  queues_.QueueDueTimers(clock_->Monotonic());
  for (const Lane lane : TaskQueues::kLanes) {
    if (lane != own && !lanes_[lane].needs_help()) continue;
    if (Client* const client = queues_.Next(lane)) {
      return queues_.Begin(*client, lane);
    }
  }
  return std::nullopt;
}

void ThreadPool::Run(TaskQueues::Begun task, const Worker* worker) {
  Frame frame = {*this, task, worker, innermost_};
  innermost_ = &frame;
  // The exception of a stranded task goes to the thread that waits.
  const absl::Cleanup finish = [&] {
    mu_.AssertHeld();
    innermost_ = frame.outer;
    if (task->client->is_closing()) ended_.SignalAll();
    queues_.Finish(task);
  };
  MutexUnlock unlock(mu_);
  std::exchange(task->call, nullptr)();  // This also destroys it.
}

bool ThreadPool::Sleep(Workers::iterator worker) {
  constexpr absl::Duration kMaxIdleTime = absl::Seconds(1);
  constexpr absl::Duration kNever = absl::InfiniteDuration();
  const absl::Duration idle_until = clock_->Monotonic() + kMaxIdleTime;
  Workers& idle = lanes_[worker->lane].idle;
  idle.splice(idle.begin(), lanes_[worker->lane].awake, worker);
  worker->is_idle = true;
  if (timekeeper_ == nullptr) timekeeper_ = &*worker;
  ProvideAll();  // Timers may have become due for the other lanes.
  while (worker->is_idle) {
    if (JoinRetired()) continue;
    const absl::Duration now = clock_->Monotonic();
    const absl::Duration end = idle.size() > 1 ? idle_until : kNever;
    if (now >= end || idle.size() > queues_.limit(worker->lane) ||
        (is_ending_ && !queues_.has_tasks())) {
      return false;
    }
    absl::Duration due = kNever;
    if (timekeeper_ == &*worker) due = timekeeper_due_ = queues_.NextTimer();
    if (now >= due) {
      Wake(worker);
    } else {
      worker->cv.WaitFor(mu_, std::min(due, end) - now);
    }
  }
  return true;
}

void ThreadPool::Retire(Workers::iterator worker) {
  LISSOM_SYNC_POINT("ThreadPool:EndThread");  // mu_ is held.
  retired_ = std::move(worker->thread);  // Sleep has joined the one before.
  if (timekeeper_ == &*worker) timekeeper_ = nullptr;
  lanes_[worker->lane].idle.erase(worker);
  ProvideTimekeeper();
  if (const auto idle = AnyIdle()) (*idle)->cv.Signal();
  ended_.SignalAll();
}

bool ThreadPool::JoinRetired() {
  std::thread thread = std::exchange(retired_, {});
  if (!thread.joinable()) return false;
  MutexUnlock unlock(mu_);
  thread.join();
  return true;
}

}  // namespace lissom
