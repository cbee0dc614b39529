// PagesAhead has memory ready for a large cache, in huge pages.
//
// Random reads of a large cache wait for the address translation of the
// processor, too. With huge pages they are a fifth to a quarter faster. But the
// first access to a huge page takes up to several milliseconds, because the
// system has to clear it. So a thread does that before the memory is needed.
//
// Threads: thread-safe. Its own thread starts with the first Take that wants
//   memory. It gets the CPU affinity and the priority of the constructor's
//   caller, so a caller with a lower priority does not start it.
// Fork: a child may take what is ready. Nothing more becomes ready there. It
//   must not destroy the object, because it would wait for the parent's thread.
#ifndef LISSOM_UTIL_MEMORY_PAGES_AHEAD_H_
#define LISSOM_UTIL_MEMORY_PAGES_AHEAD_H_

#include <cstddef>
#include <memory>
#include <thread>

#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {

namespace sys {
class Scheduling;
}  // namespace sys

class PagesAhead {
 public:
  static constexpr size_t kPieceBytes = size_t{256} << 10;

  PagesAhead();
  ~PagesAhead();
  PagesAhead(const PagesAhead&) = delete;
  PagesAhead& operator=(const PagesAhead&) = delete;

  // Returns kPieceBytes bytes at a multiple of their size, or null if nothing
  // is ready. Never waits. The caller unmaps them. `ahead` says how many bytes
  // should be ready for the next calls: at most about that many, and one huge
  // page, are.
  void* Take(size_t ahead);

 private:
  struct Piece {
    Piece* next;
  };

  void Run();
  void Add(char* pages) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const OpenMark mark_;
  const std::unique_ptr<const sys::Scheduling> scheduling_;
  Mutex mu_;
  CondVar wanted_;  // With mu_: the thread has something to do.
  Piece* ready_ ABSL_GUARDED_BY(mu_) = nullptr;
  size_t ready_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  size_t ahead_ ABSL_GUARDED_BY(mu_) = 0;
  bool stop_ ABSL_GUARDED_BY(mu_) = false;
  bool started_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;  // Written once, by the Take that sets started_.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_PAGES_AHEAD_H_
