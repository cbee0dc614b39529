#include "src/cluster/calls/peers.h"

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
  const bool mistaken = !peer.lost && IsLate(peer, now);
  if (mistaken) {
    peer.timeout = std::min(2 * peer.timeout, kMaxTimeout);
    peer.adjusted = now;
  } else if (peer.timeout > kMinTimeout && now - peer.adjusted > kGoodTime) {
    peer.timeout /= 2;
    peer.adjusted = now;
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
}

bool Peers::IsLost(ServerNumber server) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && it->second.lost;
}

void Peers::Answered(ServerNumber server, absl::Duration round_trip) {
  absl::Duration& usual = peers_[server].round_trip;
  usual = usual == absl::ZeroDuration() ? round_trip
                                        : usual + (round_trip - usual) / 8;
}

absl::Duration Peers::TimeoutWith(const Peer& peer) {
  return std::min(std::max(peer.timeout, 4 * peer.round_trip), kMaxTimeout);
}

bool Peers::IsSilent(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && (it->second.lost || IsLate(it->second, now));
}

bool Peers::ShouldTry(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it != peers_.end() && now - it->second.last_asked > kMinTimeout;
}

bool Peers::IsQuiet(ServerNumber server, Time now) const {
  const auto it = peers_.find(server);
  return it == peers_.end() || now - it->second.heard > TimeoutWith(it->second);
}

}  // namespace lissom::cluster
