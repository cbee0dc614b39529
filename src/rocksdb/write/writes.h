// What the writes of batches and the commit of a transaction have in common.
#ifndef LISSOM_SRC_ROCKSDB_WRITE_WRITES_H_
#define LISSOM_SRC_ROCKSDB_WRITE_WRITES_H_

#include <cstdint>
#include <string_view>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/write/batch.h"

namespace lissom::rocksdb_c {

// Throws if `batch` adds data, and the tables have reached the limit of the
// database's FileManager.
void CheckSpaceFor(const Batch& batch, const rocksdb_t& handle, bool may_wait);

// Puts an entry that already has its stored form. One that stands for a
// deletion needs no space below the limit of the database's FileManager.
void PutStored(rocksdb_t& handle, const rocksdb_writeoptions_t& options,
               const rocksdb_column_family_handle_t* family,
               std::string_view key, std::string_view value, bool is_deletion);

// Adds the records of `given` to `batch`. It may throw before it has added all.
void Translate(const Batch& given, const rocksdb_t& handle,
               const rocksdb_writeoptions_t& options, WriteBatch& batch);

// Writes what Translate has added, and may clear `batch`. Returns the sequence
// number of its first change, or 0 if that is not known.
uint64_t WriteTranslated(rocksdb_t& handle,
                         const rocksdb_writeoptions_t& options,
                         WriteBatch& batch);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_WRITE_WRITES_H_
