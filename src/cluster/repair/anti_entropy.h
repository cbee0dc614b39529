// AntiEntropy makes the copies of a worker's partitions equal again after an
// owner has missed writes. It decides when to compare; Exchange does the work.
//
// The leader of a partition compares its own copy with those of the others:
// copies that are equal to the same one are equal to each other. If there were
// never strong writes, and so no leader, the first owner that is not silent
// does it. This happens soon after a link to an owner has opened or broken,
// after another server has become the leader, and about once an hour; and soon
// again until nothing differs. First the server has to know the hashes of its
// own hash slots, which it computes after a start.
//
// The leader may not know that there is a reason: only the link between two
// others was broken, it has just taken the partition over, or it has no records
// there. So all owners tell it on these occasions.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_REPAIR_ANTI_ENTROPY_H_
#define LISSOM_SRC_CLUSTER_REPAIR_ANTI_ENTROPY_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "src/cluster/calls/client_calls.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/repair/exchange.h"
#include "src/cluster/store/store.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

class AntiEntropy {
 public:
  // Settles a key, if this server is still the leader.
  using ReadRepair =
      std::function<void(PartitionNumber, const std::string& key)>;

  // The store keeps hashes from now on, unless this server is alone.
  AntiEntropy(Store& store, Turn& turn, ClientCalls::FindLeader find_leader,
              ReadRepair read_repair);

  // The map has changed.
  void Adopt(const Map& before);
  // The link to the server opened, or broke.
  void LinkChanged(ServerNumber server);
  // This server has missed something, or another owner wants the partition
  // compared. Usually there are more such reasons a moment later.
  void Want(PartitionNumber partition) {
    if (IsMine(partition)) WantLater(partition, kFirstWait);
  }

  // The same, for a partition that this server does not own.
  void TellLeader(PartitionNumber partition) {
    const Destination to = find_leader_(partition);
    Tell(to.server, partition, to.highest);
  }

  // An answer to a question of a comparison. Others are ignored.
  template <typename Answer>
  void Take(PartitionNumber partition, const CallId& call,
            const Answer& answer) {
    const auto it = rounds_.find(partition);
    if (it != rounds_.end()) it->second.exchange->Take(call, answer);
  }

 private:
  // Until the next comparison if one is needed. The wait doubles each time.
  static constexpr absl::Duration kFirstWait = absl::Seconds(1);

  struct Round {
    std::unique_ptr<Exchange> exchange;
    absl::Duration wait;
  };

  void FindPartitions();
  bool IsMine(PartitionNumber partition) const;
  void HashMore();
  void CompareNextInTurn();
  // Whether this server knows a ballot of the partition, or has records there.
  bool IsUsed(PartitionNumber partition);
  void WantChanged();
  void WantNow(PartitionNumber partition, absl::Duration wait);
  void WantLater(PartitionNumber partition, absl::Duration wait);
  void BeginWanted();
  bool Begin(PartitionNumber partition, absl::Duration wait);
  Round& RoundOf(PartitionNumber partition);
  void Tell(ServerNumber server, PartitionNumber partition,
            const Ballot& highest);

  Store& store_;
  Turn& turn_;
  const ClientCalls::FindLeader find_leader_;
  const ReadRepair read_repair_;
  std::vector<PartitionNumber>
      partitions_;  // Of the worker, with other owners.
  bool keeps_hashes_ = false;
  size_t next_in_turn_ = 0;            // Index of partitions_.
  std::vector<ServerNumber> changed_;  // Links, since WantChanged.
  // Those to compare as soon as possible, and how long to wait after that.
  std::map<PartitionNumber, absl::Duration> wanted_;
  std::map<PartitionNumber, Timers::Id> later_;  // When to compare again.
  std::map<PartitionNumber, Round> rounds_;
  size_t running_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_REPAIR_ANTI_ENTROPY_H_
