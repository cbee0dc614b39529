#include "db/read_only/read_only_checkpoint.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "db/backup/checkpoint.h"
#include "db/backup/rocksdb_options_file.h"
#include "db/data_files/file_origin.h"
#include "db/open/data_files.h"
#include "db/open/options_io.h"
#include "db/options/family_options.h"
#include "db/output/flush_job.h"
#include "db/read_only/followed_memtables.h"
#include "db/read_only/table_keeper.h"
#include "util/hash.h"
#include "util/memory/block_cache.h"
#include "util/quiet_log.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Returns the trees of these families, or of all if there are none.
ShownTrees TreesToCopy(ShownTrees trees, std::vector<uint32_t> families) {
  std::ranges::sort(families);
  std::erase_if(trees, [&](const std::shared_ptr<const ShownTree>& tree) {
    return !families.empty() &&
           !std::ranges::binary_search(families, tree->source->family);
  });
  return trees;
}

void AddFilesOf(const ShownTree& tree, const BesideWriterFiles& files,
                FrozenDb& db) {
  std::vector<VersionEdit::NewTable>& tables = db.state.tables;
  const size_t first = tables.size();
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : tree.version->level(level)) {
      tables.push_back({.level = level, .table = table->meta()});
    }
  }
  for (const DataFile& data : DataFilesOf(std::span(tables).subspan(first))) {
    const std::string path = data.PathIn(db.directory);
    const auto pin = tree.kept->pins.find(data.number);
    const bool is_kept = pin != tree.kept->pins.end() && pin->second != nullptr;
    db.files.push_back({data, path, is_kept ? files.KeptTable(path) : nullptr});
  }
}

// A copy gets the options of the writer, not those of this reader. If they are
// corrupt, the data must still be copied.
absl::StatusOr<std::string> OptionsOfWriter(const Options& options,
                                            const std::string& directory) {
  absl::StatusOr<std::string> text =
      ReadSavedText(*options.file_system, directory);
  if (!absl::IsDataLoss(text.status())) return text;
  LogQuietly(*options.info_log, LogLevel::kWarning,
             "the saved options are not copied: ", text.status());
  return std::string();
}

// Implements FrozenDb::add_tables.
absl::Status WriteMemtablesOf(const ReadOnlyCheckpointDeps& deps,
                              const ShownTrees& trees,
                              const std::shared_ptr<FileSystem>& files,
                              const std::string& path, ManifestState& state) {
  const SequenceNumber last = deps.state.last_sequence;
  // The ids differ from those of the source, even with a fixed seed.
  Random ids(Hash64(path, deps.options.random_seed + last));
  // Nothing that is written here is read again.
  const auto no_cache = std::make_shared<BlockCache>(0);
  for (const std::shared_ptr<const ShownTree>& tree : trees) {
    if (tree->memtables.empty()) continue;
    LISSOM_RETURN_IF_ERROR(deps.may_go_on());
    std::vector<Ref<const Memtable>> memtables(tree->memtables.rbegin(),
                                               tree->memtables.rend());
    if (tree->is_growing) {
      memtables.back() = SliceOf(*memtables.back(), *tree->source, 0, last);
    }
    TableSource target = *tree->source;
    target.file_system = files;
    target.directory = path;
    target.cache = no_cache;
    ColumnFamilyOptions options =
        FamilyOptionsOf(deps.options, target.family_name);
    // Operands stay as they are. The operator that this process was given need
    // not be the one that the manifest names.
    options.merge_operator = nullptr;
    options.min_blob_size = 0;
    const OutputDeps outputs = {
        .source = target,
        .new_file_number = [&] { return state.next_file_number++; },
        .new_file_id =
            [&] { return NewIdFor(state.database_id, ids.NextFileId()); }};
    LISSOM_ASSIGN_OR_RETURN(
        FlushResult flushed,
        RunFlush(outputs, {.options = options,
                           .memtables = std::move(memtables),
                           .snapshots = {last},
                           .version = tree->version,
                           .max_range_bytes = kMaxRangeBytes}));
    for (VersionEdit::NewTable& added : flushed.edit.added)
      state.tables.push_back(std::move(added));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status FreezeReadOnly(const ReadOnlyCheckpointDeps& deps,
                            const std::vector<uint32_t>& families,
                            FrozenDbUser use) {
  const ShownTrees trees = TreesToCopy(*deps.state.trees, families);
  FrozenDb db = {
      .source = FrozenDb::Source::kReadOnly,
      .file_system = deps.state.files,
      .directory = deps.state.trees->front()->source->directory,
      .state = *deps.state.manifest,
      .may_go_on = deps.may_go_on,
      .random_seed =
          Random(deps.options.random_seed + deps.state.last_sequence).Next(),
      .add_tables = [&](const std::shared_ptr<FileSystem>& files,
                        const std::string& path, ManifestState& state) {
        return WriteMemtablesOf(deps, trees, files, path, state);
      }};
  db.state.flushed_sequence = deps.state.last_sequence;
  db.state.expired_time = deps.expired.oldest;
  db.state.expiry_jumps = deps.expired.jumps;
  LISSOM_RETURN_IF_ERROR(KeepFamilies(families, db.state));
  for (const auto& tree : trees) AddFilesOf(*tree, *deps.state.files, db);
  std::stable_partition(db.files.begin(), db.files.end(),
                        [](const auto& file) { return file.kept == nullptr; });
  LISSOM_ASSIGN_OR_RETURN(db.options,
                          OptionsOfWriter(deps.options, db.directory));
  LISSOM_ASSIGN_OR_RETURN(
      db.rocksdb_options,
      ReadRocksDbOptions(*deps.options.file_system, db.directory));
  return use(db);
}

}  // namespace lissom
