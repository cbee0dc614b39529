// A database writes a line with its metrics into its log now and then. So the
// history of the metrics remains when the database is closed. Tools draw it
// (src/tools/report).
#ifndef LISSOM_DB_METRICS_METRICS_LINE_H_
#define LISSOM_DB_METRICS_METRICS_LINE_H_

#include <string>

#include "absl/time/time.h"
#include "lissom/metrics.h"

namespace lissom {

// The minimum time between two lines, except at Close and while obsolete files
// pile up. A line is written only after a flush or compaction, whose own lines
// are longer. So the log grows by less than half, and an idle database writes
// no lines.
inline constexpr absl::Duration kMetricsLineInterval = absl::Seconds(10);

// Returns a line of JSON in the form of an event: it begins with
// "event":"metrics" and "time_micros" (since 1970). Counters start at Open.
// Lists have a number for each level. The line is shorter than 4096 bytes, so
// that no log truncates it.
std::string MetricsAsJson(const Metrics& metrics, absl::Time at);

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_METRICS_LINE_H_
