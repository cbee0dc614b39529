#include "src/distributed/cluster/calls/leader_routes.h"

#include <algorithm>
#include <cstddef>

namespace lissom::cluster {

Destination LeaderRoutes::Find(PartitionNumber partition, ServerNumber leader,
                               const Ballot& highest) {
  const Destination direct = {.server = leader, .highest = highest};
  if (turn_.IsAvoided(leader, partition) && turn_.MajorityAnswers(partition)) {
    return {.server = turn_.FirstFit(partition),
            .highest = highest,
            .instead_of = leader};
  }
  if (leader == turn_.options.self) return direct;
  if (!turn_.IsSilent(leader, partition)) {
    relays_.erase(leader);
    // The answers to forwarded calls say nothing about the link's round trip.
    if (turn_.peers.BeginsToMeasure(leader, turn_.now)) {
      turn_.Ping(leader, partition);
    }
    return direct;
  }
  if (turn_.ShouldTry(leader, partition)) turn_.Ping(leader, partition);
  const auto relay = relays_.find(leader);
  if (relay != relays_.end() && turn_.map->Find(relay->second) != nullptr &&
      !turn_.IsSilent(relay->second, partition)) {
    return {.server = relay->second, .highest = highest, .relay_to = leader};
  }
  // A server that is cut off must not raise its own promise, which would depose
  // the leader when the links are back.
  if (!IsSilentForAll(partition, leader) || !turn_.MajorityAnswers(partition)) {
    return direct;
  }
  const PartitionMap& place = turn_.partition(partition);
  for (const ServerNumber owner : place.owners()) {
    if (place.HasCopy(owner) && !turn_.IsSilent(owner, partition) &&
        !turn_.IsAvoided(owner, partition)) {
      return {.server = owner, .highest = highest, .instead_of = leader};
    }
  }
  return direct;
}

// A partition with a single copy has no other owners, so any servers will do.
std::vector<ServerNumber> LeaderRoutes::WitnessesOf(PartitionNumber partition,
                                                    ServerNumber leader) const {
  constexpr size_t kMaxStrangers = 2;
  const auto may_ask = [&](ServerNumber server) {
    return server != leader && server != turn_.options.self &&
           turn_.map->Find(server) != nullptr &&
           !turn_.IsSilent(server, partition);
  };
  const std::vector<ServerNumber>& owners = turn_.partition(partition).owners();
  std::vector<ServerNumber> witnesses;
  for (const ServerNumber owner : owners) {
    if (may_ask(owner)) witnesses.push_back(owner);
  }
  // A slow witness would delay the others.
  const auto is_slow = [this](ServerNumber witness) {
    return turn_.slow.Contains(witness);
  };
  if (!std::all_of(witnesses.begin(), witnesses.end(), is_slow)) {
    std::erase_if(witnesses, is_slow);
  }
  if (owners.size() > 1) return witnesses;
  for (const Server& server : turn_.map->servers) {
    if (witnesses.size() >= kMaxStrangers) break;
    if (may_ask(server.number) && !Contains(witnesses, server.number)) {
      witnesses.push_back(server.number);
    }
  }
  return witnesses;
}

bool LeaderRoutes::IsSilentForAll(PartitionNumber partition,
                                  ServerNumber leader) {
  constexpr absl::Duration kValid = absl::Milliseconds(100);
  constexpr absl::Duration kBetweenQuestions = absl::Milliseconds(20);
  Inquiry& inquiry = inquiries_[partition];
  if (inquiry.leader != leader) inquiry = {.leader = leader};
  const std::vector<ServerNumber> witnesses = WitnessesOf(partition, leader);
  const auto agrees = [&](ServerNumber witness) {
    const auto it = inquiry.silent.find(witness);
    return it != inquiry.silent.end() && turn_.now - it->second <= kValid;
  };
  if (std::all_of(witnesses.begin(), witnesses.end(), agrees)) return true;
  if (turn_.now - inquiry.asked < kBetweenQuestions) return false;
  inquiry.asked = turn_.now;
  for (const ServerNumber witness : witnesses) {
    turn_.Request(witness, partition, turn_.NextCall(),
                  Probe{.about = leader, .retires = turn_.retires});
  }
  return false;
}

// An older message proves nothing: the leader may have stopped just after it.
Probed::Contact LeaderRoutes::Witness(PartitionNumber partition,
                                      ServerNumber leader) {
  if (leader == turn_.options.self || turn_.map->Find(leader) == nullptr) {
    return Probed::Contact::kUnsure;
  }
  if (turn_.IsAvoided(leader, partition)) return Probed::Contact::kSilent;
  if (turn_.IsSilent(leader, partition)) {
    if (turn_.ShouldTry(leader, partition)) turn_.Ping(leader, partition);
    return Probed::Contact::kSilent;
  }
  if (turn_.peers.WasJustHeard(leader, partition, turn_.now)) {
    return Probed::Contact::kHeard;
  }
  if (!turn_.peers.IsAsked(leader, partition)) turn_.Ping(leader, partition);
  return Probed::Contact::kUnsure;
}

void LeaderRoutes::Take(PartitionNumber partition, ServerNumber witness,
                        const Probed& answer) {
  const auto it = inquiries_.find(partition);
  if (it == inquiries_.end() || it->second.leader != answer.about) return;
  it->second.silent.erase(witness);
  if (answer.contact == Probed::Contact::kSilent) {
    it->second.silent[witness] = turn_.now;
  } else if (answer.contact == Probed::Contact::kHeard) {
    relays_[answer.about] = witness;
  }
}

}  // namespace lissom::cluster
