// TimedStore is a DbStore that shows on a stopwatch how long its worker waits
// for the disk.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_THREADS_TIMED_STORE_H_
#define LISSOM_SRC_CLUSTER_THREADS_TIMED_STORE_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/cluster/store/db_store.h"
#include "src/cluster/threads/stopwatch.h"

namespace lissom::cluster {

class TimedStore final : public DbStore {
 public:
  // `stopwatch` outlives it.
  TimedStore(DB& db, bool sync, LargeKeys* large_keys, Stopwatch& stopwatch)
      : DbStore(db, sync, large_keys), stopwatch_(stopwatch) {}
  ~TimedStore() override { stopwatch_.Stop(); }
  TimedStore(const TimedStore&) = delete;
  TimedStore& operator=(const TimedStore&) = delete;

  // A read may hang, too. But the work on large values can take long.
  void BeginTurn() { stopwatch_.Start(/*allowance=*/absl::Seconds(2)); }
  void EndTurn() { stopwatch_.Stop(); }

 private:
  absl::Status Write(const Ranges& deleted, const Changes& changes) override {
    constexpr int64_t kSlowBytesPerMillisecond = 16 << 10;
    size_t bytes = 0;
    for (const auto& [key, value] : changes) {
      bytes += key.size() + (value.has_value() ? value->size() : 0);
    }
    stopwatch_.Start(absl::Milliseconds(static_cast<int64_t>(bytes) /
                                        kSlowBytesPerMillisecond));
    return DbStore::Write(deleted, changes);
  }

  Stopwatch& stopwatch_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_THREADS_TIMED_STORE_H_
