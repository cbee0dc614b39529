// The handles that describe the tables of a database. Each has copies of what
// it describes.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_LIVE_FILES_H_
#define LISSOM_SRC_ROCKSDB_METRICS_LIVE_FILES_H_

#include <rocksdb/c.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/settings.h"

namespace lissom::rocksdb_c {

// Returns the `.sst` files of a column family, or of all families if `family`
// is null: first the SSTables, and then each automatic blob file once. Programs
// copy and add up the listed files, so these must be among them. Such a file is
// in the deepest level of the tables that refer to it, covers their keys and
// sequence numbers, and has no entries.
absl::StatusOr<std::vector<LiveTable>> ListSstFiles(const rocksdb_t& handle,
                                                    const ColumnFamily* family);

}  // namespace lissom::rocksdb_c

struct rocksdb_livefiles_t {
  const std::string& DirectoryOf(size_t index) const {
    return index < directories.size() ? directories[index] : directory;
  }

  std::string directory;
  std::vector<lissom::LiveTable> tables;
  // The directory of each table, once the program has added a table.
  std::vector<std::string> directories = {};
  lissom::rocksdb_c::Mark mark = {};
};

// A table that the program describes, to add it to a list.
struct rocksdb_livefile_t : lissom::rocksdb_c::LivefileSettings {
  std::string directory;
  lissom::LiveTable table;  // Its numbers are in the settings.
  lissom::rocksdb_c::Mark mark;
};

struct rocksdb_column_family_metadata_t : rocksdb_livefiles_t {
  std::string name;
};

struct rocksdb_level_metadata_t : rocksdb_livefiles_t {
  int level = 0;
};

struct rocksdb_sst_file_metadata_t {
  std::string directory;
  lissom::LiveTable table;
};

#endif  // LISSOM_SRC_ROCKSDB_METRICS_LIVE_FILES_H_
