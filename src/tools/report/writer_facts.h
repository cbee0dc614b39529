// What `lissom stats` and the report say about the directory and its writer.
#ifndef LISSOM_SRC_TOOLS_REPORT_WRITER_FACTS_H_
#define LISSOM_SRC_TOOLS_REPORT_WRITER_FACTS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "src/tools/report/disk_use.h"
#include "src/tools/report/history.h"

namespace lissom::tools {

// Both members are plain text, and quote nothing from the database.
struct Fact {
  std::string label;
  std::string text;
};

// Leaves out what an older release has not logged.
std::vector<Fact> WriterFacts(const DiskUse& disk,
                              const std::optional<LoggedMetrics>& logged,
                              absl::Time now);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_WRITER_FACTS_H_
