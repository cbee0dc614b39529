#include "src/cluster/map/domains.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace lissom::cluster {
namespace {

constexpr int kFractionBits = 32;  // Of shares, which are replicas.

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
  // Each domain comes after its parent, which divides what it has.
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

// With three replicas and two racks, one rack has one of them, and the other
// two.
void Domains::SpreadReplicas(Domain* domain) {
  if (domain->parts.empty()) return;
  size_t level = 0;  // As many replicas as a part has, if it has the servers.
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

// The replicas that a domain gets if there are `rate` for each unit of weight.
uint64_t Domains::ShareAt(uint64_t rate, const Domain& domain) const {
  uint64_t share = domain.weight * rate;
  for (const size_t part : domain.parts) share += ShareAt(rate, domains_[part]);
  return std::clamp(share, uint64_t{domain.min} * partitions_ << kFractionBits,
                    uint64_t{domain.max} * partitions_ << kFractionBits);
}

void Domains::DivideQuota(const Domain& domain) {
  // The highest rate at which the parts do not get more than there is.
  uint64_t rate = 0;
  for (uint64_t step = uint64_t{partitions_} << (kFractionBits - 1); step > 0;
       step /= 2) {
    uint64_t shares = 0;
    for (const size_t part : domain.parts) {
      shares += ShareAt(rate + step, domains_[part]);
    }
    if (shares <= uint64_t{domain.quota} << kFractionBits) rate += step;
  }
  // The fractions make some whole replicas, which go to those that would be the
  // first to have half a replica more at a higher rate. By the largest fraction
  // alone, a server that joins would make others win replicas.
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

// A replica that a domain must get anyway is counted in the domains around it
// from the beginning. So these functions go up only as long as there are more.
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
