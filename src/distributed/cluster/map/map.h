// Map says which server owns which part of the keys. Every server has the whole
// map. Reads and writes consult it, and never wait for a change of the map.
//
//   key --HashSlotOf--> hash slot --top bits--> partition --> N replicas
//
// The servers decide together which map comes next (agreement/map_consensus.h).
// The version grows by one with each map.
//
// Threads: immutable once it is made; share it freely.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/hash_slot.h"

namespace lissom::cluster {

using ServerNumber = uint32_t;  // From 1; never used again. 0: no server.
using PartitionNumber = uint32_t;
using Epoch = uint64_t;

// The feature level says which bytes the servers of a cluster may store and
// send. It rises when the servers understand a higher one, and never falls.
using FeatureLevel = uint32_t;
inline constexpr FeatureLevel kFirstLevel = 1;  // That of release 0.2.0.
// That of releases 0.6.0 and 0.7.0. Servers treat a stored map of a lower level
// as if it had this one, and raise it before any other change (MapKeeper).
inline constexpr FeatureLevel kMinLevel = 5;
inline constexpr FeatureLevel kSixthLevel = 6;
inline constexpr FeatureLevel kMaxLevel = kSixthLevel;

// Redis clients select databases by the numbers below this one.
inline constexpr int kSelectableDatabases = 16;
// The eventual database has this number if clients cannot select it.
inline constexpr int kNoEventualDb = kSelectableDatabases;
// Its number below the sixth feature level, unless an option names another one.
inline constexpr int kOldEventualDb = 1;

// Maps a client's number to that of a Database, and back. They are equal,
// except that `eventual_db` and 1 are swapped.
inline int SwapEventual(int number, int eventual_db) {
  return number == eventual_db ? 1 : number == 1 ? eventual_db : number;
}

bool Contains(const std::vector<ServerNumber>& servers, ServerNumber server);

struct Server {
  // kLeaving: the server moves its copies to others, and then it is gone.
  // kGone: it no longer belongs to the cluster. It stays in the map, so that
  // its number is never used again.
  enum class State : uint8_t { kMember, kLeaving, kGone };
  static constexpr uint32_t kUsualWeight = 100;
  static constexpr uint32_t kMaxWeight = 1000 * kUsualWeight;

  ServerNumber number = 0;
  std::string address;  // HOST:PORT, where the other servers reach it.
  // A random number that the server chose when it created its database. 0: the
  // cluster does not exist yet.
  uint64_t directory = 0;
  State state = State::kMember;
  // Its share of the data is in proportion to this. 0: it keeps none.
  uint32_t weight = kUsualWeight;
  std::string rack = {};
  std::string data_center = {};
  // Not 0: it is a spare, and has this weight while the cluster needs it.
  uint32_t spare_weight = 0;
  // Its weight has been 0 since it joined. So it has no records, not even as a
  // fallback: only owners of some partition are asked to be one. It is false
  // for servers that joined under release 0.3.0 or earlier.
  bool never_had_data = false;

  bool KeepsData() const { return state == State::kMember && weight > 0; }
  bool IsSpare() const { return state == State::kMember && spare_weight > 0; }
  bool IsIdleSpare() const { return IsSpare() && weight == 0; }
  bool operator==(const Server&) const = default;
};

// One copy of a partition.
struct Replica {
  ServerNumber server = 0;  // The server with the copy. 0: it is lost.
  // The server that is receiving the copy and will replace `server`. 0: none.
  ServerNumber next = 0;

  bool operator==(const Replica&) const = default;
};

// Whether a server has the replica's copy, and the copy is not moving.
inline bool IsWhole(const Replica& replica) {
  return replica.server != 0 && replica.next == 0;
}

class PartitionMap {
 public:
  PartitionMap() = default;
  PartitionMap(Epoch epoch, std::vector<Replica> replicas,
               std::vector<ServerNumber> learners = {});
  // Returns a partition with one replica on each of `servers`.
  static PartitionMap Of(Epoch epoch, const std::vector<ServerNumber>& servers);

  // The version of the map that last changed this partition.
  Epoch epoch() const { return epoch_; }
  const std::vector<Replica>& replicas() const { return replicas_; }
  // Servers that receive additional copies, which do not count yet. They will
  // become replicas, because the cluster has fewer copies than it should have.
  const std::vector<ServerNumber>& learners() const { return learners_; }

