#include "db/open/recovery.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "db/open/data_files.h"
#include "db/options/family_options.h"
#include "db/version/version_builder.h"
#include "lissom/write_batch.h"
#include "table/format/format.h"
#include "util/error.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/overlapped_calls.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Checks that every data file of the manifest exists and has the right size.
absl::Status CheckDataFiles(FileSystem& file_system,
                            const std::string& directory,
                            const ManifestState& manifest, size_t threads) {
  const std::vector<DataFile> files = DataFilesOf(manifest.tables);
  return CallOverlapped(files.size(), threads, [&](size_t i) -> absl::Status {
    const DataFile& file = files[i];
    const std::string path = file.PathIn(directory);
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, file_system.GetFileInfo(path));
    if (info.type == FileInfo::Type::kAbsent)
      return GoneFileError(path, file.is_blob);
    if (info.type != FileInfo::Type::kFile || info.size != file.size) {
      return file.SizeError(path, info.size);
    }
    return absl::OkStatus();
  });
}

// The replay flushes memtables when they have this size, even if
// write_buffer_size is larger. So the range deletes of a memtable fit into one
// table, where they take less space than in memory. One more batch adds at most
// kMaxRangeKeyBytes. A table adds up to 12 bytes to each of these keys. So it
// needs at most five times their size: only a few keys have less than 3 bytes.
constexpr size_t kMaxMemtableBytes = size_t{2} << 30;
static_assert(kMaxMemtableBytes + 5 * WriteBatch::kMaxRangeKeyBytes <
              kMaxRangeDeletesSize);

// Inserts the batches of the logs into memtables, and writes these to tables.
class Replayer {
 public:
  Replayer(const RecoveryDeps& deps, RecoveredState& state)
      : deps_(deps),
        state_(state),
        max_bytes_(std::min(
            std::max(deps.write_buffer_size,
                     state.sources.size() > 1 ? deps.families_bytes : 0),
            kMaxMemtableBytes)),
        memtables_(state.manifest, state.sources,
                   std::bind_front(&Replayer::Write, this)) {
    for (const auto& [level, table] : state.manifest.tables) {
      if (level == 0) level0_.emplace(table.largest_sequence, table.family);
    }
  }

  absl::Status Apply(std::string_view batch, SequenceNumber first) {
    // A new table must not enclose one that was ingested into level 0.
    while (!level0_.empty() && level0_.begin()->first < first) {
      LISSOM_RETURN_IF_ERROR(memtables_.Flush(level0_.begin()->second));
      level0_.erase(level0_.begin());
    }
    LISSOM_RETURN_IF_ERROR(memtables_.Add(batch, first));
    // Free a quarter of the memory. With many families a single one frees
    // little, and the search for the largest would follow nearly every batch.
    return memtables_.Limit(max_bytes_, max_bytes_ / 4 * 3);
  }

  absl::Status FlushAll() { return memtables_.FlushAll(); }

 private:
  absl::Status Write(const TableSource& source,
                     const Ref<const Memtable>& memtable) {
    std::shared_ptr<const Version> version;
    if (!memtable->range_deletes().empty()) {
      LISSOM_ASSIGN_OR_RETURN(version, VersionOf(source.family));
    }
    LISSOM_ASSIGN_OR_RETURN(
        std::optional<TableMetadata> table,
        deps_.flush(source, memtable, version, state_.manifest));
    if (table.has_value()) state_.tables.push_back(*std::move(table));
    LISSOM_SYNC_POINT("Recovery:Flushed");
    return absl::OkStatus();
  }

  // Returns the tables that the manifest has for a family.
  absl::StatusOr<std::shared_ptr<const Version>> VersionOf(uint32_t family) {
    if (versions_.empty()) {
      LISSOM_ASSIGN_OR_RETURN(versions_,
                              VersionsOf(state_.manifest, state_.sources));
    }
    return versions_[family];
  }

