#include "db/write/write_throttle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "util/error.h"
#include "util/strings.h"

namespace lissom {
namespace {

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
  pressure_[static_cast<size_t>(cause)] =
      pressure >= kMinPressure ? pressure : 0;
  active_.store(std::ranges::max(pressure_) > 0, std::memory_order_relaxed);
}

StallCause WriteThrottle::cause() const {
  return static_cast<StallCause>(std::ranges::max_element(pressure_) -
                                 pressure_.begin());
}

void DebtTimer::Note(absl::Duration now, uint64_t debt, bool is_due) {
  if (now == absl::InfiniteDuration()) return;  // The clock has failed.
  const bool was_removed = is_due_ && debt < debt_;
  if (was_removed) {
    time_ = time_ / 2 + (now - since_);
    removed_ = removed_ / 2 + static_cast<double>(debt_ - debt);
  }
  if (was_removed || !is_due_) {
    since_ = now;
    next_removal_ = std::clamp<uint64_t>(debt, 1, max_removal_);
  }
  if (was_removed || !(is_due && is_due_)) foreseen_ = absl::ZeroDuration();
  debt_ = debt;
  is_due_ = is_due;
}

absl::Duration DebtTimer::Horizon(absl::Duration now) const {
  const absl::Duration expected =
      removed_ > 0 ? time_ * (static_cast<double>(next_removal_) / removed_)
                   : absl::ZeroDuration();
  const absl::Duration usual =
      std::max({expected, foreseen_, absl::Milliseconds(30)});
  const absl::Duration spent =
      is_due_ ? std::max(now - since_, absl::ZeroDuration())
              : absl::ZeroDuration();
  return usual / 2 + (spent < usual ? usual - spent : (spent - usual) / 2);
}

absl::Duration Pacer::Admit(absl::Duration now, size_t bytes,
                            double bytes_per_second) {
  // A huge batch must not delay other writes for minutes.
  constexpr absl::Duration kMaxPrice = absl::Milliseconds(100);
  constexpr absl::Duration kMaxWait = absl::Seconds(1);
  const absl::Duration lead =
      std::clamp(paid_at_ - now, absl::ZeroDuration(), kMaxWait);
  const absl::Duration price =
      absl::Seconds(static_cast<double>(bytes) / bytes_per_second);
  paid_at_ = now + lead + std::min(price, kMaxPrice);
  return lead > kMaxLead ? lead : absl::ZeroDuration();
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
