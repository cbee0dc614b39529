// How an owner lists the keys of one database (List::Level::kNames), and how
// the lists of several owners become one page.
//
// Rule L1: a page merges the lists of a majority under one epoch, and ends
// where the shortest list does. A key is left out only if a read would find it
// absent (rule B3). So a key that exists all the time is on its page, wherever
// the copies move.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_NAMES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_NAMES_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/key_page.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Lists committed records, also tombstones, with empty values. It reads about
// kPieceBytes at most. Fails if records are unreadable, because they must not
// count as missing. Requires: `list` has two parts.
absl::StatusOr<Listed> ListNames(Store& store, Epoch epoch, const List& list);

// The lists that the owners of a partition have sent so far, for RepeatedCalls.
// Thread-compatible.
class NameLists {
 public:
  explicit NameLists(const PartitionMap& partition) : partition_(&partition) {}
  // Gathers the lists of these servers instead of those of the owners.
  NameLists(const PartitionMap& partition, std::vector<ServerNumber> servers)
      : partition_(&partition), servers_(std::move(servers)) {}
  // Points to the partition's entry in a new map.
  void SetPartition(const PartitionMap& partition) { partition_ = &partition; }

  const std::vector<ServerNumber>& servers() const {
    return servers_.has_value() ? *servers_ : partition_->owners();
  }
  void Add(ServerNumber from, const Listed& listed);
  void Clear() {
    answered_ = ServerSet();
    lists_.clear();
  }
  bool HasMajority() const { return MajorityCounts(*partition_, answered_); }
  bool HasAnswerOf(ServerNumber server) const {
    return answered_.Contains(server);
  }
  // Returns a server that has not answered, or 0 if all have.
  ServerNumber FindSilent() const;
  // Returns a server whose list is not empty or not complete, or 0.
  ServerNumber FindWithRecords() const;

  // Returns the keys that exist at `now_ms`. With 0 it also returns those that
  // have an expired value, or a value behind a newer tombstone.
  KeyPage MakePage(uint64_t now_ms,
                   const UnconfirmedTimes& unconfirmed = {}) const;

 private:
  const PartitionMap* partition_;
  std::optional<std::vector<ServerNumber>> servers_;
  ServerSet answered_;
  std::vector<std::pair<ServerNumber, Listed>> lists_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_NAMES_H_
