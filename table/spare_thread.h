// A SpareThread is a background thread that may be idle, and can then help with
// another thread's job.
#ifndef LISSOM_TABLE_SPARE_THREAD_H_
#define LISSOM_TABLE_SPARE_THREAD_H_

#include <cstddef>
#include <functional>

namespace lissom {

struct SpareThread {
  // Does a caller wait for the job now? Null: there is no such thread.
  std::function<bool()> is_wanted = nullptr;
  // Runs a short task there: soon, much later, or never.
  std::function<void(std::function<void()>)> run = nullptr;
  size_t max_tasks = 1;  // How many threads may help at the same time.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_SPARE_THREAD_H_
