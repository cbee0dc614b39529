// Exchange is one run of anti-entropy: it makes all copies of one partition
// equal to the copy of this server, the leader. It asks the owners, including
// this server, what they have, and descends a Merkle tree to the records that
// differ:
//
//   hash slots  of the partition                       List::Level::kSlots
//   buckets     of the hash slots that differ          kBuckets
//   stamps      of all records in buckets that differ  kKeys; from all owners
//
// A strong record that differs is repaired in one of two ways (rule B5):
//
//   copy         If a majority that includes this server has the record with
//                the highest stamp, this server sends it unchanged to the
//                owners that lack it. The record is a finished write, so the
//                copy changes no majority's answer, whatever happens to the key
//                meanwhile. So it need not wait for the calls on the key.
//   read repair  Otherwise the leader writes the value again, under its own
//                stamp. A copy would be wrong: an unreachable owner may have an
//                unfinished write with a higher stamp, computed without this
//                value. Clients would read this value first and that one later.
//
// Strong writes in flight make copies differ for a moment, but are not
// repaired. Messages from one server to another keep their order, so an owner
// has received all writes that this server sent before its request. This server
// recognizes later writes by reading its own copy.
//
// For a key of the eventual database, this server sends its own record. The
// other owner merges it into its copy and answers with the result, which this
// server merges in turn. This needs no majority and is safe during any write.
//
// Servers that are still receiving their copy take no part; see Transfer.
//
// If messages are lost, the exchange ends without having found every
// difference. The next exchange finds the rest.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_EXCHANGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_EXCHANGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Exchange {
 public:
  using ReadRepair = std::function<void(Database, const std::string& key)>;
  // Is called at the end. `again` is true if something differed or could not be
  // compared, so that another exchange is needed.
  using OnEnd = std::function<void(bool again)>;

  // `find_leader` returns the highest ballot that the worker knows, and the
  // leader that this server replaces.
  Exchange(PartitionNumber partition, Store& store, Turn& turn,
           ClientCalls::FindLeader find_leader, ReadRepair read_repair,
           OnEnd on_end);

  // Ends a running exchange, and reports that another one is needed.
  void Stop();

  // Returns false and does not begin if no other owner can be reached, or if
  // this server has no complete copy.
  // Requires: it is not running, and the hashes of the store are complete.
  bool Begin();
  bool running() const { return !sides_.empty(); }

  // These take the answers to its requests, and ignore other answers.
  void Take(const CallId& call, const Listed& listed);
  void Take(const CallId& call, const Merged& merged);
  void Take(const CallId& call, const Refused& refused);

 private:
  using Hashes = std::map<uint32_t, uint64_t>;  // By part.

  // What an owner reports about a record. All zero if it has no such record.
  struct Mark {
    Stamp stamp = {};   // Of a strong record.
    uint64_t hash = 0;  // Of a record of the eventual database.
    uint64_t size = 0;  // Of the same record, in bytes.
  };

  // An owner, and what it has answered.
  struct Side {
    ServerNumber server = 0;
    std::optional<CallId> asked = std::nullopt;  // An answer is still to come.
    bool differs = true;  // Some hash slot differs from this server's.
    bool known = true;    // The owner knows its hashes.
    Hashes hashes = {};
    std::map<std::string, Mark, std::less<>> marks = {};  // By stored key.
    std::optional<std::string> next = std::nullopt;       // A stored key, too.

    Mark MarkOf(std::string_view stored_key) const;
  };
  using Sides = std::vector<Side>;

  void AddSides();
  // A read repair may have made this server take a new ballot since the
  // exchange began.
  Ballot HighestBallot() const { return find_leader_(partition_).highest; }
  void Watch();
  void End();

  void Ask(List question);
  void Send(const Side& side);
  void SendLater(Side* side);
  Sides::iterator Find(const CallId& call);
  void Add(const Listed& listed, Side* side) const;
  void GoOn();

  std::vector<uint32_t> FindDifferentParts();
  void AskForBuckets();
  void RepairKeys();
  // These return the amount of work done, in bytes.
  size_t RepairStrong(std::string_view stored_key);
  size_t RepairVersions(std::string_view stored_key);
  size_t SendVersions(ServerNumber to, const std::string& key);
  void SendCopies();

  const PartitionNumber partition_;
  Store& store_;
  Turn& turn_;
  const ClientCalls::FindLeader find_leader_;
  const ReadRepair read_repair_;
  const OnEnd on_end_;

  uint64_t round_ = 0;  // Counts the exchanges.
  Time heard_;          // When the last answer came.
  bool again_ = false;
  bool has_majority_ = false;    // sides_ has a majority of the owners.
  List question_;                // The last one.
  Sides sides_;                  // This server first. Empty: it is not running.
  std::vector<uint32_t> slots_;  // Differing hash slots still to examine.
  std::map<ServerNumber, Copy> copies_;
  // The keys of records that were sent to be merged, and not answered yet.
  std::map<CallId, std::string> merges_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_EXCHANGE_H_
