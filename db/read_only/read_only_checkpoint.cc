#include "db/read_only/read_only_checkpoint.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"
#include "db/backup/checkpoint.h"
#include "db/backup/rocksdb_options_file.h"
#include "db/data_files/blob_format.h"
#include "db/data_files/file_origin.h"
#include "db/open/data_files.h"
#include "db/open/options_io.h"
#include "db/options/family_options.h"
#include "db/output/flush_job.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/memory/block_cache.h"
#include "util/quiet_log.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

std::vector<const ReadOnlyTree*> AllTrees(const ReadOnlyState& state) {
  std::vector<const ReadOnlyTree*> trees = {&state};
  for (const ReadOnlyTree& tree : state.families) trees.push_back(&tree);
  return trees;
}

// A copy gets the options of the writer, not those of this reader. Damage to
// them must not keep the data from being copied.
absl::StatusOr<std::string> OptionsOfWriter(
    const ReadOnlyCheckpointDeps& deps) {
  absl::StatusOr<std::string> text =
      ReadSavedText(*deps.options.file_system, deps.state.source->directory);
  if (!absl::IsDataLoss(text.status())) return text;
  LogQuietly(*deps.options.info_log, LogLevel::kWarning,
             "the saved options are not copied: ", text.status());
  return std::string();
}

class ReadOnlyCheckpoint {
 public:
  ReadOnlyCheckpoint(const ReadOnlyCheckpointDeps& deps,
                     const std::string& path)
      : deps_(deps),
        path_(path),
        // The ids differ from those of the source, even with a fixed seed.
        ids_(Hash64(path,
                    deps.options.random_seed + deps.state.last_sequence)) {}

  absl::Status Write(std::vector<uint32_t> families) {
    std::ranges::sort(families);
    std::erase_if(trees_, [&](const ReadOnlyTree* tree) {
      return !families.empty() &&
             !std::ranges::binary_search(families, tree->source->family);
    });
    ManifestState state = deps_.state.manifest;
    state.flushed_sequence = deps_.state.last_sequence;
    LISSOM_RETURN_IF_ERROR(KeepFamilies(std::move(families), state));
    LISSOM_ASSIGN_OR_RETURN(std::string options, OptionsOfWriter(deps_));
    LISSOM_ASSIGN_OR_RETURN(auto rocksdb_options,
                            ReadRocksDbOptions(*deps_.options.file_system,
                                               deps_.state.source->directory));
    return WriteCheckpoint(
        {.files = deps_.options.file_system,
         .source = deps_.state.source->directory,
         .id = NewId(),
         .cancelled = deps_.cancelled,
         .add_tables = [this](const std::shared_ptr<FileSystem>& files,
                              ManifestState& to) { return Fill(files, to); },
         .options = std::move(options),
         .rocksdb_options = std::move(rocksdb_options)},
        std::move(state), path_);
  }

  // Only writes the memtables: of all families, unless Write has chosen some.
  absl::Status WriteMemtables(const std::shared_ptr<FileSystem>& files,
                              ManifestState& state) {
    for (const ReadOnlyTree* const tree : trees_) {
      LISSOM_RETURN_IF_ERROR(
          AddMemtables(*tree, TargetOf(*tree, files), state));
    }
    return absl::OkStatus();
  }

 private:
  FileId NewId() {
    return NewIdFor(deps_.state.manifest.database_id, ids_.NextFileId());
  }

  absl::Status Fill(const std::shared_ptr<FileSystem>& files,
                    ManifestState& state) {
    for (const bool open : {false, true}) {
      for (const ReadOnlyTree* const tree : trees_) {
        const TableSource target = TargetOf(*tree, files);
        LISSOM_RETURN_IF_ERROR(AddTables(*tree, open, target, state));
        LISSOM_RETURN_IF_ERROR(AddBlobFiles(*tree, open, target));
      }
    }
    return WriteMemtables(files, state);
  }

