#include "util/threads/task_queues.h"

#include <algorithm>
#include <iterator>

#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr absl::Duration kMaxCallbackTime = absl::Milliseconds(100);

uint64_t CallbacksOf(const TaskQueues::Task& task) {
  return task.callbacks == nullptr
             ? 0
             : task.callbacks->load(std::memory_order_relaxed);
}

}  // namespace

TaskQueues::Client::Client(const Limits& limits, const Resources& resources)
    : resources_(resources) {
  for (const Lane lane : kLanes) {
    Queue& queue = queues_[lane];
    queue.limit = limits[lane];
    queue.turn = queue.no_turn.insert(queue.no_turn.end(), this);
  }
}

bool TaskQueues::Client::has_queued_tasks() const {
  return std::ranges::any_of(
      queues_, [](const Queue& queue) { return !queue.tasks.empty(); });
}

bool TaskQueues::has_queued_tasks() const {
  return std::ranges::any_of(
      lanes_, [](const LaneState& lane) { return !lane.turns.empty(); });
}

void TaskQueues::SetClosing(Client& client) {
  client.is_closing_ = true;
  for (const Lane lane : kLanes) NewTurn(client, lane);
}

TaskQueues::Tasks TaskQueues::NewTask(std::shared_ptr<Client> client, Lane lane,
                                      std::function<void()> call) {
  Tasks task;
  task.push_back(
      {.client = std::move(client), .lane = lane, .call = std::move(call)});
  return task;
}

void TaskQueues::Add(Tasks& task) {
  Client& client = *task.front().client;
  const Lane lane = task.front().lane;
  Tasks& queued = client.queues_[lane].tasks;
  queued.splice(queued.end(), task);
  ++client.tasks_;
  ++tasks_;
  if (queued.size() == 1) NewTurn(client, lane);
}

void TaskQueues::NewTurn(Client& client, Lane lane) {
  Client::Queue& queue = client.queues_[lane];
  std::list<Client*>& turns = lanes_[lane].turns;
  if (queue.no_turn.empty()) {
    queue.no_turn.splice(queue.no_turn.end(), turns, queue.turn);
  }
  if (queue.tasks.empty()) return;
  turns.splice(client.is_closing_ ? turns.begin() : turns.end(), queue.no_turn);
}

size_t TaskQueues::PausedFor(const Client& client, Lane lane) const {
  const bool is_urgent = client.is_urgent_ && lane == kCompactions;
  size_t count = 0;
  for (const void* const resource : client.resources_) {
    const auto [first, end] = lanes_[lane].pauses.equal_range(resource);
    for (auto pause = first; pause != end; ++pause) {
      LISSOM_SYNC_POINT("TaskQueues:LooksAtPause");
      if (!is_urgent || pause->second->is_urgent_) ++count;
    }
  }
  return count;
}

size_t TaskQueues::RunningForAll(Lane lane) const {
  size_t count = 0;
  for (const Task& task : lanes_[lane].begun[kRunning]) {
    if (lane == kListeners && task.since + kMaxCallbackTime <= now_) break;
    if (!task.was_blocked || CallbacksOf(task) != task.checked_callbacks)
      ++count;
  }
  return count;
}

void TaskQueues::CheckCallbacks() {
  next_check_ = now_ + kMaxCallbackTime;
  for (Task& task : lanes_[kCompactions].begun[kRunning]) {
    const uint64_t count = CallbacksOf(task);
    task.was_blocked = count % 2 == 1 && count == task.checked_callbacks;
    task.checked_callbacks = count;
  }
}

TaskQueues::Client* TaskQueues::Next(Lane lane) const {
  const size_t taken = RunningForAll(lane);
  for (Client* const client : lanes_[lane].turns) {
    if (!client->is_closing_ && taken >= limit(lane)) break;
    const Client::Queue& queue = client->queues_[lane];
    if (queue.counted >= queue.limit) continue;
    if (client->is_closing_ || taken + PausedFor(*client, lane) < limit(lane)) {
      return client;
    }
  }
  return nullptr;
}

