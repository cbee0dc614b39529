// QuorumCalls asks the owners of strong keys.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_QUORUM_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_QUORUM_CALLS_H_

#include <vector>

#include "src/distributed/cluster/calls/repeated_calls.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// What the owners of one partition have answered so far.
class QuorumAnswers {
 public:
  explicit QuorumAnswers(const PartitionMap& partition)
      : partition_(&partition) {}
  // Points to the partition's entry in a new map.
  void SetPartition(const PartitionMap& partition) { partition_ = &partition; }

  const std::vector<ServerNumber>& servers() const {
    return partition_->owners();
  }
  void Add(ServerNumber from, const StrongRecord& found);
  void Clear();

  bool HasMajority() const { return MajorityCounts(*partition_, answered_); }
  bool HasAll() const { return answered_.size() == servers().size(); }
  bool HasAnswerOf(ServerNumber server) const {
    return answered_.Contains(server);
  }
  // Returns the record with the highest stamp. Requires: an owner has answered.
  const StrongRecord& Highest() const;
  // Returns a record that a majority has under one stamp; null if there is none
  // yet.
  const StrongRecord* Agreed() const;

 private:
  struct Found {
    ServerNumber from;
    StrongRecord record;
  };

  const PartitionMap* partition_;
  ServerSet answered_;
  std::vector<Found> found_;
};

// Sends a Promise, Write or Read. The answers are Done, without a record, and
// Found.
using QuorumCalls = RepeatedCalls<QuorumAnswers>;

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_QUORUM_CALLS_H_
