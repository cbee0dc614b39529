#include "src/distributed/cluster/repair/anti_entropy.h"

#include <algorithm>
#include <utility>

#include "src/distributed/cluster/calls/listing.h"

namespace lissom::cluster {

AntiEntropy::AntiEntropy(Store& store, Turn& turn,
                         ClientCalls::FindLeader find_leader,
                         ReadRepair read_repair)
    : store_(store),
      turn_(turn),
      find_leader_(std::move(find_leader)),
      read_repair_(std::move(read_repair)) {
  FindPartitions();
}

// The store hashes all records of the worker, whether this server owns them or
// not. So the hashes are already known when it gets another partition.
void AntiEntropy::FindPartitions() {
  const WorkerOptions& options = turn_.options;
  partitions_.clear();
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    if (IsMine(partition)) partitions_.push_back(partition);
  }
  if (keeps_hashes_ || turn_.map->servers.size() == 1) return;
  keeps_hashes_ = true;
  store_.KeepHashes(options.hash_seed, [this](HashSlot slot) {
    const WorkerOptions& worker = turn_.options;
    return turn_.map->PartitionOf(slot) % worker.workers == worker.worker;
  });
  turn_.timers.At(absl::ZeroDuration(), [this] { HashMore(); });
}

// Just after a partition has changed, messages about it are lost.
void AntiEntropy::Adopt(const Map& before) {
  FindPartitions();
  for (auto& [partition, round] : rounds_) {
    if (turn_.HasChanged(partition, before)) round.exchange->Stop();
  }
  for (const PartitionNumber partition : partitions_) {
    if (turn_.HasChanged(partition, before)) WantLater(partition, kFirstWait);
  }
}

bool AntiEntropy::IsMine(PartitionNumber partition) const {
  const WorkerOptions& options = turn_.options;
  return partition % options.workers == options.worker &&
         turn_.partition(partition).owners().size() > 1 &&
         turn_.partition(partition).IsOwner(options.self);
}

void AntiEntropy::HashMore() {
  constexpr absl::Duration kWaitAfterError = absl::Seconds(1);
  const absl::Status status = store_.HashMore(kPieceBytes);
  const bool ok = status.ok() || IsUnreadable(status);  // That part is skipped.
  if (!store_.hashes().complete()) {
    turn_.timers.At(
        turn_.now + (ok ? WaitAfterPiece(turn_.options) : kWaitAfterError),
        [this] { HashMore(); });
    return;
  }
  next_in_turn_ = turn_.random.Uniform(partitions_.size() + 1);
  CompareNextInTurn();
  BeginWanted();
}

// --- Scheduling --------------------------------------------------------------

// Schedules the partitions one after the other, so that each has an exchange
// about once an hour.
void AntiEntropy::CompareNextInTurn() {
  // A server that has just joined may get partitions soon.
  const absl::Duration usual = partitions_.empty()
                                   ? absl::Minutes(1)
                                   : absl::Hours(1) / partitions_.size();
  turn_.timers.At(turn_.now + usual * turn_.random.Uniform(2000) / 1000,
                  [this] {
                    CompareNextInTurn();
                    if (partitions_.empty()) return;
                    next_in_turn_ = (next_in_turn_ + 1) % partitions_.size();
                    const PartitionNumber next = partitions_[next_in_turn_];
                    if (IsUsed(next)) Want(next);
                  });
}

// Waits for a random time first: other workers and servers see the same event,
// and several links often open together.
void AntiEntropy::LinkChanged(ServerNumber server) {
  changed_.push_back(server);
  if (changed_.size() > 1) return;  // The timer is set.
  const absl::Duration wait = kFirstWait * turn_.random.Uniform(1000) / 1000;
  turn_.timers.At(turn_.now + wait, [this] { WantChanged(); });
}

void AntiEntropy::WantChanged() {
  const std::vector<ServerNumber> changed = std::exchange(changed_, {});
  for (const PartitionNumber partition : partitions_) {
    const PartitionMap& owners = turn_.partition(partition);
    if (std::any_of(
            changed.begin(), changed.end(),
            [&](ServerNumber server) { return owners.IsOwner(server); }) &&
        IsUsed(partition)) {
      wanted_.try_emplace(partition, kFirstWait);
    }
  }
  BeginWanted();
}

bool AntiEntropy::IsUsed(PartitionNumber partition) {
  if (find_leader_(partition).highest != Ballot()) return true;
  const absl::StatusOr<Listed> own =
      ListCopy(store_, *turn_.map, partition, List());
  return !own.ok() || !own->known || !own->hashes.empty();
}

void AntiEntropy::WantNow(PartitionNumber partition, absl::Duration wait) {
  wanted_.try_emplace(partition, wait);
  BeginWanted();
}

void AntiEntropy::WantLater(PartitionNumber partition, absl::Duration wait) {
  constexpr absl::Duration kMaxWait = absl::Seconds(8);
  constexpr absl::Duration kMaxDelay = absl::Seconds(2);
  Later& later =
      later_.try_emplace(partition, Later{.since = turn_.now}).first->second;
  // Frequent calls must not delay the exchange again and again.
  if (turn_.now - later.since > kMaxDelay &&
      later.timer.when <= turn_.now + wait) {
    return;
  }
  turn_.timers.Cancel(later.timer);  // Otherwise each call would add a timer.
  later.timer = turn_.timers.At(
      turn_.now + wait, [this, partition, next = std::min(2 * wait, kMaxWait)] {
        later_.erase(partition);
        WantNow(partition, next);
      });
}

void AntiEntropy::BeginWanted() {
  constexpr size_t kMaxRunning = 4;
  while (store_.hashes().complete() && running_ < kMaxRunning &&
         !wanted_.empty()) {
    const auto [partition, wait] = *wanted_.begin();
    wanted_.erase(wanted_.begin());
    if (!Begin(partition, wait)) WantLater(partition, wait);
  }
}

// --- One partition -----------------------------------------------------------

// Returns false if the caller must try again later.
bool AntiEntropy::Begin(PartitionNumber partition, absl::Duration wait) {
  if (!IsMine(partition)) return true;  // This server no longer owns it.
  const Destination to = find_leader_(partition);
  if (to.server != turn_.options.self) {
    Tell(to.server, partition, to.highest);
    return true;
  }
  if (to.instead_of != 0 && wait == kFirstWait) {
    // The leader may only seem silent because it has had no recent request.
    Tell(to.instead_of, partition, to.highest);
    return false;
  }
  Round& round = RoundOf(partition);
  round.wait = wait;
  if (round.exchange->running() || !round.exchange->Begin()) {
    return false;
  }
  ++running_;
  return true;
}

AntiEntropy::Round& AntiEntropy::RoundOf(PartitionNumber partition) {
  Round& round = rounds_[partition];
  if (round.exchange == nullptr) {
    round.exchange = std::make_unique<Exchange>(
        partition, store_, turn_, find_leader_,
        [this, partition](Database database, const std::string& key) {
          read_repair_(partition, database, key);
        },
        [this, partition, &round](bool again) {
          --running_;
          if (again) WantLater(partition, round.wait);
          BeginWanted();
        });
  }
  return round;
}

// The List request alone makes `server` want an exchange. Its answer is
// ignored.
void AntiEntropy::Tell(ServerNumber server, PartitionNumber partition,
                       const Ballot& highest) {
  turn_.Request(server, partition, turn_.NextCall(), List{.highest = highest});
}

}  // namespace lissom::cluster
