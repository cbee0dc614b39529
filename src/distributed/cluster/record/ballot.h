// Ballot and Stamp order the writes of strong keys.
//
// A server that wants to write the strong keys of a partition chooses a ballot
// and asks a majority of the owners to promise it. Its writes then carry
// stamps: the ballot and a count. Of two records of a key the one with the
// higher stamp is the later one. (Paxos calls a ballot a proposal number.)
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_BALLOT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_BALLOT_H_

#include <compare>
#include <cstdint>
#include <string>

namespace lissom::cluster {

// Ballots are compared field by field, in this order. The ballot with all
// fields zero is the lowest.
struct Ballot {
  uint64_t epoch = 0;   // The partition's epoch.
  uint64_t round = 0;   // Above all rounds that the server has seen.
  uint32_t server = 0;  // The server that chose the ballot.
  uint64_t start = 0;   // The worker's start number; a restart changes it.

  auto operator<=>(const Ballot&) const = default;
};

struct Stamp {
  Ballot ballot;
  uint64_t count = 0;  // Counts the writes under this ballot, from 1.

  auto operator<=>(const Stamp&) const = default;
};

// A ballot prints as "1.7.n2.1766000000000000". The stamp of its third write
// adds "/3".
std::string ToString(const Ballot& ballot);
std::string ToString(const Stamp& stamp);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_BALLOT_H_
