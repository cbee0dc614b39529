// The part of WritePath that commits: a group from the queue, or a single write
// that has skipped the queue.
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/base/attributes.h"
#include "db/write/queued_writer.h"
#include "db/write/write_path.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {

template <typename Append, typename Insert>
[[gnu::always_inline]] inline absl::Status WritePath::Commit(Append append,
                                                             Insert insert) {
  const SequenceNumber before = last_sequence_;
  bool is_logged = false;
  // Not Guarded: g++ does not inline it here, which costs 20 instructions.
  absl::Status status = [&]() ABSL_ATTRIBUTE_ALWAYS_INLINE -> absl::Status {
    try {
      LISSOM_RETURN_IF_ERROR(append());
      is_logged = true;
      LISSOM_SYNC_POINT("WritePath:Logged");
      return insert(before);
    } catch (...) {
      return StatusOfException();
    }
  }();
  if (status.ok()) [[likely]] {
    visible_.store(last_sequence_, std::memory_order_release);
    return status;
  }
  if (is_logged) half_inserted_.store(true, std::memory_order_relaxed);
  // The group, or a part of it, may be in the log. Only recovery can find out,
  // so no later write may follow it in this log.
  Latch(status);
  return status;
}

// Call this before anything is added to the log, because the log must write
// everything that was added.
inline absl::Status WritePath::BeginAppend(uint64_t count, size_t bytes) {
  if (count > kMaxSequence - last_sequence_) {
    return absl::InternalError("sequence numbers are used up");
  }
  if (throttle_.active()) throttle_.Charge(bytes);
  return absl::OkStatus();
}

inline void WritePath::AddToLog(const WriteRequest& request) {
  if (request.disable_wal) {
    logs_.Skip(request.count);
    // Of other batches, InsertIntoFamilies knows which families they change.
    if (request.drops == 0) memtable_has_unlogged_ = true;
  } else {
    logs_.Add(last_sequence_ + 1, request.batch, request.large_value);
  }
  last_sequence_ += request.count;
}

absl::Status WritePath::AppendGroup(Writer& first, Writer& last) {
  bool sync = false;
  uint64_t count = 0;
  size_t bytes = 0;
  for (Writer* writer = &first;; writer = writer->next) {
    count += writer->request.count;
    bytes += writer->request.bytes();
    sync = sync || writer->request.sync;
    if (writer == &last) break;
  }
  LISSOM_RETURN_IF_ERROR(BeginAppend(count, bytes));
  for (Writer* writer = &first;; writer = writer->next) {
    AddToLog(writer->request);
    if (writer == &last) break;
  }
  LISSOM_RETURN_IF_ERROR(logs_.Write());
  if (!sync) return absl::OkStatus();
  first.stay.Begin(this);  // SyncLogs may wait for a flush that syncs a log.
  return SyncLogs();
}

absl::Status WritePath::CommitGroup(Writer& first, Writer& last) {
  return Commit(
      [&] { return AppendGroup(first, last); },
      [&](SequenceNumber before) { return InsertGroup(first, last, before); });
}

inline void WritePath::ReleaseGate() {
  Gate taken = Gate::kTaken;
  if (gate_.compare_exchange_strong(taken, Gate::kOpen,
                                    std::memory_order_release,
                                    std::memory_order_relaxed)) {
    LISSOM_SYNC_POINT("WritePath:Left");
  } else {
    RemoveStandIn();
  }
}

// Requires: this thread has taken the gate.
[[gnu::always_inline]] inline absl::Status WritePath::CommitAlone(
    const WriteRequest& request) {
  absl::Status status = Commit(
      [&]() -> absl::Status {
        LISSOM_RETURN_IF_ERROR(BeginAppend(request.count, request.bytes()));
        AddToLog(request);
        return logs_.Write();
      },
      [&](SequenceNumber before) {
        return InsertRequest(request, before + 1);
      });
  ReleaseGate();
  return status;
}

absl::Status WritePath::Write(const WriteRequest& request) {
  // The load comes first, so that a closed gate costs no locked instruction.
  Gate gate = gate_.load(std::memory_order_relaxed);
  if (request.sync || gate != Gate::kOpen ||
      !gate_.compare_exchange_strong(gate, Gate::kTaken,
                                     std::memory_order_acquire,
                                     std::memory_order_relaxed)) {
    return WriteInQueue(request);
  }
  LISSOM_SYNC_POINT("WritePath:Joined");
  // A drop that is noted after this check waits for this write.
  if (IsOutOfDate(request) || MustWait(request)) [[unlikely]] {
    ReleaseGate();
    return WriteInQueue(request);
  }
  return CommitAlone(request);
}

}  // namespace lissom
