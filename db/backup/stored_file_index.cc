#include "db/backup/stored_file_index.h"

#include <algorithm>

#include "util/status_macros.h"

namespace lissom {

absl::Status StoredFileIndex::Update(const std::vector<uint64_t>& ids,
                                     Read read) {
  KeepOnly(ids);
  // Another directory, with the same ids, may have taken the place of this one.
  if (!backups_.empty() && !IsNewestUnchanged(read)) KeepOnly({});
  for (const uint64_t id : ids) {
    if (backups_.contains(id)) continue;
    LISSOM_ASSIGN_OR_RETURN(const BackupContent content, read(id));
    Backup& backup = backups_[id];
    backup.time = content.info.time;
    for (const StoredFile& file : content.files) {
      backup.files.push_back(files_.try_emplace(file.Name()).first);
      ++backup.files.back()->second;
    }
  }
  return absl::OkStatus();
}

void StoredFileIndex::KeepOnly(const std::vector<uint64_t>& ids) {
  std::erase_if(backups_, [&](const auto& backup) {
    if (std::binary_search(ids.begin(), ids.end(), backup.first)) return false;
    for (const Counts::iterator& file : backup.second.files) {
      if (--file->second == 0) files_.erase(file);
    }
    return true;
  });
}

bool StoredFileIndex::IsNewestUnchanged(Read read) const {
  const auto& [id, known] = *backups_.rbegin();
  const absl::StatusOr<BackupContent> content = read(id);
  return content.ok() && content->info.time == known.time &&
         std::equal(known.files.begin(), known.files.end(),
                    content->files.begin(), content->files.end(),
                    [](const Counts::iterator& a, const StoredFile& b) {
                      return a->first == b.Name();
                    });
}

}  // namespace lissom
