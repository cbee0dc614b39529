// MetricsRecorder has the counters and latencies of the engine. Counters are
// always on: adding to one takes one or two nanoseconds, and touches no cache
// line that threads share.
//
// To measure a latency, the clock must be read twice, which takes about 50 ns.
// So most calls are not measured. Each thread measures on average one call in
// 64 of each operation. The gaps are random, so that a regular pattern of calls
// hides nothing. A call that is not measured only decrements a counter of its
// thread. Flushes, compactions and syncs of the log take long, so each one is
// measured. Stalls are never sampled: each one is recorded.
//
// Threads: thread-safe. No function here throws, fails or waits, whatever the
//   injected clock does: counting must not make a call fail.
#ifndef LISSOM_DB_METRICS_METRICS_RECORDER_H_
#define LISSOM_DB_METRICS_METRICS_RECORDER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/metrics.h"
#include "lissom/options.h"
#include "util/threads/latency_histogram.h"
#include "util/threads/striped_counter.h"

namespace lissom {

// The members of Metrics with the same names describe these counters.
enum class Counter : uint8_t {
  kKeysWritten,
  kBatchesWritten,
  kBytesWritten,
  kWalWrites,
  kWalBytes,
  kWalSyncs,
  kGets,
  kMultiGets,
  kMultiGetKeys,
  kKeysFound,
  kKeysNotFound,
  kMemtableHits,
  kFilterUseful,
  kFilterFalsePositives,
  kIteratorsCreated,
  kSeeks,
  kNexts,
  kBackgroundErrors,
  kRateLimitedBytes,
  kRateLimitWaitMicros,
  kUnreadIteratorErrors,
  kMergeFailures,
  kHiddenTablesRemoved,
  kEntriesExpired,
  kExpiredTablesRemoved,
  kEntriesFiltered,
  kValuesChangedByFilter,
  kTransactionsCommitted,
  kTransactionConflicts,
  kDeadlocks,
  kLockTimeouts,
  kIngestions,
  kIngestedTables,
  kIngestedBytes,
  kCatchUps,
  kPrefixFilterUseful,
  kBlobBytesWritten,
  kBlobBytesRead,
  kValuesNotFiltered,
  kFrameCheckFailures,
  kLevelHits,  // The first of one for each level: LevelHits(level).
};
inline constexpr size_t kCounters =
    static_cast<size_t>(Counter::kLevelHits) + Metrics::kLevels;

// Requires: 0 <= level < Metrics::kLevels.
constexpr Counter LevelHits(int level) {
  return static_cast<Counter>(static_cast<int>(Counter::kLevelHits) + level);
}

// The operations whose latency is measured.
enum class Operation : uint8_t {
  kGet,
  kMultiGet,
  kWrite,
  kSeek,
  kWalSync,
  kFlush,
  kCompaction,
};
inline constexpr size_t kOperations = 7;

class alignas(64) MetricsRecorder {  // Every call reads its first cache line.
 private:
  struct Stripe {
    std::array<std::atomic<uint64_t>, kCounters> counters{};
    // How many calls of a sampled operation remain before one is measured.
    std::array<std::atomic<uint32_t>, kOperations> countdown{};
    std::atomic<uint32_t> random{0};
  };

 public:
  // `clock` must outlive the recorder.
  MetricsRecorder(StatisticsLevel level, Clock& clock);
  MetricsRecorder(const MetricsRecorder&) = delete;
  MetricsRecorder& operator=(const MetricsRecorder&) = delete;

  // For several additions in a row. Use it only on the stack, within one call.
  class Local {
   public:
    // Returns the new value of this thread's part of the counter.
    [[gnu::always_inline]] uint64_t Add(Counter counter, uint64_t n = 1) {
      return AddTo(mine_.value.counters[static_cast<size_t>(counter)], n,
                   mine_.exclusive);
    }

   private:
    friend class MetricsRecorder;
    explicit Local(Striped<Stripe>::Mine mine) : mine_(mine) {}
    Striped<Stripe>::Mine mine_;
  };
  Local local() { return Local(stripes_.mine()); }
  void Add(Counter counter, uint64_t n = 1) { local().Add(counter, n); }

