// The report that DB::Repair returns for a corrupt database (docs/repair.md).
//
// A repair usually rewrites only the SSTables that are corrupt or refer to a
// corrupt blob file. It never rewrites an intact blob file. However, a column
// family with a merge operator is rewritten completely if it has lost a blob
// value.
//
// All tables are rewritten if the manifest is not intact, which means that it
// is missing, has an invalid tail, or is inconsistent with the other files. A
// table that the manifest does not list is not an inconsistency by itself,
// because a crash can leave one behind. It counts as one if a file or the
// record of an ingestion is also missing.
#ifndef LISSOM_REPAIR_H_
#define LISSOM_REPAIR_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lissom {

// A range of keys for which reads may return different results than before the
// corruption.
struct HurtRange {
  // Why the results may differ.
  enum class Kind : uint8_t {
    // Changes to these keys were lost. A key may be missing or have an older
    // value, and a deleted key may reappear.
    kLost,
    // All changes are present, but their order is uncertain. A key may have an
    // older value, reappear or be missing, and a merge operand may be applied
    // twice.
    kOlderValues,
    // There was no complete manifest. The repair may therefore have failed to
    // notice a table that vanished without a trace, or an obsolete table that
    // had not been removed yet.
    kUnconfirmed,
  };

  Kind kind = Kind::kLost;  // What has happened to these keys.
  // The name of the column family. If empty, any family may be affected.
  std::string family = {};
  // The first key of the range, in the family's key order, or nullopt if the
  // range has no lower bound.
  std::optional<std::string> first = std::nullopt;
  // The last key of the range, inclusive, or nullopt if the range has no upper
  // bound.
  std::optional<std::string> last = std::nullopt;
  std::string reason = {};  // A human-readable cause, which names the file.

  // Returns whether all fields are equal.
  friend bool operator==(const HurtRange&, const HurtRange&) = default;
};

// What DB::Repair has done, and which keys to check.
struct RepairReport {
  // Whether corruption was found. If not, nothing was changed.
  bool repaired = false;
  // The ranges of keys that may be missing or wrong. The ranges may overlap.
  // Every key outside them reads as before.
  std::vector<HurtRange> hurt = {};
  // The directory that holds the files which the database no longer uses. The
  // file REPORT in it lists the ranges as text.
  std::string lost_directory = {};
  // The names of the files that were moved there.
  std::vector<std::string> moved_files = {};
};

}  // namespace lissom

#endif  // LISSOM_REPAIR_H_
