// Restore writes the directory of one server of a new cluster, from the parts
// of a backup or from the directories that are left of a cluster.
//
// Each new server runs its own restore, without a network, and takes only the
// partitions that it will own. The new cluster's id is a hash of the sources,
// of the new map, and of a word that the operator gives to all of them. So the
// servers accept each other only if their copies are equal, and refuse all
// servers of the old cluster and of other restores.
//
// The directory's first write says that no server may start with it. The last
// one takes that back. So a restore that is killed leaves no directory that
// could be taken for a whole one.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_H_

#include <string>

#include "absl/status/statusor.h"
#include "lissom/options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/restore/restore_plan.h"

namespace lissom::cluster {

struct RestoreTarget {
  std::string directory = {};
  Options db = {};  // With a file system.
  Map map = {};     // The first map of a cluster that does not exist yet.
  ServerNumber self = 0;
  std::string id = {};       // RestoreOptions::id.
  bool accept_loss = false;  // Go on although writes may be missing.
  FeatureLevel level = kMaxLevel;
  int eventual_db = kNoEventualDb;  // For the map, from the sixth level on.
};

// Returns a report for the operator, in lines. After an error the target is as
// it was. kFailedPrecondition: the target is not empty, a record needs a higher
// feature level, or writes may be missing, and the message says which.
// kInvalidArgument: there are several servers, and no id.
// Others: those of MergeSources, and of the target's database.
absl::StatusOr<std::string> Restore(const RestorePlan& plan,
                                    const RestoreTarget& target);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_H_
