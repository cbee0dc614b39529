#include "src/distributed/cluster/restore/restore.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "lissom/write_batch.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/restore/merge_sources.h"
#include "src/distributed/cluster/restore/source_damage.h"
#include "src/distributed/cluster/store/database_options.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/os/empty_directory.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

// Returns whether the directory exists.
absl::StatusOr<bool> CheckTargetIsEmpty(const RestorePlan& plan,
                                        const RestoreTarget& target) {
  FileSystem& files = *target.db.file_system;
  const std::string& directory = target.directory;
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(directory));
  if (info.type == FileInfo::Type::kAbsent) return false;
  std::vector<std::string> names;
  if (info.type == FileInfo::Type::kDirectory) {
    LISSOM_ASSIGN_OR_RETURN(names, files.ListDirectory(directory));
    std::erase_if(names, IsFileOfSystem);
    for (const RestoreSource& source : plan.sources()) {
      if (source.is_repaired) std::erase(names, RepairSpace::kName);
    }
    if (names.empty()) return true;
  }
  return absl::FailedPreconditionError(absl::StrCat(
      directory,
      " is not an empty directory, and a restore overwrites nothing: name a "
      "new one",
      HintAtFiles(names)));
}

// Errors are ignored: no server starts with what is left.
void ClearTarget(const RestoreTarget& target, bool has_existed) {
  FileSystem& files = *target.db.file_system;
  const absl::StatusOr<std::vector<std::string>> names =
      files.ListDirectory(target.directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (IsFileOfSystem(name)) continue;
    files.RemoveFile(absl::StrCat(target.directory, "/", name), {})
        .IgnoreError();
  }
  if (!has_existed) files.RemoveDirectory(target.directory).IgnoreError();
}

Map CreateRestoredCluster(const RestorePlan& plan,
                          const RestoreTarget& target) {
  const uint64_t word = target.id.empty() ? SystemSeed() : Hash64(target.id);
  const uint64_t seed =
      Hash64(absl::StrCat(word, " ", plan.Fingerprint(), " ", target.level, " ",
                          target.eventual_db, " ", EncodeMap(target.map)));
  std::vector<uint64_t> directories;
  directories.reserve(target.map.servers.size());
  for (const Server& server : target.map.servers) {
    directories.push_back(
        std::max(Hash64(absl::StrCat(server.number), seed), uint64_t{1}));
  }
  return CreateCluster(target.map, directories, target.level,
                       target.eventual_db);
}

absl::Status WriteRestoredRecords(const RestorePlan& plan, const Map& map,
                                  ServerNumber self, DB& db,
                                  MergeCounts* counts) {
  constexpr size_t kBatchBytes = size_t{1} << 20;
  WriteBatch batch;
  size_t bytes = 0;
  const auto write = [&] {
    absl::Status status = db.Write({.disable_wal = true}, batch);
    batch.Clear();
    bytes = 0;
    return status;
  };
  const auto put = [&](std::string_view key, std::string_view value) {
    batch.Put(key, value);
    bytes += key.size() + value.size();
    return bytes < kBatchBytes ? absl::OkStatus() : write();
  };
  const auto put_record = [&](std::string_view key, std::string_view record) {
    if (const auto expiry = IndexedExpiry(key, record); expiry.has_value()) {
      const std::string entry = ExpiryKey(key, *expiry);
      batch.Put(entry, "");
      bytes += entry.size();
    }
    return put(key, record);
  };
  std::vector<PartitionNumber> own;
  for (PartitionNumber p = 0; p < map.partitions.size(); ++p) {
    if (map.partitions[p].IsOwner(self)) own.push_back(p);
  }
  // The keys come in their order, so that compactions need not rewrite them.
  // Only the index by expiry is an exception.
  for (const PartitionNumber p : own) {
    LISSOM_RETURN_IF_ERROR(
        put(BallotKey(p), EncodeBallot(RestoredBallot(map.partitions[p]))));
  }
  for (const PartitionNumber p : own) {
    LISSOM_RETURN_IF_ERROR(MergeSources(plan, map, p, put_record, counts));
  }
  LISSOM_RETURN_IF_ERROR(write());
  return db.Flush();
}

// Returns sentences that say what is damaged or missing, and what follows from
// that. Sets `may_have_lost` if the operator has to accept it.
std::vector<std::string> DescribeLoss(const RestorePlan& plan,
                                      const MergeCounts& counts,
                                      bool* may_have_lost) {
  std::vector<std::string> lines;
  for (const RestoreSource& source : plan.sources()) {
    if (!source.hurt.empty()) lines.push_back(DescribeDamage(source));
  }
  // Without any eventual key, the cluster evidently does not use that database.
  const bool has_lost_eventual = !lines.empty() && counts.eventual != 0;
  for (const auto& [path, malformed] : counts.malformed) {
    lines.push_back(absl::StrCat(
        path, " is corrupt: ", malformed.count,
        " of its records cannot be decoded, starting with the key \"",
        Escape(malformed.first_key), "\"."));
  }
  lines.insert(lines.end(), plan.risks().begin(), plan.risks().end());
  if (counts.has_lost_malformed) {
    lines.emplace_back(
        "Keys whose records cannot be decoded may be missing or have older "
        "values.");
  }
  if (has_lost_eventual) {
    lines.emplace_back(
        "Writes to the eventual database are missing if only a corrupt copy "
        "had them.");
  }
  *may_have_lost =
      !plan.risks().empty() || counts.has_lost_malformed || has_lost_eventual;
  if (!lines.empty() && !*may_have_lost) {
    lines.emplace_back(
        "The other copies have all the strong keys that the corruption "
        "affects.");
  }
  return lines;
}

