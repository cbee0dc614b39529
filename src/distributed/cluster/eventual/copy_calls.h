// CopyCalls sends a record of the eventual database to several servers, which
// merge it into their copies. Sending an empty record only reads the copies.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_COPY_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_COPY_CALLS_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/repeated_calls.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/versions.h"

namespace lissom::cluster {

// What the servers have answered so far.
class CopyAnswers {
 public:
  struct Answer {
    ServerNumber from = 0;
    std::optional<VersionedRecord> other;  // See Merged.
  };

  explicit CopyAnswers(const PartitionMap& partition)
      : CopyAnswers(partition.owners()) {}
  explicit CopyAnswers(std::vector<ServerNumber> servers)
      : servers_(std::move(servers)) {}

  // Does nothing: a partition that has not changed has the same servers.
  void SetPartition(const PartitionMap&) {}

  const std::vector<ServerNumber>& servers() const { return servers_; }
  bool Asks(ServerNumber server) const;
  void AddServer(ServerNumber server);

  void Add(ServerNumber from, const std::optional<VersionedRecord>& other);
  void Clear();
  bool HasAnswerOf(ServerNumber server) const {
    return answered_.Contains(server);
  }
  size_t size() const { return all_.size(); }
  const std::vector<Answer>& all() const { return all_; }
  const ServerSet& answered() const { return answered_; }

  // Returns the merge of all answers. The record that was sent is not added.
  VersionedRecord MergeAll() const;

 private:
  std::vector<ServerNumber> servers_;
  ServerSet answered_;
  std::vector<Answer> all_;
};

// Sends a MergeRequest. The answers are those of Merged.
using CopyCalls = RepeatedCalls<CopyAnswers>;

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_COPY_CALLS_H_
