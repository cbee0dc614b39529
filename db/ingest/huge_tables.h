// A compaction needs as much free space as its tables take. So a table that is
// huge for its disk must be split while there is space. After a file was linked
// or copied whole, that is right after its ingestion: the caller may be about
// to fill the disk with the next file, and may have paused the compactions.
#ifndef LISSOM_DB_INGEST_HUGE_TABLES_H_
#define LISSOM_DB_INGEST_HUGE_TABLES_H_

#include "db/core/db_deps.h"
#include "db/family/keyspace.h"

namespace lissom {

// Waits until compactions have split the huge tables as far as they can,
// or until one fails. Logs a warning if a table is left that is larger
// than the free space. Requires: the database's mutex is not held.
void SplitHugeTables(const DbDeps& deps, Keyspace& keyspace);

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_HUGE_TABLES_H_
