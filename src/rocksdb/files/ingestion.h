// The handle that writes a table for an ingestion.
#ifndef LISSOM_SRC_ROCKSDB_FILES_INGESTION_H_
#define LISSOM_SRC_ROCKSDB_FILES_INGESTION_H_

#include <memory>

#include "lissom/sst_file.h"
#include "src/rocksdb/options/options.h"

struct rocksdb_sstfilewriter_t {
  rocksdb_options_t options;
  const std::shared_ptr<lissom::rocksdb_c::Refusal> refusal =
      std::make_shared<lissom::rocksdb_c::Refusal>();
  std::unique_ptr<lissom::SstFileWriter> file = nullptr;  // Null before `open`.
};

namespace lissom::rocksdb_c {

// Returns the open file of a writer. Throws if there is none.
SstFileWriter& FileOf(const rocksdb_sstfilewriter_t* handle);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_INGESTION_H_