  const RecoveryDeps& deps_;
  RecoveredState& state_;
  const size_t max_bytes_;  // Of all memtables together.
  ReplayMemtables memtables_;
  // Sequence and family of the tables of level 0 that the replay has not
  // passed.
  std::set<std::pair<SequenceNumber, uint32_t>> level0_;
  FamilyVersions versions_;  // Empty until one of them is needed.
};

}  // namespace

absl::Status CheckComparator(const ManifestState& manifest,
                             const KeyOrder& order,
                             const std::string& directory) {
  const std::string_view name = order.comparator().Name();
  if (manifest.comparator == name) return absl::OkStatus();
  return MismatchError(
      {.kind = ErrorKind::kComparator,
       .file = directory,
       .stored_name = manifest.comparator},
      absl::StrCat("was created with comparator ", manifest.comparator,
                   ", but is opened with ", ToAbsl(name)));
}

absl::Status CheckMergeOperator(const VersionEdit::Family& family,
                                const MergeOperator* merge_operator,
                                const std::string& directory) {
  const std::string& stored = family.merge_operator;
  if (stored.empty() ||
      (merge_operator != nullptr && CanMerge(*merge_operator, stored))) {
    return absl::OkStatus();
  }
  return MismatchError(
      {.kind = ErrorKind::kMergeOperator,
       .file = directory,
       .family = family.name,
       .stored_name = stored},
      absl::StrCat(
          family.id == 0
              ? ""
              : absl::StrCat("column family ", Escape(family.name), " "),
          "has data of the merge operator ", stored, ", but is opened ",
          merge_operator == nullptr
              ? "without a merge operator"
              : absl::StrCat("with ", ToAbsl(merge_operator->Name()))));
}

absl::StatusOr<RecoveredState> Recover(const RecoveryDeps& deps,
                                       std::optional<ManifestState> read) {
  FileSystem& file_system = *deps.source->file_system;
  const std::string& directory = deps.source->directory;
  RecoveredState state;
  if (!read.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(read, ReadManifest(file_system, directory));
  }
  state.manifest = *std::move(read);
  LISSOM_RETURN_IF_ERROR(
      CheckComparator(state.manifest, deps.source->order, directory));
  for (const VersionEdit::Family& family : state.manifest.families) {
    if (family.id != 0) continue;  // deps.order_of checks the others.
    LISSOM_RETURN_IF_ERROR(
        CheckMergeOperator(family, deps.merge_operator, directory));
  }
  LISSOM_ASSIGN_OR_RETURN(
      state.sources,
      SourcesOfFamilies(state.manifest, deps.source, deps.order_of));
  LISSOM_RETURN_IF_ERROR(
      CheckDataFiles(file_system, directory, state.manifest, deps.threads));

  LISSOM_ASSIGN_OR_RETURN(
      state.files, ScanDirectory(file_system, directory, &state.manifest));
  state.files.ReserveNumbers(state.manifest);

  // ReplayLogs gets a copy, because the Replayer changes state.manifest.
  const ManifestState manifest = state.manifest;
  Replayer replayer(deps, state);
  LISSOM_ASSIGN_OR_RETURN(
      state.replay, WithRepairAdvice(ReplayLogs(
                        {.file_system = file_system,
                         .directory = directory,
                         .mode = deps.mode,
                         .manifest = manifest,
                         .present = state.files.NeededLogs()},
                        [&](std::string_view batch, SequenceNumber first) {
                          return replayer.Apply(batch, first);
                        })));
  LISSOM_RETURN_IF_ERROR(CheckHasIngestions(manifest, state.replay, directory));
  LISSOM_RETURN_IF_ERROR(replayer.FlushAll());
  // The new manifest will have this number.
  state.manifest.next_file_number = state.manifest.NewFileNumber();
  for (const std::string& warning :
       WarningsOfEnds(manifest, state.replay, directory)) {
    deps.log.Log(LogLevel::kWarning, "recovery: " + warning);
  }
  return state;
}

}  // namespace lissom
