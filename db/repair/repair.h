// DB::Repair without the facade.
//
//   lock --> manifest whole and up to date? --yes--> its tables
//                                           --no---> those that a survey
//                                           chooses
//        --> read every table, blob file and log; nothing damaged: return
//        --> salvage tables and logs --> merge, if the levels are not known
//        --> exchange the files
//
// An I/O error is never taken for damage: it ends the repair. Until the
// exchange begins, an error leaves the database as it was.
#ifndef LISSOM_DB_REPAIR_REPAIR_H_
#define LISSOM_DB_REPAIR_REPAIR_H_

#include <string>

#include "absl/status/statusor.h"
#include "lissom/options.h"
#include "lissom/repair.h"

namespace lissom {

absl::StatusOr<RepairReport> RepairDb(const Options& options,
                                      const std::string& path);

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_REPAIR_H_
