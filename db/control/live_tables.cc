#include "db/control/live_tables.h"

#include <string>

#include "db/filename.h"

namespace lissom {

void AddLiveTables(const Version& version, std::string_view family_name,
                   std::vector<LiveTable>* tables) {
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      tables->push_back({.file_name = TableFileName("", meta.number).substr(1),
                         .family = std::string(family_name),
                         .level = level,
                         .bytes = meta.file_size(),
                         .entries = meta.entries,
                         .deletions = meta.tombstones,
                         .smallest_key = meta.smallest.user_key,
                         .largest_key = meta.largest.user_key,
                         .smallest_sequence = meta.smallest_sequence,
                         .largest_sequence = meta.largest_sequence,
                         .blob_bytes = meta.blob_bytes});
      for (const BlobUse& use : meta.blob_files) {
        tables->back().blob_files.push_back(
            BlobFileName("", use.file.number).substr(1));
      }
    }
  }
}

}  // namespace lissom