std::optional<TaskQueues::Begun> TaskQueues::Begin(Client& client, Lane lane) {
  Client::Queue& queue = client.queues_[lane];
  if (queue.tasks.empty()) return std::nullopt;
  Tasks& begun = lanes_[lane].begun[kRunning];
  begun.splice(begun.begin(), queue.tasks, queue.tasks.begin());
  begun.front().since = now_;
  ++queue.counted;
  NewTurn(client, lane);
  return begun.begin();
}

void TaskQueues::SetState(Begun task, State state, const void* resource) {
  auto& begun = lanes_[task->lane].begun;
  begun[state].splice(begun[state].begin(), begun[task->state], task);
  size_t& counted = task->client->queues_[task->lane].counted;
  if (task->state == kWaiting) ++counted;
  if (state == kWaiting) --counted;
  task->state = state;
  task->since = now_;
  Pauses& pauses = lanes_[task->lane].pauses;
  if (task->no_pause.empty())
    task->no_pause.insert(pauses.extract(task->pause));
  if (state != kPaused || resource == nullptr) return;
  auto pause = task->no_pause.extract(task->no_pause.begin());
  pause.key() = resource;
  task->pause = pauses.insert(std::move(pause));
}

void TaskQueues::Finish(Begun task) {
  Client& client = *task->client;
  --client.queues_[task->lane].counted;
  --client.tasks_;
  --tasks_;
  NewTurn(client, task->lane);  // Those that came during the task go first.
  lanes_[task->lane].begun[kRunning].erase(task);
}

void TaskQueues::AddTimer(absl::Duration now, absl::Duration delay,
                          Tasks& task) {
  constexpr absl::Duration kLongDelay = absl::Seconds(5);
  constexpr absl::Duration kTick = absl::Milliseconds(250);
  absl::Duration time = now + delay;
  if (delay >= kLongDelay && time != absl::InfiniteDuration()) {
    time = absl::Ceil(time, kTick);
  }
  Client& client = *task.front().client;
  if (client.has_stopped_timers_) return;
  const TimerKey key = {time, ++last_timer_};
  std::set<TimerKey> added = {key};  // An exception must change neither.
  timers_[key].swap(task);
  client.timers_.merge(added);
}

absl::Duration TaskQueues::NextTimer() const {
  absl::Duration timer =
      timers_.empty() ? absl::InfiniteDuration() : timers_.begin()->first.first;
  const LaneState& compactions = lanes_[kCompactions];
  if (!compactions.turns.empty() &&
      std::ranges::any_of(compactions.begun[kRunning], [](const Task& task) {
        return task.callbacks != nullptr;
      })) {
    timer = std::min(timer, next_check_);
  }
  const LaneState& lane = lanes_[kListeners];
  const size_t taken = RunningForAll(kListeners);
  if (lane.turns.empty() || taken == 0 || taken < limit(kListeners))
    return timer;
  const auto oldest = std::next(lane.begun[kRunning].begin(),
                                static_cast<ptrdiff_t>(taken - 1));
  return std::min(timer, oldest->since + kMaxCallbackTime);
}

void TaskQueues::QueueDueTimers(absl::Duration now) {
  now_ = now;
  if (now >= next_check_) CheckCallbacks();
  while (!timers_.empty() && timers_.begin()->first.first <= now) {
    const auto timer = timers_.extract(timers_.begin());
    timer.mapped().front().client->timers_.erase(timer.key());
    Add(timer.mapped());
  }
}

TaskQueues::Tasks TaskQueues::StopTimers(Client& client) {
  client.has_stopped_timers_ = true;
  Tasks tasks;
  for (const TimerKey& key : client.timers_) {
    tasks.splice(tasks.end(), timers_.extract(key).mapped());
  }
  client.timers_.clear();
  return tasks;
}

}  // namespace lissom
