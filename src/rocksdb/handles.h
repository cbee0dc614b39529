// All that the generated definitions of the exported functions need: the type
// of every handle, and the functions that are written by hand.
#ifndef LISSOM_SRC_ROCKSDB_HANDLES_H_
#define LISSOM_SRC_ROCKSDB_HANDLES_H_

#include <type_traits>

#include "src/rocksdb/backups.h"
#include "src/rocksdb/feed.h"
#include "src/rocksdb/ingestion.h"
#include "src/rocksdb/iterator.h"
#include "src/rocksdb/live_files.h"
#include "src/rocksdb/reads.h"
#include "src/rocksdb/transaction.h"
#include "src/rocksdb/written.h"

#endif  // LISSOM_SRC_ROCKSDB_HANDLES_H_
