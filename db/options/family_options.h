// The options of a column family: where they come from, and whether they fit
// the database and what the manifest says of the family.
#ifndef LISSOM_DB_OPTIONS_FAMILY_OPTIONS_H_
#define LISSOM_DB_OPTIONS_FAMILY_OPTIONS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/version_edit.h"
#include "lissom/options.h"
#include "lissom/status.h"
#include "table/format/internal_key.h"

namespace lissom {

// kInvalidArgument: the name is empty or too long.
absl::Status CheckFamilyName(std::string_view name);
absl::Status FamilyExistsError(std::string_view name);  // kAlreadyExists.

// kInvalidArgument: the comparator or the merge operator in the options does
// not fit the data in `detail.file`. The default family's name may be empty, as
// it is in the manifest.
absl::Status MismatchError(ErrorDetail detail, std::string_view what);

// Returns the options of the default family (whose name may be empty), or those
// in Options::column_families. A family that is not listed there never gets the
// default family's options, but ColumnFamilyOptions(). Callers add the families
// that the program has not listed beforehand (saved_options.h).
const ColumnFamilyOptions& FamilyOptionsOf(const Options& database,
                                           const std::string& name);

// An infinite expire_after only serves to override a saved one, so the engine
// replaces it by zero.
void NormalizeExpiry(ColumnFamilyOptions& options);

// Returns `family` with every size set: those that are unset are the
// database's. kInvalidArgument, which names the family: a field is wrong, or
// does not fit the database. Requires: the sizes in `database` are set.
absl::StatusOr<ColumnFamilyOptions> SizedFamilyOptions(
    const Options& database, const ColumnFamilyOptions& family,
    std::string_view name);

// What the memtables of all column families may contain together. Requires: the
// sizes in `database` are set.
inline size_t MemtableShare(const Options& database) {
  return *database.write_buffer_size *
         static_cast<size_t>(*database.max_write_buffer_number);
}

// Returns the default family's comparator or the built-in one that has this
// name, or null.
std::shared_ptr<const Comparator> FindComparator(const Options& database,
                                                 std::string_view name);

// Returns the order of a family that the manifest describes. kInvalidArgument
// (kComparator): it was created with another comparator than the options have.
absl::StatusOr<KeyOrder> OrderOfSavedFamily(const Options& database,
                                            const std::string& directory,
                                            const VersionEdit::Family& family);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_FAMILY_OPTIONS_H_
