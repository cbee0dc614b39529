#include "src/distributed/cluster/controller/range_compactor.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/metrics.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/background_thread.h"
#include "util/threads/on_stop.h"

namespace lissom::cluster {

// The thread cannot clear busy_ before it is set, because that needs the lock.
void RangeCompactor::Start(std::vector<Range> ranges) {
  if (thread_.joinable()) thread_.join();
  MutexLock lock(mu_);
  thread_ = StartBackgroundThread(
      "lissom-compact", [this, ranges = std::move(ranges)] {
        const absl::Status status = Guarded([&] { return Compact(ranges); });
        if (!status.ok() && !absl::IsCancelled(status)) {
          Quietly([&] {
            log_.Log(LogLevel::kError,
                     absl::StrCat("the compaction of removed records failed: ",
                                  status.ToString()));
          });
        }
        MutexLock ended(mu_);
        busy_ = false;
        if (!status.ok()) has_failed_ = true;
      });
  busy_ = true;
}

bool RangeCompactor::busy() const {
  MutexLock lock(mu_);
  return busy_;
}

bool RangeCompactor::TakeFailure() {
  MutexLock lock(mu_);
  return std::exchange(has_failed_, false);
}

uint64_t RangeCompactor::DatabaseBytes() const {
  const Metrics metrics = db_.GetMetrics();
  return metrics.table_bytes + metrics.blob_file_bytes + metrics.wal_file_bytes;
}

void RangeCompactor::Stop() {
  RequestStop(stop_);
  if (thread_.joinable()) thread_.join();
}

// Ranges with less than a table between them are compacted together. Otherwise
// that table would be rewritten for each of them.
absl::Status RangeCompactor::Compact(const std::vector<Range>& ranges) {
  constexpr uint64_t kMaxGapBytes = uint64_t{64} << 20;
  std::vector<KeyRange> gaps;
  for (size_t i = 1; i < ranges.size(); ++i) {
    gaps.push_back({.begin = ranges[i - 1].end, .end = ranges[i].begin});
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<uint64_t> sizes,
                          db_.ApproximateSizes(gaps));
  size_t first = 0;
  for (size_t last = 0; last < ranges.size(); ++last) {
    if (last < sizes.size() && sizes[last] <= kMaxGapBytes) continue;
    LISSOM_RETURN_IF_ERROR(db_.CompactRange(
        {.stop = stop_.get_token()}, ranges[first].begin, ranges[last].end));
    first = last + 1;
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
