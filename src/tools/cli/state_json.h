// What the verbs stats, shape, property and families print with --json. Each
// function returns the whole text, indented and with a newline at its end.
//
// They are in one source because the JSON library takes seconds to compile.
#ifndef LISSOM_SRC_TOOLS_CLI_STATE_JSON_H_
#define LISSOM_SRC_TOOLS_CLI_STATE_JSON_H_

#include <cstdint>
#include <map>
#include <string>

#include "db/version/manifest.h"
#include "lissom/metrics.h"
#include "src/tools/cli/stats.h"
#include "src/tools/report/live_data.h"

namespace lissom::tools {

// The members that describe files have the names of lissom/metrics.h. The
// objects "directory" and "writer" follow them. The latter has the numbers from
// the writer's line in LOG, and is null if there is none.
std::string StatsJson(const DatabaseStats& stats);

std::string ShapeJson(const Metrics& metrics, const LiveData& live);

// An object with one member.
std::string PropertyJson(const std::string& name, uint64_t value);
std::string PropertyJson(const std::string& name, const std::string& value);

using EntryCounts = std::map<uint32_t, uint64_t>;  // By the ids of families.

// `in_logs`: the entries that are in no table yet. Without it these counts are
// null.
std::string FamiliesJson(const ManifestState& manifest,
                         const EntryCounts* in_logs);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_STATE_JSON_H_
