#include "db/metrics/metrics_recorder.h"

#include <algorithm>
#include <variant>

#include "db/metrics/metric_fields.h"
#include "util/guarded.h"

namespace lissom {
namespace {

// A gap is a random number from 0 to 127, so about one call in 64 is measured.
constexpr int kGapBits = 7;

void Increase(std::atomic<uint64_t>& value, uint64_t n) {
  value.fetch_add(n, std::memory_order_relaxed);
}
uint64_t Get(const std::atomic<uint64_t>& value) {
  return value.load(std::memory_order_relaxed);
}

// Returns 0 for an infinite or negative time, which occurs if the clock throws
// or is set back.
uint64_t Nanos(absl::Duration time) {
  if (time == absl::InfiniteDuration()) return 0;
  return static_cast<uint64_t>(
      std::max<int64_t>(absl::ToInt64Nanoseconds(time), 0));
}
uint64_t Micros(absl::Duration time) { return Nanos(time) / 1000; }

LatencySummary Summary(const LatencyHistogram& histogram) {
  if (histogram.count() == 0) return {};
  return {.count = histogram.count(),
          .p50 = histogram.Percentile(50),
          .p90 = histogram.Percentile(90),
          .p99 = histogram.Percentile(99),
          .p999 = histogram.Percentile(99.9),
          .max = histogram.max(),
          .min = histogram.min(),
          .p95 = histogram.Percentile(95),
          .sum = histogram.sum(),
          .deviation = histogram.Deviation()};
}

// Operations that many threads call have several stripes each.
std::array<ConcurrentLatencyHistogram, kOperations> NewHistograms() {
  constexpr size_t kMany = 4;
  using Histogram = ConcurrentLatencyHistogram;
  return {Histogram(kMany), Histogram(kMany), Histogram(kMany),
          Histogram(kMany), Histogram(1),     Histogram(1),
          Histogram(1)};
}

}  // namespace

MetricsRecorder::MetricsRecorder(StatisticsLevel level, Clock& clock)
    : level_(level), clock_(clock), latencies_(NewHistograms()) {
  // Each stripe begins with another random number, so that their gaps differ.
  // The seed is fixed, so that a simulated run reads the clock at the same
  // calls each time.
  uint32_t seed = 1;
  stripes_.ForEach([&](Stripe& stripe) {
    stripe.random.store(seed += 0x9e3779b9, std::memory_order_relaxed);
    for (std::atomic<uint32_t>& left : stripe.countdown) {
      left.store(DrawGap(stripe), std::memory_order_relaxed);
    }
  });
}

uint32_t MetricsRecorder::DrawGap(Stripe& stripe) {
  // A linear congruential generator: its high bits are random enough.
  const uint32_t next =
      stripe.random.load(std::memory_order_relaxed) * 1664525 + 1013904223;
  stripe.random.store(next, std::memory_order_relaxed);
  return next >> (32 - kGapBits);
}

absl::Duration MetricsRecorder::Now() const noexcept {
  absl::Duration now = absl::InfiniteDuration();
  Quietly([&] { now = clock_.Monotonic(); });
  return now;
}

void MetricsRecorder::AddLatency(Operation operation, absl::Duration time) {
  // The time is infinite, positive or negative, if the clock threw at the
  // beginning or at the end.
  if (time == absl::InfiniteDuration() || time == -absl::InfiniteDuration()) {
    return;
  }
  latencies_[static_cast<size_t>(operation)].Add(Nanos(time));
}

void MetricsRecorder::AddStall(StallCause cause, absl::Duration time) {
  stalls_[static_cast<size_t>(cause)].Add(Nanos(time));
}

void MetricsRecorder::AddFlush(uint64_t bytes, absl::Duration time,
                               uint64_t blob_bytes) {
  Add(Counter::kBlobBytesWritten, blob_bytes);
  Increase(flushes_, 1);
  Increase(flush_bytes_, bytes);
  LevelFigures& level = levels_[0];
  Increase(level.compactions, 1);
  Increase(level.written_bytes, bytes + blob_bytes);
  Increase(level.micros, Micros(time));
}

void MetricsRecorder::AddCompaction(const Compaction& compaction) {
  LevelFigures& level = levels_[static_cast<size_t>(compaction.output_level)];
  Increase(level.compactions, 1);
  Increase(level.read_bytes,
           compaction.read_bytes + compaction.blob_bytes_read);
  Increase(level.written_bytes,
           compaction.written_bytes + compaction.blob_bytes_written);
  Add(Counter::kBlobBytesRead, compaction.blob_bytes_read);
  Add(Counter::kBlobBytesWritten, compaction.blob_bytes_written);
  Increase(level.micros, Micros(compaction.time));
  Increase(compactions_, 1);
  Increase(read_bytes_, compaction.read_bytes);
  Increase(written_bytes_, compaction.written_bytes);
  Increase(entries_in_, compaction.entries_in);
  Increase(entries_out_, compaction.entries_out);
  Increase(entries_dropped_, compaction.entries_dropped);
}

void MetricsRecorder::AddMove(int level, uint64_t tables) {
  Increase(levels_[static_cast<size_t>(level)].moves, tables);
}

uint64_t MetricsRecorder::Sum(Counter counter) const {
  uint64_t sum = 0;
  stripes_.ForEach([&](const Stripe& stripe) {
    sum += Get(stripe.counters[static_cast<size_t>(counter)]);
  });
  return sum;
}

LatencySummary MetricsRecorder::Latency(Operation operation) const {
  return Summary(latencies_[static_cast<size_t>(operation)].Read());
}

uint64_t MetricsRecorder::StallMicros() const {
  uint64_t micros = 0;
  for (const auto& times : stalls_) micros += times.Sum() / 1000;
  return micros;
}

void MetricsRecorder::ReadInto(Metrics* metrics) const {
  ReadCounters(metrics);
  ReadLevels(metrics);
  for (size_t i = 0; i < stalls_.size(); ++i) {
    const LatencySummary times = Summary(stalls_[i].Read());
    metrics->stalls[i] = {.count = times.count,
                          .micros = times.sum / 1000,
                          .p99_micros = times.p99 / 1000,
                          .max_micros = times.max / 1000};
  }
  for (size_t i = 0; i < kOperations; ++i) {
    metrics->*kTimedOperations[i].member = Summary(latencies_[i].Read());
  }
}

void MetricsRecorder::ReadCounters(Metrics* metrics) const {
  for (const MetricField<Metrics>& field : kMetricFields) {
    if (!field.counter.has_value()) continue;
    metrics->*std::get<uint64_t Metrics::*>(field.member) = Sum(*field.counter);
  }
  metrics->flushes = Get(flushes_);
  metrics->flush_bytes = Get(flush_bytes_);
  metrics->compactions = Get(compactions_);
  metrics->compaction_read_bytes = Get(read_bytes_);
  metrics->compaction_written_bytes = Get(written_bytes_);
  metrics->compaction_entries_in = Get(entries_in_);
  metrics->compaction_entries_out = Get(entries_out_);
  metrics->compaction_entries_dropped = Get(entries_dropped_);
}

void MetricsRecorder::ReadLevels(Metrics* metrics) const {
  for (size_t i = 0; i < levels_.size(); ++i) {
    const LevelFigures& from = levels_[i];
    LevelMetrics& to = metrics->levels[i];
    to.get_hits = Sum(LevelHits(static_cast<int>(i)));
    to.compactions = Get(from.compactions);
    to.moves = Get(from.moves);
    to.read_bytes = Get(from.read_bytes);
    to.written_bytes = Get(from.written_bytes);
    to.micros = Get(from.micros);
  }
}

}  // namespace lissom
