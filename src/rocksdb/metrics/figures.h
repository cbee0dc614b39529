// Figures of a database that programs can read in C++ and Java, but not in C.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_FIGURES_H_
#define LISSOM_SRC_ROCKSDB_METRICS_FIGURES_H_

#include <rocksdb/c.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lissom::rocksdb_c {

using NamedFigures = std::vector<std::pair<std::string, std::string>>;

// Returns nothing if there is no such property. The counts of write stalls are
// included only if the database was opened to count them.
NamedFigures MapPropertyOf(const rocksdb_t& db,
                           const rocksdb_column_family_handle_t* family,
                           std::string_view name);

// Both estimate the range [begin, end). The first returns bytes, and the second
// entries and bytes.
uint64_t SizeInTables(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                      std::string_view begin, std::string_view end);
std::vector<int64_t> SizeInMemtables(rocksdb_t* db,
                                     rocksdb_column_family_handle_t* family,
                                     std::string_view begin,
                                     std::string_view end);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_METRICS_FIGURES_H_
