#include "benchmarks/compare/volume_summary.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "benchmarks/compare/summary.h"

namespace lissom::bench {
namespace {

using RunFigure = double (*)(const LatencyRun& run);

double P999Millis(const LatencyRun& run) {
  return MicrosIn(run.percentiles, 99.9) / 1000;
}
double LongestMillis(const LatencyRun& run) {
  return MicrosIn(run.percentiles, 100) / 1000;
}
double DurationMillis(const LatencyRun& run) { return run.seconds * 1000; }
double WorstSecondPercent(const LatencyRun& run) {
  return 100 * run.worst_second / std::max(run.done, 1e-9);
}

// A ratio can be far below 0.01, so this has significant digits.
std::string VolumeFigureText(const Spread& spread, bool disturbed) {
  if (spread.count == 0) return "";
  const auto text = [](double value) {
    return value < 1 ? absl::StrFormat("%.2g", value) : ThreeDigits(value);
  };
  return absl::StrCat(text(spread.median), " (", text(spread.least), " - ",
                      text(spread.most), "; n=", spread.count, ")",
                      disturbed ? "*" : "");
}

}  // namespace

std::vector<std::vector<std::string>> VolumeRows(const Result& result) {
  std::vector<std::vector<std::string>> rows;
  const auto add = [&](const LatencyOperation& operation,
                       const std::string& name, RunFigure figure) {
    Cell cell;
    for (const LatencyRun& run : result.latencies) {
      if (run.operation != operation.id) continue;
      cell.samples.push_back({.engine = run.engine,
                              .round = run.round,
                              .value = figure(run),
                              .busy = run.busy});
    }
    if (cell.samples.empty()) return;
    const bool ours = IsDisturbed(cell, kOurs);
    const bool theirs = IsDisturbed(cell, kAnchor);
    rows.push_back(
        {name, VolumeFigureText(ValuesOf(cell, kOurs), ours),
         VolumeFigureText(ValuesOf(cell, kAnchor), theirs),
         VolumeFigureText(RatiosOf(cell, kOurs, kAnchor), ours || theirs)});
  };
  for (const VolumePhase& phase :
       {kVolumeSteady, kVolumeCheckpoint, kVolumeCompaction}) {
    for (const LatencyOperation& operation : {phase.put, phase.get}) {
      add(operation, absl::StrCat(operation.title, ": p99.9, ms"), P999Millis);
      add(operation, absl::StrCat(operation.title, ": maximum, ms"),
          LongestMillis);
    }
  }
  add(kVolumeCheckpoint.put, "duration of a checkpoint, ms", DurationMillis);
  add(kVolumeCompaction.put, "duration of CompactRange, ms", DurationMillis);
  add(kVolumeFullSpeed, "full speed: longest put, ms", LongestMillis);
  add(kVolumeFullSpeed, "full speed: worst second, % of the mean",
      WorstSecondPercent);
  if (!rows.empty()) {
    rows.insert(rows.begin(),
                {"on the volume", "lissom", "RocksDB", "lissom / RocksDB"});
  }
  return rows;
}

}  // namespace lissom::bench
