// SingleServerTombstones decides which tombstones a worker removes at once,
// without a sweep. The disk of a single server then depends only on its live
// keys.
//
// Rule T7: only a server that is alone in its map does so. Why nothing comes
// back: a tombstone only serves to beat older values. No other server has one,
// because a server that joins begins without records, and gets none before this
// worker has adopted a map with it. A late message of a server that is gone has
// a lower ballot than the promise to this server's leader, and is refused. The
// leader's own messages arrive in their turn, and in order. Its later stamps
// are higher than the removed one, because the promise stays.
//
// Rule W3: the tombstone of a key that was watched while it was absent stays,
// or a SET and a DEL would leave it looking untouched. The worker remembers two
// generations of such keys. The tokens of an earlier generation, or of an
// earlier worker, count as touched (token.h).
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SINGLE_SERVER_TOMBSTONES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SINGLE_SERVER_TOMBSTONES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "src/distributed/cluster/calls/token.h"
#include "src/distributed/cluster/calls/turn.h"

namespace lissom::cluster {

class SingleServerTombstones {
 public:
  static constexpr size_t kGenerationKeys = 50'000;  // They take 0.6 MiB.

  // `turn` must outlive this object.
  explicit SingleServerTombstones(const Turn& turn) : turn_(turn) {}

  // Whether the leader may remove a tombstone that it has just written.
  bool MayRemove(PartitionNumber partition, std::string_view stored_key) const;
  // The same for all keys that the database has in the partition.
  bool MayRemoveAll(PartitionNumber partition, Database database) const {
    return MayRemove(partition, FirstPlaceOf(partition, database));
  }
  // Notes that an absent key is watched, and returns Token::generation.
  uint64_t Watch(PartitionNumber partition, std::string_view stored_key);
  Token::Era EraOf(PartitionNumber partition) const;

 private:
  // It counts as watched when any key behind it does.
  std::string FirstPlaceOf(PartitionNumber partition, Database database) const;
  uint64_t HashOf(std::string_view stored_key) const;

  const Turn& turn_;
  // Hashes of stored keys. A collision only leaves a tombstone for a sweep.
  absl::flat_hash_set<uint64_t> newer_;
  absl::flat_hash_set<uint64_t> older_;
  uint64_t older_generation_ = 1;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SINGLE_SERVER_TOMBSTONES_H_
