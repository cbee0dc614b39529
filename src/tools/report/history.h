// History is what the LOG of a database tells of its past: flushes and
// compactions, stalls, and the lines of metrics (db/metrics/metrics_line.h).
//
// A database begins a new LOG whenever it is opened, and when LOG is full. So a
// session may have several files. A LOG is not trusted: a line that is not an
// event is skipped, and an invalid number becomes 0.
#ifndef LISSOM_SRC_TOOLS_REPORT_HISTORY_H_
#define LISSOM_SRC_TOOLS_REPORT_HISTORY_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/event_listener.h"
#include "lissom/file_system.h"
#include "lissom/metrics.h"

namespace lissom::tools {

// Times are microseconds since 1970.

// A flush (to level 0) or a compaction that is done.
struct TablesWritten {
  int64_t end = 0;
  int64_t micros = 0;  // The duration.
  int level = 0;       // The output level.
  uint64_t bytes = 0;
};

// From here on writes were in this condition.
struct StallChange {
  int64_t at = 0;
  StallCondition now = StallCondition::kNormal;
};

// A line of metrics: counters since the session began, and gauges.
struct MetricsPoint {
  int64_t at = 0;
  uint64_t bytes_written = 0;
  uint64_t wal_bytes = 0;
  uint64_t dead_blob_bytes = 0;  // The live ones are in level_bytes.
  uint64_t filter_useful = 0;
  uint64_t filter_false_positives = 0;
  uint64_t cache_hits = 0;
  uint64_t cache_misses = 0;
  std::array<uint64_t, Metrics::kLevels> level_bytes{};
  std::array<uint64_t, Metrics::kLevels> level_written{};
  std::array<uint64_t, kStallCauses> stall_micros{};
};

// All single numbers in a line of metrics, by their names.
struct LoggedMetrics {
  absl::Time time = absl::UnixEpoch();
  std::map<std::string, uint64_t, std::less<>> numbers = {};

  std::optional<uint64_t> Get(std::string_view name) const {
    const auto found = numbers.find(name);
    if (found == numbers.end()) return std::nullopt;
    return found->second;
  }
};

// An error of background work.
struct BackgroundFailure {
  int64_t at = 0;
  std::string operation = {};  // "flush", "compaction", "wal", ...
  std::string status = {};
};

// The events from an open to a close, or to now, in the order of their lines.
struct Session {
  int64_t begin = 0;  // The times of the first and the last event.
  int64_t end = 0;
  std::vector<TablesWritten> written = {};
  std::vector<StallChange> stalls = {};
  std::vector<MetricsPoint> points = {};
  // The last one, unless background work has succeeded since.
  std::optional<BackgroundFailure> failure = std::nullopt;
  std::string last_metrics = {};  // The JSON text of the last point.
  bool cut = false;               // Its beginning is missing.
};

struct History {
  std::vector<Session> sessions;  // Oldest first; only those with events.
  bool cut = false;               // Earlier events are missing.
  // Nullopt if the most recent writer has not logged its metrics.
  std::optional<LoggedMetrics> latest = std::nullopt;
};

// Adds one line of a LOG to the session. Returns false if it is no known event.
bool AddLine(std::string_view line, Session* session);

// Reads the last `max_bytes` of LOG and of the files before it. A missing file
// gives no session. Read errors are returned unchanged.
absl::StatusOr<History> ReadHistory(FileSystem& files,
                                    const std::string& directory,
                                    uint64_t max_bytes = uint64_t{128} << 20);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_HISTORY_H_
