// The verbs that write keep the min_blob_size with which a database was last
// used. With the default of 0, a compaction would move values from blob files
// back into tables.
#ifndef LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
#define LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_

#include <cstddef>
#include <map>
#include <string>

#include "lissom/file_system.h"

namespace lissom::tools {

// Returns the min_blob_size of each column family that the file OPTIONS names.
// The result is empty if the file is missing, damaged or not lissom's.
std::map<std::string, size_t> SavedBlobSizes(FileSystem& files,
                                             const std::string& directory);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
