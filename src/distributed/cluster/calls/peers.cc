#include "src/distributed/cluster/calls/peers.h"

#include <algorithm>
#include <utility>

namespace lissom::cluster {

void Peers::Asked(ServerNumber server, Time now, size_t bytes) {
  constexpr double kSlowBytesPerSecond = 16 << 20;
  Peer& peer = peers_[server];
  peer.arrival = std::min(
      std::max(peer.arrival, now) +
          absl::Seconds(static_cast<double>(bytes) / kSlowBytesPerSecond),
      now + kMaxTimeout);
  peer.asked = std::min(peer.asked, peer.arrival);
  peer.last_asked = now;
}

Time Peers::Arrival(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it == peers_.end() ? now : std::max(now, it->second.arrival);
}

Time Peers::DueAt(ServerNumber server, Time now) const {
  constexpr absl::Duration kTurns = absl::Milliseconds(10);
  const auto it = peers_.find(server);
  if (it == peers_.end()) return now + kTurns;
  return std::max(now, it->second.arrival) + 2 * it->second.round_trip + kTurns;
}

void Peers::Heard(ServerNumber server, Time now) {
  constexpr absl::Duration kGoodTime = absl::Seconds(10);
  Peer& peer = peers_[server];
  const absl::Duration waited = now - peer.asked;
  if (!peer.lost && waited > kMinTimeout && waited <= kRaisedTimeout) {
    peer.timeout = kRaisedTimeout;
    peer.adjusted = now;
  } else if (now - peer.adjusted > kGoodTime) {
    peer.timeout = kMinTimeout;
  }
  peer.heard = now;
  peer.asked = absl::InfiniteDuration();
}

void Peers::DoesNothing(ServerNumber server) {
  peers_[server].asked = -absl::InfiniteDuration();
}

void Peers::Await(ServerNumber server) {
  Peer& peer = peers_[server];
  peer.awaited = !peer.was_linked;
}

bool Peers::HasLink(ServerNumber server) const {
  const auto it = peers_.find(server);
  return it == peers_.end() || !(it->second.lost || it->second.awaited);
}

// Usually the server has stopped, so it also counts as quiet until a message
// arrives from it. Further failures to open the link change nothing.
void Peers::Lost(ServerNumber server) {
  Peer& peer = peers_[server];
  if (std::exchange(peer.lost, true)) return;
  peer.heard = -absl::InfiniteDuration();
}

void Peers::Linked(ServerNumber server) {
  Peer& peer = peers_[server];
  peer.lost = false;
  peer.awaited = false;
  peer.was_linked = true;
  // No request is in flight: all were lost with the old link.
  peer.asked = absl::InfiniteDuration();
  peer.arrival = -absl::InfiniteDuration();
  peer.parts.clear();
}

bool Peers::IsLost(ServerNumber server) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && it->second.lost;
}

void Peers::Answered(ServerNumber server, absl::Duration round_trip) {
  Peer& peer = peers_[server];
  // Only a later request can tell a pause of either server from a link that has
  // become slow.
  const bool is_doubtful =
      4 * round_trip > kMinTimeout && round_trip > 2 * peer.last_round_trip;
  if (is_doubtful && peer.last_round_trip != absl::ZeroDuration() &&
      peer.heard - round_trip < peer.doubted) {
    if (peer.doubted > peer.heard) peer.measured = -absl::InfiniteDuration();
    peer.doubted = std::min(peer.doubted, peer.heard);
    return;
  }
  peer.doubted = absl::InfiniteDuration();
  peer.measured = is_doubtful ? -absl::InfiniteDuration()
                              : std::max(peer.measured, peer.heard);
  peer.last_round_trip = round_trip;
  absl::Duration& usual = peer.round_trip;
  usual = usual == absl::ZeroDuration() ? round_trip
                                        : usual + (round_trip - usual) / 8;
}

bool Peers::BeginsToMeasure(ServerNumber server, Time now) {
  Peer& peer = peers_[server];
  if (now - peer.measured <= kMinTimeout) return false;
  peer.measured = now;
  return true;
}

// On a slow link every round trip is long. A pause makes the typical one long
// too, but the first answer after it is quick again.
absl::Duration Peers::TimeoutWith(const Peer& peer) {
  const absl::Duration trip = std::min(peer.round_trip, peer.last_round_trip);
  return std::min(std::max(peer.timeout, 4 * trip), kMaxTimeout);
}

bool Peers::IsSilent(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && (it->second.lost || IsLate(it->second, now));
}

bool Peers::ShouldTry(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && now - it->second.last_asked > kMinTimeout;
}

// --- One partition -----------------------------------------------------------

const Peers::Part* Peers::FindPart(ServerNumber server,
                                   PartitionNumber partition) const {
  const auto peer = peers_.find(server);
  if (peer == peers_.end()) return nullptr;
  const auto part = peer->second.parts.find(partition);
  return part == peer->second.parts.end() ? nullptr : &part->second;
}

void Peers::AskedAbout(ServerNumber server, PartitionNumber partition,
                       Time now) {
  Peer& peer = peers_[server];
  Part& part = peer.parts[partition];
  part.asked = std::min(part.asked, std::max(now, peer.arrival));
  part.last_asked = now;
}

void Peers::HeardAbout(ServerNumber server, PartitionNumber partition,
                       Time now) {
  Peer& peer = peers_[server];
  const auto it = peer.parts.find(partition);
  if (it == peer.parts.end()) return;
  it->second.heard = now;
  it->second.asked = absl::InfiniteDuration();
}

void Peers::SetRetires(ServerNumber server, PartitionNumber partition,
                       bool retires) {
  peers_[server].parts[partition].retires = retires;
}

bool Peers::IsSilent(ServerNumber server, PartitionNumber partition,
                     Time now) const {
  if (IsSilent(server, now)) return true;
  const Part* const part = FindPart(server, partition);
  return part != nullptr &&
         (part->retires || now - part->asked > TimeoutWith(peers_.at(server)));
}

bool Peers::ShouldTry(ServerNumber server, PartitionNumber partition,
                      Time now) const {
  const Part* const part = FindPart(server, partition);
  return part == nullptr ? ShouldTry(server, now)
                         : now - part->last_asked > kMinTimeout;
}

bool Peers::IsAsked(ServerNumber server, PartitionNumber partition) const {
  const Part* const part = FindPart(server, partition);
  return part != nullptr && part->asked != absl::InfiniteDuration();
}

bool Peers::WasJustHeard(ServerNumber server, PartitionNumber partition,
                         Time now) const {
  const Part* const part = FindPart(server, partition);
  return part != nullptr &&
         now - part->heard <= TimeoutWith(peers_.at(server)) / 3;
}

}  // namespace lissom::cluster
