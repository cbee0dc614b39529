#include "src/distributed/member/changed_directory.h"

#include <sys/stat.h>

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/store/numbers.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

std::string AdviceAfterChange(const cluster::StoredPlace& place,
                              const std::string& directory) {
  const std::string restore = absl::StrCat(
      "create a new cluster from what is left: lissomd --dir NEW --restore ",
      directory, " --accept-loss");
  const std::string restore_all = absl::StrCat(
      "stop all servers, and ", restore, ", with their directories, too");
  const cluster::ServerNumber self =
      place.map == nullptr
          ? 0
          : cluster::FindDirectory(*place.map, place.directory);
  if (self == 0) {
    return absl::StrCat(
        "It does not say which server it belongs to. If other servers have "
        "copies, use LISSOM REPLACE there, and start this one with --join and "
        "a new directory. Otherwise ",
        restore);
  }
  if (place.map->servers.size() == 1) {
    return absl::StrCat("No other server has its keys. To continue, ", restore);
  }
  const cluster::MapChange replace = {
      .kind = cluster::MapChange::Kind::kReplace,
      .server = self,
      .only_whole = true};
  if (!cluster::Apply(*place.map, replace).ok()) {
    return absl::StrCat("It may have the only copy of some keys. To continue, ",
                        restore_all);
  }
  return absl::StrCat(
      "Start it with --rejoin ", self,
      " while the other servers run: that puts the directory aside, and fills "
      "a new one from their copies. If one of them is lost or was changed, "
      "too, ",
      restore_all);
}

// Release 0.3.0 served with a repaired directory, and a refusal now would undo
// nothing. Each start reserves numbers from the wall clock on. FileSystem knows
// no times, so the result is false if `directory` is not on the system's own.
bool HasStartedSinceRepairs(DB& db, FileSystem& files,
                            const std::string& directory) {
  const auto numbers = cluster::Numbers::Open(db, 0);
  const auto repairs = files.ListDirectory(directory + "/lost");
  if (!numbers.ok() || !repairs.ok()) return false;
  bool has_report = false;
  for (const std::string& repair : *repairs) {
    const std::string path =
        absl::StrCat(directory, "/lost/", repair, "/REPORT");
    struct stat report = {};
    if (stat(path.c_str(), &report) != 0) continue;
    const uint64_t micros =
        static_cast<uint64_t>(report.st_mtim.tv_sec) * 1'000'000 +
        static_cast<uint64_t>(report.st_mtim.tv_nsec) / 1000;
    if ((*numbers)->Between() <= micros + cluster::Numbers::kReserved)
      return false;
    has_report = true;
  }
  return has_report;
}

}  // namespace

absl::StatusOr<cluster::OutsideTraces> FindChanges(
    DB& db, FileSystem& files, const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(cluster::OutsideTraces traces,
                          cluster::FindOutsideTraces(db, files, directory));
  if (traces.was_repaired && !traces.is_marked) {
    traces.was_repaired = !HasStartedSinceRepairs(db, files, directory);
  }
  return traces;
}

absl::Status CheckIsUnchanged(DB& db, FileSystem& files,
                              const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const cluster::StoredPlace place,
                          cluster::ReadPlace(db));
  LISSOM_ASSIGN_OR_RETURN(const cluster::OutsideTraces traces,
                          FindChanges(db, files, directory));
  const std::string change = traces.Describe();
  if (change.empty()) return absl::OkStatus();
  std::string text =
      absl::StrCat(directory, " ", change,
                   ". So it may lack writes that its server has acknowledged, "
                   "and a server cannot start with it. ",
                   AdviceAfterChange(place, directory));
  // Release 0.3.0 may have served since, and a copy has lost the time of that.
  if (!traces.has_other_id && !traces.is_marked) {
    absl::StrAppend(&text,
                    ". Only if an earlier release has run in it since that "
                    "repair, move ",
                    directory, "/lost elsewhere instead");
  }
  return absl::DataLossError(text);
}

}  // namespace lissom
