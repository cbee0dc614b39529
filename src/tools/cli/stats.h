// The verb `stats`. It shows what is stored, the size of the directory, and the
// latest metrics that the writer has logged. It never shows the counters of its
// own read-only database, because they say nothing about the writer.
#ifndef LISSOM_SRC_TOOLS_CLI_STATS_H_
#define LISSOM_SRC_TOOLS_CLI_STATS_H_

#include <optional>

#include "absl/time/time.h"
#include "lissom/metrics.h"
#include "src/tools/cli/verb.h"
#include "src/tools/report/disk_use.h"
#include "src/tools/report/history.h"

namespace lissom::tools {

struct DatabaseStats {
  Metrics stored;  // Only the members that describe files are meaningful.
  DiskUse disk;
  std::optional<LoggedMetrics> writer;
  absl::Time now;
};

void AddStats(Cli& cli);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_STATS_H_
