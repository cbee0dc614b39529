// TableCuts give a range in which reads skip many tombstones, such as the head
// of a queue, small tables of its own. That range can then be compacted often
// without the rest of the data (db/compaction/skipped_range.cc).
#ifndef LISSOM_DB_OUTPUT_TABLE_CUTS_H_
#define LISSOM_DB_OUTPUT_TABLE_CUTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"

namespace lissom {

struct TableCuts {
  // The keys between these two share no table with other keys.
  std::optional<std::string> after = std::nullopt;
  std::optional<std::string> before = std::nullopt;
  // Sorted samples of skipped tombstones. Where several of them lie between two
  // keys that are written, a table of `small_bytes` begins: a queue deletes
  // those keys next.
  std::vector<std::string> samples = {};
  uint64_t small_bytes = 0;

  bool divide() const { return after.has_value() || before.has_value(); }
  bool any() const { return divide() || !samples.empty(); }
};

// Follows the keys of one output. Thread-compatible.
class TableCutter {
 public:
  // Both must outlive the cutter.
  TableCutter(const KeyOrder& order, const TableCuts& cuts)
      : order_(order), cuts_(cuts) {}

  // Goes on to `user_key`. Returns how many samples were before it.
  size_t PassSamples(std::string_view user_key);
  // Must the current table, which has `table_bytes`, end before `user_key`?
  // Requires: the keys ascend.
  bool CutsBefore(std::string_view user_key, uint64_t table_bytes);

 private:
  const KeyOrder& order_;
  const TableCuts& cuts_;
  int side_ = 0;  // How many of `after` and `before` were passed.
  size_t next_sample_ = 0;
  bool is_small_ = false;  // The current table.
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_TABLE_CUTS_H_
