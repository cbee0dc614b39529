#include "tests/support/operations/copy_ways.h"

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/paths.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "tests/support/operations/junk_filter.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::StatusOr<std::unique_ptr<BackupEngine>> OpenBackups(
    const Options& options, const std::string& path) {
  return BackupEngine::Open({.file_system = options.file_system},
                            path + ".backups");
}

absl::Status BackUpAndRestore(const Target& target, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<BackupEngine> backups,
                          OpenBackups(target.options, path));
  LISSOM_ASSIGN_OR_RETURN(const BackupInfo made,
                          backups->CreateBackup(target.db));
  LISSOM_RETURN_IF_ERROR(backups->PurgeOldBackups(2));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<BackupInfo> all,
                          backups->ListBackups());
  if (all.empty() || all.size() > 2 || all.back().id != made.id) {
    return WrongAnswer("the list does not end with the new backup");
  }
  LISSOM_RETURN_IF_ERROR(backups->VerifyBackup(all.front().id));
  return backups->RestoreBackup(made.id, path);
}

// Puts or deletes the key kJunk in each family. With
// the key each family has a table, from which a repair can learn its name.
absl::Status MarkFamilies(DB& db, bool is_marked) {
  for (const std::string& name : db.ColumnFamilyNames()) {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db.GetColumnFamily(name));
    LISSOM_RETURN_IF_ERROR(is_marked ? db.Put({}, family, kJunk, "mark")
                                     : db.Delete({}, family, kJunk));
  }
  return absl::OkStatus();
}

absl::Status RewriteAllTables(DB& db) {
  for (const std::string& name : db.ColumnFamilyNames()) {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db.GetColumnFamily(name));
    LISSOM_RETURN_IF_ERROR(
        db.CompactRange({.rewrite_last_level = true}, family, {}, {}));
  }
  return absl::OkStatus();
}

// Leaves the directory as if the inputs of the last compactions had not been
// removed. These include the blob files that they have merged.
absl::Status KeepReplacedTables(const Options& options,
                                const std::string& path) {
  const std::shared_ptr<FileSystem> files = FilesOf(options);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::Open(options, path));
  LISSOM_RETURN_IF_ERROR(MarkFamilies(*db, true));
  LISSOM_RETURN_IF_ERROR(RewriteAllTables(*db));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<LiveTable> tables,
                          db->GetLiveTables());
  std::set<std::string> names;
  for (const LiveTable& table : tables) {
    names.insert(path + "/" + table.file_name);
    for (const std::string& blob_file : table.blob_files)
      names.insert(absl::StrCat(path, "/", blob_file));
  }
  for (const std::string& name : names)
    LISSOM_RETURN_IF_ERROR(files->LinkFile(name, name + ".kept", {}));
  LISSOM_RETURN_IF_ERROR(RewriteAllTables(*db));
  LISSOM_RETURN_IF_ERROR(db->Close());
  for (const std::string& name : names) {
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files->GetFileInfo(name));
    LISSOM_RETURN_IF_ERROR(info.type == FileInfo::Type::kAbsent
                               ? files->RenameFile(name + ".kept", name, {})
                               : files->RemoveFile(name + ".kept", {}));
  }
  return absl::OkStatus();
}

absl::Status RemoveManifests(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value() || file->type != FileType::kManifest) continue;
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(ManifestFileName(path, file->number), {}));
  }
  return absl::OkStatus();
}

absl::Status DamageAndRepair(bool from_tables, const Target& target,
                             const std::string& path,
                             const std::function<void()>& before_repair) {
  Options options = target.options;
  options.compaction_filter_factory = nullptr;  // It would remove the marks.
  options.disable_auto_compactions = true;
  for (auto& [name, family] : options.column_families) {
    family.compaction_filter_factory = nullptr;
    family.disable_auto_compactions = true;
  }
  const std::shared_ptr<FileSystem> files = FilesOf(options);
  LISSOM_RETURN_IF_ERROR(target.db.CreateCheckpoint({}, path).status());
  if (from_tables) LISSOM_RETURN_IF_ERROR(KeepReplacedTables(options, path));
  LISSOM_RETURN_IF_ERROR(files->RemoveFile(CurrentFileName(path), {}));
  if (from_tables) LISSOM_RETURN_IF_ERROR(RemoveManifests(*files, path));
  LISSOM_RETURN_IF_ERROR(files->SyncDirectory(path));
  if (before_repair != nullptr) before_repair();
  LISSOM_ASSIGN_OR_RETURN(const RepairReport report, DB::Repair(options, path));
  if (!report.repaired) return WrongAnswer("the repair has found no damage");
  for (const HurtRange& range : report.hurt) {
    if (range.kind == HurtRange::Kind::kUnconfirmed) continue;
    // A table between a kept one and the last one is gone. All have the same
    // values, so the order does not matter.
    if (from_tables && range.kind == HurtRange::Kind::kOlderValues) continue;
    // A read that returned wrong bytes looks like damage.
    return absl::DataLossError("the repair reports: " + range.reason);
  }
  if (!from_tables) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::Open(options, path));
  LISSOM_RETURN_IF_ERROR(MarkFamilies(*db, false));
  return db->Close();
}

absl::Status RemoveTree(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return absl::OkStatus();
  if (info.type != FileInfo::Type::kDirectory)
    return files.RemoveFile(path, {});
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  for (const std::string& name : names) {
    LISSOM_RETURN_IF_ERROR(
        RemoveTree(files, std::string(path).append("/").append(name)));
  }
  return files.RemoveDirectory(path);
}

}  // namespace

absl::Status CopyBy(CopyWay way, const Target& target, const std::string& path,
                    const std::function<void()>& before_repair) {
  if (way == CopyWay::kCheckpoint) {
    LISSOM_RETURN_IF_ERROR(target.db.CreateCheckpoint({}, path).status());
    target.counts.Add(OperationKind::kCheckpoint);
  } else if (way == CopyWay::kBackup) {
    LISSOM_RETURN_IF_ERROR(BackUpAndRestore(target, path));
    target.counts.Add(OperationKind::kRestore);
  } else {
    LISSOM_RETURN_IF_ERROR(DamageAndRepair(way == CopyWay::kRepairFromTables,
                                           target, path, before_repair));
    target.counts.Add(OperationKind::kRepair);
  }
  return absl::OkStatus();
}

absl::Status RemoveCopy(CopyWay way, const Options& options,
                        const std::string& path) {
  absl::Status destroyed = DB::Destroy(options, path);
  if (way == CopyWay::kCheckpoint || way == CopyWay::kBackup) return destroyed;
  // Destroy does not know what the damage and the repair have left.
  const std::shared_ptr<FileSystem> files = FilesOf(options);
  LISSOM_RETURN_IF_ERROR(RemoveTree(*files, path));
  return files->SyncDirectory(ParentOf(path));  // Or a power cut undoes it.
}

absl::Status VerifyBackups(const Options& options, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<BackupEngine> backups,
                          OpenBackups(options, path));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<BackupInfo> all,
                          backups->ListBackups());
  for (const BackupInfo& backup : all) {
    LISSOM_RETURN_IF_ERROR(backups->VerifyBackup(backup.id));
  }
  return absl::OkStatus();
}

}  // namespace lissom
