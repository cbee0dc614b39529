// Adds lines of our own to the messages of a database that is about to be
// opened.
#ifndef LISSOM_SRC_ROCKSDB_LOG_NOTES_H_
#define LISSOM_SRC_ROCKSDB_LOG_NOTES_H_

#include <string>
#include <vector>

#include "lissom/options.h"

namespace lissom::rocksdb_c {

// Gives `lines` to options.info_log. Without one, it changes
// options.file_system so that each new file LOG begins with them.
void AddLogNotes(const std::vector<std::string>& lines, DBOptions& options);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_LOG_NOTES_H_
