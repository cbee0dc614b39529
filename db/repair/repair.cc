#include "db/repair/repair.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/backup/checkpoint.h"
#include "db/batch/batch_format.h"
#include "db/data_files/file_origin.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/open/data_files.h"
#include "db/open/directory_state.h"
#include "db/open/log_replay.h"
#include "db/open/open.h"
#include "db/open/options_io.h"
#include "db/open/own_files.h"
#include "db/open/paths.h"
#include "db/options/family_options.h"
#include "db/repair/blob_salvage.h"
#include "db/repair/log_salvage.h"
#include "db/repair/lost_directory.h"
#include "db/repair/manifest_remains.h"
#include "db/repair/repair_job.h"
#include "db/repair/table_merge.h"
#include "db/repair/table_salvage.h"
#include "db/repair/table_survey.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The numbers of the files of a database by their type, ascending. Automatic
// blob files are named like tables, and are among them.
using NumberedFiles = std::map<FileType, std::vector<uint64_t>>;

NumberedFiles ByType(const std::vector<FoundFile>& files) {
  NumberedFiles all;
  for (const FoundFile& file : files) all[file.type].push_back(file.number);
  return all;
}

absl::Status CheckIsToRepair(FileSystem& files, const std::string& path) {
  const absl::StatusOr<DirectoryState> state = InspectDirectory(files, path);
  if (IsMissingFile(state.status())) return absl::OkStatus();
  if (state.ok() ? *state == DirectoryState::kEmpty
                 : absl::IsInvalidArgument(state.status())) {
    // Tables alone may be a user's copies, but a repair is asked to use them.
    const auto names =
        files.ListDirectory(path).value_or(std::vector<std::string>());
    LISSOM_ASSIGN_OR_RETURN(
        const FoundFiles found,
        SortOutFiles(files, path, names, {}, /*is_whole=*/false,
                     /*has_marks=*/false));
    for (const FoundFile& file : found.own) {
      if (file.type == FileType::kTable &&
          file.evidence == FileEvidence::kProof)
        return RefuseOtherEngines(files, path);
    }
  }
  LISSOM_RETURN_IF_ERROR(state.status());
  if (*state != DirectoryState::kDatabase) {
    return PathError(ErrorKind::kNoDatabase, path, "no database there");
  }
  return RefuseOtherEngines(files, path);
}

// Adds the features that the batch needs to `state`, because the edit that
// named them may be lost. kInvalidArgument: Open would refuse the batch.
absl::Status NoteLoggedBatch(std::string_view batch, ManifestState& state) {
  LISSOM_ASSIGN_OR_RETURN(const Features features, FeaturesOfBatch(batch));
  state.features |= features;
  const auto is_unknown = [&](const BatchEntry& change) {
    return change.family > state.last_family;
  };
  if (!AnyEntry(batch, is_unknown)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "write batch: it changes a column family that never existed");
}

// Returns the settings of a column family that decide what reads return.
std::string ResultSettings(const SavedOptions& saved, const std::string& name) {
  std::string text;
  for (const SavedOptions::Change& setting : saved.ChangesIn({}, name)) {
    if (ChangesResults(setting.name))
      absl::StrAppend(&text, ToAbsl(setting.name), "=", setting.saved, "\n");
  }
  return text;
}

// Returns an id with the origin of the database, or all zeros if no file has an
// origin. Users copy tables, so manifests count first, and then WALs. But a WAL
// whose origin no table has may be the foreign one.
absl::StatusOr<FileId> OriginOf(const std::vector<FoundFile>& files,
                                const std::string& directory) {
  const FoundFile* first = nullptr;
  const FoundFile* other = nullptr;
  for (const FileType type :
       {FileType::kManifest, FileType::kWal, FileType::kTable}) {
    for (const FoundFile& file : files) {
      if (file.type != type || !HasOrigin(file.id)) continue;
      if (first == nullptr) first = &file;
      if (OriginBits(file.id) != OriginBits(first->id)) {
        other = &file;
      } else if (type != first->type) {
        return first->id;
      }
    }
    if (other != nullptr || (first != nullptr && type == FileType::kManifest))
      break;
  }
  if (other == nullptr) return first == nullptr ? FileId{} : first->id;
  return PathError(ErrorKind::kForeignFiles, directory,
                   first->name + " and " + other->name +
                       " are from different databases; move the other "
                       "database's files away, and repair again");
}

