// A server may go back to the release of its feature level, so it must write no
// tables of a later generation (util/table_generation.h). The feature level is
// stored in the database, but Open can already write tables. So a server always
// opens its database with the first generation, and allows a later one when it
// has stored a map whose level has it.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_TABLE_FORMAT_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_TABLE_FORMAT_H_

#include "lissom/db.h"
#include "lissom/logger.h"
#include "lissom/options.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom {

// Gives all column families of `db` the compression of `wanted`, as far as the
// feature level allows it. A failure is only logged: the tables then keep the
// old format until the next call. Throws no exception.
void AllowTablesOfLevel(cluster::FeatureLevel level, const Options& wanted,
                        DB& db, Logger& log);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_TABLE_FORMAT_H_
