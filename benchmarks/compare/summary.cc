#include "benchmarks/compare/summary.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/tools/terminal.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

void AddOnce(std::vector<std::string>& names, const std::string& name) {
  if (std::find(names.begin(), names.end(), name) != names.end()) return;
  if (name == kOurs) {
    names.insert(names.begin(), name);
  } else {
    names.push_back(name);
  }
}

// Requires: there is a run, and all are of one engine and operation.
LatencyCurve CurveOf(std::vector<const LatencyRun*> runs) {
  constexpr double kSustained = 0.99;
  std::sort(runs.begin(), runs.end(), [](const auto* a, const auto* b) {
    return MicrosIn(a->percentiles, 99.9) < MicrosIn(b->percentiles, 99.9);
  });
  const LatencyRun& middle = *runs[runs.size() / 2];
  LatencyCurve curve{.engine = middle.engine,
                     .offered = middle.offered,
                     .percentiles = middle.percentiles,
                     .samples = runs.size(),
                     .disturbed = middle.busy,
                     .p99_by_second = middle.p99_by_second};
  std::vector<double> values(runs.size());
  for (size_t i = 0; i < runs.size(); ++i) {
    values[i] = runs[i]->done;
    if (runs[i]->done < kSustained * runs[i]->offered) ++curve.behind;
  }
  curve.done = Median(values);
  for (Percentile& one : curve.percentiles) {
    for (size_t i = 0; i < runs.size(); ++i) {
      values[i] = MicrosIn(runs[i]->percentiles, one.percent);
    }
    one.micros = curve.spreads.emplace_back(SpreadOf(values)).median;
  }
  return curve;
}

}  // namespace

std::string_view BetterAnchor(const Cell& cell) {
  const Spread plain = RatiosOf(cell, kOurs, kAnchor);
  const Spread tuned = RatiosOf(cell, kOurs, kTunedAnchor);
  return tuned.count > 0 && (plain.count == 0 || tuned.median < plain.median)
             ? kTunedAnchor
             : kAnchor;
}

bool HasTunedPair(const Cell& cell) {
  return RatiosOf(cell, kOurs, kTunedAnchor).count > 0;
}

bool IsPublishable(const Result& result) {
  return (result.mode == "standard" || result.mode == "full") &&
         !result.checks_on;
}

bool IsPeer(std::string_view engine) { return DisplayName(engine) != engine; }

std::string DisplayName(std::string_view engine) {
  for (const auto& [name, display_name] : kPeerNames) {
    if (engine == name) return std::string(display_name);
  }
  return std::string(engine);
}

std::vector<std::string> EnginesIn(const Cell& cell) {
  std::vector<std::string> names;
  for (const Sample& sample : cell.samples) AddOnce(names, sample.engine);
  return names;
}

std::vector<std::string> EnginesIn(const Result& result) {
  std::vector<std::string> names;
  for (const Cell& cell : result.cells) {
    for (const std::string& name : EnginesIn(cell)) AddOnce(names, name);
  }
  return names;
}

std::vector<const Cell*> CellsOf(const Result& result, std::string_view group) {
  std::vector<const Cell*> cells;
  for (const Cell& cell : result.cells) {
    if (cell.group == group && !cell.samples.empty()) cells.push_back(&cell);
  }
  return cells;
}

std::vector<RatioRow> RatioRows(const std::vector<const Cell*>& cells,
                                std::string_view other) {
  std::vector<RatioRow> rows;
  for (const Cell* cell : cells) {
    const Spread ratio = RatiosOf(*cell, kOurs, other);
    if (ratio.count == 0) continue;
    rows.push_back(
        {.label = cell->title,
         .ratio = ratio,
         .disturbed = IsDisturbed(*cell, kOurs) || IsDisturbed(*cell, other)});
  }
  return rows;
}

std::vector<RatioRow> BetterRatioRows(const std::vector<const Cell*>& cells) {
  std::vector<RatioRow> rows;
  for (const Cell* cell : cells) {
    const std::vector<RatioRow> row = RatioRows({cell}, BetterAnchor(*cell));
    rows.insert(rows.end(), row.begin(), row.end());
  }
  return rows;
}

std::string RangeText(const Spread& ratio) {
  if (ratio.count == 0) return "";
  return absl::StrFormat("%.2f (%.2f - %.2f)", ratio.median, ratio.least,
                         ratio.most);
}

