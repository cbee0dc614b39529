// Describes the SSTables of a database.
#pragma once

#include <rocksdb/lissom/fields.h>

namespace ROCKSDB_NAMESPACE::lissom_c {

inline constexpr int kLevels = 7;

// Takes over `all`.
inline void AppendLiveFiles(const rocksdb_livefiles_t* all,
                            std::vector<LiveFileMetaData>& to) {
  const auto owner = Own(all, rocksdb_livefiles_destroy);
  for (int i = 0; i < rocksdb_livefiles_count(all); ++i) {
    LiveFileMetaData& file = to.emplace_back();
    file.name = rocksdb_livefiles_name(all, i);
    file.relative_filename = file.name.substr(1);
    file.directory = file.db_path = rocksdb_livefiles_directory(all, i);
    file.file_number = std::strtoull(file.name.c_str() + 1, nullptr, 10);
    file.size = rocksdb_livefiles_size(all, i);
    size_t size = 0;
    const char* key = rocksdb_livefiles_smallestkey(all, i, &size);
    file.smallestkey.assign(key, size);
    key = rocksdb_livefiles_largestkey(all, i, &size);
    file.largestkey.assign(key, size);
    file.smallest_seqno = rocksdb_livefiles_smallest_seqno(all, i);
    file.largest_seqno = rocksdb_livefiles_largest_seqno(all, i);
    file.num_entries = rocksdb_livefiles_entries(all, i);
    file.num_deletions = rocksdb_livefiles_deletions(all, i);
    file.column_family_name = rocksdb_livefiles_column_family_name(all, i);
    file.level = rocksdb_livefiles_level(all, i);
  }
}

inline ColumnFamilyMetaData MetaDataOf(rocksdb_t* db, const std::string& name) {
  ColumnFamilyMetaData family = {name, 0, 0, {}};
  for (int i = 0; i < kLevels; ++i) family.levels.push_back({i, 0, {}});
  std::vector<LiveFileMetaData> files;
  AppendLiveFiles(rocksdb_livefiles(db), files);
  for (const LiveFileMetaData& file : files) {
    if (file.column_family_name != name) continue;
    LevelMetaData& level = family.levels[static_cast<size_t>(file.level)];
    level.files.push_back(file);
    level.size += file.size;
    family.size += file.size;
    ++family.file_count;
  }
  return family;
}

}  // namespace ROCKSDB_NAMESPACE::lissom_c
