#include "db/write/write_throttle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "util/error.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The delay per KiB at pressure 1/2, which allows 64 MiB per second.
constexpr double kNanosPerKibAtHalf = 1e9 / (64.0 * 1024);
// Min and max pressure. A pressure below the min causes no delay, because
// nobody would notice it. A pressure above the max causes no longer delay,
// because that would be more like a stop.
constexpr double kMinPressure = 0.01;
constexpr double kMaxPressure = 0.99;

// A machine cannot wait precisely for a shorter time.
constexpr absl::Duration kMinWait = absl::Microseconds(50);
// So a huge batch does not delay writes for minutes.
constexpr absl::Duration kMaxWait = absl::Milliseconds(100);

std::string_view Meaning(StallCause cause) {
  switch (cause) {
    case StallCause::kMemtables:
      return "the memtables are full, and their flush has not finished";
    case StallCause::kLevel0Files:
      return "level 0 has too many tables";
    case StallCause::kPendingCompaction:
      return "too much compaction work is pending";
    case StallCause::kSpaceLimit:
      return "max_space_bytes is used up, or the disk is full";
    case StallCause::kManifest:
      return "another thread is using the manifest, or creating the next WAL "
             "file";
    case StallCause::kIngestion:
      return "an ingestion is flushing a memtable that is in its way";
    case StallCause::kResume:
      return "the database is recovering from an error";
  }
  return "";
}

}  // namespace

void WriteThrottle::Set(StallCause cause, double pressure) {
  MutexLock lock(mu_);
  pressure_[static_cast<size_t>(cause)] = pressure;
  const auto strongest = std::max_element(pressure_.begin(), pressure_.end());
  if (!(*strongest >= kMinPressure)) {
    price_.store(0, std::memory_order_relaxed);
    return;
  }
  const double p = std::min(*strongest, kMaxPressure);
  const auto nanos = static_cast<uint64_t>(kNanosPerKibAtHalf * p / (1 - p));
  const auto from = static_cast<uint64_t>(strongest - pressure_.begin());
  price_.store(from << kCauseShift | std::max<uint64_t>(nanos, 1),
               std::memory_order_relaxed);
}

void WriteThrottle::Charge(size_t bytes) {
  const double price =
      static_cast<double>(nanos_per_kib()) * static_cast<double>(bytes) / 1024;
  lead_ = std::min(lead_ + absl::Nanoseconds(price), kMaxWait);
}

void WriteThrottle::AdvanceTo(absl::Duration now) {
  lead_ -= std::clamp(now - now_, absl::ZeroDuration(), lead_);
  now_ = now;
}

absl::Duration WriteThrottle::Due() const {
  return lead_ < kMaxLead + kMinWait ? absl::ZeroDuration() : lead_;
}

absl::Status StalledError(StallCause cause) {
  return WithDetail(
      absl::UnavailableError(absl::StrCat(
          "no_slowdown is set, and writes have to wait (",
          ToAbsl(StallCauseName(cause)), "): ", ToAbsl(Meaning(cause)))),
      {.kind = ErrorKind::kStalled, .stall_cause = cause});
}

absl::Status StallTimeoutError(StallCause cause) {
  return WithDetail(
      absl::DeadlineExceededError(absl::StrCat(
          "the write timed out during a write stall (",
          ToAbsl(StallCauseName(cause)), "): ", ToAbsl(Meaning(cause)))),
      {.kind = ErrorKind::kStalled, .stall_cause = cause});
}

}  // namespace lissom
