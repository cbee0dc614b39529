// The *remains* of a blob file are the bytes that no table refers to: values
// that were dropped or have moved to another file, and in an adopted WAL also
// all other changes. BlobRemains says roughly which keys they belong to, so an
// erasure need not empty files that have remains only of other keys.
//
// The ranges may include other keys too, but they never lack one. Their ends
// may be deleted keys. These leave the manifest with their file, which every
// erasure of such a key empties.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_DATA_FILES_BLOB_REMAINS_H_
#define LISSOM_DB_DATA_FILES_BLOB_REMAINS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "db/data_files/table_file.h"
#include "table/format/internal_key.h"

namespace lissom {

struct BlobRemains {
  // When the first of them arose, in seconds since 1970. 0: unknown.
  uint64_t time = UINT64_MAX;
  bool is_anywhere = false;  // They may belong to any key.
  // Both ends belong to a range. Add keeps the list short and sorted.
  std::vector<std::pair<std::string, std::string>> ranges = {};

  void Add(const KeyOrder& order, std::string_view first,
           std::string_view last);
  void Add(const KeyOrder& order, const BlobRemains& more);
  // nullopt means no limit on that side.
  bool Overlaps(const KeyOrder& order, std::optional<std::string_view> first,
                std::optional<std::string_view> last) const;
  bool Overlaps(const KeyOrder& order, const BlobRemains& other) const;
  // Returns true if adding `other` would change nothing.
  bool Includes(const KeyOrder& order, const BlobRemains& other) const;

  friend bool operator==(const BlobRemains&, const BlobRemains&) = default;
};

using RemainsByFile = std::map<uint64_t, BlobRemains>;

// Adds what a table leaves that is removed without being read.
void AddRemainsOf(const KeyOrder& order, const TableMetadata& table,
                  RemainsByFile& to);

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_REMAINS_H_
