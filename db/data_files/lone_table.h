// LoneTable reads one table file without its database: a file of SstFileWriter,
// or a table that a database has written.
//
// Errors: as in table_check.h, and kInvalidArgument for another comparator.
// Threads: thread-safe.
#ifndef LISSOM_DB_DATA_FILES_LONE_TABLE_H_
#define LISSOM_DB_DATA_FILES_LONE_TABLE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/comparator.h"
#include "lissom/file_system.h"
#include "lissom/iterator.h"
#include "table/table_reader.h"

namespace lissom {

class LoneTable {
 public:
  static absl::StatusOr<LoneTable> Open(
      FileSystem& file_system, const std::string& path,
      std::shared_ptr<const Comparator> comparator);

  uint64_t file_bytes() const { return file_bytes_; }
  const TableProperties& properties() const { return reader_->properties(); }
  // Overlapping range deletes are stored, and counted, as their fragments.
  absl::StatusOr<uint64_t> CountRangeDeletes() const;
  absl::Status Verify() const;

  // Shows the newest entry of each key, unless that is a deletion, and ignores
  // range deletes. It may outlive this object. It fails with kUnimplemented at
  // an entry that only the database can interpret: a merge operand, a value in
  // a blob file, or a value that expires.
  std::unique_ptr<Iterator> NewIterator() const;

 private:
  LoneTable(KeyOrder order, std::shared_ptr<const TableReader> reader,
            uint64_t file_bytes);

  KeyOrder order_;
  std::shared_ptr<const TableReader> reader_;
  uint64_t file_bytes_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_LONE_TABLE_H_
