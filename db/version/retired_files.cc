#include "db/version/retired_files.h"

#include <utility>

namespace lissom {

std::vector<RetiredFiles::File> RetiredFiles::RemovedBy(
    const VersionEdit& edit, const FamilyVersions& old,
    const FamilyVersions& next, const FamilySources& sources) {
  std::set<uint64_t> gone;
  for (const auto& table : edit.removed) gone.insert(table.number);
  // The rest of a trimmed table shares its bytes with the table before it.
  const TableMetadata* rest = nullptr;
  for (const auto& table : edit.added) {
    const bool has_moved = gone.erase(table.table.number) != 0;
    if (!has_moved && table.table.trimmed_bytes != 0) rest = &table.table;
  }
  std::vector<File> files;
  // A step of a compaction may keep all tables, but not all blob files.
  if (edit.removed.empty() && edit.dropped_families.empty()) return files;
  const std::set<uint32_t> dropped(edit.dropped_families.begin(),
                                   edit.dropped_families.end());
  for (const auto& [family, tree] : old) {
    const bool is_dropped = dropped.contains(family);
    const std::shared_ptr<const TableSource>& source = sources.at(family);
    for (int n = 0; n < Version::kLevels; ++n) {
      if (!is_dropped && &next.at(family)->summary(n) == &tree->summary(n))
        continue;
      for (const auto& table : tree->level(n)) {
        const TableMetadata& meta = table->meta();
        if (!is_dropped && !gone.contains(meta.number)) continue;
        const uint64_t shared =
            rest != nullptr && rest->id == meta.id ? rest->size : 0;
        files.push_back(
            {meta.number, meta.size + meta.compacted_bytes - shared, false,
             table->origin() != nullptr ? table->origin() : table, source, n});
      }
    }
    for (const BlobSet::Entry& blob : tree->blobs().files()) {
      if (!is_dropped &&
          next.at(family)->blobs().Find(blob.number) != nullptr) {
        continue;
      }
      files.push_back({blob.number, blob.file->info().size, true, blob.file,
                       source, 0, blob.file->info().is_automatic()});
    }
  }
  return files;
}

void RetiredFiles::Add(std::vector<File> files) {
  removed_.reserve(removed_.size() + files.size());
  for (File& file : files) removed_.push_back(std::move(file));
}

void RetiredFiles::AddOrphans(const VersionEdit& edit,
                              const FamilySources& sources) {
  std::set<uint64_t> removed;
  for (const auto& table : edit.removed) removed.insert(table.number);
  for (const VersionEdit::NewTable& added : edit.added) {
    if (removed.contains(added.table.number)) continue;
    const auto source = sources.find(added.table.family);
    orphans_.push_back(
        {.number = added.table.number,
         .source = source == sources.end() ? nullptr : source->second});
    if (const BlobFileInfo* const blob = added.table.own_blob_file()) {
      orphans_.push_back({.number = blob->number,
                          .is_blob = true,
                          .is_automatic = blob->is_automatic()});
    }
  }
}

Version::Level RetiredFiles::TablesInUseAbove(uint32_t family,
                                              int level) const {
  Version::Level tables;
  tables.reserve(removed_.size());  // No table may be destroyed here.
  for (const File& file : removed_) {
    if (file.is_blob || file.level >= level || file.source->family != family)
      continue;
    auto table = std::static_pointer_cast<const TableFile>(file.object.lock());
    if (table != nullptr) tables.push_back(std::move(table));
  }
  return tables;
}

uint64_t RetiredFiles::bytes() const {
  uint64_t bytes = 0;
  for (const File& file : removed_) bytes += file.bytes;
  return bytes;
}

std::set<uint32_t> RetiredFiles::families() const {
  std::set<uint32_t> families;
  for (const File& file : removed_) families.insert(file.source->family);
  return families;
}

std::vector<uint64_t> RetiredFiles::TakeUnused(
    bool blobs, std::vector<std::shared_ptr<const TableSource>>* sources,
    bool automatic) {
  // Reserve memory first. If push_back threw an exception, erase_if would leave
  // elements without their objects, which would then look unused.
  std::vector<uint64_t> unused;
  unused.reserve(removed_.size() + orphans_.size());
  if (sources != nullptr) sources->reserve(sources->size() + unused.capacity());
  for (std::vector<File>* const files : {&removed_, &orphans_}) {
    std::erase_if(*files, [&](const File& file) {
      if (file.is_blob != blobs || file.is_automatic != automatic ||
          !file.object.expired())
        return false;
      unused.push_back(file.number);
      if (sources != nullptr) sources->push_back(file.source);
      return true;
    });
  }
  return unused;
}

}  // namespace lissom
