// The part of WritePath that keeps the writes of some column families out of
// the queue, while those of the others go on.
#include <algorithm>
#include <cstdint>
#include <span>

#include "db/batch/batch_format.h"
#include "db/write/queued_writer.h"
#include "db/write/write_path.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom {
namespace {

bool ChangesOneOf(std::span<const uint32_t> families,
                  const WriteRequest& request) {
  if (request.drops == 0) return request.count != 0 && families.front() == 0;
  bool changes = false;
  // Without a memtable nothing is inserted.
  const auto note = [&](uint32_t family) -> Memtable* {
    changes =
        changes || std::binary_search(families.begin(), families.end(), family);
    return nullptr;
  };
  if (request.large_value.empty()) {
    return !InsertBatch(request.batch, 1, note).ok() || changes;
  }
  InsertLargePut(request.batch, request.large_value, 1, note);
  return changes;
}

}  // namespace

absl::Status WritePath::HoldWrites(std::span<const uint32_t> families,
                                   absl::FunctionRef<absl::Status()> action) {
  MutexLock lock(mu_);
  // The writers of the last hold go first, or a series of holds starved them.
  const auto may_begin = [this, turn = hold_.asked++] {
    mu_.AssertHeld();
    return hold_.ended == turn && hold_.writers == 0;
  };
  if (!may_begin()) Await(deps_.executor, mu_, hold_.changed, may_begin);
  CloseGate();
  hold_.families = families;
  is_restricted_ = true;
  absl::Status status;
  {
    MutexUnlock unlock(mu_);
    status = Guarded(action);
  }
  hold_.families = {};
  is_restricted_ = requires_locks();
  ++hold_.ended;
  hold_.changed.SignalAll();
  return status;
}

absl::Status WritePath::AwaitHold(Writer& writer) {
  constexpr StallCause kCause = StallCause::kMemtables;
  if (!ChangesOneOf(hold_.families, writer.request)) return absl::OkStatus();
  const Patience& patience = writer.request.patience;
  if (patience.no_slowdown) return StalledError(kCause);
  const absl::Duration start = deps_.clock.Monotonic();
  const auto has_ended = [this] {
    mu_.AssertHeld();
    return hold_.families.empty();
  };
  writer.stay.Begin(this);
  ++hold_.writers;
  Quietly([&] {  // The clock may throw.
    mu_.AssertHeld();
    AwaitUntil(deps_.executor, deps_.clock, patience.deadline, mu_,
               hold_.changed, has_ended);
  });
  if (--hold_.writers == 0) hold_.changed.SignalAll();
  if (deps_.metrics != nullptr) {
    deps_.metrics->AddStall(kCause, deps_.clock.Monotonic() - start);
  }
  return has_ended() ? absl::OkStatus() : StallTimeoutError(kCause);
}

}  // namespace lissom