  // Must this call of `operation` be measured? Ask once for each call, because
  // asking counts the call. `local` saves the search for this thread's stripe.
  bool ShouldTime(Operation operation, const Local* local = nullptr) {
    using enum StatisticsLevel;
    if (level_ != kSampled) return level_ == kAll;
    if (operation >= Operation::kWalSync) return true;
    Stripe& stripe = (local != nullptr ? local->mine_ : stripes_.mine()).value;
    std::atomic<uint32_t>& left =
        stripe.countdown[static_cast<size_t>(operation)];
    // There is no locked instruction, even if threads share the stripe. If two
    // threads change a countdown at once, it is still a valid countdown.
    const uint32_t before = left.load(std::memory_order_relaxed);
    if (before == 0) {
      left.store(DrawGap(stripe), std::memory_order_relaxed);
      return true;
    }
    left.store(before - 1, std::memory_order_relaxed);
    return false;
  }
  void AddLatency(Operation operation, absl::Duration time);
  // The injected clock's time; absl::InfiniteDuration if it throws.
  absl::Duration Now() const noexcept;

  // Records how long a writer has waited.
  void AddStall(StallCause cause, absl::Duration time);

  // Records a flush whose table was installed. `time` is for the metrics of
  // level 0; a LatencyTimer measures the latency, as for all operations.
  void AddFlush(uint64_t bytes, absl::Duration time, uint64_t blob_bytes = 0);
  // A compaction that was installed.
  struct Compaction {
    int output_level = 0;
    uint64_t read_bytes = 0;
    uint64_t written_bytes = 0;
    uint64_t entries_in = 0;
    uint64_t entries_out = 0;
    uint64_t entries_dropped = 0;
    absl::Duration time = absl::ZeroDuration();
    uint64_t blob_bytes_read = 0;  // The other bytes are those of tables.
    uint64_t blob_bytes_written = 0;
  };
  void AddCompaction(const Compaction& compaction);
  // Records that `tables` tables were moved to `level`.
  void AddMove(int level, uint64_t tables);

  // Sets all counters, stalls and latencies, except for the counters of the
  // block cache. Sets no gauges.
  void ReadInto(Metrics* metrics) const;
  // These read single values, at a small part of the cost of ReadInto.
  uint64_t Sum(Counter counter) const;
  LatencySummary Latency(Operation operation) const;
  uint64_t StallMicros() const;  // Of all causes.
  uint64_t flush_bytes() const { return flush_bytes_; }
  uint64_t compaction_read_bytes() const { return read_bytes_; }
  uint64_t compaction_written_bytes() const { return written_bytes_; }

 private:
  // Changed only by jobs. That is rare, so there are no stripes. All are
  // relaxed.
  struct LevelFigures {
    std::atomic<uint64_t> compactions{0};
    std::atomic<uint64_t> moves{0};
    std::atomic<uint64_t> read_bytes{0};
    std::atomic<uint64_t> written_bytes{0};
    std::atomic<uint64_t> micros{0};
  };

  static uint32_t DrawGap(Stripe& stripe);
  void ReadCounters(Metrics* metrics) const;
  void ReadLevels(Metrics* metrics) const;

  const StatisticsLevel level_;
  Clock& clock_;
  Striped<Stripe> stripes_;
  std::array<ConcurrentLatencyHistogram, kOperations> latencies_;
  std::array<ConcurrentLatencyHistogram, kStallCauses> stalls_;
  std::array<LevelFigures, Metrics::kLevels> levels_;
  // Relaxed, as above.
  std::atomic<uint64_t> flushes_{0};
  std::atomic<uint64_t> flush_bytes_{0};
  std::atomic<uint64_t> compactions_{0};
  std::atomic<uint64_t> read_bytes_{0};  // Of all compactions, like the rest.
  std::atomic<uint64_t> written_bytes_{0};
  std::atomic<uint64_t> entries_in_{0};
  std::atomic<uint64_t> entries_out_{0};
  std::atomic<uint64_t> entries_dropped_{0};
};

// Measures the time until the end of its scope, if ShouldTime chooses this
// call.
class LatencyTimer {
 public:
  LatencyTimer(MetricsRecorder& recorder, Operation operation,
               const MetricsRecorder::Local* local = nullptr)
      : recorder_(recorder.ShouldTime(operation, local) ? &recorder : nullptr),
        operation_(operation) {
    if (recorder_ != nullptr) start_ = recorder_->Now();
  }
  ~LatencyTimer() {
    if (recorder_ != nullptr) {
      recorder_->AddLatency(operation_, recorder_->Now() - start_);
    }
  }
  LatencyTimer(const LatencyTimer&) = delete;
  LatencyTimer& operator=(const LatencyTimer&) = delete;

 private:
  MetricsRecorder* const recorder_;  // Null: not measured.
  const Operation operation_;
  absl::Duration start_;
};

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_METRICS_RECORDER_H_
