#include "src/distributed/cluster/rebalance/removal.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {

Removal::Removal(Store& store, HintedHandoff& hinted_handoff, Turn& turn)
    : store_(store), hinted_handoff_(hinted_handoff), turn_(turn) {
  const WorkerOptions& options = turn_.options;
  const Map& map = *turn_.map;
  for (size_t p = options.worker; p < map.partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    if (turn_.partition(partition).IsOwner(options.self)) continue;
    const absl::StatusOr<bool> is_empty =
        store_.IsEmpty({.first = map.FirstSlotOf(partition),
                        .end = map.FirstSlotOf(partition + 1)});
    if (!is_empty.ok() || !*is_empty) Add({.partition = partition});
  }
}

void Removal::Adopt(const Map& before) {
  const WorkerOptions& options = turn_.options;
  std::erase_if(jobs_, [&](const Job& job) {
    return turn_.partition(job.partition).IsOwner(options.self);
  });
  for (size_t p = options.worker; p < before.partitions.size();
       p += options.workers) {
    const auto number = static_cast<PartitionNumber>(p);
    if (!turn_.HasChanged(number, before)) continue;
    const auto given = given_.extract(number);
    if (!before.partitions[p].IsOwner(options.self) ||
        turn_.partition(number).IsOwner(options.self)) {
      continue;
    }
    Job job = {.partition = number};
    // The next owner took over the replica only after it had read everything.
    if (!given.empty() && turn_.partition(number).HasCopy(given.mapped().to)) {
      job.given = std::move(given.mapped());
    }
    Add(std::move(job));
  }
}

void Removal::Give(PartitionNumber partition, ServerNumber to) {
  const std::vector<Replica>& replicas = turn_.partition(partition).replicas();
  const Replica own = {.server = turn_.options.self, .next = to};
  if (std::find(replicas.begin(), replicas.end(), own) == replicas.end())
    return;
  given_.try_emplace(partition, Given{.to = to});
}

void Removal::Given::Add(std::string_view key) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  if (is_full || !changed.emplace(key).second) return;
  bytes += sizeof(std::string) + key.size();
  is_full = bytes > kMaxBytes;
  if (is_full) changed.clear();
}

void Removal::Notice(PartitionNumber partition, std::string_view key) {
  if (turn_.partition(partition).IsOwner(turn_.options.self)) {
    const auto it = given_.find(partition);
    if (it != given_.end()) it->second.Add(key);
    return;
  }
  const auto job = std::find_if(
      jobs_.begin(), jobs_.end(),
      [partition](const Job& each) { return each.partition == partition; });
  if (job == jobs_.end()) return hinted_handoff_.Notice(partition);
  if (job->given.has_value()) job->given->Add(key);  // It is handed off later.
}

void Removal::Add(Job job) {
  job.next = SlotPrefix(turn_.map->FirstSlotOf(job.partition));
  jobs_.push_back(std::move(job));
  RemoveLater(absl::ZeroDuration());
}

void Removal::RemoveLater(absl::Duration wait) {
  if (std::exchange(is_timed_, true)) return;
  turn_.timers.At(turn_.now + wait, [this] {
    is_timed_ = false;
    RemoveMore();
  });
}

void Removal::RemoveMore() {
  constexpr absl::Duration kWaitAfterError = absl::Seconds(1);
  if (jobs_.empty()) return;
  if (turn_.IsPausedForBackup()) return RemoveLater(kWaitAfterError);
  const absl::StatusOr<bool> more = RemovePiece(&jobs_.front());
  if (more.ok() && !*more) {
    hinted_handoff_.Notice(jobs_.front().partition);
    jobs_.pop_front();
  }
  if (jobs_.empty()) return;
  RemoveLater(more.ok() ? WaitAfterPiece(turn_.options) : kWaitAfterError);
}

bool Removal::Job::MayDelete(std::string_view stored_key) const {
  const std::optional<std::string_view> key = KeyOfVersions(stored_key);
  return !key.has_value() || (given.has_value() && !given->is_full &&
                              !given->changed.contains(ToAbsl(*key)));
}

absl::StatusOr<bool> Removal::RemovePiece(Job* job) {
  constexpr size_t kMaxKeys = 1000;
  size_t seen = 0;
  size_t bytes = 0;
  LISSOM_ASSIGN_OR_RETURN(
      std::optional<std::string> next,
      store_.DeleteRecords(
          job->next, SlotPrefix(turn_.map->FirstSlotOf(job->partition + 1)),
          [&](std::string_view stored_key, std::string_view record) {
            if (seen == kMaxKeys || bytes >= kPieceBytes) {
              return Store::Fate::kStop;
            }
            ++seen;
            bytes += stored_key.size() + record.size();
            return job->MayDelete(stored_key) ? Store::Fate::kDelete
                                              : Store::Fate::kKeep;
          }));
  if (!next.has_value()) return false;
  job->next = *std::move(next);
  return true;
}

}  // namespace lissom::cluster
