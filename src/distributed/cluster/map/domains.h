// Domains are the failure domains of a cluster: its data centres, their racks,
// and the servers in those. They determine which servers may own a partition
// together, and how many replicas each server should have.
//
//   cluster --> data centres --> racks --> servers
//
// The replicas of a partition are spread over the parts of a domain as evenly
// as the number of servers in each part allows. Within that limit, a server
// gets replicas in proportion to its weight.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_DOMAINS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_DOMAINS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct Domain {
  size_t parent = 0;  // 0: it has none.
  std::vector<size_t> parts = {};
  size_t servers = 0;
  // These two are set only if the domain is a server.
  ServerNumber server = 0;
  uint64_t weight = 0;
  // How many replicas of one partition the domain must have, and may have.
  size_t min = 0;
  size_t max = 0;
  size_t min_of_parts = 0;  // The sum of `min` over its parts.
  size_t quota = 0;  // How many replicas of all partitions it should have.
};

// Immutable.
class Domains {
 public:
  static constexpr size_t kCluster = 1;  // The root: it contains all others.

  // Builds the domains of the servers that keep data.
  // Requires: `partitions` is a power of two.
  Domains(const std::vector<Server>& servers, size_t copies, size_t partitions);

  // Each domain comes after its parent. The first one, [0], is unused.
  size_t size() const { return domains_.size(); }
  const Domain& operator[](size_t domain) const { return domains_[domain]; }
  // Returns the domain of the server, or 0 if the server keeps no data.
  size_t Of(ServerNumber server) const { return domain_of_[server]; }

  // How many replicas the server should have, of all partitions together. For
  // server 0: how many replicas must stay without a server, because there are
  // fewer servers than copies.
  size_t QuotaOf(ServerNumber server) const {
    return server == 0 ? without_server_ : domains_[Of(server)].quota;
  }

 private:
  void AddServers(const std::vector<Server>& servers);
  void SpreadReplicas(Domain* domain);
  void DivideQuota(const Domain& domain);
  uint64_t ShareAt(uint64_t rate, const Domain& domain) const;

  const size_t partitions_;
  std::vector<Domain> domains_;
  std::vector<size_t> domain_of_;  // [server]
  size_t without_server_ = 0;
};

// OwnerGroup is a set of servers that own one partition together.
class OwnerGroup {
 public:
  explicit OwnerGroup(const Domains& domains);

  // Whether a server of the domain can be added without putting too many
  // replicas into one domain. Requires: `domain` is not 0.
  bool HasRoom(size_t domain) const;
  // Whether the server keeps data, and there is room for it.
  bool MayAdd(ServerNumber server) const {
    return domains_.Of(server) != 0 && HasRoom(domains_.Of(server));
  }
  // Servers that keep no data are ignored, and so is 0.
  void Add(ServerNumber server);
  void Remove(ServerNumber server);

 private:
  const Domains& domains_;
  // How many replicas of the partition each domain has, or must get.
  std::vector<size_t> replicas_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_DOMAINS_H_
