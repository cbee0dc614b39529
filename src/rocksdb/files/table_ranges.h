// The calls that RocksDB carries out on chosen SSTables. The engine chooses its
// tables itself, so they work on the key range of those tables instead.
#ifndef LISSOM_SRC_ROCKSDB_FILES_TABLE_RANGES_H_
#define LISSOM_SRC_ROCKSDB_FILES_TABLE_RANGES_H_

#include <span>
#include <string>
#include <string_view>

#include "src/rocksdb/metrics/listener.h"
#include "src/rocksdb/settings.h"

struct rocksdb_compaction_options_t
    : lissom::rocksdb_c::CompactionOptionsSettings {
  unsigned char* canceled = nullptr;  // The program owns it. Atomic.
};

namespace lissom::rocksdb_c {

// The description of a compaction that the program owns, unlike the one that a
// listener gets. It cannot be copied, because its base refers to `own_event`.
struct CompactionReport : rocksdb_compactionjobinfo_t {
  CompactionReport() : rocksdb_compactionjobinfo_t{own_event} {}
  CompactionReport(const CompactionReport&) = delete;
  CompactionReport& operator=(const CompactionReport&) = delete;

  CompactionEvent own_event;
};

// Rewrites the key range of the tables with these names or paths, even if an
// earlier call has replaced them without naming them (known_tables.h). The
// report lists the tables of that range that have gone or appeared during the
// call. `output_level` is only checked. `canceled` is as in CompactRange.
void CompactTables(rocksdb_t& handle, rocksdb_column_family_handle_t* family,
                   std::span<const std::string> names, int output_level,
                   CompactionReport& report,
                   const unsigned char* canceled = nullptr);

// Removes the tables below level 0 that lie wholly within the range, with their
// keys. A view without data means that there is no bound. Some tables may stay
// (db/ingest/table_removal.h).
void DeleteTablesIn(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                    std::string_view begin, std::string_view end,
                    bool includes_end);

// Atomically deletes all keys outside [begin, end), and then removes them from
// the disk. Keys that are written during the call may stay.
void ClipFamily(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                std::string_view begin, std::string_view end);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_TABLE_RANGES_H_
