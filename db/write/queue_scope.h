// QueueScope says that a thread is in a write queue, as the leader or behind
// it.
//
// While a thread waits in a queue, the executor may run other tasks on it
// (Executor::Await). If such a task waited for its turn in the same queue, it
// would wait for its own thread forever. So a task asks IsIn first. A task that
// calls functions of the user, which may write to any database, uses
// CallAfterwards:
//
//   Put { joins the queue, waits { task: CallAfterwards(call) }, writes } call
//
// Threads: a QueueScope is a local variable. It belongs to the thread that has
// called Begin, and so do the calls that are postponed.
#ifndef LISSOM_DB_WRITE_QUEUE_SCOPE_H_
#define LISSOM_DB_WRITE_QUEUE_SCOPE_H_

#include <functional>

namespace lissom {

class QueueScope {
 public:
  QueueScope() = default;
  // The thread has left the queue. If it is in no other queue, runs the
  // postponed calls. Requires: no lock is held.
  ~QueueScope() {
    if (queue_ != nullptr) End();
  }
  QueueScope(const QueueScope&) = delete;
  QueueScope& operator=(const QueueScope&) = delete;

  // Call this before the thread may wait in `queue`. A second call does
  // nothing.
  void Begin(const void* queue);

  // Is the calling thread in `queue`?
  static bool IsIn(const void* queue);
  // If the calling thread is in any queue, returns true. When the thread has
  // left all queues, it runs `call`, whose exceptions are ignored.
  static bool CallAfterwards(std::function<void()> call);

 private:
  void End();

  const void* queue_ = nullptr;        // Null: Begin was not called.
  const QueueScope* outer_ = nullptr;  // The scope that began before this one.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_QUEUE_SCOPE_H_