absl::Status CheckLossIsAccepted(const RestorePlan& plan,
                                 const RestoreTarget& target,
                                 const MergeCounts& counts) {
  bool may_have_lost = false;
  const std::vector<std::string> lines =
      DescribeLoss(plan, counts, &may_have_lost);
  if (!may_have_lost || target.accept_loss) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was restored, because acknowledged writes may be missing. ",
      absl::StrJoin(lines, " "), " To restore anyway, add --accept-loss"));
}

absl::Status FillTarget(const RestorePlan& plan, const Map& map,
                        const RestoreTarget& target, DB& db,
                        MergeCounts* counts) {
  const ServerNumber self = target.self;
  LISSOM_RETURN_IF_ERROR(StorePlace(
      db, {.directory = map.servers[self - 1].directory,
           .failure = absl::DataLossError(
               "a restore into this directory did not finish. Empty the "
               "directory, and restore again"),
           .accepted = map.level}));
  LISSOM_RETURN_IF_ERROR(WriteRestoredRecords(plan, map, self, db, counts));
  LISSOM_RETURN_IF_ERROR(CheckLossIsAccepted(plan, target, *counts));
  LISSOM_RETURN_IF_ERROR(StoreDatabaseId(db));
  LISSOM_RETURN_IF_ERROR(
      StorePlace(db, {.map = std::make_shared<const Map>(map)}));
  LISSOM_RETURN_IF_ERROR(ForgetFailure(db));
  return db.Close();
}

std::string RestoreReport(const RestorePlan& plan, const Map& map,
                          const RestoreTarget& target,
                          const MergeCounts& counts) {
  std::string report;
  bool may_have_lost = false;
  for (const std::string& line : DescribeLoss(plan, counts, &may_have_lost)) {
    absl::StrAppend(&report, line, "\n");
  }
  if (counts.ignored != 0) {
    absl::StrAppend(&report,
                    "Stale records that were ignored: ", counts.ignored, ".\n");
  }
  absl::StrAppend(&report, "Restored ", counts.strong, " strong and ",
                  counts.eventual, " eventual keys into ", target.directory,
                  ", as server ", target.self, " of ", map.servers.size(),
                  " of a new cluster.\n");
  if (map.servers.size() == 1) return report;
  const auto is_hurt = [](const RestoreSource& source) {
    return !source.hurt.empty();
  };
  if (std::any_of(plan.sources().begin(), plan.sources().end(), is_hurt)) {
    report +=
        "All servers must read identical sources, including any corruption. If "
        "another machine has an intact copy, restore from that instead.\n";
  }
  // The cluster's id itself is the secret of the contexts.
  const auto check = static_cast<uint32_t>(Hash64("restore", map.cluster));
  return absl::StrCat(
      report, "The restores of all servers must print this number: ", check,
      ".\n");
}

absl::StatusOr<std::string> TryToRestore(const RestorePlan& plan,
                                         const RestoreTarget& target,
                                         MergeCounts* counts) {
  LISSOM_ASSIGN_OR_RETURN(const bool has_existed,
                          CheckTargetIsEmpty(plan, target));
  LISSOM_RETURN_IF_ERROR(CheckLossIsAccepted(plan, target, *counts));
  const Map map = CreateRestoredCluster(plan, target);
  Options options = WithClusterDefaults(target.db);
  options.create_if_missing = true;
  options.error_if_exists = true;
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<DB> db,
                          DB::Open(options, target.directory));
  absl::Status status =
      Guarded([&] { return FillTarget(plan, map, target, *db, counts); });
  if (status.ok()) return RestoreReport(plan, map, target, *counts);
  db.reset();
  ClearTarget(target, has_existed);
  return status;
}

// Damage changes the records, so it is part of the new cluster's id. Therefore
// each server must know all of it, also that outside of its share.
absl::Status RepairDamagedSources(std::vector<RestoreSource>& sources) {
  for (RestoreSource& source : sources) {
    if (source.is_repaired || source.space == nullptr) continue;
    absl::Status status = source.db->VerifyChecksums();
    if (absl::IsDataLoss(status)) status = RepairSource(&source);
    if (!status.ok()) return SourceError(source.path, status);
  }
  return absl::OkStatus();
}

}  // namespace

// A single server finds damage on the way. It then repairs that source, and
// begins again.
absl::StatusOr<std::string> Restore(const RestorePlan& plan,
                                    const RestoreTarget& target) {
  if (target.map.servers.size() > 1 && target.id.empty()) {
    return absl::InvalidArgumentError(
        "a restore for several servers needs --restore-id: a word that is the "
        "same for all of them, and that no earlier restore had");
  }
  std::vector<RestoreSource> sources = plan.sources();
  if (target.map.servers.size() > 1) {
    LISSOM_RETURN_IF_ERROR(RepairDamagedSources(sources));
  }
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const RestorePlan present,
                            RestorePlan::Make(sources));
    MergeCounts counts;
    absl::StatusOr<std::string> report = TryToRestore(present, target, &counts);
    if (!counts.damaged_source.has_value()) return report;
    RestoreSource& damaged = sources[*counts.damaged_source];
    if (damaged.is_repaired || damaged.space == nullptr) return report;
    const absl::Status status = RepairSource(&damaged);
    if (!status.ok()) return SourceError(damaged.path, status);
  }
}

}  // namespace lissom::cluster