  // Returns the source of the tables that a family has in the checkpoint.
  TableSource TargetOf(const ReadOnlyTree& tree,
                       const std::shared_ptr<FileSystem>& files) const {
    TableSource target = *tree.source;
    target.file_system = files;
    target.directory = path_;
    target.cache = no_cache_;
    return target;
  }

  // kDataLoss: in this directory, the name of the file stands for another one.
  using CheckIdentity = absl::FunctionRef<absl::Status(const TableSource&)>;

  bool IsKept(const DataFile& file) const {
    return deps_.state.files->KeptTable(
               file.PathIn(deps_.state.source->directory)) != nullptr;
  }

  // Adds the tables of `tree` that are kept open, or the others.
  absl::Status AddTables(const ReadOnlyTree& tree, bool open,
                         const TableSource& target, ManifestState& state) {
    for (int level = 0; level < Version::kLevels; ++level) {
      for (const auto& table : tree.version->level(level)) {
        const TableMetadata& meta = table->meta();
        if (IsKept(DataFileOf(meta)) != open) continue;
        const auto check = [&](const TableSource& source) {
          return OpenTableReader(source, meta, no_cache_, /*cache_key=*/0,
                                 kCheckpointIo)
              .status();
        };
        LISSOM_RETURN_IF_ERROR(AddFile(tree, DataFileOf(meta), target, check));
        state.tables.push_back({.level = level, .table = meta});
      }
    }
    return absl::OkStatus();
  }

  // The same for its blob files.
  absl::Status AddBlobFiles(const ReadOnlyTree& tree, bool open,
                            const TableSource& target) {
    for (const BlobSet::Entry& blob : tree.version->blobs().files()) {
      const DataFile data = DataFileOf(blob.file->info());
      if (IsKept(data) != open) continue;
      const auto check = [&](const TableSource& source) -> absl::Status {
        const std::string path = data.PathIn(source.directory);
        LISSOM_ASSIGN_OR_RETURN(
            const std::unique_ptr<RandomAccessFile> file,
            source.file_system->OpenForRead(path, kCheckpointIo));
        return CheckBlobIdentity({.file = *file,
                                  .path = path,
                                  .info = blob.file->info(),
                                  .io = kCheckpointIo});
      };
      LISSOM_RETURN_IF_ERROR(AddFile(tree, data, target, check));
    }
    return absl::OkStatus();
  }

  absl::Status AddFile(const ReadOnlyTree& tree, const DataFile& data,
                       const TableSource& target, CheckIdentity check) const {
    if (deps_.cancelled()) return ClosedError();
    const std::string from = data.PathIn(tree.source->directory);
    const std::string to = data.PathIn(path_);
    LISSOM_ASSIGN_OR_RETURN(const bool linked, Link(from, to, target, check));
    if (linked) return absl::OkStatus();
    std::shared_ptr<const RandomAccessFile> file =
        deps_.state.files->KeptTable(from);
    if (file == nullptr) {
      LISSOM_ASSIGN_OR_RETURN(
          file, deps_.state.files->OpenForRead(from, kCheckpointIo));
      LISSOM_RETURN_IF_ERROR(check(*tree.source));
    }
    return CopyTable(*file, from, data.size, *target.file_system, to,
                     deps_.cancelled);
  }

  // False: there is no link, so the file must be copied.
  static absl::StatusOr<bool> Link(const std::string& from,
                                   const std::string& to,
                                   const TableSource& target,
                                   CheckIdentity check) {
    FileSystem& files = *target.file_system;
    absl::Status status = files.LinkFile(from, to, kCheckpointIo);
    if (IsLinkImpossible(status) || IsMissingFile(status)) return false;
    LISSOM_RETURN_IF_ERROR(status);
    status = check(target);
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
    // The writer may trim a table as soon as it has removed its name.
    LISSOM_ASSIGN_OR_RETURN(const FileInfo name, files.GetFileInfo(from));
    if (status.ok() && name.type != FileInfo::Type::kAbsent) return true;
    LISSOM_RETURN_IF_ERROR(files.RemoveFile(to, kCheckpointIo));
    return false;
  }

