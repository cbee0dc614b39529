#include "db/read_only/table_keeper.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "util/status_macros.h"
#include "util/threads/overlapped_calls.h"

namespace lissom {

struct TableKeeper::File {
  const ReadOnlyTree* tree;
  const TableFile* table;  // Null: it is `blob`.
  const BlobFile* blob;
  std::shared_ptr<const KeptVersion::Pin>* pin;
};

TableKeeper::TableKeeper(size_t max_tables, const OpenTableLimits& limits)
    : max_tables_(static_cast<size_t>(
          std::min<uint64_t>(max_tables, limits.tables - limits.tables / 4))) {}

absl::Status TableKeeper::Keep(std::span<ReadOnlyTree* const> trees,
                               size_t threads) const {
  std::vector<KeptVersion> kept(trees.size());
  std::vector<File> files;
  for (int level = 0; level < Version::kLevels; ++level) {
    for (size_t i = 0; i < trees.size(); ++i) {
      for (const auto& table : trees[i]->version->level(level)) {
        files.push_back({trees[i], table.get(), nullptr,
                         &kept[i].pins[table->meta().number]});
      }
    }
  }
  for (size_t i = 0; i < trees.size(); ++i) {
    for (const BlobSet::Entry& blob : trees[i]->version->blobs().files()) {
      files.push_back(
          {trees[i], nullptr, blob.file.get(), &kept[i].pins[blob.number]});
    }
    // The memory of a table is known only when it is open. The tables that are
    // being opened must fit into the quarter that TakeTicket leaves free.
    threads = std::min<uint64_t>(
        threads, trees[i]->source->open_tables->MaxBytes() >> 20);
  }
  std::atomic<bool> may_open = true;
  const auto keep = [&](size_t n) { return KeepFile(files[n], may_open); };
  LISSOM_RETURN_IF_ERROR(CallOverlapped(files.size(), threads, keep));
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

std::shared_ptr<const void> TableKeeper::TakeTicket(
    const OpenTables& tables) const {
  MutexLock lock(mu_);
  const bool has_room =
      static_cast<size_t>(ticket_.use_count()) <= max_tables_ &&
      tables.bytes_with_descriptor() + tables.dictionary_bytes() <=
          tables.MaxBytes() / 4 * 3 &&
      !tables.LacksDescriptors(1);
  return has_room ? ticket_ : nullptr;
}

absl::Status TableKeeper::KeepFile(const File& file,
                                   std::atomic<bool>& may_open) const {
  const ReadOnlyTree& tree = *file.tree;
  const bool is_table = file.table != nullptr;
  const DataFile data =
      is_table ? DataFileOf(file.table->meta()) : DataFileOf(file.blob->info());
  const void* const owner =
      is_table ? static_cast<const void*>(file.table) : file.blob;
  const bool is_new =
      tree.kept == nullptr || !tree.kept->pins.contains(data.number);
  const auto old = is_new ? nullptr : tree.kept->pins.at(data.number);
  if (old != nullptr && old->owner == owner) {
    *file.pin = old;
    return absl::OkStatus();
  }
  const TableSource& source = *tree.source;
  if (auto ticket = may_open ? TakeTicket(*source.open_tables) : nullptr) {
    absl::StatusOr<TablePin> opened =
        is_table ? file.table->PinWithDescriptor() : file.blob->Pin();
    if (absl::IsUnavailable(opened.status())) return opened.status();
    if (absl::IsResourceExhausted(opened.status())) may_open = false;
    // Other errors of a table are returned by the reads that need it.
    if (!opened.ok()) return absl::OkStatus();
    *file.pin = std::make_shared<const KeptVersion::Pin>(
        KeptVersion::Pin{*std::move(opened), std::move(ticket), owner});
    return absl::OkStatus();
  }
  if (!is_new) return absl::OkStatus();
  const std::string path = data.PathIn(source.directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                          source.file_system->GetFileInfo(path));
  if (info.type == FileInfo::Type::kFile) return absl::OkStatus();
  return GoneFileError(path, data.is_blob);
}

}  // namespace lissom
