// A writer in a WriteQueue. It is a local variable of the thread that writes.
//
// Threads: the mutex of the queue protects it, unless a member says otherwise.
// The leader may follow `next` without the mutex from the first writer of its
// group to the last one, but not beyond: new writers are linked there.
#ifndef LISSOM_DB_WRITE_QUEUED_WRITER_H_
#define LISSOM_DB_WRITE_QUEUED_WRITER_H_

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "db/write/batch_insert.h"
#include "db/write/queue_scope.h"
#include "db/write/write_request.h"
#include "util/threads/mutex.h"

namespace lissom {

struct QueuedWriter {
  explicit QueuedWriter(const WriteRequest& r, bool is_exclusive = false)
      : request(r), exclusive(is_exclusive) {}

  const WriteRequest& request;  // An exclusive one has only its wait limit.
  const bool exclusive;
  bool taken = false;  // It is in the group of a leader, and cannot leave it.
  bool done = false;
  bool must_insert = false;   // The leader wakes it up to run `insert`.
  bool failed_check = false;  // Only the leader uses it.
  absl::Status status;
  QueuedWriter* next = nullptr;
  // Begins only where the thread may wait, because most writes do not wait.
  QueueScope queue_scope;
  // It leads, or it is done. Release in Call, acquire in Watch.
  std::atomic<bool> called{false};
  BatchInsert insert;
  CondVar* sleeps_on = nullptr;  // Its own, while it sleeps in the queue.

  // Returns how many writers there are from this one to `last`.
  uint32_t CountUpTo(const QueuedWriter& last) const {
    uint32_t count = 1;
    for (const QueuedWriter* at = this; at != &last; at = at->next) ++count;
    return count;
  }
  void Wake() const {
    if (sleeps_on != nullptr) sleeps_on->Signal();
  }
  void Call() {
    called.store(true, std::memory_order_release);
    Wake();
  }
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_QUEUED_WRITER_H_
