#include "src/distributed/cluster/threads/server_meter.h"

#include <algorithm>
#include <utility>

#include "lissom/status.h"

namespace lissom::cluster {
namespace {

uint8_t PercentOfTime(absl::Duration part, absl::Duration whole) {
  if (whole <= absl::ZeroDuration()) return 0;
  return static_cast<uint8_t>(std::clamp<int64_t>(100 * part / whole, 0, 100));
}

}  // namespace

bool IsDiskFull(const absl::Status& error) {
  return DetailOf(error).value_or(ErrorDetail()).kind == ErrorKind::kNoSpace;
}

void ServerMeter::Gauge::NoteTurn(std::span<const Event> events,
                                  absl::Duration busy,
                                  const WorkerHealth& health,
                                  uint64_t conflicts) {
  MutexLock lock(mu_);
  for (const Event& event : events) Count(event.message.partition);
  busy_ += busy;
  health_ = health;
  conflicts_ += conflicts;
  has_failed_ = false;
}

void ServerMeter::Gauge::NoteCalls(
    std::span<const PartitionNumber> partitions) {
  MutexLock lock(mu_);
  for (const PartitionNumber partition : partitions) Count(partition);
}

void ServerMeter::Gauge::Count(size_t partition) {
  if (partition >= events_.size()) events_.resize(partition + 1);
  ++events_[partition];
}

void ServerMeter::Gauge::NoteFailure(bool is_disk_full) {
  MutexLock lock(mu_);
  has_failed_ = true;
  is_disk_full_ = is_disk_full;
  health_.doubts = 0;
}

ServerMeter::Gauge& ServerMeter::GaugeOf(size_t worker) {
  MutexLock lock(mu_);
  while (gauges_.size() <= worker) gauges_.emplace_back();
  return gauges_[worker];
}

// All events of a worker count as equally expensive.
void ServerMeter::Sample(absl::Duration now, const DiskUse& disk) {
  constexpr size_t kIntervals = 3;
  MutexLock lock(mu_);
  report_.disk_percent = disk.disk_percent;
  report_.data_percent = disk.data_percent;
  Interval last = {.length = (now - sampled_.value_or(now)) * gauges_.size(),
                   .busy = absl::ZeroDuration(),
                   .hottest = absl::ZeroDuration()};
  sampled_ = now;
  for (Gauge& gauge : gauges_) {
    MutexLock gauge_lock(gauge.mu_);
    const absl::Duration busy = std::exchange(gauge.busy_, {});
    last.busy += busy;
    int64_t all = 0;
    int64_t max = 0;
    for (uint32_t& count : gauge.events_) {
      all += count;
      max = std::max<int64_t>(max, std::exchange(count, 0));
    }
    if (all != 0) last.hottest = std::max(last.hottest, busy * max / all);
  }
  intervals_.push_back(last);
  if (intervals_.size() > kIntervals) intervals_.pop_front();
  Interval sum;
  for (const Interval& interval : intervals_) {
    sum.length += interval.length;
    sum.busy += interval.busy;
    sum.hottest += interval.hottest;
  }
  report_.load_percent = PercentOfTime(sum.busy, sum.length);
  report_.hottest_percent = PercentOfTime(sum.hottest, sum.busy);
}

void ServerMeter::NoteWrite(const absl::Status& result) {
  const bool is_disk_full = IsDiskFull(result);
  MutexLock lock(mu_);
  report_.refuses_writes = !result.ok();
  report_.is_disk_full = is_disk_full;
}

ServerReport ServerMeter::Report() const {
  MutexLock lock(mu_);
  ServerReport report = report_;
  const uint64_t doubts = doubts_.load();
  for (const Gauge& gauge : gauges_) {
    MutexLock gauge_lock(gauge.mu_);
    const WorkerHealth& health = gauge.health_;
    size_t open = health.open_partitions;
    if (health.doubts < doubts) open = std::max(open, health.partitions);
    if (health.doubts == 0) open = std::max<size_t>(open, 1);
    report.partitions_to_repair += static_cast<uint32_t>(open);
    report.damaged_records += static_cast<uint32_t>(health.damaged_records);
    report.unreadable_slots += static_cast<uint32_t>(health.unreadable_slots);
    report.silent_servers = std::max(
        report.silent_servers, static_cast<uint32_t>(health.silent_servers));
    report.conflicts += gauge.conflicts_;
    if (!gauge.has_failed_) continue;
    report.refuses_writes = true;
    if (gauge.is_disk_full_) report.is_disk_full = true;
  }
  return report;
}

bool ServerMeter::HasCaughtUp() const {
  MutexLock lock(mu_);
  if (has_caught_up_ || gauges_.empty()) return has_caught_up_;
  for (const Gauge& gauge : gauges_) {
    MutexLock gauge_lock(gauge.mu_);
    if (gauge.health_.is_behind) return false;
  }
  has_caught_up_ = true;
  return true;
}

}  // namespace lissom::cluster
