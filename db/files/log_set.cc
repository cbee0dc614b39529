#include "db/files/log_set.h"

#include <utility>

#include "db/filename.h"
#include "db/files/new_log.h"
#include "lissom/status.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

LogSet::LogSet(const LogSetDeps& deps, LogWriter& first)
    : deps_(deps), kept_(deps.keep_bytes) {
  if (deps_.map) first.AllowMapping();
  first.KeepExactWhile(deps_.is_exact);
  first.WriteBackEvery(deps_.write_back_bytes);
  MutexLock lock(mu_);
  files_[first.header().number] = LogFile::Of(first.header());
  restarts_.push_back(LogFile::Of(first.header()));
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogSet::CreateAfterFailure(
    SequenceNumber base, SequenceNumber acknowledged) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<LogWriter> log,
                          Create(base, base - acknowledged));
  MutexLock lock(mu_);
  // An earlier attempt to resume may have said the same.
  const LogFile file = LogFile::Of(log->header());
  if (restarts_.size() > 1 && restarts_.back().base == base &&
      restarts_.back().abandoned == file.abandoned) {
    restarts_.pop_back();
  }
  restarts_.push_back(file);
  return log;
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogSet::Create(SequenceNumber base,
                                                          uint64_t abandoned) {
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<LogWriter> log,
      CreateLog(deps_.source, deps_.versions, base, deps_.write_buffer_size,
                abandoned, deps_.is_exact));
  if (deps_.map) log->AllowMapping();
  log->WriteBackEvery(deps_.write_back_bytes);
  MutexLock lock(mu_);
  files_[log->header().number] = LogFile::Of(log->header());
  return log;
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogSet::CreateRegistered(
    SequenceNumber base) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<LogWriter> log, Create(base));
  LISSOM_RETURN_IF_ERROR(RegisterLog(deps_.versions, *log, base));
  return log;
}

void LogSet::Discard(uint64_t number) {
  const absl::Status removed = deps_.source.file_system->RemoveFile(
      WalFileName(deps_.source.directory, number), IoContext{});
  if (!removed.ok()) return;  // TakeBelow will return it.
  MutexLock lock(mu_);
  files_.erase(number);
}

void LogSet::WantNext(SequenceNumber base, bool is_needed) {
  MutexLock lock(mu_);
  next_base_ = base;
  next_is_needed_ = is_needed;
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
  bool is_needed;
  {
    MutexLock lock(mu_);
    if (!next_base_.has_value()) return absl::OkStatus();
    base = *std::exchange(next_base_, std::nullopt);
    is_needed = next_is_needed_;
  }
  absl::StatusOr<std::unique_ptr<LogWriter>> log =
      Guarded([&] { return Create(base); });
  // A lack of space, memory or descriptors harms nothing. But if the sync of
  // the directory has found no space, a later sync that succeeds does not
  // repair it.
  const ErrorDetail detail = DetailOf(log.status()).value_or(ErrorDetail{});
  if (!is_needed && absl::IsResourceExhausted(log.status()) &&
      (detail.kind != ErrorKind::kNoSpace ||
       detail.file != deps_.source.directory)) {
    return absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(log.status());
  LISSOM_RETURN_IF_ERROR(Guarded([&] {
    return RegisterLog(deps_.versions, **log,
                       visible.load(std::memory_order_acquire));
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

absl::Status LogSet::TrimNext() {
  LogWriter* next = nullptr;
  {
    MutexLock lock(mu_);
    next = next_.get();
  }
  return next == nullptr ? absl::OkStatus() : next->Trim();
}

absl::Status LogSet::Reserve(SequenceNumber sequence) {
  if (sequence > reserved_.load(std::memory_order_relaxed)) {
    deps_.versions.RaiseLastSequence(sequence);
    LISSOM_RETURN_IF_ERROR(deps_.versions.Apply({}));
    reserved_.store(sequence, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

size_t LogSet::count() const {
  MutexLock lock(mu_);
  return files_.size();
}

std::vector<uint64_t> LogSet::TakeBelow(uint64_t number) {
  MutexLock lock(mu_);
  const auto end = files_.lower_bound(number);
  std::vector<uint64_t> taken;
  for (auto it = files_.begin(); it != end; ++it) taken.push_back(it->first);
  files_.erase(files_.begin(), end);
  return taken;
}

void LogSet::KeepBelow(uint64_t number) {
  while (true) {
    LogFile log;
    {
      MutexLock lock(mu_);
      if (files_.empty() || files_.begin()->first >= number) return;
      log = files_.begin()->second;
    }
    const absl::StatusOr<FileInfo> info = Guarded([&] {
      return deps_.source.file_system->GetFileInfo(
          WalFileName(deps_.source.directory, log.number));
    });
    log.bytes = info.ok() ? info->size : deps_.write_buffer_size;
    MutexLock lock(mu_);
    // Another thread may have been faster.
    if (!files_.contains(log.number)) continue;
    kept_.Adopt({log});
    files_.erase(log.number);
  }
}

LogSet::Listing LogSet::ListFrom(uint64_t number) const {
  Listing listing;
  MutexLock lock(mu_);
  kept_.AppendFrom(number, &listing.logs);
  for (const LogFile& log : listing.logs) {
    if (log.abandoned != 0 && log.number < restarts_.front().number) {
      listing.restarts.push_back(log);
    }
  }
  for (auto it = files_.lower_bound(number); it != files_.end(); ++it) {
    listing.logs.push_back(it->second);
  }
  for (const LogFile& log : restarts_) {
    if (log.number >= number) listing.restarts.push_back(log);
  }
  return listing;
}

}  // namespace lissom