class Repairer {
 public:
  Repairer(const Options& options, const std::string& path)
      : job_(options, path), lost_(*options.file_system, path) {}

  absl::StatusOr<RepairReport> Run() {
    LISSOM_ASSIGN_OR_RETURN(const LostDirectory::Last last, lost_.Inspect());
    if (last == LostDirectory::Last::kUnfinished) return lost_.Finish();
    LISSOM_RETURN_IF_ERROR(Examine());
    if (remains_.damage.ok() && has_levels_ && logs_ == nullptr &&
        damaged_.empty()) {
      if (last == LostDirectory::Last::kUnreported) return lost_.Report();
      return RepairReport{};
    }
    absl::Status status = Guarded([this] { return Rebuild(); });
    if (status.ok()) return lost_.Finish();
    lost_.Abandon();
    return status;
  }

 private:
  // Reads what is left of the manifest, which helps to tell the database's
  // files from a user's.
  absl::Status FindFiles() {
    FileSystem& files = job_.files();
    const std::string& directory = job_.directory();
    LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                            files.ListDirectory(directory));
    std::vector<std::string> manifests = names;
    std::erase_if(manifests, [](const std::string& name) {
      return !name.starts_with("MANIFEST-");
    });
    LISSOM_ASSIGN_OR_RETURN(found_, SortOutFiles(files, directory, manifests));
    LISSOM_ASSIGN_OR_RETURN(
        remains_, ReadManifestRemains(files, directory,
                                      ByType(found_.own)[FileType::kManifest]));
    ManifestState known = remains_.state;
    known.manifest_number =
        ReadCurrent(files, directory).value_or(known.manifest_number);
    LISSOM_ASSIGN_OR_RETURN(found_, SortOutFiles(files, directory, names, known,
                                                 /*is_whole=*/true));
    // A manifest that was cut between two edits names files that are gone.
    if (!remains_.is_whole || known.is_torn || !found_.has_all_named) {
      LISSOM_ASSIGN_OR_RETURN(found_, SortOutFiles(files, directory, names, {},
                                                   /*is_whole=*/false));
      const bool has_origins =
          std::ranges::any_of(found_.own, HasOrigin, &FoundFile::id);
      if (!remains_.has_state) {
        // The new id keeps this origin, because the blob files stay.
        LISSOM_ASSIGN_OR_RETURN(known.database_id,
                                OriginOf(found_.own, directory));
        remains_.state.database_id = known.database_id;
      }
      const NumberedFiles own = ByType(found_.own);
      // Releases that give origins to files also mark ingested tables, but only
      // in a writable open that succeeds. That leaves LOG or the reserve.
      const bool has_marks =
          own.contains(FileType::kIngestMark) ||
          (has_origins && (own.contains(FileType::kInfoLog) ||
                           own.contains(FileType::kReserve)));
      LISSOM_ASSIGN_OR_RETURN(found_,
                              SortOutFiles(files, directory, names, known,
                                           /*is_whole=*/false, has_marks));
    }
    present_ = ByType(found_.own);
    // The lost manifest may have been overwritten with anything.
    for (const FoundFile& file : found_.foreign) {
      if (present_[FileType::kManifest].empty() &&
          file.type == FileType::kManifest && file.number < found_.next_number)
        present_[FileType::kManifest].push_back(file.number);
    }
    found_.ReserveNumbers(remains_.state);
    return absl::OkStatus();
  }

  // Finds out which tables and logs count, and which are damaged. Only reads.
  absl::Status Examine() {
    LISSOM_RETURN_IF_ERROR(FindFiles());
    if (IsUnfinishedCheckpoint(job_.files(), job_.directory())) {
      return absl::FailedPreconditionError(absl::StrCat(
          job_.directory(), ": is an unfinished checkpoint or restore"));
    }
    const ManifestState& known = remains_.state;
    std::erase_if(present_[FileType::kWal], [&](uint64_t number) {
      if (number < known.min_log_number) flushed_logs_.push_back(number);
      return number < known.min_log_number;
    });
    if (remains_.is_whole) LISSOM_RETURN_IF_ERROR(FollowManifest());
    TableSurvey survey(job_, remains_);
    if (!has_levels_ || LacksFiles() || lacks_ingestion_ || known.is_torn) {
      LISSOM_RETURN_IF_ERROR(survey.Read(found_));
      // If files are gone or were ingested, and there are new ones, the
      // manifest may have lost its last edits.
      if (survey.HasUnlisted()) has_levels_ = false;
    }
    // If the ingested tables are gone, too, any key may have lost a change.
    if (has_levels_) log_damage_.Update(lost_edit_);
    log_damage_.Update(torn_tail_);
    // The invalid end may have been any number of edits.
    if (known.is_torn) has_levels_ = false;
    if (!has_levels_ || !log_damage_.ok()) {
      LISSOM_RETURN_IF_ERROR(SurveyLogs());
    }
    if (!has_levels_) LISSOM_RETURN_IF_ERROR(FollowSurvey(survey));
    return FindDamagedTables();
  }

  absl::Status SurveyLogs() {
    logs_ = std::make_unique<LogSalvage>(job_, remains_.state,
                                         present_[FileType::kWal]);
    return logs_->Survey();
  }

  // A table with a damaged blob file must be written again, too.
  absl::Status FindDamagedTables() {
    for (const SavedTable& table : tables_) {
      const absl::Status status = CheckSavedTable(job_, table);
      if (!absl::IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
      LISSOM_ASSIGN_OR_RETURN(const bool has_values,
                              blobs_.AreWhole(table.meta));
      if (!status.ok() || !has_values || table.compacted_through.has_value())
        damaged_.insert(table.meta.number);
    }
    return absl::OkStatus();
  }

  absl::Status FollowManifest() {
    const ManifestState& state = remains_.state;
    LISSOM_RETURN_IF_ERROR(job_.SetState(state));
    has_levels_ = VersionsOf(state, job_.sources()).ok();
    for (const VersionEdit::NewTable& entry : state.tables) {
      tables_.push_back({.meta = entry.table,
                         .level = entry.level,
                         .original = entry.table.number});
    }
    const absl::StatusOr<LogReplayResult> replay =
        ReplayLogs({.file_system = job_.files(),
                    .directory = job_.directory(),
                    .mode = job_.options().wal_recovery_mode,
                    .manifest = state,
                    .present = present_[FileType::kWal]},
                   [&](std::string_view batch, SequenceNumber first) {
                     lacks_ingestion_ |=
                         first > state.last_sequence && IsIngestMarker(batch);
                     return NoteLoggedBatch(batch, job_.state());
                   });
    log_damage_ = replay.status();
    if (replay.ok()) {
      lost_edit_ = CheckHasIngestions(state, *replay, job_.directory());
      if (replay->torn)
        torn_tail_ = absl::DataLossError(DescribeTornTail(*replay));
    }
    return absl::IsDataLoss(log_damage_) ? absl::OkStatus() : log_damage_;
  }

  bool LacksFiles() {
    for (const DataFile& file : DataFilesOf(remains_.state.tables)) {
      const std::vector<uint64_t>& all = present_[file.type_of_name()];
      if (!std::ranges::binary_search(all, file.number)) return true;
    }
    return !log_damage_.ok();
  }

  absl::Status FollowSurvey(TableSurvey& survey) {
    if (!remains_.has_state && !survey.HasUnlisted() &&
        !logs_->begin().has_value()) {
      // Other programs use the same file names.
      return PathError(ErrorKind::kForeignFiles, job_.directory(),
                       "contains no readable lissom file");
    }
    ManifestState surveyed = survey.State();
    const bool lacks_comparator = surveyed.comparator.empty();
    if (lacks_comparator)
      surveyed.comparator = job_.options().comparator->Name();
    LISSOM_RETURN_IF_ERROR(job_.SetState(std::move(surveyed)));
    ManifestState& state = job_.state();
    if (!remains_.has_state) state.database_id = job_.NewFileId();
    const absl::StatusOr<SavedOptions> saved =
        ReadSavedOptions(job_.files(), job_.directory(), ManifestState());
    if (!absl::IsDataLoss(saved.status()))
      LISSOM_RETURN_IF_ERROR(saved.status());
    saved_ = saved.value_or(SavedOptions());
    // The edits that are lost may have changed settings, which OPTIONS has too.
    // But no edit changes ResultSettings, so if those differ, OPTIONS is older.
    // With several manifests, however, the readable one may be a leftover.
    SavedOptions recorded;
    recorded.Adopt(state);
    for (VersionEdit::Family& family : state.families) {
      const std::string name = job_.NameOf(family.id);
      if (saved_.Has(name) &&
          (present_[FileType::kManifest].size() > 1 ||
           ResultSettings(saved_, name) == ResultSettings(recorded, name)))
        family.settings.reset();
    }
    NoteFamiliesOfLogs();
    LISSOM_ASSIGN_OR_RETURN(tables_, survey.Choose(*logs_));
    // Memtables are flushed oldest first. So a family's tables have all its
    // changes up to their newest one.
    std::map<uint32_t, SequenceNumber> flushed;
    for (const SavedTable& table : tables_) {
      const TableMetadata& meta = table.meta;
      state.last_sequence =
          std::max(state.last_sequence, meta.largest_sequence);
      if (meta.global_sequence != 0 ||
          logs_->IsIngestion(meta.largest_sequence)) {
        continue;
      }
      flushed[meta.family] =
          std::max(flushed[meta.family], meta.largest_sequence);
    }
    state.flushed_families.clear();
    for (const auto& [id, source] : job_.sources()) {
      state.flushed_families.push_back(
          {.id = id,
           .sequence =
               std::max(flushed[id], FlushedSequence(remains_.state, id))});
    }
    if (IsMissingFile(log_damage_) && AreMissingLogsFlushed()) {
      log_damage_ = absl::OkStatus();
    }
    // Only the manifest could tell a user's file from an overwritten log.
    NumberedFiles foreign = ByType(found_.foreign);
    for (const uint64_t log : foreign[FileType::kWal]) {
      if (log < state.min_log_number ||
          log >= found_.next_number + kMaxNumberGap)
        continue;
      log_damage_.Update(CorruptionError(
          WalFileName(job_.directory(), log), 0,
          "if this was a WAL file of the database, its writes are lost"));
    }
    std::string reason = remains_.damage.ok()
                             ? "the manifest does not match the other files"
                             : std::string(remains_.damage.message());
    if (remains_.damage.ok() && remains_.state.is_torn) {
      reason = "the end of the manifest is invalid";
    }
    if (lacks_comparator) {
      absl::StrAppend(&reason,
                      "; no file names the comparator of column family "
                      "default, so it now uses the comparator in the options, ",
                      Escape(state.comparator));
    }
    if (!found_.foreign.empty()) {
      absl::StrAppend(&reason, "; ", found_.DescribeForeign());
    }
    job_.Hurt({.kind = HurtRange::Kind::kUnconfirmed, .reason = reason});
    return absl::OkStatus();
  }

  // The edits that are lost may have made the oldest logs unnecessary: if the
  // tables of every family reach the logs that are left.
  bool AreMissingLogsFlushed() {
    if (!logs_->begin().has_value()) return false;
    const std::vector<uint64_t>& present = present_[FileType::kWal];
    for (const VersionEdit::LogCreated& log : remains_.state.logs) {
      if (log.number > present.front() &&
          !std::binary_search(present.begin(), present.end(), log.number)) {
        return false;
      }
    }
    SequenceNumber flushed = kMaxSequence;
    for (const auto& family : job_.state().flushed_families) {
      flushed = std::min(flushed, family.sequence);
    }
    return logs_->begin() <= flushed;
  }

  // A log has only the id of a family. Without a table its name is not known.
  void NoteFamiliesOfLogs() {
    ManifestState& state = job_.state();
    for (const uint32_t id : logs_->families()) {
      if (id <= remains_.state.last_family || job_.sources().contains(id)) {
        continue;
      }
      state.last_family = std::max(state.last_family, id);
      job_.Hurt(
          {.reason = absl::StrCat("the WAL has changes to column family ", id,
                                  ", which was dropped, or whose name is not "
                                  "recorded in any file")});
    }
  }

  // Writes the new files, up to the point of no return.
  absl::Status Rebuild() {
    LISSOM_ASSIGN_OR_RETURN(const std::string directory, lost_.Begin());
    job_.WriteTo(directory);
    LISSOM_RETURN_IF_ERROR(SalvageTables());
    // The logs may have merge operands for these values.
    if (logs_ == nullptr && !job_.lost_values().empty()) {
      LISSOM_RETURN_IF_ERROR(SurveyLogs());
    }
    if (logs_ != nullptr) LISSOM_RETURN_IF_ERROR(SalvageLogs());
    ManifestState& state = job_.state();
    has_levels_ = has_levels_ && SetTables().ok();
    LISSOM_RETURN_IF_ERROR(MergeFamilies());
    LISSOM_RETURN_IF_ERROR(SetTables());
    LISSOM_RETURN_IF_ERROR(NameMergeOperators());
    // Whoever relies on what was written, such as a server of a cluster, sees
    // by the id that this is no longer the same database.
    if (!job_.hurt().empty()) {
      state.database_id = job_.NewFileId();
      state.restored_from = 0;
    }
    state.manifest_number = state.NewFileNumber();
    if (logs_ != nullptr) LeaveOutLogs(state);
    return lost_.Commit(state, job_.NewFileId(),
                        {.hurt = job_.hurt(), .moved_files = UnusedFiles()});
  }

  absl::Status SalvageTables() {
    for (SavedTable& table : std::exchange(tables_, {})) {
      if (!damaged_.contains(table.meta.number)) {
        tables_.push_back(std::move(table));
        continue;
      }
      LISSOM_ASSIGN_OR_RETURN(std::vector<TableMetadata> saved,
                              SalvageTable(job_, blobs_, table));
      table.is_new = true;
      for (TableMetadata& meta : saved) {
        table.meta = std::move(meta);
        tables_.push_back(table);
      }
    }
    return absl::OkStatus();
  }

  absl::Status SalvageLogs() {
    if (has_levels_) NoteFamiliesOfLogs();
    LISSOM_RETURN_IF_ERROR(logs_->WriteTables(tables_));
    if (!has_levels_) {
      ReportDoubtfulReplays();
      ReportDoubtfulFamilies();
    }
    log_damage_.Update(logs_->loss());
    if (!log_damage_.ok()) {
      job_.Hurt({.reason = std::string(log_damage_.message())});
    }
    ManifestState& state = job_.state();
    state.flushed_sequence =
        std::min(std::max(state.last_sequence, logs_->last_sequence()) +
                     (log_damage_.ok() ? 0 : kLostRecordsGap),
                 kMaxSequence);
    return absl::OkStatus();
  }

  // A change of the logs may have been flushed, and then removed by a delete
  // that is in no log. After a compaction no table has a trace of either.
  void ReportDoubtfulReplays() {
    for (const SavedTable& table : tables_) {
      if (table.from == SavedTable::From::kLogs &&
          table.meta.smallest_sequence < logs_->last_unlogged()) {
        job_.Hurt(HurtRange::Kind::kLost, job_.NameOf(table.meta.family),
                  table.meta,
                  "these keys come from the WAL; a later ingestion or a write "
                  "without the WAL may have deleted them");
      }
    }
  }

  // A drop removes the tables of a family, but its changes stay in the logs.
  // And an iterator may have kept the tables.
  void ReportDoubtfulFamilies() {
    std::set<uint32_t> alive = {0};
    for (const SavedTable& table : tables_) {
      if (table.from == SavedTable::From::kLogs) continue;
      const std::string name = job_.NameOf(table.meta.family);
      if (alive.insert(table.meta.family).second &&
          saved_.Has(job_.NameOf(0)) && !saved_.Has(name)) {
        job_.Hurt({.kind = HurtRange::Kind::kOlderValues,
                   .family = name,
                   .reason = "OPTIONS does not name this column family; a lost "
                             "edit may have dropped it"});
      }
    }
    for (const SavedTable& table : tables_) {
      if (alive.contains(table.meta.family)) continue;
      job_.Hurt(HurtRange::Kind::kOlderValues, job_.NameOf(table.meta.family),
                table.meta,
                "only the WAL has keys of this column family; a lost edit may "
                "have dropped it");
    }
  }

  // kDataLoss: the tables cannot be in their levels.
  absl::Status SetTables() {
    ManifestState& state = job_.state();
    state.tables.clear();
    for (const SavedTable& table : tables_) {
      state.tables.push_back({.level = table.level, .table = table.meta});
    }
    LISSOM_ASSIGN_OR_RETURN(const FamilyVersions trees,
                            VersionsOf(state, job_.sources()));
    // What was lost or merged may have deleted the remains of any blob file.
    const uint64_t now = SecondsOf(job_.options().clock->Now());
    for (const auto& [family, tree] : trees) {
      for (const BlobSet::Entry& file : tree->blobs().files()) {
        if (file.may_have_remains())
          state.blob_deletions.try_emplace(file.number, now == 0 ? 1 : now);
      }
    }
    return absl::OkStatus();
  }

  // Those without levels, and those whose operands may apply to a lost value.
  absl::Status MergeFamilies() {
    std::map<uint32_t, std::vector<SavedTable>> by_family;
    for (SavedTable& table : std::exchange(tables_, {})) {
      const uint32_t family = table.meta.family;
      const bool stays = has_levels_ && !job_.lost_values().contains(family);
      (stays ? tables_ : by_family[family]).push_back(std::move(table));
    }
    for (auto& [family, tables] : by_family) {
      LISSOM_ASSIGN_OR_RETURN(const std::vector<SavedTable> merged,
                              MergeSavedTables(job_, std::move(tables)));
      tables_.insert(tables_.end(), merged.begin(), merged.end());
    }
    return absl::OkStatus();
  }

  // Only the manifest had the names of the operators.
  absl::Status NameMergeOperators() {
    ManifestState& state = job_.state();
    for (const SavedTable& table : tables_) {
      const uint32_t id = table.meta.family;
      if (table.meta.merge_operands == 0) continue;
      auto family = std::ranges::lower_bound(state.families, id, {},
                                             &VersionEdit::Family::id);
      // The default family may have no entry yet.
      if (family == state.families.end() || family->id != id) {
        family = state.families.emplace(family);
      }
      if (!family->merge_operator.empty()) continue;
      const MergeOperator* const given = job_.OperatorOf(family->name);
      if (given == nullptr) {
        return MismatchError(
            {.kind = ErrorKind::kMergeOperator,
             .file = job_.directory(),
             .family = family->name},
            absl::StrCat("column family ", Escape(job_.NameOf(id)),
                         " has merge operands, and the options "
                         "have no merge operator for it"));
      }
      family->merge_operator = given->Name();
      if (!job_.GuessesOperatorOf(family->name)) continue;
      job_.Hurt({.kind = HurtRange::Kind::kUnconfirmed,
                 .family = family->name,
                 .reason = "no file names the merge operator of this column "
                           "family, so it now uses the default family's"});
    }
    return absl::OkStatus();
  }

  // The next Open would remove these files.
  std::vector<std::string> UnusedFiles() {
    std::set<uint64_t> used;
    for (const DataFile& file : DataFilesOf(job_.state().tables)) {
      used.insert(file.number);
    }
    std::vector<std::string> names;
    const auto add = [&](const std::vector<uint64_t>& numbers,
                         std::string (*name)(const std::string&, uint64_t)) {
      for (const uint64_t number : numbers) {
        if (!used.contains(number)) names.push_back(name("", number).substr(1));
      }
    };
    add(present_[FileType::kTable], TableFileName);
    add(present_[FileType::kBlob], BlobFileName);
    if (logs_ != nullptr) {
      add(flushed_logs_, WalFileName);
      add(present_[FileType::kWal], WalFileName);
    }
    add(present_[FileType::kManifest], ManifestFileName);
    if (present_.contains(FileType::kCurrent)) names.emplace_back("CURRENT");
    return names;
  }

  RepairJob job_;
  BlobSalvage blobs_{job_};
  LostDirectory lost_;
  FoundFiles found_;
  NumberedFiles present_;  // Without the logs in flushed_logs_.
  std::vector<uint64_t> flushed_logs_;
  ManifestRemains remains_;
  SavedOptions saved_;       // From OPTIONS, if the manifest is not intact.
  bool has_levels_ = false;  // The manifest says which tables count, and where.
  // A log has the marker of an ingestion that the manifest does not have.
  bool lacks_ingestion_ = false;
  absl::Status lost_edit_;  // An error if that ingestion had finished.
  absl::Status torn_tail_;  // An error if Open would drop the end of the logs.
  std::vector<SavedTable> tables_;
  std::set<uint64_t> damaged_;        // Of these.
  absl::Status log_damage_;           // What Open would say of the logs.
  std::unique_ptr<LogSalvage> logs_;  // Null: they stay as they are.
};

}  // namespace

absl::StatusOr<RepairReport> RepairDb(const Options& given,
                                      const std::string& given_path) {
  Options options = given;
  // A repair ignores both, so their combination must not be refused.
  options.create_if_missing = options.error_if_exists = false;
  LISSOM_RETURN_IF_ERROR(options.Validate());
  FillIn(options);
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  LISSOM_RETURN_IF_ERROR(CheckIsToRepair(*options.file_system, path));
  // From here on all steps work in this directory, even if it is moved.
  LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<FileSystem> opened,
                          options.file_system->OpenDirectory(path));
  if (opened != nullptr) options.file_system = std::move(opened);
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<FileLock> lock,
                          options.file_system->LockFile(LockFileName(path)));
  const GuardedDirectory guarded =
      GuardDirectory(options.file_system, std::move(lock));
  options.file_system = guarded.files;
  // A manifest that can be read may still have lost the edits of some families,
  // so OPTIONS comes second. If both are corrupt, the repair continues.
  for (const auto& saved : {ReadSavedOptions(*guarded.files, path),
                            ReadSavedOptions(*guarded.files, path, {})}) {
    if (saved.ok()) saved->AddUnlisted(options).IgnoreError();
  }
  return Repairer(options, path).Run();
}

}  // namespace lissom
