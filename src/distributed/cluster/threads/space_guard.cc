#include "src/distributed/cluster/threads/space_guard.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "lissom/metrics.h"
#include "src/distributed/cluster/threads/server_meter.h"
#include "util/status_macros.h"

namespace lissom::cluster {

namespace {

constexpr char kTrialKey[] = "scheck";
constexpr uint64_t kSmallBatchBytes = uint64_t{256} << 10;
// Each turn of a worker may wait so long, and a read needs several turns.
constexpr absl::Duration kFirstWait = absl::Milliseconds(100);
constexpr absl::Duration kLaterWait = absl::Milliseconds(10);
constexpr absl::Duration kMinTrialWait = absl::Seconds(3);

bool IsStallTimeout(const absl::Status& result) {
  return absl::IsDeadlineExceeded(result) &&
         DetailOf(result).value_or(ErrorDetail()).error_number == 0;
}

bool IsWaitForSpace(const absl::Status& timeout) {
  return DetailOf(timeout).value_or(ErrorDetail()).stall_cause ==
         StallCause::kSpaceLimit;
}

}  // namespace

absl::Status SpaceGuard::Write(const WriteBatch& batch, bool sync,
                               absl::Duration put_timeout) {
  absl::Status status = Store(batch, sync, put_timeout);
  if (is_full()) has_written_.store(true);
  return status;
}

absl::Status SpaceGuard::Store(const WriteBatch& batch, bool sync,
                               absl::Duration put_timeout) {
  // The database needs time to find out that it can free nothing.
  constexpr absl::Duration kLongWait = absl::Seconds(2);
  // The database slows these writes down before they take the space that
  // compactions need.
  if (is_full()) return db_.Write({.sync = sync, .frees_space = true}, batch);
  absl::Duration waited;
  for (absl::Duration wait = is_short() ? kLaterWait : kFirstWait;;
       wait = waited < kLongWait ? kFirstWait : kLongWait) {
    absl::Status status = db_.Write({.sync = sync, .timeout = wait}, batch);
    if (IsDiskFull(status)) return StoreRefused(batch, sync, std::move(status));
    if (!IsStallTimeout(status)) {
      AwaitSpace();  // A batch of deletes says nothing about the space.
      return status;
    }
    if (IsWaitForSpace(status)) {
      if (MayPassWithoutSpace(batch)) break;
      waited += wait;
      if (waited >= put_timeout) SetOverdue();
    }
    if (is_full() && FitsBesideDeletes(batch)) break;
  }
  return StoreAsDelete(batch, sync);
}

// Only few bytes pass this way, so they need not wait as long as a delete may.
absl::Status SpaceGuard::StoreAsDelete(const WriteBatch& batch, bool sync) {
  while (true) {
    absl::Status status = db_.Write(
        {.sync = sync, .timeout = kFirstWait, .frees_space = true}, batch);
    if (!IsStallTimeout(status)) return status;
  }
}

// Puts leave twice the limit for deletes. Most of it is for the writes that are
// under way when the workers begin to hold puts back.
bool SpaceGuard::MayPassWithoutSpace(const WriteBatch& batch) {
  const uint64_t limit = std::clamp(db_.GetMetrics().table_bytes / 64,
                                    kSmallBatchBytes, uint64_t{8} << 20);
  const uint64_t bytes = overdue_bytes_.load() + batch.ByteSize();
  if (int64_t never = kNever; bytes > std::min(kSmallBatchBytes, limit / 2)) {
    waits_since_ms_.compare_exchange_strong(
        never, absl::ToInt64Milliseconds(clock_.Monotonic()));
  }
  if (bytes <= limit) overdue_bytes_.fetch_add(batch.ByteSize());
  return bytes <= limit;
}

// Another error ends the wait, and the puts then meet it themselves.
void SpaceGuard::AwaitSpace(absl::Duration put_timeout) {
  constexpr absl::Duration kMinWait = absl::Seconds(5);
  if (!is_short() || is_full()) return;
  WriteBatch batch;
  batch.Put(kTrialKey, "");
  const absl::Status status = db_.Write({.timeout = kLaterWait}, batch);
  if (IsDiskFull(status)) return SetRefused();
  if (!IsStallTimeout(status)) return EndWait();
  const absl::Duration waited =
      clock_.Monotonic() - absl::Milliseconds(waits_since_ms_.load());
  if (IsWaitForSpace(status) && waited >= std::max(put_timeout, kMinWait))
    SetOverdue();
}

void SpaceGuard::EndWait() {
  waits_since_ms_.store(kNever);
  overdue_bytes_.store(0);
}

void SpaceGuard::SetOverdue() {
  State before = State::kNotFull;
  if (state_.compare_exchange_strong(before, State::kOverdue)) on_full_();
}

void SpaceGuard::SetRefused() {
  if (state_.exchange(State::kRefused) == State::kNotFull) on_full_();
}

bool SpaceGuard::FitsBesideDeletes(const WriteBatch& batch) const {
  // The reserve of the database has at least twice as much.
  const uint64_t reserved =
      std::min(db_.GetMetrics().table_bytes / 16, uint64_t{16} << 20) / 2;
  return batch.ByteSize() <=
         std::max(kSmallBatchBytes, Measure().free_bytes / 8 + reserved);
}

absl::Status SpaceGuard::StoreRefused(const WriteBatch& batch, bool sync,
                                      absl::Status refusal) {
  if (FitsBesideDeletes(batch)) refusal = StoreAsDelete(batch, sync);
  // After another error the database accepts no writes at all.
  if (!refusal.ok() && !absl::IsResourceExhausted(refusal)) return refusal;
  if (!refusal.ok()) failed_bytes_.store(batch.ByteSize());
  SetRefused();
  return refusal;
}

absl::Status SpaceGuard::WriteTrial() {
  WriteBatch batch;
  batch.Put(kTrialKey, "");
  return Write(batch, /*sync=*/true);
}

SpaceGuard::Trial SpaceGuard::DescribeTrial(absl::Duration time,
                                            absl::Duration wait) const {
  const absl::StatusOr<Options> options = db_.GetOptions();
  const Metrics metrics = db_.GetMetrics();
  return {.time = time,
          .wait = wait,
          .used_bytes = metrics.table_bytes + metrics.blob_file_bytes +
                        metrics.wal_file_bytes,
          .free_bytes = Measure().free_bytes,
          .max_space_bytes = options.ok() ? options->max_space_bytes : 0};
}

bool SpaceGuard::HasGainedSpace() const {
  const auto exceeds = [](uint64_t a, uint64_t b) {
    return a > b && a - b > kSmallBatchBytes;
  };
  const Trial now = DescribeTrial({}, {});
  return exceeds(last_trial_.used_bytes, now.used_bytes) ||
         exceeds(now.free_bytes, last_trial_.free_bytes) ||
         now.max_space_bytes != last_trial_.max_space_bytes;
}

// A put that waits makes the database flush and compact whatever may free
// space, so trials become rare while nothing changes.
bool SpaceGuard::Check(absl::Duration now) {
  AwaitSpace();
  if (!is_full() || now < last_trial_.time + kMinTrialWait) return false;
  const bool may_have_space = has_written_.exchange(false) || is_overdue() ||
                              failed_bytes_.load() != 0 || HasGainedSpace();
  const absl::Duration wait =
      may_have_space ? absl::ZeroDuration() : last_trial_.wait;
  return now >= last_trial_.time + wait && TryLargePut(now, wait);
}

bool SpaceGuard::CheckOverdue(absl::Duration now) {
  return is_overdue() && HasGainedSpace() &&
         TryLargePut(now, absl::ZeroDuration());
}

// It is large, so that the next write does not fill the disk again.
bool SpaceGuard::TryLargePut(absl::Duration now, absl::Duration waited) {
  constexpr absl::Duration kMaxWait = absl::Minutes(10);
  constexpr uint64_t kMaxTrialBytes = uint64_t{1} << 20;
  const Metrics before = db_.GetMetrics();
  const uint64_t bytes =
      std::min(kMaxTrialBytes, before.table_bytes / 32) + failed_bytes_.load();
  // A write that fails restarts its worker. But it may never come again.
  failed_bytes_.store(failed_bytes_.load() / 16 * 15);
  WriteBatch batch;
  batch.Put(kTrialKey, std::string(bytes, '\0'));
  batch.Put(kTrialKey, "");
  const absl::Status status =
      db_.Write({.timeout = absl::Milliseconds(250)}, batch);
  if (!status.ok()) {
    // Compactions that free little go on only while puts ask for space.
    const bool compacts = db_.GetMetrics().running_compactions != 0;
    // On a slow disk, each trial times out in the flush that it has begun.
    const bool works =
        compacts || before.running_compactions != 0 || before.flush_pending;
    if (!IsStallTimeout(status) || !works) SetRefused();
    last_trial_ = DescribeTrial(
        now, compacts ? kMinTrialWait
                      : std::clamp(2 * waited, kMinTrialWait, kMaxWait));
    return false;
  }
  last_trial_ = DescribeTrial(now, kMinTrialWait);
  failed_bytes_.store(0);
  EndWait();
  state_.store(State::kNotFull);
  return true;
}

bool SpaceGuard::SetFullOthers(FullDisks others) {
  MutexLock lock(mu_);
  const bool is_news = others.servers.all() != others_.servers.all();
  others_ = std::move(others);
  is_other_full_.store(!others_.servers.empty());
  return is_news;
}

SpaceGuard::FullDisks SpaceGuard::FindFullDisks(ServerNumber self) const {
  FullDisks full;
  if (is_other_full_.load()) {
    MutexLock lock(mu_);
    full = others_;
  }
  const State state = state_.load();
  if (state != State::kNotFull) full.servers.Insert(self);
  if (state == State::kOverdue) full.overdue.Insert(self);
  return full;
}

}  // namespace lissom::cluster
