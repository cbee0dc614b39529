#include "src/distributed/cluster/sweep/sweep_watch.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/sweep/remains.h"
#include "util/hash.h"

namespace lissom::cluster {

// Rule T5: a worker that starts during a sweep has no entry for it.
SweepWatch::SweepWatch(Store& store, Turn& turn) : store_(store), turn_(turn) {
  if (turn_.options.left_out != Rule::kT5) return;
  for (PartitionNumber p = 0; p < turn_.map->partitions.size(); ++p) {
    if (HasSweepEpoch(*turn_.map, p)) entries_.try_emplace(p);
  }
}

std::vector<PartitionNumber> SweepWatch::Adopt(const Map& before) {
  std::vector<PartitionNumber> begun;
  if (turn_.map->swept.empty()) return begun;
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < before.partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    if (!turn_.HasChanged(partition, before)) continue;
    if (const auto old = entries_.extract(partition); !old.empty()) {
      changes_ -= old.mapped().changed.size();
    }
    if (!HasSweepEpoch(*turn_.map, partition)) continue;
    entries_[partition].obstacle = FindObstacle(partition, before);
    begun.push_back(partition);
  }
  // Rule T6: answers leave only after the commit.
  if (!begun.empty() && options.left_out != Rule::kT6) store_.SyncAtCommit();
  return begun;
}

// Rule T3. A server that has skipped the map which made it an owner, or ended
// that, may still have requests with its records under way.
SweepObstacle SweepWatch::FindObstacle(PartitionNumber partition,
                                       const Map& before) {
  const ServerNumber self = turn_.options.self;
  const bool owns = turn_.partition(partition).IsOwner(self);
  if (owns != before.partitions[partition].IsOwner(self)) {
    return SweepObstacle::kMapChanged;
  }
  if (owns) return SweepObstacle::kNone;
  const absl::StatusOr<bool> is_empty =
      store_.IsEmpty({.first = turn_.map->FirstSlotOf(partition),
                      .end = turn_.map->FirstSlotOf(partition + 1)});
  if (!is_empty.ok()) return SweepObstacle::kUnreadable;
  return *is_empty ? SweepObstacle::kNone : SweepObstacle::kForeignRecords;
}

// Rule T4.
void SweepWatch::NoteOpenWrite(PartitionNumber partition,
                               std::string_view stored_key) {
  const auto it = entries_.find(partition);
  if (it == entries_.end() || turn_.options.left_out == Rule::kT4) return;
  if (turn_.partition(partition).IsOwner(turn_.options.self)) {
    NoteChange(partition, stored_key);
  } else {
    it->second.obstacle = SweepObstacle::kForeignRecords;
  }
}

void SweepWatch::NoteChange(PartitionNumber partition,
                            std::string_view stored_key) {
  const auto it = entries_.find(partition);
  if (it == entries_.end() || it->second.obstacle != SweepObstacle::kNone ||
      !turn_.partition(partition).IsOwner(turn_.options.self)) {
    return;
  }
  if (it->second.changed.insert(Fingerprint(partition, stored_key)).second &&
      ++changes_ > kMaxChanges) {
    MakeRoom();
  }
}

// Owners sweep their partitions in order, so the last one would wait longest.
void SweepWatch::MakeRoom() {
  Entry* chosen = nullptr;
  for (auto& [partition, entry] : entries_) {
    if (entry.changed.empty()) continue;
    chosen = &entry;
    if (entry.is_finished) break;
  }
  if (chosen != nullptr) GiveUp(chosen);
}

void SweepWatch::GiveUp(Entry* entry) {
  changes_ -= entry->changed.size();
  *entry = {.obstacle = SweepObstacle::kOverloaded};
}

void SweepWatch::NoteFinished(PartitionNumber partition) {
  const auto it = entries_.find(partition);
  if (it == entries_.end()) return;
  it->second.is_finished = true;
  ExpireLater();
}

// No message says that the other owners have finished, too.
void SweepWatch::ExpireLater() {
  constexpr absl::Duration kIdleTime = absl::Minutes(10);
  turn_.timers.Cancel(expiry_);
  expiry_ = turn_.timers.At(turn_.now + kIdleTime, [this] {
    for (auto& [partition, entry] : entries_) {
      if (entry.is_finished) GiveUp(&entry);
    }
  });
}

SweepObstacle SweepWatch::ObstacleOf(PartitionNumber partition) const {
  const auto it = entries_.find(partition);
  return it == entries_.end() ? SweepObstacle::kRestarted : it->second.obstacle;
}

uint32_t SweepWatch::Fingerprint(PartitionNumber partition,
                                 std::string_view stored_key) const {
  return static_cast<uint32_t>(
      Hash64(stored_key,
             turn_.options.hash_seed ^ turn_.partition(partition).epoch()));
}

// Rule T2.
bool SweepWatch::IsUnchanged(PartitionNumber partition,
                             std::string_view stored_key) const {
  return turn_.options.left_out == Rule::kT2 ||
         !entries_.at(partition).changed.contains(
             Fingerprint(partition, stored_key));
}

// Rule T1. The records here may be much larger than those of the sender. What
// is too much for one turn is left to a later sweep.
SweepAnswer SweepWatch::Answer(PartitionNumber partition,
                               const SweepQuestion& question) {
  constexpr size_t kMaxBytes = 128 * kPieceBytes;
  const WorkerOptions& options = turn_.options;
  SweepAnswer answer = {
      .obstacle = ObstacleOf(partition),
      .time_ms = std::max(turn_.wall_ms, store_.SweptBefore(partition))};
  if (answer.obstacle != SweepObstacle::kNone) return answer;
  ExpireLater();
  // Rule T8: as a fallback it may make versions, too.
  if (!turn_.partition(partition).IsOwner(options.self))
    store_.NoteSweptBefore(partition, answer.time_ms);
  size_t bytes = 0;
  for (const SweepQuestion::Record& asked : question.records) {
    answer.agreed.push_back(false);
    if (bytes > kMaxBytes || !IsUnchanged(partition, asked.stored_key))
      continue;
    const absl::StatusOr<std::optional<std::string>> own =
        store_.GetStored(asked.stored_key);
    if (!own.ok()) return {.obstacle = SweepObstacle::kUnreadable};
    uint64_t hash = 0;
    if (const std::optional<std::string>& record = *own; record.has_value()) {
      bytes += record->size();
      hash = HashOfRemains(
          options.hash_seed, asked.stored_key, *record,
          RemainsOf(asked.stored_key, *record, options.self, turn_.wall_ms));
    }
    answer.agreed.back() = hash == asked.hash ||
                           (!own->has_value() && IsHashOfExpired(asked.hash)) ||
                           options.left_out == Rule::kT1;
    // Rule T8: the sender removes only what is older than this answer.
    if (answer.agreed.back() && KeyOfVersions(asked.stored_key).has_value())
      store_.NoteSweptBefore(partition, answer.time_ms);
  }
  return answer;
}

}  // namespace lissom::cluster