  absl::Status AddMemtables(const ReadOnlyTree& tree, const TableSource& target,
                            ManifestState& state) {
    if (tree.memtables.empty()) return absl::OkStatus();
    if (deps_.cancelled()) return ClosedError();
    ColumnFamilyOptions options =
        FamilyOptionsOf(deps_.options, target.family_name);
    // Operands stay as they are. The operator that this process was given need
    // not be the one that the manifest names.
    options.merge_operator = nullptr;
    options.min_blob_size = 0;  // See FrozenDb::add_tables.
    LISSOM_ASSIGN_OR_RETURN(
        FlushResult flushed,
        RunFlush({.source = target,
                  .new_file_number = [&] { return state.next_file_number++; },
                  .new_file_id = [this] { return NewId(); }},
                 {.options = options,
                  .memtables = {tree.memtables.rbegin(), tree.memtables.rend()},
                  .snapshots = {deps_.state.last_sequence},
                  .version = tree.version,
                  .max_range_bytes = kMaxRangeBytes}));
    if (!flushed.table.has_value()) return absl::OkStatus();
    state.tables.push_back({.level = 0, .table = *std::move(flushed.table)});
    for (TableMetadata& table : flushed.more_tables) {
      state.tables.push_back({.level = 0, .table = std::move(table)});
    }
    return absl::OkStatus();
  }

  const ReadOnlyCheckpointDeps& deps_;
  const std::string& path_;
  Random ids_;
  // Those that the checkpoint gets.
  std::vector<const ReadOnlyTree*> trees_ = AllTrees(deps_.state);
  // It has no room: nothing that is read or written here is needed again.
  const std::shared_ptr<BlockCache> no_cache_ = std::make_shared<BlockCache>(0);
};

}  // namespace

absl::Status WriteReadOnlyCheckpoint(const ReadOnlyCheckpointDeps& deps,
                                     std::vector<uint32_t> families,
                                     const std::string& path) {
  return ReadOnlyCheckpoint(deps, path).Write(std::move(families));
}

absl::Status FreezeReadOnly(const ReadOnlyCheckpointDeps& deps,
                            FrozenDbUser use) {
  BesideWriterFiles& source = *deps.state.files;
  const std::string& directory = deps.state.source->directory;
  ManifestState state = deps.state.manifest;
  state.flushed_sequence = deps.state.last_sequence;
  for (const ReadOnlyTree* const tree : AllTrees(deps.state)) {
    for (int level = 0; level < Version::kLevels; ++level) {
      for (const auto& table : tree->version->level(level)) {
        state.tables.push_back({.level = level, .table = table->meta()});
      }
    }
  }
  const auto open = [&](const DataFile& data)
      -> absl::StatusOr<std::shared_ptr<const RandomAccessFile>> {
    const std::string path = data.PathIn(directory);
    std::shared_ptr<const RandomAccessFile> file = source.KeptTable(path);
    if (file != nullptr) return file;
    return source.OpenForRead(path, kCheckpointIo);
  };
  LISSOM_ASSIGN_OR_RETURN(std::string options, OptionsOfWriter(deps));
  LISSOM_ASSIGN_OR_RETURN(
      auto rocksdb_options,
      ReadRocksDbOptions(*deps.options.file_system, directory));
  return use(
      {.state = std::move(state),
       .directory = directory,
       .open = open,
       .cancelled = deps.cancelled,
       .add_tables =
           [&deps](const std::shared_ptr<FileSystem>& files,
                   const std::string& path, ManifestState& to) {
             return ReadOnlyCheckpoint(deps, path).WriteMemtables(files, to);
           },
       .may_vanish =
           [&](const DataFile& data) {
             return source.KeptTable(data.PathIn(directory)) == nullptr;
           },
       .options = std::move(options),
       .rocksdb_options = std::move(rocksdb_options)});
}

}  // namespace lissom
