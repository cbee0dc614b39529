#include "src/distributed/cluster/sweep/sweep_ledger.h"

#include <cstddef>

#include "src/distributed/cluster/map/sweep_step.h"

namespace lissom::cluster {

bool SweepLedger::Entry::IsDue() const {
  constexpr uint64_t kPercent = 5;
  const uint64_t kept = last.records - last.removed;
  return !is_counted || (garbage > 0 && garbage * 100 >= kept * kPercent);
}

SweepLedger::Entry& SweepLedger::EntryOf(PartitionNumber partition) {
  if (partition >= entries_.size()) entries_.resize(size_t{partition} + 1);
  return entries_[partition];
}

SweepLedger::Entry SweepLedger::CopyOfEntry(PartitionNumber partition) const {
  return partition < entries_.size() ? entries_[partition] : Entry();
}

void SweepLedger::NoteGarbage(PartitionNumber partition) {
  MutexLock lock(mu_);
  ++EntryOf(partition).garbage;
}

void SweepLedger::Begin(PartitionNumber partition, Epoch epoch) {
  MutexLock lock(mu_);
  Entry& entry = EntryOf(partition);
  entry.last.epoch = epoch;
  entry.last.removed = 0;
  entry.is_running = true;
  entry.is_counted = false;
  entry.garbage = 0;
}

void SweepLedger::NoteProgress() {
  MutexLock lock(mu_);
  ++progress_;
}

// A compaction rewrites the records that stay. The limit keeps that cost in
// proportion; below it, the database reclaims the space at its own pace.
void SweepLedger::Finish(PartitionNumber partition, const Result& result) {
  constexpr uint64_t kMaxRewrittenPerRemoved = 10;
  MutexLock lock(mu_);
  Entry& entry = EntryOf(partition);
  if (entry.last.epoch == result.epoch && !entry.is_running) return;
  entry.last = result;
  entry.is_running = false;
  entry.is_counted = result.obstacle == SweepObstacle::kNone;
  entry.garbage += result.garbage;
  entry.uncompacted += result.removed;
  removed_ += result.removed;
  if (entry.is_counted && entry.uncompacted > 0 &&
      entry.uncompacted * kMaxRewrittenPerRemoved >= result.records) {
    entry.needs_compaction = true;
    needs_compaction_ = true;
  }
}

SweepReport SweepLedger::Report(const Map& map, ServerNumber self,
                                const SweepPoll& poll) const {
  MutexLock lock(mu_);
  SweepReport report = {.epoch = poll.epoch, .progress = progress_};
  if (poll.epoch == 0) {
    for (PartitionNumber p = 0; p < map.partitions.size(); ++p) {
      if (map.partitions[p].IsOwner(self) && CopyOfEntry(p).IsDue()) {
        report.partitions.push_back(p);
      }
    }
    return report;
  }
  for (const PartitionNumber partition : poll.partitions) {
    if (partition < map.partitions.size()) {
      AddToReport(map, self, partition, &report);
    }
  }
  return report;
}

void SweepLedger::AddToReport(const Map& map, ServerNumber self,
                              PartitionNumber partition,
                              SweepReport* report) const {
  if (LastSweepOf(map, partition) < report->epoch) {
    report->is_busy = true;  // This server does not have the map yet.
    return;
  }
  if (!map.partitions[partition].IsOwner(self)) return;
  const Entry entry = CopyOfEntry(partition);
  Result result = entry.last;
  if (result.epoch >= report->epoch) report->removed += result.removed;
  if (entry.needs_compaction) report->is_busy = true;
  if (result.epoch >= report->epoch && entry.is_counted) return;
  if (!HasSweepEpoch(map, partition)) {
    result = {.obstacle = SweepObstacle::kMapChanged, .server = self};
  } else if (entry.is_running || result.epoch < LastSweepOf(map, partition)) {
    report->is_busy = true;
    return;
  }
  report->partitions.push_back(partition);
  report->obstacle = result.obstacle;
  report->server = result.server;
}

std::vector<PartitionNumber> SweepLedger::TakeToCompact(const Map& map) {
  MutexLock lock(mu_);
  std::vector<PartitionNumber> partitions;
  if (!needs_compaction_) return partitions;
  for (PartitionNumber p = 0; p < entries_.size(); ++p) {
    const Entry& entry = entries_[p];
    if (entry.is_running && entry.last.epoch >= map.partitions[p].epoch()) {
      return {};
    }
    if (entry.needs_compaction) partitions.push_back(p);
  }
  for (const PartitionNumber partition : partitions) {
    entries_[partition].needs_compaction = false;
    entries_[partition].uncompacted = 0;
  }
  needs_compaction_ = false;
  return partitions;
}

ServerSet SweepLedger::Blockers(const Map& map, ServerNumber self) const {
  MutexLock lock(mu_);
  ServerSet blockers;
  for (PartitionNumber p = 0; p < entries_.size(); ++p) {
    const Result& last = entries_[p].last;
    const bool blocks = last.obstacle == SweepObstacle::kSilent ||
                        last.obstacle == SweepObstacle::kForeignRecords ||
                        last.obstacle == SweepObstacle::kUnreadable;
    if (blocks && map.partitions[p].IsOwner(self)) blockers.Insert(last.server);
  }
  return blockers;
}

uint64_t SweepLedger::removed() const {
  MutexLock lock(mu_);
  return removed_;
}

}  // namespace lissom::cluster
