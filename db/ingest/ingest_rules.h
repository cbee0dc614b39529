// What the bindings can ask of an ingestion beyond its IngestOptions.
#ifndef LISSOM_DB_INGEST_INGEST_RULES_H_
#define LISSOM_DB_INGEST_INGEST_RULES_H_

#include <functional>

#include "absl/status/status.h"

namespace lissom {

// What the key ranges of the files for one column family overlap.
struct IngestOverlaps {
  bool each_other = false;
  bool memtables = false;
  bool tables = false;
};

struct IngestRules {
  // If the values of a file end with the write times that RocksDB's TtlDB
  // expects (external_file.h), these are removed, and the family's expire_after
  // counts from them.
  bool uses_write_times = false;
  // May be null. It is called before each attempt to install the files, and no
  // write can come between the call and that attempt. If it returns an error,
  // the ingestion fails with that error and changes nothing.
  std::function<absl::Status(const IngestOverlaps&)> check_overlaps = nullptr;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_INGEST_RULES_H_
