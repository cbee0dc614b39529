// What DB::Repair has done to a damaged database (docs/repair.md).
//
// Usually a repair rewrites only damaged tables and those that refer to a
// damaged blob file, and it never rewrites an intact blob file. But a column
// family with a merge operator is rewritten completely if it has lost a blob
// value.
//
// All tables are rewritten if the manifest is not intact: it is missing, has an
// invalid end, or contradicts the other files. A table that it does not list is
// no contradiction, because a crash can leave one. It becomes one if a file or
// the record of an ingestion is missing, too.
#ifndef LISSOM_REPAIR_H_
#define LISSOM_REPAIR_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lissom {

// Keys that may read differently than before the damage.
struct HurtRange {
  // Why the keys may read differently.
  enum class Kind : uint8_t {
    // Changes of these keys were lost. A key may be missing or have an older
    // value, and a deleted key may be back.
    kLost,
    // All changes are there, but their order is in doubt. A key may have an
    // older value, be back or be missing, and a merge operand may count twice.
    kOlderValues,
    // There was no whole manifest. So a table that is gone without a trace, or
    // an outdated one that was not yet removed, may not have been noticed.
    kUnconfirmed,
  };

  Kind kind = Kind::kLost;  // What has happened to these keys.
  // The name of the column family. Empty: it may be any of them.
  std::string family = {};
  // The first key of the range, in the order of the family; nullopt: no limit.
  std::optional<std::string> first = std::nullopt;
  // The last key that belongs to the range; nullopt: no limit.
  std::optional<std::string> last = std::nullopt;
  std::string reason = {};  // The cause, for people. It names the file.

  // Returns whether all fields are equal.
  friend bool operator==(const HurtRange&, const HurtRange&) = default;
};

// What DB::Repair has done, and which keys to check.
struct RepairReport {
  // Whether there was damage. If not, nothing was changed.
  bool repaired = false;
  // The keys that may be missing or wrong. Every key outside of these ranges
  // reads as before. They may overlap.
  std::vector<HurtRange> hurt = {};
  // The directory with the files that the database does not use any more. The
  // file REPORT there has the ranges as text.
  std::string lost_directory = {};
  // The names of the files that were moved there.
  std::vector<std::string> moved_files = {};
};

}  // namespace lissom

#endif  // LISSOM_REPAIR_H_
