#include "db/open/table_keeper.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "util/status_macros.h"

namespace lissom {

TableKeeper::TableKeeper(size_t max_tables, const OpenTableLimits& limits)
    : max_tables_(static_cast<size_t>(
          std::min<uint64_t>(max_tables, limits.tables - limits.tables / 4))) {}

absl::Status TableKeeper::Keep(std::span<ReadOnlyTree* const> trees) const {
  std::vector<KeptVersion> kept(trees.size());
  bool may_open = true;
  for (int level = 0; level < Version::kLevels; ++level) {
    for (size_t i = 0; i < trees.size(); ++i) {
      for (const auto& table : trees[i]->version->level(level)) {
        LISSOM_ASSIGN_OR_RETURN(
            kept[i].pins[table->meta().number],
            PinOf(
                *trees[i], DataFileOf(table->meta()),
                [&table] { return table->PinWithDescriptor(); }, &may_open));
      }
    }
  }
  for (size_t i = 0; i < trees.size(); ++i) {
    for (const BlobSet::Entry& blob : trees[i]->version->blobs().files()) {
      LISSOM_ASSIGN_OR_RETURN(
          kept[i].pins[blob.number],
          PinOf(
              *trees[i], DataFileOf(blob.file->info()),
              [&blob] { return blob.file->Pin(); }, &may_open));
    }
  }
  for (size_t i = 0; i < trees.size(); ++i) {
    ReadOnlyTree& tree = *trees[i];
    // If the Version is the same, its owner must not keep the one before it.
    const bool is_same =
        tree.kept != nullptr && tree.kept->version.get() == tree.version.get();
    kept[i].version = is_same ? tree.kept->version : tree.version;
    tree.kept = std::make_shared<const KeptVersion>(std::move(kept[i]));
    tree.version =
        std::shared_ptr<const Version>(tree.kept, tree.kept->version.get());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const KeptVersion::Pin>> TableKeeper::PinOf(
    const ReadOnlyTree& tree, const DataFile& file,
    absl::FunctionRef<absl::StatusOr<TablePin>()> open, bool* may_open) const {
  const uint64_t number = file.number;
  const bool is_new = tree.kept == nullptr || !tree.kept->pins.contains(number);
  std::shared_ptr<const KeptVersion::Pin> pin;
  if (!is_new) pin = tree.kept->pins.at(number);
  if (pin != nullptr) return pin;
  const TableSource& source = *tree.source;
  if (*may_open && static_cast<size_t>(ticket_.use_count()) <= max_tables_ &&
      source.open_tables->bytes_with_descriptor() +
              source.open_tables->dictionary_bytes() <=
          source.open_tables->MaxBytes() / 4 * 3 &&
      !source.open_tables->LacksDescriptors(1)) {
    absl::StatusOr<TablePin> opened = open();
    if (absl::IsUnavailable(opened.status())) return opened.status();
    if (absl::IsResourceExhausted(opened.status())) *may_open = false;
    // Other errors of a table are returned by the reads that need it.
    if (!opened.ok()) return pin;
    return std::make_shared<const KeptVersion::Pin>(
        KeptVersion::Pin{*std::move(opened), ticket_, file.is_blob});
  }
  if (!is_new) return pin;
  const std::string path = file.PathIn(source.directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                          source.file_system->GetFileInfo(path));
  if (info.type == FileInfo::Type::kFile) return pin;
  return GoneFileError(path);
}

}  // namespace lissom
