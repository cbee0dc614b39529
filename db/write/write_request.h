// What a writer asks of the write path, and what it gets back.
#ifndef LISSOM_DB_WRITE_WRITE_REQUEST_H_
#define LISSOM_DB_WRITE_WRITE_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "db/version/feature.h"

namespace lissom {

// What a writer may wait for, and how long.
struct WaitLimit {
  bool no_slowdown = false;
  absl::Duration deadline = absl::InfiniteDuration();  // Clock::Monotonic().
  // The size of a batch that is larger than a memtable should be; otherwise 0.
  // Such a batch waits until the memtables that are being flushed leave room
  // for it.
  size_t large_bytes = 0;
};

struct QueuedWriter;

// The condition of a write: the conflict check of a transaction. The leader
// runs it, so all earlier groups are visible.
class WriteCheck {
 public:
  virtual ~WriteCheck() = default;
  // Checks the leader's own write. An error fails only this write.
  virtual absl::Status Run() const = 0;
  // Runs the checks of all writers behind `leader` up to `last`, each of which
  // also sees the batches before it, and sets their `failed_check`. Must not
  // throw.
  virtual void RunForGroup(QueuedWriter& leader, QueuedWriter& last) const = 0;
};

// A request to write a batch. The batch must be valid and must outlive the
// call.
struct WriteRequest {
  std::string_view batch;
  // The value of a large put, in the memory of the caller. `batch` then has
  // only what comes before the value (BatchBeforeValue).
  std::string_view large_value = {};
  uint32_t count = 0;     // Changes in the batch.
  Features features = 0;  // That these changes need.
  bool sync = false;
  bool disable_wal = false;
  // The writer holds the locks of its keys, or has waited for them.
  bool honours_locks = false;
  // Nothing reads the batch after its insert, which may free its pages.
  bool releases_batch = false;
  mutable bool has_released_batch = false;  // Such an insert has begun.
  mutable bool is_sent_back = false;
  mutable uint64_t first_sequence = 0;  // Set when it is logged.
  WaitLimit wait_limit = {};
  // If the batch changes other column families than the default one: what
  // WriteQueue::drops returned before it was checked that these families exist.
  // That is never 0.
  uint64_t drops = 0;
  // With kNewMergeOperator: the column families into which the batch merges,
  // and whose merge operators the manifest does not name yet.
  std::span<const uint32_t> merged = {};
  // What a memtable needs for the range deletes, besides their keys.
  size_t range_tree_bytes = 0;
  const WriteCheck* check = nullptr;  // Null: there is none.

  // Returns the error for a write that must be admitted again. Nothing was
  // written, because a column family was dropped since `drops` was read, the
  // request must honour locks, or one of its column families has no room.
  absl::Status SendBack() const {
    is_sent_back = true;
    return absl::AbortedError("the write must be admitted again");
  }
  // Says whether the last error came from SendBack, and forgets that.
  bool TakeSentBack() const { return std::exchange(is_sent_back, false); }

  bool changes_only_default_family() const { return drops == 0; }
  size_t bytes() const { return batch.size() + large_value.size(); }
  // An estimate of what the batch adds to the memtables.
  size_t memtable_bytes() const { return bytes() + range_tree_bytes; }
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_REQUEST_H_
