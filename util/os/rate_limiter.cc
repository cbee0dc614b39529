#include "lissom/rate_limiter.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "util/status_macros.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

constexpr uint64_t kMinRate = 1024;
constexpr uint64_t kMaxRate = uint64_t{1} << 50;
constexpr uint64_t kMaxInChild = uint64_t{1} << 20;  // As without a limiter.

absl::Status CheckRate(uint64_t bytes_per_second) {
  if (bytes_per_second >= kMinRate && bytes_per_second <= kMaxRate) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "rate limiter: bytes_per_second must be 1 KiB to 2^50");
}

absl::Status CheckOptions(const TokenBucketOptions& options) {
  if (!(options.refill_period >= absl::Milliseconds(1) &&
        options.refill_period <= absl::Seconds(10))) {
    return absl::InvalidArgumentError(
        "rate limiter: refill_period must be 1 ms to 10 s");
  }
  if (options.fairness < 2 || options.fairness > 1000) {
    return absl::InvalidArgumentError(
        "rate limiter: fairness must be 2 to 1000");
  }
  return absl::OkStatus();
}

// Waiting threads do not wake each other. Each computes when the next grant is
// possible, and looks again at that time. A thread takes its tokens itself,
// right before it writes. If others took them for it earlier, several threads
// with large grants could wake up together, and more than the rate would be
// written.
//
// The thread whose turn it is may be late. It has time until the bucket is
// full: no request should need more than half of it, so the other half can fill
// up meanwhile. Tokens for a full bucket would be lost, so any thread may take
// its tokens then. (This also helps in a simulation, where one thread waits
// inside the wait of another: the outer one cannot take its turn at all.)
class TokenBucket final : public RateLimiter {
 public:
  TokenBucket(uint64_t rate, const TokenBucketOptions& options)
      : period_seconds_(absl::ToDoubleSeconds(options.refill_period)),
        fairness_(static_cast<uint64_t>(options.fairness)),
        clock_(options.clock != nullptr ? options.clock : Clock::System()),
        filled_at_(clock_->Monotonic()) {
    MutexLock lock(mu_);
    SetRate(rate);
    tokens_ = capacity_;
  }

  uint64_t MostBytes() const override {
    if (!mark_.open()) return kMaxInChild;
    MutexLock lock(mu_);
    return static_cast<uint64_t>(std::max(1.0, capacity_ / 2));
  }

  bool Request(uint64_t bytes, IoContext::Priority priority,
               Waiter& waiter) override {
    if (!mark_.open()) return true;
    Ticket ticket(*this, static_cast<double>(bytes),
                  priority == IoContext::Priority::kCompaction ? kLow : kHigh);
    for (bool wanted = true;;) {
      absl::Duration wait;
      {
        const absl::Duration now = clock_->Monotonic();
        MutexLock lock(mu_);
        Fill(now);
        if (Take(ticket)) return true;
        if (!wanted) return false;
        wait = UntilNextGrant();
      }
      wanted = waiter.WaitFor(wait);
    }
  }

  absl::Status SetBytesPerSecond(uint64_t bytes_per_second) override {
    LISSOM_RETURN_IF_ERROR(CheckRate(bytes_per_second));
    if (!mark_.open()) return InheritedError();
    const absl::Duration now = clock_->Monotonic();
    MutexLock lock(mu_);
    Fill(now);  // The time until now counts at the old rate.
    SetRate(bytes_per_second);
    tokens_ = std::min(tokens_, capacity_);
    return absl::OkStatus();
  }

 private:
  enum Class : size_t { kHigh, kLow, kClasses };

  // A waiting request in its queue.
  struct Ticket {
    Ticket(TokenBucket& bucket, double size, Class queue)
        : owner(bucket), bytes(size), kind(queue) {
      MutexLock lock(owner.mu_);
      Ticket** at = &owner.queues_[kind];
      while (*at != nullptr) at = &(*at)->next;
      *at = this;
    }
    ~Ticket() {
      MutexLock lock(owner.mu_);
      owner.Remove(*this);
    }
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    TokenBucket& owner;
    const double bytes;
    const Class kind;
    Ticket* next = nullptr;  // Guarded by owner.mu_.
  };

  void SetRate(uint64_t rate) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    rate_ = static_cast<double>(rate);
    capacity_ = std::max(1.0, rate_ * period_seconds_);
  }

  void Fill(absl::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (now <= filled_at_) return;
    const double seconds = absl::ToDoubleSeconds(now - filled_at_);
    tokens_ = std::min(capacity_, tokens_ + rate_ * seconds);
    filled_at_ = now;
  }

  Ticket* Next() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (queues_[kHigh] == nullptr) return queues_[kLow];
    if (queues_[kLow] == nullptr) return queues_[kHigh];
    return queues_[turn_ % fairness_ == fairness_ - 1 ? kLow : kHigh];
  }

  // A request may be larger than the bucket if the rate was lowered. It is
  // granted when the bucket is full, and leaves a negative number of tokens.
  double Needs(const Ticket& ticket) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return std::min(ticket.bytes, capacity_);
  }

  bool Take(const Ticket& ticket) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const bool in_turn = Next() == &ticket;
    if (tokens_ < (in_turn ? Needs(ticket) : capacity_)) return false;
    tokens_ -= ticket.bytes;
    if (in_turn && queues_[kHigh] != nullptr && queues_[kLow] != nullptr) {
      ++turn_;
    }
    return true;
  }

  // Returns the time until the next grant is possible, rounded up. Requires: a
  // request is waiting.
  absl::Duration UntilNextGrant() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const double needs = Needs(*Next());
    // If there are enough tokens already, the thread whose turn it is should
    // take them soon. If it does not, any thread may when the bucket is full.
    const double awaited = tokens_ < needs ? needs : capacity_;
    return absl::Seconds((awaited - tokens_) / rate_) + absl::Microseconds(1);
  }

  void Remove(Ticket& ticket) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Ticket** at = &queues_[ticket.kind];
    while (*at != &ticket) at = &(*at)->next;
    *at = ticket.next;
  }

  // In a forked child mu_ may be locked forever, and the queues point to stacks
  // of threads that do not exist. So there the limiter limits nothing.
  const OpenMark mark_;
  const double period_seconds_;
  const uint64_t fairness_;
  const std::shared_ptr<Clock> clock_;
  mutable Mutex mu_;  // No other lock is taken while it is held.
  double rate_ ABSL_GUARDED_BY(mu_) = 0;
  double capacity_ ABSL_GUARDED_BY(mu_) = 0;  // Bytes.
  double tokens_ ABSL_GUARDED_BY(mu_) = 0;    // Bytes. May be negative.
  absl::Duration filled_at_ ABSL_GUARDED_BY(mu_);
  // The number of grants in turn while requests of both classes were waiting.
  uint64_t turn_ ABSL_GUARDED_BY(mu_) = 0;
  std::array<Ticket*, kClasses> queues_ ABSL_GUARDED_BY(mu_) = {};
};

}  // namespace

absl::Status RateLimiter::SetBytesPerSecond(uint64_t) {
  return absl::UnimplementedError(
      "this rate limiter does not implement SetBytesPerSecond");
}

absl::StatusOr<std::shared_ptr<RateLimiter>> RateLimiter::NewTokenBucket(
    uint64_t bytes_per_second, const TokenBucketOptions& options) {
  LISSOM_RETURN_IF_ERROR(CheckRate(bytes_per_second));
  LISSOM_RETURN_IF_ERROR(CheckOptions(options));
  return std::make_shared<TokenBucket>(bytes_per_second, options);
}

}  // namespace lissom
