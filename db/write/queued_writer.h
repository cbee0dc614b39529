// What the source files of WritePath share.
#ifndef LISSOM_DB_WRITE_QUEUED_WRITER_H_
#define LISSOM_DB_WRITE_QUEUED_WRITER_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "db/batch/batch_format.h"
#include "db/write/batch_insert.h"
#include "db/write/queue_stay.h"
#include "db/write/write_path.h"

namespace lissom {

// A writer in the queue. It is a local variable of the thread that writes.
struct WritePath::Writer {
  explicit Writer(const WriteRequest& r, bool is_exclusive = false)
      : request(r), exclusive(is_exclusive) {}

  const WriteRequest& request;  // An exclusive one has only its patience.
  const bool exclusive;
  bool taken = false;  // It is in the group of a leader, and cannot leave it.
  bool done = false;
  bool must_insert = false;   // The leader wakes it up to run `insert`.
  bool failed_check = false;  // Only the leader uses it.
  absl::Status status;
  Writer* next = nullptr;
  // Begins only where the thread may wait, because most writes do not wait.
  QueueStay stay;
  // It leads, or it is done. Release in Call, acquire in Watch.
  std::atomic<bool> called{false};
  BatchInsert insert;

  // Returns how many writers there are from this one to `last`.
  uint32_t CountUpTo(const Writer& last) const {
    uint32_t count = 1;
    for (const Writer* at = this; at != &last; at = at->next) ++count;
    return count;
  }
  void Call() { called.store(true, std::memory_order_release); }
};

inline bool WritePath::MustWait(const WriteRequest& request) const {
  const size_t filled = memtable_->memory_bytes();
  return need_room_.load(std::memory_order_relaxed) ||
         last_memtable_.load(std::memory_order_relaxed) || throttle_.active() ||
         filled >= next_growth_ ||
         request.memtable_bytes() > most_filled_ - filled ||
         (logs_over_limit() && logs_are_full()) || UsesNewFeature(request);
}

[[gnu::always_inline]] inline absl::Status WritePath::InsertRequest(
    const WriteRequest& request, SequenceNumber first) {
  std::string_view key;
  std::string_view value;
  if (request.drops != 0 || !request.large_value.empty() ||
      !IsOneSmallPut(request.batch, &key, &value)) [[unlikely]] {
    return InsertAny(request, first);
  }
  memtable_->Add(first, EntryKind::kPut, key, value);
  return absl::OkStatus();
}

// Returns the next size to report of a memtable that has `bytes`: after an
// eighth more, and at least `least_step`.
inline size_t GrowthAfter(size_t bytes, size_t least_step) {
  return bytes + std::max(bytes / 8, least_step);
}
inline constexpr size_t kLeastStep = size_t{32} << 10;
// There may be many column families, each with a small memtable.
inline constexpr size_t kLeastFamilyStep = size_t{4} << 10;

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_QUEUED_WRITER_H_
