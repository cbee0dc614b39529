// TimedStore is a DbStore that shows on a stopwatch how long its worker waits
// for the disk.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TIMED_STORE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TIMED_STORE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/threads/stopwatch.h"

namespace lissom::cluster {

class TimedStore final : public DbStore {
 public:
  // `stopwatch` outlives it.
  TimedStore(DB& db, bool sync, LargeKeys* large_keys, Stopwatch& stopwatch)
      : DbStore(db, sync, large_keys), stopwatch_(stopwatch) {}
  ~TimedStore() override { stopwatch_.Stop(); }
  TimedStore(const TimedStore&) = delete;
  TimedStore& operator=(const TimedStore&) = delete;

  void BeginTurn() {
    slow_reads_ = absl::ZeroDuration();
    stopwatch_.Start(kTimeForWork);
  }
  void EndTurn() { stopwatch_.Stop(); }

 private:
  // A scan may hang, too. But the work on large values can take long.
  static constexpr absl::Duration kTimeForWork = absl::Seconds(2);
  static constexpr int64_t kSlowBytesPerMillisecond = 16 << 10;

  // All calls of a turn wait for all its reads, so the slow ones add up.
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override {
    constexpr absl::Duration kUsualRead = absl::Milliseconds(15);
    stopwatch_.Start(kUsualRead - slow_reads_);
    absl::StatusOr<std::optional<std::string>> value = DbStore::Read(key);
    const size_t bytes =
        value.ok() && value->has_value() ? (*value)->size() : 0;
    slow_reads_ = std::max(slow_reads_, stopwatch_.Elapsed() - TimeFor(bytes));
    stopwatch_.Start(kTimeForWork);
    return value;
  }

  static absl::Duration TimeFor(size_t bytes) {
    return absl::Milliseconds(static_cast<int64_t>(bytes) /
                              kSlowBytesPerMillisecond);
  }

  absl::Status Write(const Ranges& deleted, const Changes& changes) override {
    size_t bytes = 0;
    for (const auto& [key, value] : changes) {
      bytes += key.size() + (value.has_value() ? value->size() : 0);
    }
    stopwatch_.Start(TimeFor(bytes));
    return DbStore::Write(deleted, changes);
  }

  Stopwatch& stopwatch_;
  absl::Duration slow_reads_;  // Of this turn.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TIMED_STORE_H_
