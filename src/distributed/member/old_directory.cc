#include "src/distributed/member/old_directory.h"

#include "absl/status/status.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/member/changed_directory.h"
#include "src/distributed/member/rejoin.h"
#include "util/status_macros.h"

namespace lissom {

absl::StatusOr<OldDirectory> OldDirectory::Open(const MemberOptions& options,
                                                const std::string& path,
                                                const cluster::Map& map) {
  OldDirectory old;
  LISSOM_ASSIGN_OR_RETURN(old.db,
                          OpenExisting(options, path, DB::OpenReadOnly));
  if (old.db == nullptr) return absl::DataLossError("there is no database");
  LISSOM_ASSIGN_OR_RETURN(const cluster::StoredPlace place,
                          cluster::ReadPlace(*old.db));
  if (place.map == nullptr || place.map->cluster != map.cluster) {
    return absl::DataLossError(
        "it does not belong to a server of this cluster");
  }
  LISSOM_ASSIGN_OR_RETURN(const cluster::OutsideTraces traces,
                          FindChanges(*old.db, *options.db.file_system, path));
  old.flaw = traces.Describe();
  if (!old.flaw.empty()) return old;
  if (cluster::IsGone(*place.map, place.directory)) {
    // That map may name sweeps that came after the server was replaced.
    LISSOM_ASSIGN_OR_RETURN(old.last_epoch, cluster::ReadLastOwnMap(*old.db));
  } else if (place.failure.ok()) {
    old.last_epoch = place.map->version;
  } else {
    // It may have stored a newer map before it was found out.
    old.flaw = "is an old copy, or has lost writes";
  }
  return old;
}

std::unique_ptr<Iterator> OldDirectory::EventualRecords(uint32_t slot) const {
  const std::string begin =
      cluster::PlaceOfKey(slot, cluster::Database::kEventual, "");
  ReadOptions options;
  options.fill_cache = false;
  ++options.iterate_upper_bound.emplace(begin).back();  // The next database.
  std::unique_ptr<Iterator> records = db->NewIterator(options);
  records->Seek(begin);
  return records;
}

}  // namespace lissom
