// The tables of a version as DB::GetLiveTables shows them.
#ifndef LISSOM_DB_CONTROL_LIVE_TABLES_H_
#define LISSOM_DB_CONTROL_LIVE_TABLES_H_

#include <string_view>
#include <vector>

#include "db/version/version.h"
#include "lissom/db.h"

namespace lissom {

// Appends them by level, and in each level in its order. Reads no file.
void AddLiveTables(const Version& version, std::string_view family_name,
                   std::vector<LiveTable>* tables);

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_LIVE_TABLES_H_
