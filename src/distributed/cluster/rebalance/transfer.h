// Transfer fetches the copies that the map assigns to this server:
//
// - The copy of a moving replica comes unchanged from the replica's current
//   server (rule S4).
// - The copy of a lost replica, or an additional copy, comes from the servers
//   of all other replicas (rule S5). For a strong key, the record with the
//   highest stamp wins.
//
// For each partition, Transfer asks a source server for the hashes of its hash
// slots, and then reads the hash slots that differ, one piece at a time. When
// it has all records, it reports that in Output::caught_up.
//
// No write is missed. Writes under the epoch of the move reach this server
// directly. The requests carry that epoch, so a source that has answered one
// refuses writes under older epochs (rule S1).
//
// After a restart of the worker, every transfer begins again. That costs
// little, since most hashes are equal by then.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_TRANSFER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_TRANSFER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/version_replica.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Transfer {
 public:
  // The arguments must outlive this object. Call Adopt next.
  Transfer(Store& store, VersionReplica& replica, Turn& turn)
      : store_(store), replica_(replica), turn_(turn) {}

  // Call when the worker starts (null), or the map has changed since `before`.
  void Adopt(const Map* before);
  // There is a new link to the server. Requests may have been lost, and so may
  // writes to the copies that this server is still receiving.
  void Linked(ServerNumber server);
  // Takes an answer to one of its requests. Ignores other answers.
  void Take(PartitionNumber partition, const CallId& call,
            const Listed& listed);
  // The sweeper has stored the time of rule T8 that `server` has sent.
  void TakeSweepTime(PartitionNumber partition, ServerNumber server);
  // The source sweeps its copy.
  void Take(PartitionNumber partition, const CallId& call, const Refused&);

 private:
  static constexpr absl::Duration kTimeout = absl::Seconds(5);

  struct Job {
    std::vector<ServerNumber> sources;  // To be read; the last one is next.
    // The request in flight, and its id while the answer is outstanding.
    List question = {};
    std::optional<CallId> asked = std::nullopt;
    absl::Duration timeout = kTimeout;  // For that answer.
    Time since = absl::ZeroDuration();  // When the request was sent.
    Time ready = absl::ZeroDuration();  // The earliest time to begin.
    // What the current source has sent. Rule T8 needs both.
    bool has_sweep_time = false;
    bool has_records = false;
  };
  using Jobs = std::map<PartitionNumber, Job>;

  void Add(PartitionNumber number);
  std::vector<ServerNumber> SourcesOf(PartitionNumber number) const;
  void BeginJobs();
  bool CanBegin(Jobs::iterator it);
  // Lets other jobs go first.
  void Postpone(Jobs::iterator it, absl::Duration wait);
  void Begin(Jobs::iterator it);
  void Ask(Jobs::iterator it);
  void AskLater(Jobs::iterator it, absl::Duration wait);
  void ReadDifferent(Jobs::iterator it, const Listed& listed);
  bool StoreRecords(PartitionNumber partition, const Listed& listed);
  void TakeRecords(Jobs::iterator it, const Listed& listed);
  // The next job begins after the pause.
  void EndSource(Jobs::iterator it, absl::Duration pause);
  absl::Duration PauseAfter(const Job& job) const;

  Store& store_;
  VersionReplica& replica_;
  Turn& turn_;
  Jobs jobs_;
  std::deque<PartitionNumber> waiting_;  // Jobs that have not begun.
  size_t running_ = 0;
  bool is_timed_ = false;  // There is a timer for BeginJobs.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_TRANSFER_H_