std::string ShortNumber(double value) {
  struct Unit {
    double size;
    const char* name;
  };
  constexpr std::array<Unit, 4> kUnits = {
      {{1e9, " G"}, {1e6, " M"}, {1e3, " k"}, {1, ""}}};
  for (const Unit& unit : kUnits) {
    // What rounds up to a thousand belongs to the next unit.
    if (value < unit.size * 0.9995 && unit.size > 1) continue;
    const double scaled = value / unit.size;
    const int digits = scaled >= 99.95 || scaled == 0 ? 0
                       : scaled >= 9.995              ? 1
                                                      : 2;
    return absl::StrCat(absl::StrFormat("%.*f", digits, scaled), unit.name);
  }
  return "0";
}

std::string ThreeDigits(double value) {
  if (value < 99.95) {
    return absl::StrFormat("%.*f", value < 9.995 ? 2 : 1, value);
  }
  double unit = 1;
  while (value >= 1000 * unit) unit *= 10;
  return tools::WithCommas(
      static_cast<uint64_t>(std::llround(std::round(value / unit) * unit)));
}

std::vector<LatencyCurve> CurvesOf(const Result& result,
                                   std::string_view operation) {
  std::vector<std::string> engines;
  for (const LatencyRun& run : result.latencies) {
    if (run.operation == operation) AddOnce(engines, run.engine);
  }
  std::vector<LatencyCurve> curves;
  for (const std::string& engine : engines) {
    std::vector<const LatencyRun*> all;
    std::vector<const LatencyRun*> calm;
    for (const LatencyRun& run : result.latencies) {
      if (run.operation != operation || run.engine != engine) continue;
      all.push_back(&run);
      if (!run.busy) calm.push_back(&run);
    }
    curves.push_back(CurveOf(calm.empty() ? all : calm));
  }
  return curves;
}

double MicrosIn(const std::vector<Percentile>& percentiles, double percent) {
  for (const Percentile& one : percentiles) {
    if (one.percent == percent) return one.micros;
  }
  return 0;
}

double MicrosAt(const LatencyCurve& curve, double percent) {
  return MicrosIn(curve.percentiles, percent);
}

std::string RateText(const LatencyCurve& curve) {
  return curve.offered > 0 ? ShortNumber(curve.offered) + "/s" : "full speed";
}

std::vector<std::string> RateWarnings(const Result& result,
                                      const LatencyOperation& operation) {
  std::vector<std::string> warnings;
  for (const LatencyCurve& curve : CurvesOf(result, operation.id)) {
    if (curve.behind == 0) continue;
    warnings.push_back(
        absl::StrFormat("%s did not sustain %s (%s) in %d of %d samples.",
                        DisplayName(curve.engine), RateText(curve),
                        operation.title, curve.behind, curve.samples));
  }
  return warnings;
}

std::vector<std::string> AmplifiedCells(const Result& result) {
  std::vector<std::string> cells;
  for (const Amplification& one : result.amplifications) {
    AddOnce(cells, one.cell);
  }
  return cells;
}

std::vector<AmplificationSummary> AmplificationsOf(const Result& result,
                                                   std::string_view cell) {
  std::vector<std::string> engines;
  for (const Amplification& one : result.amplifications) {
    if (one.cell == cell) AddOnce(engines, one.engine);
  }
  std::vector<AmplificationSummary> sums;
  for (const std::string& engine : engines) {
    std::vector<double> write;
    std::vector<double> space;
    for (const Amplification& one : result.amplifications) {
      if (one.cell != cell || one.engine != engine) continue;
      write.push_back(one.written_bytes / std::max(one.put_bytes, 1.0));
      space.push_back(one.disk_bytes / std::max(one.live_bytes, 1.0));
    }
    sums.push_back({.engine = engine,
                    .write = Median(write),
                    .space = Median(space),
                    .samples = write.size()});
  }
  return sums;
}

const TableSize* FindTableSize(const Result& result, std::string_view data,
                               std::string_view engine) {
  for (const TableSize& size : result.table_sizes) {
    if (size.data == data && size.engine == engine) return &size;
  }
  return nullptr;
}

double SizeRatioOf(const Result& result, const TableSize& size) {
  const TableSize* anchor = FindTableSize(result, size.data, kAnchor);
  if (anchor == nullptr || anchor->table_bytes == 0) return 0;
  return static_cast<double>(size.table_bytes) /
         static_cast<double>(anchor->table_bytes);
}

std::string SizeText(const TableSize& size, double ratio) {
  std::string text = BytesText(size.table_bytes, ByteUnits::kPowersOfTen);
  if (ratio > 0) absl::StrAppendFormat(&text, " (%.2f)", ratio);
  return text;
}

Spread PeakMemoryOf(const Result& result, std::string_view engine,
                    std::string_view phase) {
  std::vector<double> peaks;
  for (const Memory& one : result.memory) {
    if (one.engine == engine && one.phase == phase && engine != "null") {
      peaks.push_back(one.peak_bytes);
    }
  }
  return SpreadOf(peaks);
}

}  // namespace lissom::bench
