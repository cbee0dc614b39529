// Exchange makes all copies of one partition equal to that of this server,
// its leader (anti-entropy). It asks the owners, this server among them, what
// they have, and goes down a Merkle tree to the records that differ:
//
//   hash slots   of the partition                        List::Level::kSlots
//   buckets   of the hash slots that differ              kBuckets
//   stamps    of all records in buckets that differ   kKeys; from all owners
//
// What it does with a strong record that differs (rule B5):
//
//   copy     A majority has the record with the highest stamp, and this server
//            is among them: it sends that record, unchanged, to those that lack
//            it. The record is a finished write, so a copy changes no answer of
//            a majority, whatever happens to the key meanwhile. So it need not
//            wait for the calls on the key.
//   settle   Otherwise the leader writes the value again, under its own stamp.
//            A copy would be wrong: an owner that is out of reach may have an
//            unfinished write with a higher stamp, which was computed without
//            this one. Clients would read this value, and that one later.
//
// Strong writes under way differ for a moment, but are left alone. The messages
// from one server to another keep their order, so an owner has received all
// writes that this server sent before its question; and what this server has
// written since then, it sees in its own copy.
//
// Of the eventual database it sends its own record. The other owner merges that
// into its copy and answers with the result, which this server merges into its
// own one. This needs no majority, and is never wrong, whatever is under way.
//
// Servers that still get their copy take no part: Transfer is for them.
//
// Messages may be lost, and then it ends without having found everything. The
// next comparison finds the rest.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_REPAIR_EXCHANGE_H_
#define LISSOM_SRC_CLUSTER_REPAIR_EXCHANGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/cluster/calls/client_calls.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/store/store.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

class Exchange {
 public:
  using ReadRepair = std::function<void(const std::string& key)>;
  // Told at the end. `again`: something differed or could not be compared, so
  // another comparison is needed.
  using OnEnd = std::function<void(bool again)>;

  // `find_leader` tells the highest ballot that the worker knows, and whom this
  // server replaces.
  Exchange(PartitionNumber partition, Store& store, Turn& turn,
           ClientCalls::FindLeader find_leader, ReadRepair read_repair,
           OnEnd on_end);

  // Ends it. Another comparison is needed.
  void Stop();

  // False: no other owner can be reached, or this server has no complete copy,
  // and it did not begin.
  // Requires: it is not running, and the hashes of the store are complete.
  bool Begin();
  bool running() const { return !sides_.empty(); }

  // Answers to its questions. Others are ignored.
  void Take(const CallId& call, const Listed& listed);
  void Take(const CallId& call, const Merged& merged);
  void Take(const CallId& call, const Refused& refused);

 private:
  using Hashes = std::map<uint32_t, uint64_t>;  // By part.

  // What an owner says of a record. All zero: it has none.
  struct Mark {
    Stamp stamp = {};   // Of a strong one.
    uint64_t hash = 0;  // Of one of the eventual database,
    uint64_t size = 0;  // in bytes.
  };

  // An owner, and what it has answered.
  struct Side {
    ServerNumber server = 0;
    std::optional<CallId> asked = std::nullopt;  // An answer is still to come.
    bool differs = true;  // From this server, in some hash slot.
    bool known = true;    // Its hashes.
    Hashes hashes = {};
    std::map<std::string, Mark, std::less<>> marks = {};  // By stored key.
    std::optional<std::string> next = std::nullopt;       // A stored key, too.

    Mark MarkOf(std::string_view stored_key) const;
  };
  using Sides = std::vector<Side>;

  void AddSides();
  // To settle a key, this server may have taken a new one since the comparison
  // began.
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
  // These return how much work it was, in bytes.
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

  uint64_t round_ = 0;  // Counts the comparisons.
  Time heard_;          // When the last answer came.
  bool again_ = false;
  bool has_majority_ = false;    // Of the owners, in sides_.
  List question_;                // The last one.
  Sides sides_;                  // This server first. Empty: it is not running.
  std::vector<uint32_t> slots_;  // Differ, and were not looked into yet.
  std::map<ServerNumber, Copy> copies_;
  // The keys of records that were sent to be merged, and not answered yet.
  std::map<CallId, std::string> merges_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_REPAIR_EXCHANGE_H_
