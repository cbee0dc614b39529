// The pictures of the manual: latency over time, and growth.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/charts.h"
#include "benchmarks/compare/page.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/svg.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// Returns the y below the title.
double PanelTitle(Svg& svg, double y, std::string_view title) {
  svg.Text(0, y + 22, title, Anchor::kStart, "strong");
  return y + 30;
}

double DrawLatencyPanel(Svg& svg, double y, const char* calls,
                        const std::vector<LatencyCurve>& curves) {
  if (curves.empty()) return y;
  std::vector<Line> lines;
  size_t seconds = 0;
  for (const LatencyCurve& curve : curves) {
    Line line{.engine = curve.engine, .points = {}};
    for (const double micros : curve.p99_by_second) {
      line.points.emplace_back(static_cast<double>(line.points.size()),
                               micros / 1000);
    }
    seconds = std::max(seconds, line.points.size());
    lines.push_back(std::move(line));
  }
  std::vector<std::string> places(seconds);
  for (size_t i = 0; i < seconds; i += 10 * (1 + seconds / 100))
    places[i] = absl::StrCat(i);
  y = PanelTitle(svg, y, absl::StrCat(calls, " at ", RateText(curves.front())));
  return DrawLogPlot(
      svg, y,
      {.title = "", .x = "seconds", .y = "p99 of each second, in milliseconds"},
      places, lines);
}

// One size of the part `sizes`.
struct GrowthStep {
  std::string shape;  // "profiles of 502 MB".
  const Cell* load;
  const Cell* mixed;
};

std::vector<GrowthStep> GrowthSteps(const Result& result) {
  std::vector<GrowthStep> steps;
  const std::vector<const Cell*> cells = CellsOf(result, "sizes");
  for (size_t i = 0; i + 1 < cells.size(); ++i) {
    if (!cells[i]->id.ends_with("_load") ||
        !cells[i + 1]->id.ends_with("_mixed"))
      continue;
    const std::string& title = cells[i]->title;
    steps.push_back({title.substr(0, title.find(':')), cells[i], cells[i + 1]});
  }
  return steps;
}

// Returns a cell whose values are the bytes written for each put.
Cell BytesForEachPut(const Result& result, const GrowthStep& step) {
  // Half of the mixed operations are Gets.
  const double puts =
      static_cast<double>(step.load->samples[0].operations) +
      static_cast<double>(step.mixed->samples[0].operations) / 2;
  Cell cell;
  for (const ShapeBytes& run : result.size_bytes) {
    if (run.shape != step.shape) continue;
    cell.samples.push_back(
        {.engine = run.engine,
         .value = static_cast<double>(run.written) / std::max(puts, 1.0)});
  }
  return cell;
}

BarGroup GrowthBars(const GrowthStep& step, const Cell& cell) {
  BarGroup group{.label = step.shape, .bars = {}};
  for (const std::string& engine : EnginesIn(cell)) {
    const Spread values = ValuesOf(cell, engine);
    group.bars.push_back({engine, values.median,
                          absl::StrCat(ShortNumber(values.median),
                                       IsDisturbed(cell, engine) ? "*" : "",
                                       ", n=", values.count)});
  }
  return group;
}

}  // namespace

std::string ToLatencySvg(const Result& result) {
  constexpr char kTitle[] = "Latency at a fixed rate";
  const bool has_tails = !CurvesOf(result, kTailsGet.id).empty();
  const LatencyOperation& get = has_tails ? kTailsGet : kVolumeSteady.get;
  const LatencyOperation& put = has_tails ? kTailsPut : kVolumeSteady.put;
  const std::vector<LatencyCurve> gets = CurvesOf(result, get.id);
  if (gets.empty()) return "";
  Svg svg(kChartWidth, kTitle);
  svg.Text(0, 16, kTitle, Anchor::kStart, "large");
  double y = DrawLatencyPanel(svg, 20, "Gets", gets);
  y = DrawLatencyPanel(svg, y, "Puts", CurvesOf(result, put.id));
  std::string method =
      absl::StrCat("Less is better. ",
                   has_tails ? "One thread gets and puts real records in turn."
                             : "The database is on an emulated cloud volume.",
                   " Each call is timed from when it was due. "
                   "A line is the run with the median p99.9 of n runs");
  for (const LatencyCurve& curve : gets) {
    absl::StrAppend(&method, "; ", curve.engine, ": n=", curve.samples,
                    curve.disturbed ? ", all disturbed" : "");
  }
  y = svg.Paragraph(y + 4, method + ".");
  for (const std::string& warning : RateWarnings(result, get))
    y = svg.Paragraph(y, warning);
  // In the tails, Gets and puts share a thread, so they fall behind together.
  if (!has_tails) {
    for (const std::string& warning : RateWarnings(result, put))
      y = svg.Paragraph(y, warning);
  }
  return svg.Finish(svg.Paragraph(y, ConditionsText(result)), ChartStyle());
}

std::string ToGrowthSvg(const Result& result) {
  constexpr char kTitle[] = "As a database grows";
  std::vector<BarGroup> loads;
  std::vector<BarGroup> mixed;
  std::vector<BarGroup> written;
  for (const GrowthStep& step : GrowthSteps(result)) {
    loads.push_back(GrowthBars(step, *step.load));
    mixed.push_back(GrowthBars(step, *step.mixed));
    written.push_back(GrowthBars(step, BytesForEachPut(result, step)));
  }
  if (loads.empty()) return "";
  Svg svg(kChartWidth, kTitle);
  svg.Text(0, 16, kTitle, Anchor::kStart, "large");
  double y = DrawGroupedBars(svg, PanelTitle(svg, 20, "Loading: puts a second"),
                             loads);
  y = DrawGroupedBars(
      svg, PanelTitle(svg, y, "Mixed work: Gets and puts a second"), mixed);
  y = DrawGroupedBars(
      svg, PanelTitle(svg, y, "Bytes written for each put; less is better"),
      written);
  y = svg.Paragraph(
      y,
      "A bar is the median of n runs with real records; an asterisk means that "
      "other programs disturbed all of them. "
      "Sizes are before compression. Seconds are processor time with all "
      "background work. Bytes include the log and compactions.");
  return svg.Finish(svg.Paragraph(y, ConditionsText(result)), ChartStyle());
}

}  // namespace lissom::bench
