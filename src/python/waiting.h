// How a call waits while other Python threads run.
//
// A child process can use a read-only database only if no thread was inside a
// call of one during the fork. So such calls are counted, and a fork waits for
// them. While it does, new ones keep the GIL, which the fork needs.
#ifndef LISSOM_SRC_PYTHON_WAITING_H_
#define LISSOM_SRC_PYTHON_WAITING_H_

#include <cstdint>
#include <stop_token>

#include "absl/functional/function_ref.h"
#include "src/python/interpreter.h"

namespace lissom::python {

enum class Fork : uint8_t { kMayHappen, kWaits };

// Releases the GIL while it lives.
class Unlocked {
 public:
  explicit Unlocked(Fork fork);
  Unlocked(const Unlocked&) = delete;
  Unlocked& operator=(const Unlocked&) = delete;
  ~Unlocked();

 private:
  const Fork fork_;
  PyThreadState* thread_ = nullptr;  // Null: it has kept the GIL.
};

template <typename Work>
auto WithoutGil(Fork fork, Work work) {
  const Unlocked unlocked(fork);
  return work();
}

// Runs long work in a thread of its own, while this one handles signals. If a
// handler raises an exception, as that of Ctrl-C does, it asks the work to
// stop, waits for it, and throws Raised.
absl::Status Interruptibly(
    Fork fork, absl::FunctionRef<absl::Status(const std::stop_token&)> work);

// For os.register_at_fork.
void BeforeFork();
void AfterForkInParent();
void AfterForkInChild();
// Has this process been forked since the module was imported?
bool IsForkedChild();

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_WAITING_H_
