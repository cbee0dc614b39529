// Finds damage in a table, and saves its good blocks.
//
// The indexes say where the data blocks are. Where they are damaged, or the end
// of the file is gone, the blocks are found one after the other: the first
// bytes of each say how long it is, and its checksum confirms that.
#ifndef LISSOM_DB_REPAIR_TABLE_SALVAGE_H_
#define LISSOM_DB_REPAIR_TABLE_SALVAGE_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/repair/blob_salvage.h"
#include "db/repair/repair_job.h"

namespace lissom {

// Reads every byte. kDataLoss: the table is damaged or missing.
absl::Status CheckSavedTable(const RepairJob& job, const SavedTable& table);

// Writes what can be read of `table` to new tables, which can take its place in
// its level. Reports the keys between the entries that it has saved wherever
// something is missing, and those of range deletes that are lost. A value that
// its blob file has lost is reported, and becomes a tombstone: it must go on
// hiding the older values of its key.
absl::StatusOr<std::vector<TableMetadata>> SalvageTable(
    RepairJob& job, BlobSalvage& blobs, const SavedTable& table);

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_TABLE_SALVAGE_H_
