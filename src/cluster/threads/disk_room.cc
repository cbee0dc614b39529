#include "src/cluster/threads/disk_room.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "lissom/metrics.h"
#include "src/cluster/threads/vitals.h"
#include "util/strings.h"

namespace lissom::cluster {

namespace {

constexpr char kTrialKey[] = "scheck";

bool LacksSpace(const absl::Status& result) {
  return IsDiskFull(result) ||
         (absl::IsDeadlineExceeded(result) &&
          absl::StrContains(result.message(),
                            ToAbsl(StallCauseName(StallCause::kSpaceLimit))));
}

}  // namespace

absl::Status DiskRoom::Write(const WriteBatch& batch, bool sync) {
  // For compactions to make room. The reads of the worker wait meanwhile.
  constexpr absl::Duration kMaxWait = absl::Seconds(2);
  constexpr uint64_t kSmallBytes = uint64_t{256} << 10;
  const WriteOptions like_delete = {.sync = sync, .frees_space = true};
  while (!is_full()) {
    absl::Status status = db_.Write({.sync = sync, .timeout = kMaxWait}, batch);
    if (!LacksSpace(status)) {
      if (absl::IsDeadlineExceeded(status) &&
          DetailOf(status).value_or(ErrorDetail()).error_number == 0)
        continue;
      return status;
    }
    const bool fits =
        batch.ByteSize() <= std::max(kSmallBytes, Measure().free_bytes / 8);
    if (fits) status = db_.Write(like_delete, batch);
    if (!fits) failed_bytes_.store(batch.ByteSize());
    // Otherwise the database accepts no writes at all.
    if (status.ok() || !fits) NoteFull();
    return status;
  }
  return db_.Write(like_delete, batch);
}

void DiskRoom::NoteFull() {
  if (!is_full_.exchange(true)) on_full_();
}

absl::Status DiskRoom::WriteTrial() {
  WriteBatch batch;
  batch.Put(kTrialKey, "");
  return Write(batch, /*sync=*/true);
}

// A put that waits makes the database flush and compact whatever may free
// space. It is large, so that the next write does not fill the disk again.
bool DiskRoom::Check(absl::Duration now) {
  constexpr absl::Duration kInterval = absl::Seconds(3);
  constexpr uint64_t kMaxTrialBytes = uint64_t{1} << 20;
  if (!is_full() || now < next_check_) return false;
  next_check_ = now + kInterval;
  const uint64_t bytes =
      std::min(kMaxTrialBytes, db_.GetMetrics().table_bytes / 32) +
      failed_bytes_.load();
  // A write that fails restarts its worker. But it may never come again.
  failed_bytes_.store(failed_bytes_.load() / 16 * 15);
  WriteBatch batch;
  batch.Put(kTrialKey, std::string(bytes, '\0'));
  batch.Put(kTrialKey, "");
  if (!db_.Write({.timeout = absl::Milliseconds(250)}, batch).ok())
    return false;
  failed_bytes_.store(0);
  is_full_.store(false);
  return true;
}

bool DiskRoom::SetFullOthers(ServerSet others) {
  MutexLock lock(mu_);
  if (others.all() == others_.all()) return false;
  others_ = std::move(others);
  is_other_full_.store(!others_.empty());
  return true;
}

ServerSet DiskRoom::FullServers(ServerNumber self) const {
  ServerSet full;
  if (is_other_full_.load()) {
    MutexLock lock(mu_);
    full = others_;
  }
  if (is_full()) full.Insert(self);
  return full;
}

}  // namespace lissom::cluster
