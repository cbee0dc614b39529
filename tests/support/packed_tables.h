// Lets a test see that it has reached tables with packed values.
#ifndef LISSOM_TESTS_SUPPORT_PACKED_TABLES_H_
#define LISSOM_TESTS_SUPPORT_PACKED_TABLES_H_

#include <cstddef>
#include <string>

#include "db/data_files/table_check.h"
#include "lissom/db.h"
#include "lissom/file_system.h"

namespace lissom {

// Counts the live tables that have a dictionary for values. One that a
// compaction removes meanwhile does not count.
inline size_t CountPackedTables(DB& db, FileSystem& files,
                                const std::string& path = "/db") {
  const auto tables = db.GetLiveTables();
  if (!tables.ok()) return 0;
  size_t count = 0;
  for (const LiveTable& table : *tables) {
    const auto file = ReadTableIdentity(files, path + "/" + table.file_name);
    if (file.ok() && !file->properties.value_dictionaries.empty()) ++count;
  }
  return count;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_PACKED_TABLES_H_
