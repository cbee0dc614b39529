// AntiEntropy makes the copies of a worker's partitions equal again after an
// owner has missed writes. It decides when to run an Exchange, which does the
// work.
//
// The leader of a partition runs the exchange between its own copy and all
// others: copies that equal the leader's also equal each other. A partition
// that has never had a strong write has no leader, so its first owner that is
// not silent runs the exchange.
//
// An exchange runs soon after a link to an owner has opened or broken, after
// the leader has changed, and about once an hour. It repeats until nothing
// differs. No exchange begins until the server has computed the hashes of its
// own hash slots, which it does after a start.
//
// The leader may not know that an exchange is needed: the broken link may be
// between two other owners, or the leader may be new, or have no records in the
// partition. So every owner notifies the leader of these events.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_ANTI_ENTROPY_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_ANTI_ENTROPY_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/repair/exchange.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class AntiEntropy {
 public:
  // Runs read repair on a key, if this server is still the leader.
  using ReadRepair =
      std::function<void(PartitionNumber, Database, const std::string& key)>;

  // The store keeps hashes from now on, unless this server is alone.
  AntiEntropy(Store& store, Turn& turn, ClientCalls::FindLeader find_leader,
              ReadRepair read_repair);

  // The map has changed.
  void Adopt(const Map& before);
  // The link to the server opened, or broke.
  void LinkChanged(ServerNumber server);
  // Schedules an exchange, because this server has missed something or another
  // owner has asked for one. It waits first, since more such calls usually
  // follow.
  void Want(PartitionNumber partition) {
    if (IsMine(partition)) WantLater(partition, kFirstWait);
  }

  // Asks the leader for an exchange on a partition this server does not own.
  void TellLeader(PartitionNumber partition) {
    const Destination to = find_leader_(partition);
    Tell(to.server, partition, to.highest);
  }

  // Takes an answer to a request of an exchange. Ignores other answers.
  template <typename Answer>
  void Take(PartitionNumber partition, const CallId& call,
            const Answer& answer) {
    const auto it = rounds_.find(partition);
    if (it != rounds_.end()) it->second.exchange->Take(call, answer);
  }

 private:
  // The first wait before an exchange that is needed. It doubles each time.
  static constexpr absl::Duration kFirstWait = absl::Seconds(1);

  struct Round {
    std::unique_ptr<Exchange> exchange;
    absl::Duration wait;
  };

  // An exchange that is scheduled.
  struct Later {
    Timers::Id timer = {};
    Time since = absl::ZeroDuration();  // When it was first wanted.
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
  // The worker's partitions that this server owns together with others.
  std::vector<PartitionNumber> partitions_;
  bool keeps_hashes_ = false;
  size_t next_in_turn_ = 0;            // An index into partitions_.
  std::vector<ServerNumber> changed_;  // Links changed since WantChanged.
  // The partitions that need an exchange as soon as possible, each with the
  // wait before a retry.
  std::map<PartitionNumber, absl::Duration> wanted_;
  std::map<PartitionNumber, Later> later_;
  std::map<PartitionNumber, Round> rounds_;
  size_t running_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_ANTI_ENTROPY_H_