  // The servers that get every write: first those that have a copy, in the
  // order of the replicas, then those that are receiving one.
  const std::vector<ServerNumber>& owners() const { return owners_; }
  bool IsOwner(ServerNumber server) const;
  // Whether a replica has its copy at this server.
  bool HasCopy(ServerNumber server) const;
  // Whether a server is receiving a copy, or a lost copy needs a server.
  bool IsChanging() const;

  bool operator==(const PartitionMap&) const = default;

 private:
  Epoch epoch_ = 0;
  std::vector<Replica> replicas_;
  std::vector<ServerNumber> learners_;
  std::vector<ServerNumber> owners_;
};

struct Map {
  uint64_t version = 0;
  uint64_t cluster = 0;  // A random number. 0: it does not exist yet.
  int copies = 0;        // N: how many replicas each partition should have.
  std::vector<Server> servers;           // By number, from 1 on.
  std::vector<ServerNumber> voters;      // They decide the next map.
  std::vector<PartitionMap> partitions;  // A power of two, 64 to 16384.
  FeatureLevel level = kMinLevel;

  // By partition, the epoch of its last sweep; 0: none. Empty: there was no
  // sweep. A copy from an earlier epoch may have keys that were deleted.
  std::vector<Epoch> swept = {};
  // The name of the backup that is being made. Empty: none. Meanwhile no
  // server joins, no sweep removes records, and no server deletes records that
  // it has moved or handed off.
  std::string backup = {};
  uint64_t backup_id = 0;  // A random number of that backup. 0: none.

  // The number by which clients select the eventual database. It is set when
  // the map gets the sixth level, and never changes. Below that level, each
  // server takes the number from its own options.
  int eventual_db = kNoEventualDb;

  PartitionNumber PartitionOf(HashSlot slot) const {
    return static_cast<PartitionNumber>(slot * partitions.size() /
                                        kHashSlotCount);
  }
  // Returns the first hash slot of a partition. The partition ends where the
  // next one begins.
  uint32_t FirstSlotOf(PartitionNumber partition) const {
    return static_cast<uint32_t>(size_t{partition} * kHashSlotCount /
                                 partitions.size());
  }
  // Null: there is no such server, or it is gone.
  const Server* Find(ServerNumber server) const;
  size_t CountServers() const;  // Without those that are gone.
  bool OwnsAPartition(ServerNumber server) const;

  bool operator==(const Map&) const = default;
};

// Servers that are gone do not count, but they use up numbers.
inline constexpr size_t kMaxServers = 1000;
inline constexpr ServerNumber kMaxServerNumber = 10'000;

// Returns the min number of voters in a cluster of `servers` servers; see
// voters.h. It is never two: both would be needed for each decision.
size_t VoterCount(size_t servers);

// Returns the owners of `partition`, then those of the partitions that follow
// it on the ring, each server once. When owners do not answer, the next servers
// in the list are their fallbacks. A leaving server is never a fallback.
std::vector<ServerNumber> PreferenceList(const Map& map,
                                         PartitionNumber partition);

// A small set of servers, such as those that have answered a request.
class ServerSet {
 public:
  bool Contains(ServerNumber server) const;
  void Insert(ServerNumber server);
  size_t size() const { return servers_.size(); }
  bool empty() const { return servers_.empty(); }
  const std::vector<ServerNumber>& all() const { return servers_; }

 private:
  std::vector<ServerNumber> servers_;
};

// Whether replica number `replica` of `partition` has answered, given that the
// servers in `answered` have. All code that counts answers uses this function.
//
// Rule S3: while a replica moves, both of its servers must have answered.
// Rule S5: a lost replica never counts, even if a server is rebuilding it.
bool Counts(const PartitionMap& partition, const ServerSet& answered,
            size_t replica);
// How many replicas have answered, and whether they are a majority.
size_t CountReplicas(const PartitionMap& partition, const ServerSet& answered);
bool MajorityCounts(const PartitionMap& partition, const ServerSet& answered);

struct FixedMapOptions {
  std::vector<std::string> addresses;  // Server n is at addresses[n - 1].
  int copies = 3;                      // N: 1, 3, 5 or 7.
  int partitions = 1024;
};

// Returns the first map of a cluster of these servers, with the replicas placed
// evenly. The same options give the same map everywhere. In this map the
// cluster does not exist yet. A single server has one copy of each key,
// whatever N is.
// kInvalidArgument: N is not an allowed value or exceeds the number of servers,
// there are exactly two servers, an address is repeated or empty, or the number
// of partitions is not a power of two from 64 to 16384.
absl::StatusOr<Map> FixedMap(const FixedMapOptions& options);

// kInvalidArgument: the map is invalid; the message says why.
absl::Status CheckMap(const Map& map);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_H_
