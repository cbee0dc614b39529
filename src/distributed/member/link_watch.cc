#include "src/distributed/member/link_watch.h"

#include "src/distributed/cluster/controller/membership.h"
#include "util/strings.h"

namespace lissom {

std::vector<cluster::ServerNumber> LinkWatch::Missing(
    const cluster::Map* map, cluster::ServerNumber self) const {
  std::vector<cluster::ServerNumber> missing;
  if (map == nullptr) return missing;
  const absl::Duration now = clock_.Monotonic();
  MutexLock lock(mu_);
  for (const cluster::Server& server : map->servers) {
    if (server.number == self || map->Find(server.number) == nullptr) continue;
    const auto found = peers_.find(server.number);
    const Peer peer = found == peers_.end() ? Peer() : found->second;
    const bool waits = now - peer.waited <= cluster::Membership::kPresent;
    if (!peer.linked && !waits) missing.push_back(server.number);
  }
  return missing;
}

absl::StatusOr<uint64_t> LinkWatch::Handshake(const cluster::Hello& peer) {
  absl::StatusOr<uint64_t> link = node_.Handshake(peer);
  if (!absl::IsUnavailable(link.status())) return link;
  Change(peer.server,
         [this](Peer& found) { found.waited = clock_.Monotonic(); });
  return link;
}

// Tell the node first, so that a thread that sees a change here can rely on the
// node having seen it, too.
void LinkWatch::LoseLink(cluster::ServerNumber server) {
  node_.LoseLink(server);
  Change(server, [](Peer& peer) { peer.linked = false; });
}

void LinkWatch::GainLink(cluster::ServerNumber server) {
  node_.GainLink(server);
  Change(server, [](Peer& peer) { peer = {.linked = true}; });
}

void LinkWatch::FailToLink(cluster::ServerNumber server,
                           const std::string& why) {
  Change(server, [&](Peer& peer) { peer.problem = PrintableText(why); });
}

std::map<cluster::ServerNumber, std::string> LinkWatch::Problems() const {
  std::map<cluster::ServerNumber, std::string> problems;
  MutexLock lock(mu_);
  for (const auto& [server, peer] : peers_) {
    if (!peer.problem.empty()) problems.emplace(server, peer.problem);
  }
  return problems;
}

void LinkWatch::Change(cluster::ServerNumber server,
                       absl::FunctionRef<void(Peer&)> change) {
  if (server > cluster::kMaxServerNumber) return;
  MutexLock lock(mu_);
  change(peers_[server]);
}

}  // namespace lissom
