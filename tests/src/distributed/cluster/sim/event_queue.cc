#include "tests/src/distributed/cluster/sim/event_queue.h"

#include <algorithm>

namespace lissom::cluster {

void EventQueue::At(Time when, std::function<void()> task) {
  if (unused_.empty()) {
    unused_.push_back(tasks_.size());
    tasks_.emplace_back();
  }
  const size_t index = unused_.back();
  unused_.pop_back();
  tasks_[index].swap(task);
  heap_.push_back({.id = {.when = when, .number = ++last_}, .task = index});
  std::push_heap(heap_.begin(), heap_.end());
}

void EventQueue::RunNext() {
  const size_t index = heap_.front().task;
  std::pop_heap(heap_.begin(), heap_.end());
  heap_.pop_back();
  std::function<void()> task;
  task.swap(tasks_[index]);
  unused_.push_back(index);
  task();
}

}  // namespace lissom::cluster
