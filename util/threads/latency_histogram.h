// LatencyHistogram counts latencies in buckets, eight for each power of two, so
// percentiles are accurate within 13 percent. Several threads can add to one
// ConcurrentLatencyHistogram, which returns its content as a LatencyHistogram.
#ifndef LISSOM_UTIL_THREADS_LATENCY_HISTOGRAM_H_
#define LISSOM_UTIL_THREADS_LATENCY_HISTOGRAM_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "util/threads/thread_slot.h"

namespace lissom {

namespace internal {
inline constexpr size_t kLatencyBuckets = size_t{64} * 8;

// Below 8 each value has a bucket; above, each power of two has eight.
inline size_t LatencyBucketOf(uint64_t nanos) {
  if (nanos < 8) return nanos;
  const auto shift = static_cast<size_t>(std::bit_width(nanos)) - 4;
  return shift * 8 + (nanos >> shift);
}
// The largest value in a bucket.
inline uint64_t EndOfLatencyBucket(size_t bucket) {
  if (bucket < 16) return bucket;
  const size_t shift = bucket / 8 - 1;
  return ((bucket % 8 + 9) << shift) - 1;
}
}  // namespace internal

// Thread-compatible: each thread has its own, and they are merged at the end.
class LatencyHistogram {
 public:
  void Add(uint64_t nanos) {
    ++buckets_[internal::LatencyBucketOf(nanos)];
    ++count_;
    sum_ += nanos;
    min_ = std::min(min_, nanos);
    max_ = std::max(max_, nanos);
  }

  void Merge(const LatencyHistogram& other) {
    for (size_t i = 0; i < buckets_.size(); ++i) {
      buckets_[i] += other.buckets_[i];
    }
    count_ += other.count_;
    sum_ += other.sum_;
    min_ = std::min(min_, other.min_);
    max_ = std::max(max_, other.max_);
  }

  uint64_t count() const { return count_; }
  uint64_t sum() const { return sum_; }
  uint64_t min() const { return std::min(min_, max_); }
  uint64_t max() const { return max_; }

  // Returns the latency in nanoseconds that `percent` percent of all latencies
  // do not exceed.
  uint64_t Percentile(double percent) const {
    const double wanted = static_cast<double>(count_) * percent / 100;
    uint64_t seen = 0;
    for (size_t i = 0; i < buckets_.size(); ++i) {
      seen += buckets_[i];
      if (static_cast<double>(seen) >= wanted && seen > 0) {
        return std::min(internal::EndOfLatencyBucket(i), max_);
      }
    }
    return max_;
  }

  // Estimates the standard deviation from the ends of the buckets.
  uint64_t Deviation() const {
    double mean = 0;
    double mean_square = 0;
    for (size_t i = 0; i <= internal::LatencyBucketOf(max_); ++i) {
      if (buckets_[i] == 0) continue;
      const double share =
          static_cast<double>(buckets_[i]) / static_cast<double>(count_);
      const auto nanos =
          static_cast<double>(std::min(internal::EndOfLatencyBucket(i), max_));
      mean += share * nanos;
      mean_square += share * nanos * nanos;
    }
    return static_cast<uint64_t>(
        std::sqrt(std::max(mean_square - mean * mean, 0.0)));
  }

 private:
  friend class ConcurrentLatencyHistogram;

  std::array<uint64_t, internal::kLatencyBuckets> buckets_{};
  uint64_t count_ = 0;
  uint64_t sum_ = 0;
  uint64_t min_ = UINT64_MAX;
  uint64_t max_ = 0;
};

// Thread-safe. Meant for samples, not for every call: an Add has two or more
// atomic read-modify-writes, and sometimes several threads use one stripe. A
// stripe takes 4 KiB.
class ConcurrentLatencyHistogram {
 public:
  // Requires: stripes > 0.
  explicit ConcurrentLatencyHistogram(size_t stripes = 1) : stripes_(stripes) {}

  void Add(uint64_t nanos) {
    Stripe& stripe = stripes_[ThreadSlot() % stripes_.size()];
    stripe.buckets[internal::LatencyBucketOf(nanos)].fetch_add(
        1, std::memory_order_relaxed);
    stripe.sum.fetch_add(nanos, std::memory_order_relaxed);
    uint64_t min = stripe.min.load(std::memory_order_relaxed);
    while (min > nanos && !stripe.min.compare_exchange_weak(
                              min, nanos, std::memory_order_relaxed)) {
    }
    uint64_t max = stripe.max.load(std::memory_order_relaxed);
    while (max < nanos && !stripe.max.compare_exchange_weak(
                              max, nanos, std::memory_order_relaxed)) {
    }
  }

  // Returns what was added before the call, and perhaps some of what other
  // threads add during the call.
  LatencyHistogram Read() const {
    LatencyHistogram sum;
    for (const Stripe& stripe : stripes_) {
      for (size_t i = 0; i < stripe.buckets.size(); ++i) {
        const uint64_t n = stripe.buckets[i].load(std::memory_order_relaxed);
        sum.buckets_[i] += n;
        sum.count_ += n;
      }
      sum.sum_ += stripe.sum.load(std::memory_order_relaxed);
      sum.min_ = std::min(sum.min_, stripe.min.load(std::memory_order_relaxed));
      sum.max_ = std::max(sum.max_, stripe.max.load(std::memory_order_relaxed));
    }
    return sum;
  }
  // Returns Read().sum(), without reading the buckets.
  uint64_t Sum() const {
    uint64_t sum = 0;
    for (const Stripe& stripe : stripes_) {
      sum += stripe.sum.load(std::memory_order_relaxed);
    }
    return sum;
  }

 private:
  struct alignas(64) Stripe {
    std::array<std::atomic<uint64_t>, internal::kLatencyBuckets> buckets{};
    std::atomic<uint64_t> sum{0};
    std::atomic<uint64_t> min{UINT64_MAX};
    std::atomic<uint64_t> max{0};
  };
  std::vector<Stripe> stripes_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_LATENCY_HISTOGRAM_H_
