#include "src/distributed/cluster/strong/succession.h"

#include <cstddef>
#include <iterator>
#include <utility>

namespace lissom::cluster {
namespace {

// A server that keeps failing must not get its leads back each time.
constexpr absl::Duration kBetweenReturnRounds = absl::Seconds(5);
constexpr int kRoundsUntilReturn = 5;

}  // namespace

// The first owner leads if there was no leader yet, or if the last one is gone.
ServerNumber Succession::LeaderOf(PartitionNumber partition) const {
  const ServerNumber last = parts_.highest(partition).server;
  if (turn_.map->Find(last) != nullptr) return last;
  return turn_.partition(partition).owners().front();
}

bool Succession::MayLead(PartitionNumber partition) const {
  return turn_.partition(partition).HasCopy(turn_.options.self) &&
         !turn_.IsAvoided(turn_.options.self, partition) &&
         !IsReturning(partition) &&
         (!turn_.retires || SuccessorOf(partition) == 0);
}

// Anti-entropy passes records on through the leader's copy, which needs space.
ServerNumber Succession::PreferredLeader(PartitionNumber partition) const {
  const PartitionMap& place = turn_.partition(partition);
  for (const ServerNumber owner : place.owners()) {
    if (place.HasCopy(owner) && !turn_.full.Contains(owner)) return owner;
  }
  return place.owners().front();
}

bool Succession::IsReturning(PartitionNumber partition) const {
  if (!passing_.contains(partition)) return false;
  const auto rounds = fit_rounds_.find(partition);
  const ServerNumber first = PreferredLeader(partition);
  return rounds != fit_rounds_.end() && rounds->second >= kRoundsUntilReturn &&
         first != turn_.options.self && turn_.IsFit(first, partition);
}

// A nomination is not stored. So after a restart a server may not know that the
// others take it for the leader, and they tell it.
void Succession::ReturnLeads() {
  is_timed_ = false;
  std::map<PartitionNumber, int> before = std::exchange(fit_rounds_, {});
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    const ServerNumber first = PreferredLeader(partition);
    const ServerNumber leader = LeaderOf(partition);
    if (leader == first || !turn_.peers.HasLink(first) ||
        !turn_.peers.HasLink(leader))
      continue;
    if (leader != options.self) {
      turn_.Answer(leader, partition, CallId(),
                   Refused{parts_.highest(partition)});
      turn_.Ping(leader, partition);
      continue;
    }
    if (turn_.IsFit(first, partition)) {
      const int rounds = fit_rounds_[partition] = before[partition] + 1;
      if (rounds >= kRoundsUntilReturn) passing_.insert(partition);
    }
    turn_.Ping(first, partition);
  }
}

ServerNumber Succession::SuccessorOf(PartitionNumber partition) const {
  if (IsReturning(partition)) return PreferredLeader(partition);
  const PartitionMap& place = turn_.partition(partition);
  ServerNumber slow = 0;
  for (const ServerNumber owner : place.owners()) {
    if (owner == turn_.options.self || !place.HasCopy(owner)) continue;
    if (turn_.IsFit(owner, partition)) return owner;
    if (slow == 0 && !turn_.IsSilent(owner, partition)) slow = owner;
  }
  return slow;
}

// The nomination is just above the ballot that it follows, so that it does not
// depose a later leader of which this server has not heard.
bool Succession::PassOn(PartitionNumber partition) {
  const ServerNumber self = turn_.options.self;
  if (MayLead(partition) || LeaderOf(partition) != self) return true;
  if (parts_.is_busy(partition)) return false;
  const Ballot last = parts_.highest(partition);
  Ballot next = {.epoch = 1, .round = 0, .server = SuccessorOf(partition)};
  if (next.server == 0) {
    next.server = turn_.partition(partition).owners().front();
  }
  if (last != Ballot()) {
    next.epoch = last.epoch;
    next.round = last.round + 1;
  }
  parts_.learn(partition, next);
  fit_rounds_.erase(partition);
  for (const Server& server : turn_.map->servers) {
    if (server.number == self || server.state == Server::State::kGone) continue;
    turn_.Answer(server.number, partition, CallId(), Refused{next});
  }
  return true;
}

// Promises do not move with the records. A new owner that knew no leader would
// take the lead as soon as it is the first one.
void Succession::Adopt(const Map& before) {
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < before.partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    const PartitionMap& old = before.partitions[p];
    if (!turn_.HasChanged(partition, before) || !old.IsOwner(options.self)) {
      continue;
    }
    const Ballot highest = parts_.highest(partition);
    if (highest == Ballot()) continue;
    if (highest.server == options.self) passing_.insert(partition);
    for (const ServerNumber owner : turn_.partition(partition).owners()) {
      if (old.IsOwner(owner)) continue;
      turn_.Answer(owner, partition, CallId(), Refused{highest});
    }
  }
}

void Succession::Retire() {
  if (std::exchange(turn_.retires, true)) return;
  stage_ = Stage::kPassing;
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    if (turn_.map->partitions[p].IsOwner(options.self)) {
      passing_.insert(static_cast<PartitionNumber>(p));
    }
  }
}

void Succession::EndStep(bool has_calls) {
  if (!is_timed_ && turn_.map->servers.size() > 1) {
    turn_.timers.At(turn_.now + kBetweenReturnRounds,
                    [this] { ReturnLeads(); });
    is_timed_ = true;
  }
  for (auto it = passing_.begin(); it != passing_.end();) {
    it = PassOn(*it) ? passing_.erase(it) : std::next(it);
  }
  if (stage_ == Stage::kPassing && idle()) BeginToTell(Stage::kTelling);
  if (has_calls || !idle() || !unanswered_.empty()) return;
  if (stage_ == Stage::kTelling) BeginToTell(Stage::kFlushing);
  if (stage_ == Stage::kFlushing && unanswered_.empty()) {
    stage_ = Stage::kRetired;
  }
}

// The requests of a step leave before its answers, so they wait for the next
// step.
void Succession::BeginToTell(Stage stage) {
  stage_ = stage;
  telling_ = turn_.NextCall();
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    if (!turn_.map->partitions[p].IsOwner(options.self)) continue;
    for (const Server& server : turn_.map->servers) {
      if (server.number == options.self ||
          server.state == Server::State::kGone) {
        continue;
      }
      unanswered_.emplace(static_cast<PartitionNumber>(p), server.number);
    }
  }
  turn_.timers.Cancel(tell_again_);
  tell_again_ = turn_.timers.At(turn_.now, [this] { Tell(); });
}

void Succession::Tell() {
  std::erase_if(unanswered_, [this](const auto& each) {
    const auto [partition, server] = each;
    return !turn_.peers.HasLink(server) || turn_.IsSilent(server, partition);
  });
  if (unanswered_.empty()) return;
  for (const auto& [partition, server] : unanswered_) {
    turn_.Request(server, partition, telling_, Probe{.retires = true});
  }
  tell_again_ =
      turn_.timers.At(turn_.now + Peers::kMinTimeout / 2, [this] { Tell(); });
}

void Succession::TakeAnswer(PartitionNumber partition, ServerNumber from,
                            CallId call) {
  if (call == telling_) unanswered_.erase({partition, from});
}

}  // namespace lissom::cluster
