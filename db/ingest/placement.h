// Where the tables of an ingestion go: which sequences they get, and which
// levels. The functions here do no I/O.
//
// They take the tables of one column family, oldest first: where two of them
// overlap, the later one counts.
//
// A table sinks from level 0 as long as it overlaps no table, and no range that
// a running compaction will write. So everything that it overlaps is below it.
//
//   L4          [new]
//   L5   [a  c]   [e    h]        "new" stops above [e h]
//   L6   [a           z]
#ifndef LISSOM_DB_INGEST_PLACEMENT_H_
#define LISSOM_DB_INGEST_PLACEMENT_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "db/compaction/plan_maker.h"
#include "db/data_files/table_file.h"
#include "db/memtable/memtable.h"
#include "db/version/version.h"

namespace lissom {

// Iterators and compactions open all tables of level 0 at once. So one
// ingestion should not add more than this to it.
inline constexpr size_t kMaxIngestedInLevel0 = 64;

// Returns the largest sequence of each table, if the ingestion began with 1.
// Tables share a sequence if they overlap no earlier one. `has_replace`: the
// first table empties ranges, and is older than all others.
// kInvalidArgument: more than kMaxIngestedInLevel0 files overlap earlier ones.
absl::StatusOr<std::vector<uint32_t>> OrderTables(
    const KeyOrder& order, std::span<const TableMetadata> tables,
    bool has_replace);

// Returns the level of each table. Level 0 is compacted into the first level
// that has tables, and a table above `base_level` would make that way longer.
// So it goes to level 0 instead, unless too many would.
std::vector<int> ChooseLevels(const Version& version, const Claims& running,
                              int base_level,
                              std::span<const TableMetadata> tables);

// Returns claims that keep compactions from writing where the tables will be.
Claims ClaimsOfTables(const KeyOrder& order,
                      std::span<const TableMetadata> tables,
                      std::span<const int> levels);

// May the memtable have a change between the ends of one of the tables?
bool MayOverlap(const KeyOrder& order, const Memtable& memtable,
                std::span<const TableMetadata> tables);

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_PLACEMENT_H_
