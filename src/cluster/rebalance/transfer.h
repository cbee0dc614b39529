// Transfer gets the copies that are to belong to this server:
//
// - The copy of a replica that moves comes from its present server, just as it
// is
//   there (S4).
// - The copy of a lost replica, or a further copy, comes from the servers of
// all
//   other replicas (S5). Of a strong record, the one with the highest stamp
//   stays.
//
// For each partition it asks a server for the hashes of its hash slots, and
// then reads those that differ, one piece after the other. When it has all
// records, it says so in Output::sealed.
//
// Writes that clients make meanwhile come to this server anyway. Those before
// were refused by the other server from the moment at which it has answered:
// the questions have the epoch of the move (S1).
//
// After a restart of the worker everything begins again. That costs little,
// since most hashes are equal then. Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_REBALANCE_TRANSFER_H_
#define LISSOM_SRC_CLUSTER_REBALANCE_TRANSFER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "src/cluster/calls/turn.h"
#include "src/cluster/eventual/version_replica.h"
#include "src/cluster/store/store.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

class Transfer {
 public:
  // All of them outlive it. Adopt comes next.
  Transfer(Store& store, VersionReplica& replica, Turn& turn)
      : store_(store), replica_(replica), turn_(turn) {}

  // The worker begins, or the map has changed since `before`.
  void Adopt(const Map* before);
  // There is a new link to the server. Questions may have been lost, and so may
  // writes to the copies that this server still gets.
  void Linked(ServerNumber server);
  // An answer to one of its questions. Others are ignored.
  void Take(PartitionNumber partition, const CallId& call,
            const Listed& listed);

 private:
  static constexpr absl::Duration kTimeout = absl::Seconds(5);

  struct Job {
    std::vector<ServerNumber> sources;  // To be read; the last one is next.
    // The question that is under way, and its answer is still to come.
    List question = {};
    std::optional<CallId> asked = std::nullopt;
    absl::Duration timeout = kTimeout;  // With that answer.
    Time since = absl::ZeroDuration();  // Of the question.
    Time ready = absl::ZeroDuration();  // It does not begin before.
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
  bool is_timed_ = false;  // BeginJobs comes again.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_REBALANCE_TRANSFER_H_
