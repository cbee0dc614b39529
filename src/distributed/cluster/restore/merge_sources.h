// MergeSources reads the sources of a restore side by side, and makes one
// record for each key: the strong one with the highest stamp, or the merge of
// the eventual ones. It holds the records of one key at a time.
//
// The records are stamped anew, as if the partition's first owner had written
// them. Old stamps would win over the writes of the new cluster, whose epochs
// begin at 1. Old vector clocks name servers that it does not have, and could
// cover its new events. Siblings keep their order and their times.
//
// Where a source is damaged, or was changed from outside, it may have a value
// whose delete the others have swept. So its strong records are used only if
// the others are too few.
//
// A deleted key gets no record: all copies in the new cluster are equal, so
// none has a value that a tombstone would have to replace.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_MERGE_SOURCES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_MERGE_SOURCES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/ballot.h"
#include "src/distributed/cluster/restore/restore_plan.h"

namespace lissom::cluster {

struct MergeCounts {
  uint64_t strong = 0;  // Keys.
  uint64_t eventual = 0;
  uint64_t ignored = 0;  // Records that the plan does not use.

  // The records that could be read but not decoded, by the path of the source.
  struct Malformed {
    uint64_t count = 0;
    std::string first_key = {};
  };
  std::map<std::string, Malformed> malformed = {};
  bool has_lost_malformed = false;  // The other copies of one are too few.
  // After kDataLoss: the index of the source whose files are damaged.
  std::optional<size_t> damaged_source = std::nullopt;
};

// The ballot of the restored records. Their owners must store it as promised.
Ballot RestoredBallot(const PartitionMap& partition);

using TakeRecord = absl::FunctionRef<absl::Status(std::string_view stored_key,
                                                  std::string_view record)>;

// Calls `take` for each record of `partition` of the new `map`, in the order of
// the stored keys, and adds to `counts`. The records depend on nothing else.
// Errors: those of `take`, and those of a source, which name it.
absl::Status MergeSources(const RestorePlan& plan, const Map& map,
                          PartitionNumber partition, TakeRecord take,
                          MergeCounts* counts);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_MERGE_SOURCES_H_
