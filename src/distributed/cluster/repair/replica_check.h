// ReplicaCheck finds out whether this server's replicas have all writes that
// the other replicas had when the check began. It repairs nothing: that is the
// task of anti-entropy, which the leader runs. A check begins at each start,
// and whenever the server may have missed messages.
//
// It compares each partition with each other owner, once a second, until all
// hash slots are done. A hash slot is done when
//
// - its hashes were equal once, or
// - this server has read the other's records there, and has got each of them or
//   a later one. This is for hash slots that are written all the time, so a
//   check also ends under constant writes.
//
// Doubts come in bursts, and all the time while a link flaps or the server is
// overloaded. So one check covers all doubts of a moment, the rate of checks is
// limited, and a new check lets unfinished comparisons end before it repeats
// them.
//
// It also counts the servers that do not answer, since they may miss writes.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_REPLICA_CHECK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_REPLICA_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class ReplicaCheck {
 public:
  using FindHighest = std::function<Ballot(PartitionNumber)>;
  using WantExchange = std::function<void(PartitionNumber)>;

  // The references must outlive this object.
  ReplicaCheck(Store& store, Turn& turn, FindHighest highest, WantExchange want)
      : store_(store),
        turn_(turn),
        highest_(std::move(highest)),
        want_(std::move(want)) {}

  // `doubts` counts the events after which the server may lack writes. If it
  // has risen, a check begins: the first one at once, others within 10 seconds.
  void Want(uint64_t doubts);
  void Adopt();  // The map has changed.
  void Retry();  // A link has opened.
  // These take the answers to its requests, and ignore other answers.
  void Take(const CallId& call, const Listed& listed);
  void Take(const CallId& call, const Refused& refused);

  // The doubts that there were when the last check began.
  uint64_t doubts() const { return doubts_; }
  // The partitions that a check compares, and those that are not done.
  size_t partitions() const { return partitions_; }
  size_t open_partitions() const { return open_.size(); }
  // Whether more is left to do than to wait for servers that do not answer.
  bool is_behind() const { return jobs_.size() > blocked_.size(); }
  size_t silent_servers() const { return silent_servers_; }

 private:
  using Pair = std::pair<PartitionNumber, ServerNumber>;

  // What this server lacked of the records that it has read last.
  struct Page {
    std::vector<std::pair<std::string, Stamp>> strong;  // By stored key.
    std::vector<std::pair<std::string, VectorClock>> eventual;
    std::optional<std::string> next;  // Where to read when it has them.
    int rounds = 0;                   // How often it has looked for them.
  };
  struct Job {
    int rounds = 0;            // How often the hashes have differed.
    std::set<uint32_t> slots;  // Those that are not done, after round 0.
    // These are of the first of `slots`.
    std::optional<std::string> from;
    std::optional<Page> page;
    bool is_outdated = false;  // It began before the last check did.
  };
  struct Request {
    Pair pair;
    bool reads_records = false;
    Time sent = absl::ZeroDuration();
  };

  // The servers with which this one compares the partition.
  std::vector<ServerNumber> OthersOf(PartitionNumber partition) const;
  void Begin();
  void Tick();
  void ProbeSilentServers();
  void AskNext();
  void TakeHashes(const Pair& pair, const Listed& listed);
  void TakeRecords(const Pair& pair, const Listed& listed);
  // Removes from `page` what this server has by now.
  void Prune(Page* page);
  // Reads more records, unless the job is done or waits for some.
  void GoOn(const Pair& pair);
  void Block(const Pair& pair);
  void Finish(const Pair& pair);
  void End(const Pair& pair);

  Store& store_;
  Turn& turn_;
  const FindHighest highest_;
  const WantExchange want_;
  uint64_t doubts_ = 0;
  uint64_t wanted_doubts_ = 0;  // If it differs, the next check has a timer.
  // When the last check would have begun if there were no bursts.
  Time paced_begin_ = -absl::InfiniteDuration();
  std::optional<Time> first_begin_;
  bool is_timed_ = false;
  size_t partitions_ = 0;
  std::map<Pair, Job> jobs_;
  std::map<PartitionNumber, size_t> open_;  // The number of its jobs.
  std::set<Pair> blocked_;  // Jobs that wait for an answer, or for space.
  std::deque<Pair> due_;
  std::map<CallId, Request> requests_;
  std::string probe_key_;          // Any key of the worker's first partition.
  std::set<ServerNumber> silent_;  // At the last tick.
  size_t silent_servers_ = 0;      // At the last two ticks.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_REPLICA_CHECK_H_
