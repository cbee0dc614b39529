// All that the generated definitions of the exported functions need: the type
// of every handle, and the functions that are written by hand.
#ifndef LISSOM_SRC_ROCKSDB_HANDLES_H_
#define LISSOM_SRC_ROCKSDB_HANDLES_H_

#include <type_traits>

#include "src/rocksdb/files/backups.h"
#include "src/rocksdb/files/family_export.h"
#include "src/rocksdb/files/feed.h"
#include "src/rocksdb/files/ingestion.h"
#include "src/rocksdb/files/table_ranges.h"
#include "src/rocksdb/metrics/listener.h"
#include "src/rocksdb/metrics/live_files.h"
#include "src/rocksdb/read/iterator.h"
#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/write/transaction.h"
#include "src/rocksdb/written.h"

#endif  // LISSOM_SRC_ROCKSDB_HANDLES_H_
