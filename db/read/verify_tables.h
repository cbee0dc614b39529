// VerifyTables reads all tables and blob files of a Version. This is what
// DB::VerifyChecksums does in addition to checking the manifest.
#ifndef LISSOM_DB_READ_VERIFY_TABLES_H_
#define LISSOM_DB_READ_VERIFY_TABLES_H_

#include <cstdint>
#include <set>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/version/version.h"

namespace lissom {

// Returns kDataLoss with the name of the first file that is damaged, is
// missing, or is not the table that `version` describes. Opens each file again,
// and keeps nothing in the cache. Calls `may_go_on` before each block; if that
// returns an error, VerifyTables returns it.
//
// Requires: the caller holds `version`, so that its files are not deleted. If
// another process may delete them, pass `gone`. It gets the numbers of the
// missing files, and these do not count as damage.
absl::Status VerifyTables(const TableSource& source, const Version& version,
                          absl::FunctionRef<absl::Status()> may_go_on,
                          std::set<uint64_t>* gone = nullptr);

}  // namespace lissom

#endif  // LISSOM_DB_READ_VERIFY_TABLES_H_
