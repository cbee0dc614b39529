// ReplacementCounter counts the records of a load that take the place of
// another value: of an earlier record, or of one that the database had.
//
// It asks the database, so its memory does not grow with the number of keys. A
// key that comes after all others in the column family needs no lookup, so a
// load of sorted records into an empty family has none.
//
// Requires: all keys that are written to the family meanwhile go through Count.
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_CLI_REPLACEMENTS_H_
#define LISSOM_SRC_TOOLS_CLI_REPLACEMENTS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"

namespace lissom::tools {

struct Replacements {
  uint64_t count = 0;
  std::string example = {};  // The key of one of them.
  // The number of records whose lookups failed.
  uint64_t unknown = 0;
  absl::Status error = {};  // The error of the first failed lookup.

  void Add(const Replacements& other);
};

class ReplacementCounter {
 public:
  // `db` outlives the counter. `order` is that of the family.
  ReplacementCounter(DB& db, ColumnFamily family,
                     std::shared_ptr<const Comparator> order);

  // `keys` are those of a batch that is about to be written.
  Replacements Count(std::vector<std::string> keys);

 private:
  bool MayExist(const std::string& key) const;

  DB& db_;
  const ColumnFamily family_;
  const std::shared_ptr<const Comparator> order_;
  std::optional<std::string> last_key_;  // Of the family. None: it is empty.
  bool knows_last_key_ = false;          // False: it could not be read.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_REPLACEMENTS_H_
