#include "src/cluster/threads/space_guard.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "lissom/metrics.h"
#include "src/cluster/threads/vitals.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {

namespace {

constexpr char kTrialKey[] = "scheck";
constexpr uint64_t kSmallBatchBytes = uint64_t{256} << 10;

bool IsStallTimeout(const absl::Status& result) {
  return absl::IsDeadlineExceeded(result) &&
         DetailOf(result).value_or(ErrorDetail()).error_number == 0;
}

}  // namespace

absl::Status SpaceGuard::Write(const WriteBatch& batch, bool sync) {
  absl::Status status = Store(batch, sync);
  if (is_full()) has_written_.store(true);
  return status;
}

// Heartbeats, deletes and the reads of their worker must not wait for all
// compactions. So a few small writes pass when they have waited for a while.
absl::Status SpaceGuard::Store(const WriteBatch& batch, bool sync) {
  constexpr absl::Duration kMaxWait = absl::Seconds(2);
  while (!is_full()) {
    absl::Status status = db_.Write({.sync = sync, .timeout = kMaxWait}, batch);
    if (!IsStallTimeout(status)) {
      if (overdue_bytes_.load() != 0) overdue_bytes_.store(0);
      if (!IsDiskFull(status)) return status;
      return StoreRefused(batch, sync, std::move(status));
    }
    if (absl::StrContains(status.message(),
                          ToAbsl(StallCauseName(StallCause::kSpaceLimit))) &&
        overdue_bytes_.load() + batch.ByteSize() <= kSmallBatchBytes) {
      overdue_bytes_.fetch_add(batch.ByteSize());
      break;
    }
  }
  return db_.Write({.sync = sync, .frees_space = true}, batch);
}

absl::Status SpaceGuard::StoreRefused(const WriteBatch& batch, bool sync,
                                    absl::Status refusal) {
  // The reserve of the database has at least twice as much.
  const uint64_t reserved =
      std::min(db_.GetMetrics().table_bytes / 16, uint64_t{16} << 20) / 2;
  if (batch.ByteSize() >
      std::max(kSmallBatchBytes, Measure().free_bytes / 8 + reserved)) {
    failed_bytes_.store(batch.ByteSize());
  } else {
    // After an error the database accepts no writes at all.
    LISSOM_RETURN_IF_ERROR(
        db_.Write({.sync = sync, .frees_space = true}, batch));
    refusal = absl::OkStatus();
  }
  if (!is_full_.exchange(true)) on_full_();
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
  return {.time = time,
          .wait = wait,
          .table_bytes = db_.GetMetrics().table_bytes,
          .free_bytes = Measure().free_bytes,
          .max_space_bytes = options.ok() ? options->max_space_bytes : 0};
}

bool SpaceGuard::MayHaveMoreSpace() {
  const auto exceeds = [](uint64_t a, uint64_t b) {
    return a > b && a - b > kSmallBatchBytes;
  };
  const Trial now = DescribeTrial({}, {});
  return has_written_.exchange(false) || failed_bytes_.load() != 0 ||
         exceeds(last_trial_.table_bytes, now.table_bytes) ||
         exceeds(now.free_bytes, last_trial_.free_bytes) ||
         now.max_space_bytes != last_trial_.max_space_bytes;
}

// A put that waits makes the database flush and compact whatever may free
// space, so trials become rare while nothing changes. The put is large, so that
// the next write does not fill the disk again.
bool SpaceGuard::Check(absl::Duration now) {
  constexpr absl::Duration kMinWait = absl::Seconds(3);
  constexpr absl::Duration kMaxWait = absl::Minutes(10);
  constexpr uint64_t kMaxTrialBytes = uint64_t{1} << 20;
  if (!is_full() || now < last_trial_.time + kMinWait) return false;
  const absl::Duration wait =
      MayHaveMoreSpace() ? absl::ZeroDuration() : last_trial_.wait;
  if (now < last_trial_.time + wait) return false;
  const uint64_t bytes =
      std::min(kMaxTrialBytes, db_.GetMetrics().table_bytes / 32) +
      failed_bytes_.load();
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
    last_trial_ = DescribeTrial(
        now, compacts ? kMinWait : std::clamp(2 * wait, kMinWait, kMaxWait));
    return false;
  }
  last_trial_ = DescribeTrial(now, kMinWait);
  failed_bytes_.store(0);
  is_full_.store(false);
  return true;
}

bool SpaceGuard::SetFullOthers(ServerSet others) {
  MutexLock lock(mu_);
  if (others.all() == others_.all()) return false;
  others_ = std::move(others);
  is_other_full_.store(!others_.empty());
  return true;
}

ServerSet SpaceGuard::FullServers(ServerNumber self) const {
  ServerSet full;
  if (is_other_full_.load()) {
    MutexLock lock(mu_);
    full = others_;
  }
  if (is_full()) full.Insert(self);
  return full;
}

}  // namespace lissom::cluster
