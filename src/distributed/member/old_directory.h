// OldDirectory is a directory that a rejoin has put aside, opened for reading.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_OLD_DIRECTORY_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_OLD_DIRECTORY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/member/member_options.h"

namespace lissom {

struct OldDirectory {
  // `map` is that of the new server. Requires: `options` have a file system.
  // kDataLoss: the directory is missing, too damaged, or of another cluster.
  // Others: those of DB::OpenReadOnly.
  static absl::StatusOr<OldDirectory> Open(const MemberOptions& options,
                                           const std::string& path,
                                           const cluster::Map& map);

  // Returns an iterator at the first eventual record of a hash slot. It ends
  // after the last one.
  std::unique_ptr<Iterator> EventualRecords(uint32_t slot) const;

  std::unique_ptr<DB> db;
  // Why its records cannot be trusted, in words such as "is an old copy".
  // Empty: they can.
  std::string flaw;
  std::optional<cluster::Epoch> last_epoch;  // For OfferCall.
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_OLD_DIRECTORY_H_
