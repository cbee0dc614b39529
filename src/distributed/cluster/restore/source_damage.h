// What a restore does with a damaged source: it reads a repaired copy, and
// knows from the repair in which ranges of keys that copy does not count.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_SOURCE_DAMAGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_SOURCE_DAMAGE_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/distributed/cluster/restore/restore_source.h"

namespace lissom::cluster {

// Makes `source->db` a repaired copy, and sets the other fields about damage.
// Errors: those of DB::Repair. Requires: `source->space` is set.
absl::Status RepairSource(RestoreSource* source);

// Whether a damaged range of `source` has a stored key from `first` to `last`.
bool IsHurt(const RestoreSource& source, std::string_view first,
            std::string_view last);

struct SourceView {
  DB& db;
  bool has_damage = false;  // Otherwise RestoreSource::hurt does not matter.
};
// Returns what to read for the stored keys in [begin, end). That is the source
// as it was given, if it has no damage there: a repair also reports some keys
// around the damage.
SourceView ViewOfSource(const RestoreSource& source, const std::string& begin,
                        const std::string& end);

// Returns a sentence that names the damaged keys. Empty: there are none.
std::string DescribeDamage(const RestoreSource& source);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_SOURCE_DAMAGE_H_
