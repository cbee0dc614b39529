// RestorePlan decides which records of which sources a restore takes, and says
// what may be lost. It looks only at the sources' maps, labels and heartbeats.
//
// All parts of one backup have every acknowledged write (BackupCoordinator),
// and so do the last directories of all servers. Anything less is a risk:
//
// - A partition has its strong writes if a majority of its replicas is there.
//   Otherwise the newest records may be missing, also tombstones.
// - An eventual write may have been acknowledged by a single server.
// - A source does not count where it is damaged, and nowhere if it was changed
//   from outside.
//
// These records are ignored, because their tombstones may be gone:
//
// - those of a source that does not know the last sweep of their partition,
//   unless no later copy is left,
// - those of a server that was replaced or had to stop, unless all sources are
//   such, and
// - if a server is missing, the strong records that a server had not yet
//   deleted after their replica moved away.
//
// Immutable.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_PLAN_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/restore/restore_source.h"

namespace lissom::cluster {

class RestorePlan {
 public:
  // kInvalidArgument: there is no source, two are of the same server, or they
  // do not belong to one cluster, or to one backup.
  static absl::StatusOr<RestorePlan> Make(std::vector<RestoreSource> sources);

  const std::vector<RestoreSource>& sources() const { return sources_; }
  const Map& map() const { return *map_; }  // The newest one of the sources.

  enum class Use : uint8_t { kNothing, kEventualRecords, kAllRecords };
  Use UseOf(size_t source, PartitionNumber partition) const;

  // Whether the sources have all strong writes of the partition, even without
  // those whose indexes are in `without`.
  bool HasEnoughCopies(PartitionNumber partition,
                       const std::vector<size_t>& without = {}) const;

  // Sentences that say what is missing or ignored, and what follows from that.
  // Empty: the sources have every acknowledged write, except for eventual ones
  // that only a damaged source had.
  const std::vector<std::string>& risks() const { return risks_; }
  // It is equal for equal sources, whatever their paths and their order are.
  uint64_t Fingerprint() const;

 private:
  // kOld: the directory may lack writes that its server has acknowledged.
  enum class State : uint8_t { kCurrent, kOld, kIgnored };

  explicit RestorePlan(std::vector<RestoreSource> sources);

  bool IsBackup() const { return sources_.front().label.has_value(); }
  void FindStaleSources();
  void FindMissingServers();
  void FindNeededSweeps();
  void FindCopiesBeforeSweeps();
  void FindWeakPartitions();
  void FindDoubtfulSources();
  void FindSharedDamage();

  std::vector<RestoreSource> sources_;
  std::shared_ptr<const Map> map_;
  std::vector<State> states_;  // By source.
  // By partition: the sweep that a source must know in order to be used.
  std::vector<Epoch> needed_sweeps_;
  bool has_all_servers_ = true;
  std::vector<std::string> risks_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_PLAN_H_
