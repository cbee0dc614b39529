#include "src/distributed/cluster/strong/single_server_tombstones.h"

#include <utility>

#include "src/distributed/cluster/store/stored_keys.h"
#include "util/hash.h"

namespace lissom::cluster {

std::string SingleServerTombstones::FirstPlaceOf(PartitionNumber partition,
                                                 Database database) const {
  return PlaceOfKey(turn_.map->FirstSlotOf(partition), database, "");
}

bool SingleServerTombstones::MayRemove(PartitionNumber partition,
                                       std::string_view stored_key) const {
  if (turn_.IsPausedForBackup() ||
      (!turn_.IsAlone(partition) && turn_.options.left_out != Rule::kT7)) {
    return false;
  }
  if (newer_.empty() || turn_.options.left_out == Rule::kW3) return true;
  const uint64_t hash = HashOf(stored_key);
  return !newer_.contains(hash) && !older_.contains(hash);
}

uint64_t SingleServerTombstones::Watch(PartitionNumber partition,
                                       std::string_view stored_key) {
  if (!turn_.IsAlone(partition)) return 0;
  if (newer_.size() >= kGenerationKeys) {
    std::swap(older_, newer_);
    newer_.clear();
    ++older_generation_;
  }
  newer_.insert(HashOf(stored_key));
  newer_.insert(HashOf(FirstPlaceOf(partition, DatabaseOfRecord(stored_key))));
  return older_generation_ + 1;
}

Token::Era SingleServerTombstones::EraOf(PartitionNumber partition) const {
  Token::Era era = {.epoch = turn_.partition(partition).epoch(),
                    .servers = turn_.map->servers.size()};
  if (turn_.options.left_out == Rule::kW2) era.epoch = 0;
  if (turn_.IsAlone(partition)) {
    era.single_server_start = turn_.options.start;
    era.oldest_generation = older_generation_;
  }
  return era;
}

uint64_t SingleServerTombstones::HashOf(std::string_view stored_key) const {
  return Hash64(stored_key, turn_.options.hash_seed);
}

}  // namespace lissom::cluster
