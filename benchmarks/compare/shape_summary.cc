#include "benchmarks/compare/shape_summary.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "benchmarks/compare/summary.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

struct ShapeFigure {
  const char* title;
  uint64_t ShapeBytes::* bytes;
};
constexpr ShapeFigure kShapeFigures[] = {
    {"Bytes written", &ShapeBytes::written},
    {"Files after the close", &ShapeBytes::closed_files},
    {"Peak of the files", &ShapeBytes::peak_files},
    {"Peak of the allocated space", &ShapeBytes::peak_allocated},
    {"Peak of memory", &ShapeBytes::peak_memory}};

// Returns a cell for each shape, whose values are bytes.
std::vector<Cell> CellsOfFigure(const std::vector<ShapeBytes>& runs,
                                const ShapeFigure& figure) {
  std::vector<Cell> cells;
  for (const ShapeBytes& run : runs) {
    if (cells.empty() || cells.back().title != run.shape) {
      cells.emplace_back().title = run.shape;
    }
    cells.back().samples.push_back(
        {.engine = run.engine,
         .round = run.round,
         .value = static_cast<double>(run.*figure.bytes)});
  }
  return cells;
}

std::string MedianBytesText(const Cell& cell, std::string_view engine) {
  const Spread bytes = ValuesOf(cell, engine);
  if (bytes.count == 0) return "";
  return BytesText(static_cast<uint64_t>(bytes.median),
                   ByteUnits::kPowersOfTen);
}

void AddBytesRow(const Cell& cell, ShapeTable& table) {
  table.rows.push_back({cell.title, MedianBytesText(cell, kOurs),
                        MedianBytesText(cell, kAnchor),
                        RangeText(RatiosOf(cell, kOurs, kAnchor)),
                        absl::StrCat(ValuesOf(cell, kOurs).count)});
}

// Returns a copy whose values are operations per second of the given time.
Cell TimedBy(double Sample::* seconds, Cell cell) {
  for (Sample& sample : cell.samples) {
    const double time = sample.*seconds;
    sample.value = time > 0 ? static_cast<double>(sample.operations) / time : 0;
  }
  return cell;
}

std::string MicrosText(const Cell& cell, std::string_view engine) {
  const double rate = ValuesOf(cell, engine).median;
  if (rate <= 0) return "";
  return ThreeDigits(1e6 / rate) + (IsDisturbed(cell, engine) ? "*" : "");
}

ShapeTable TimeTable(const Result& result) {
  ShapeTable table{
      .title = "Wall time and CPU time",
      .rows = {{"microseconds an operation", "wall: lissom", "wall: RocksDB",
                "wall: speed ratio", "CPU: lissom", "CPU: RocksDB",
                "CPU: speed ratio", "samples"}}};
  for (const char* group : {"shapes", "sizes", "deep", "cold", "writers",
                            "ycsb", "sized", "text", "library", "huge"}) {
    for (const Cell* cell : CellsOf(result, group)) {
      std::vector<std::string>& row = table.rows.emplace_back();
      row.emplace_back(absl::StripSuffix(cell->title, kByProcessorTime));
      for (const auto seconds : {&Sample::seconds, &Sample::cpu_seconds}) {
        const Cell timed = TimedBy(seconds, *cell);
        row.push_back(MicrosText(timed, kOurs));
        row.push_back(MicrosText(timed, kAnchor));
        row.push_back(RangeText(RatiosOf(timed, kOurs, kAnchor)));
      }
      row.push_back(absl::StrCat(ValuesOf(*cell, kOurs).count));
    }
  }
  return table;
}

std::vector<RatioRow> WallTimeRows(const std::vector<const Cell*>& cells) {
  std::vector<RatioRow> rows;
  for (const Cell* cell : cells) {
    const Cell timed = TimedBy(&Sample::seconds, *cell);
    const std::vector<RatioRow> row = RatioRows({&timed}, kAnchor);
    rows.insert(rows.end(), row.begin(), row.end());
  }
  return rows;
}

enum class Worst { kMin, kMax };

void AddMeanRow(const char* title, const std::vector<RatioRow>& rows,
                Worst worst_is, ShapeTable& table) {
  if (rows.empty()) return;
  bool disturbed = false;
  for (const RatioRow& row : rows) disturbed = disturbed || row.disturbed;
  const Spread mean = GeometricMean(rows);
  const auto [min, max] = std::minmax_element(
      rows.begin(), rows.end(), [](const RatioRow& a, const RatioRow& b) {
        return a.ratio.median < b.ratio.median;
      });
  const RatioRow& worst = worst_is == Worst::kMin ? *min : *max;
  table.rows.push_back(
      {title, absl::StrCat(rows.size()),
       absl::StrFormat("%.2f%s", mean.median, disturbed ? "*" : ""),
       absl::StrFormat("%.2f%s", worst.ratio.median,
                       worst.disturbed ? "*" : ""),
       std::string(absl::StripSuffix(worst.label, kByProcessorTime)),
       absl::StrCat(mean.count)});
}

}  // namespace

Spread GeometricMean(const std::vector<RatioRow>& rows) {
  Spread mean{
      .count = rows.front().ratio.count, .least = 1, .median = 1, .most = 1};
  const double weight = 1 / static_cast<double>(rows.size());
  for (const RatioRow& row : rows) {
    mean.count = std::min(mean.count, row.ratio.count);
    mean.least *= std::pow(row.ratio.least, weight);
    mean.median *= std::pow(row.ratio.median, weight);
    mean.most *= std::pow(row.ratio.most, weight);
  }
  return mean;
}

std::vector<ShapeTable> ShapeTables(const Result& result) {
  std::vector<ShapeTable> tables;
  if (ShapeTable times = TimeTable(result); times.rows.size() > 1) {
    tables.push_back(std::move(times));
  }
  ShapeTable means{.title = "All shapes",
                   .rows = {{"x RocksDB", "ratios", "geometric mean", "worst",
                             "worst in", "min samples"}}};
  const std::vector<const Cell*> phases = CellsOf(result, "shapes");
  AddMeanRow("Speed by processor time", RatioRows(phases, kAnchor), Worst::kMin,
             means);
  if (std::all_of(phases.begin(), phases.end(),
                  [](const Cell* cell) { return HasTunedPair(*cell); })) {
    AddMeanRow("The same, beside the better RocksDB", BetterRatioRows(phases),
               Worst::kMin, means);
  }
  AddMeanRow("Speed by wall time", WallTimeRows(phases), Worst::kMin, means);
  for (const ShapeFigure& figure : kShapeFigures) {
    ShapeTable table{
        .title = figure.title,
        .rows = {{"shape", "lissom", "RocksDB", "x RocksDB", "samples"}}};
    const std::vector<Cell> cells = CellsOfFigure(result.shape_bytes, figure);
    std::vector<const Cell*> pointers;
    for (const Cell& cell : cells) {
      pointers.push_back(&cell);
      AddBytesRow(cell, table);
    }
    for (const auto* runs : {&result.size_bytes, &result.server_bytes}) {
      for (const Cell& cell : CellsOfFigure(*runs, figure)) {
        AddBytesRow(cell, table);
      }
    }
    AddMeanRow(figure.title, RatioRows(pointers, kAnchor), Worst::kMax, means);
    if (table.rows.size() > 1) tables.push_back(std::move(table));
  }
  if (means.rows.size() > 1) tables.push_back(std::move(means));
  return tables;
}

}  // namespace lissom::bench
