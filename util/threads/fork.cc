#include "util/threads/fork.h"

#include "util/error.h"

namespace lissom {
namespace internal {

constinit std::atomic<uint32_t> process_number{1};

void Keep(Kept* kept) {
  static constinit std::atomic<Kept*> list{nullptr};
  kept->next = list.load(std::memory_order_relaxed);
  while (!list.compare_exchange_weak(
      kept->next, kept, std::memory_order_release, std::memory_order_relaxed)) {
  }
}

namespace {

void CountFork() { process_number.fetch_add(1, std::memory_order_relaxed); }

uint32_t WatchedProcessNumber() {
  WatchForks<CountFork>();
  return process_number.load(std::memory_order_relaxed);
}

}  // namespace
}  // namespace internal

absl::Status InheritedError() {
  return WithDetail(
      absl::FailedPreconditionError(
          "the database was opened by a parent of this process; after a fork "
          "only the process that opened it can use it"),
      {.kind = ErrorKind::kForked});
}

OpenMark::OpenMark(Users users)
    : for_children_(users == Users::kChildrenToo),
      made_in_(internal::WatchedProcessNumber()),
      open_in_(for_children_ ? kAnyProcess : made_in_) {}

}  // namespace lissom
