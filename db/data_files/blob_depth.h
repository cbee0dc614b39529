// Blob files are sorted runs of values, and compactions merge them: they move
// the values of several files, in key order, into one new file for each table.
// The *depth* of a table is the number of blob files that it refers to.
//
// These functions say which files of a table a merge takes. It leaves those
// that are already large for the table, so a value moves only a few times in
// its life.
#ifndef LISSOM_DB_DATA_FILES_BLOB_DEPTH_H_
#define LISSOM_DB_DATA_FILES_BLOB_DEPTH_H_

#include <algorithm>
#include <atomic>
#include <cstddef>

#include "db/data_files/table_file.h"

namespace lissom {

#ifdef LISSOM_CHECKS
// For random tests: every flush uses a blob file if it has a large value, and
// the limit on the depth is low.
inline std::atomic<bool> blob_limits_are_small{false};
#else
inline constexpr bool blob_limits_are_small = false;
#endif

// A table may refer to so many small files, which have at most 25% of
// target_file_size_base. Large ones are far more expensive to merge, so it may
// have a multiple of that (db/compaction/blob_picker.cc).
inline size_t MaxBlobDepth() { return blob_limits_are_small ? 4 : 32; }

// At most half of MaxBlobDepth files of a table are not small for it.
inline bool IsSmallFor(const TableMetadata& table, const BlobUse& use) {
  return use.bytes < table.blob_bytes / (MaxBlobDepth() / 2);
}

// Would a merge of these values make scans of the table faster? That is so for
// an adopted WAL, which is in no order, and for files that are small for the
// table or mostly belong to other tables. But two such files are normal,
// because the ends of tables shift in compactions.
inline bool IsScattered(const TableMetadata& table, const BlobUse& use) {
  const auto is_piece = [&table](const BlobUse& each) {
    return !each.file.is_adopted() &&
           (IsSmallFor(table, each) || each.bytes < each.file.size / 4);
  };
  if (!is_piece(use)) return use.file.is_adopted();
  int pieces = 0;
  return std::ranges::any_of(table.blob_files, [&](const BlobUse& each) {
    return is_piece(each) && ++pieces > 2;
  });
}

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_DEPTH_H_
