// A report is one HTML page that draws a database: its tree of tables over the
// space of keys, and what its LOG tells of writes, stalls, cache and filters.
//
// The page is self-contained: it includes its styles and pictures (SVG), has no
// script, and loads nothing. Its size is bounded: if a level has more than a
// few hundred tables, one bar shows several.
#ifndef LISSOM_SRC_TOOLS_REPORT_REPORT_H_
#define LISSOM_SRC_TOOLS_REPORT_REPORT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "lissom/metrics.h"
#include "src/tools/report/disk_use.h"
#include "src/tools/report/history.h"
#include "src/tools/report/live_data.h"

namespace lissom::tools {

// Every page begins with this, so that a report can be told from other files.
inline constexpr std::string_view kReportMark =
    "<!DOCTYPE html>\n<!-- lissom report -->\n";

struct ReportData {
  std::string directory = {};
  // `manifest` has only the tables and the comparator of this column family.
  std::string family = "default";
  absl::Time made = absl::UnixEpoch();  // Ages are counted from here.
  ManifestState manifest = {};
  uint64_t log_files = 0;  // Of the WAL: what is not in tables yet.
  uint64_t log_bytes = 0;
  DiskUse disk = {};
  History history = {};
  // What opening the database to read has shown. It is nullopt if the database
  // was not opened, because one of its comparators is unknown.
  struct Inside {
    absl::Status status = {};  // Of opening and reading.
    Metrics metrics = {};
    // None after an error, and if the merge operator is not known here.
    std::optional<LiveData> live = std::nullopt;
  };
  std::optional<Inside> inside = std::nullopt;
  // The other column families, largest first. They are not drawn, but the
  // verdict covers them.
  struct Other {
    std::string name = {};
    bool has_operands = false;
    std::vector<VersionEdit::NewTable> tables = {};
    std::optional<Inside> inside = std::nullopt;
  };
  std::vector<Other> others = {};
};

// The manifest of a database that another process may be writing: CURRENT and
// its manifest may be replaced while they are read.
absl::StatusOr<ManifestState> ReadManifestBesideWriter(
    FileSystem& files, const std::string& directory);

// Leaves only one column family in *manifest: its tables and comparator.
// kFailedPrecondition: there is no family of this name.
absl::Status KeepFamily(const std::string& name, ManifestState* manifest);

// Reads manifest and LOG of a database, which may be open elsewhere. Changes
// nothing. kInvalidArgument: no database is there. kDataLoss: it is damaged.
// kFailedPrecondition: there is no such column family. An empty `family`
// chooses the one with the largest files.
absl::StatusOr<ReportData> CollectReport(FileSystem& files,
                                         const std::string& directory,
                                         const std::string& family,
                                         absl::Time now);

// Opens the database to be read, with these options, and fills `inside` of
// all column families.
void LookInside(const Options& options, ReportData* data);

// The page.
std::string RenderReport(const ReportData& data);

// Writes `page` under a temporary name, and then renames it to `path`. An
// existing file is replaced if it is a report, or with `force`. Otherwise the
// result is kAlreadyExists. After any error the existing file is unchanged.
absl::Status WriteReport(const std::string& path, std::string_view page,
                         bool force);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_REPORT_H_
