#include "db/files/log_set.h"

#include <utility>

#include "absl/functional/function_ref.h"
#include "db/filename.h"
#include "db/files/new_log.h"
#include "lissom/status.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

LogSet::LogSet(const LogSetDeps& deps, LogWriter& first) : deps_(deps) {
  LetUseReserve(first);
  MutexLock lock(mu_);
  numbers_.insert(first.header().number);
}

void LogSet::LetUseReserve(LogWriter& log) {
  log.OnFullDisk([&reserve = deps_.reserve](
                     uint64_t bytes, absl::FunctionRef<absl::Status()> take) {
    return reserve.GiveTo(bytes, take);
  });
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogSet::Create(SequenceNumber base) {
  const DiskReserve::Loan loan = deps_.reserve.Lend(0);
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<LogWriter> log,
      CreateLog(deps_.source, deps_.versions, base, deps_.write_buffer_size));
  LetUseReserve(*log);
  MutexLock lock(mu_);
  numbers_.insert(log->header().number);
  return log;
}

absl::Status LogSet::Register(const LogWriter& log,
                              SequenceNumber last_sequence) {
  const DiskReserve::Loan loan = deps_.reserve.Lend(0);
  return RegisterLog(deps_.versions, log, last_sequence);
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogSet::CreateRegistered(
    SequenceNumber base) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<LogWriter> log, Create(base));
  LISSOM_RETURN_IF_ERROR(Register(*log, base));
  return log;
}

void LogSet::Discard(uint64_t number) {
  const absl::Status removed = deps_.source.file_system->RemoveFile(
      WalFileName(deps_.source.directory, number), IoContext{});
  if (!removed.ok()) return;  // TakeBelow will return it.
  MutexLock lock(mu_);
  numbers_.erase(number);
}

void LogSet::WantNext(SequenceNumber base) {
  MutexLock lock(mu_);
  next_base_ = base;
}

void LogSet::CancelNext() {
  MutexLock lock(mu_);
  next_base_.reset();
}

bool LogSet::next_is_wanted() const {
  MutexLock lock(mu_);
  return next_base_.has_value();
}

absl::Status LogSet::CreateNext(const std::atomic<SequenceNumber>& visible) {
  // The log's records will begin after this sequence or a later one. What the
  // current log will contain is not known yet. If that log ends right here,
  // this is the sequence that the next one follows.
  SequenceNumber base;
  {
    MutexLock lock(mu_);
    if (!next_base_.has_value()) return absl::OkStatus();
    base = *std::exchange(next_base_, std::nullopt);
  }
  absl::StatusOr<std::unique_ptr<LogWriter>> log =
      Guarded([&] { return Create(base); });
  // A lack of space, memory or descriptors harms nothing. But if the sync of
  // the directory has found no space, a later sync that succeeds does not
  // repair it.
  const ErrorDetail detail = DetailOf(log.status()).value_or(ErrorDetail{});
  if (absl::IsResourceExhausted(log.status()) &&
      (detail.kind != ErrorKind::kNoSpace ||
       detail.file != deps_.source.directory)) {
    return absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(log.status());
  LISSOM_RETURN_IF_ERROR(Guarded([&] {
    return Register(**log, visible.load(std::memory_order_acquire));
  }));
  MutexLock lock(mu_);
  next_ = *std::move(log);
  return absl::OkStatus();
}

bool LogSet::has_next() const {
  MutexLock lock(mu_);
  return next_ != nullptr;
}

std::unique_ptr<LogWriter> LogSet::TakeNext() {
  MutexLock lock(mu_);
  return std::move(next_);
}

size_t LogSet::count() const {
  MutexLock lock(mu_);
  return numbers_.size();
}

std::vector<uint64_t> LogSet::TakeBelow(uint64_t number) {
  MutexLock lock(mu_);
  const auto end = numbers_.lower_bound(number);
  std::vector<uint64_t> taken(numbers_.begin(), end);
  numbers_.erase(numbers_.begin(), end);
  return taken;
}

}  // namespace lissom
