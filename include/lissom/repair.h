// What DB::Repair has done to a damaged database (docs/repair.md).
#ifndef LISSOM_REPAIR_H_
#define LISSOM_REPAIR_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lissom {

// Keys that may read differently than before the damage.
struct HurtRange {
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

  Kind kind = Kind::kLost;
  // The name of the column family. Empty: it may be any of them.
  std::string family = {};
  // Both keys belong to the range, which is in the order of the family.
  // nullopt: there is no limit on that side.
  std::optional<std::string> first = std::nullopt;
  std::optional<std::string> last = std::nullopt;
  std::string reason = {};  // For people. It names the file.

  friend bool operator==(const HurtRange&, const HurtRange&) = default;
};

struct RepairReport {
  // False: nothing was damaged, and nothing was changed.
  bool repaired = false;
  // Every key outside of these ranges reads as before. They may overlap.
  std::vector<HurtRange> hurt = {};
  // The directory with the files that the database does not use any more, and
  // their names. The file REPORT there has the ranges as text.
  std::string lost_directory = {};
  std::vector<std::string> moved_files = {};
};

}  // namespace lissom

#endif  // LISSOM_REPAIR_H_
