#include "src/distributed/cluster/map/domains.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace lissom::cluster {
namespace {

// Shares are numbers of replicas in fixed point, with this many fraction bits.
constexpr int kFractionBits = 32;

}  // namespace

Domains::Domains(const std::vector<Server>& servers, size_t copies,
                 size_t partitions)
    : partitions_(partitions),
      domains_(kCluster + 1),
      domain_of_(servers.size() + 1) {
  AddServers(servers);
  Domain& cluster = domains_[kCluster];
  cluster.min = cluster.max = std::min(copies, cluster.servers);
  cluster.quota = cluster.max * partitions;
  // A parent comes before its parts, so its numbers are known when they are
  // divided among the parts.
  for (Domain& domain : domains_) SpreadReplicas(&domain);
  for (const Domain& domain : domains_) DivideQuota(domain);
  without_server_ = (copies - cluster.max) * partitions;
}

void Domains::AddServers(const std::vector<Server>& servers) {
  const auto add = [this](size_t parent) {
    domains_[parent].parts.push_back(domains_.size());
    domains_.push_back({.parent = parent});
    return domains_.size() - 1;
  };
  std::map<std::pair<size_t, std::string>, size_t> parts;  // By their names.
  for (const Server& server : servers) {
    if (!server.KeepsData()) continue;
    size_t at = kCluster;
    for (const std::string& name : {server.data_center, server.rack}) {
      size_t& part = parts[{at, name}];
      if (part == 0) part = add(at);
      at = part;
    }
    at = domain_of_[server.number] = add(at);
    domains_[at].server = server.number;
    domains_[at].weight = server.weight;
    for (; at != 0; at = domains_[at].parent) ++domains_[at].servers;
  }
}

// Sets `min` and `max` of the domain's parts. For example, with three replicas
// and two racks, one rack has one replica and the other has two.
void Domains::SpreadReplicas(Domain* domain) {
  if (domain->parts.empty()) return;
  size_t level = 0;  // Replicas per part, if the part has enough servers.
  for (size_t replicas = 0; replicas < domain->max;) {
    ++level;
    replicas = 0;
    for (const size_t part : domain->parts) {
      replicas += std::min(level, domains_[part].servers);
    }
  }
  for (const size_t i : domain->parts) {
    Domain& part = domains_[i];
    part.max = std::min(level, part.servers);
    part.min = std::min(level - 1, part.servers);
    domain->min_of_parts += part.min;
  }
}

// Returns the domain's share at `rate` replicas for each unit of weight.
uint64_t Domains::ShareAt(uint64_t rate, const Domain& domain) const {
  uint64_t share = domain.weight * rate;
  for (const size_t part : domain.parts) share += ShareAt(rate, domains_[part]);
  return std::clamp(share, uint64_t{domain.min} * partitions_ << kFractionBits,
                    uint64_t{domain.max} * partitions_ << kFractionBits);
}

void Domains::DivideQuota(const Domain& domain) {
  // Find the highest rate at which the shares of the parts fit into the quota.
  uint64_t rate = 0;
  for (uint64_t step = uint64_t{partitions_} << (kFractionBits - 1); step > 0;
       step /= 2) {
    uint64_t shares = 0;
    for (const size_t part : domain.parts) {
      shares += ShareAt(rate + step, domains_[part]);
    }
    if (shares <= uint64_t{domain.quota} << kFractionBits) rate += step;
  }
  // The fractions add up to some whole replicas. These go to the parts that
  // would be the first to reach another half replica if the rate rose. If they
  // went to the largest fractions, a joining server could make other servers
  // gain replicas.
  size_t left = domain.quota;
  std::vector<std::pair<double, size_t>> order;
  for (const size_t i : domain.parts) {
    Domain& part = domains_[i];
    const uint64_t share = ShareAt(rate, part);
    part.quota = share >> kFractionBits;
    left -= part.quota;
    if (part.quota == part.max * partitions_) continue;
    order.emplace_back(
        static_cast<double>(2 * part.quota + 1) / static_cast<double>(share),
        i);
  }
  std::sort(order.begin(), order.end());
  for (size_t i = 0; i < left && i < order.size(); ++i) {
    ++domains_[order[i].second].quota;
  }
}

OwnerGroup::OwnerGroup(const Domains& domains) : domains_(domains) {
  for (size_t i = 0; i < domains.size(); ++i) {
    replicas_.push_back(domains[i].min_of_parts);
  }
}

// A replica that a domain must get anyway is counted in the enclosing domains
// from the start. So these functions go up to the parent only for replicas
// beyond a domain's `min`.
bool OwnerGroup::HasRoom(size_t domain) const {
  for (; domain != 0; domain = domains_[domain].parent) {
    if (replicas_[domain] == domains_[domain].max) return false;
    if (replicas_[domain] < domains_[domain].min) return true;
  }
  return true;
}

void OwnerGroup::Add(ServerNumber server) {
  for (size_t i = domains_.Of(server); i != 0; i = domains_[i].parent) {
    if (++replicas_[i] <= domains_[i].min) return;
  }
}

void OwnerGroup::Remove(ServerNumber server) {
  for (size_t i = domains_.Of(server); i != 0; i = domains_[i].parent) {
    if (replicas_[i]-- <= domains_[i].min) return;
  }
}

}  // namespace lissom::cluster
