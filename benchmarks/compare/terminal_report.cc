// A result as tables for the terminal.
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "benchmarks/compare/reports.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/volume_summary.h"
#include "src/tools/terminal.h"

namespace lissom::bench {
namespace {

// The bytes that `engine` wrote for a cell, divided by the anchor's.
std::string WrittenText(const Result& result, const Cell& cell,
                        const std::string& engine) {
  double own = 0;
  double anchor = 0;
  for (const AmplificationSummary& sum : AmplificationsOf(result, cell.id)) {
    if (sum.engine == engine) own = sum.write;
    if (sum.engine == kAnchor) anchor = sum.write;
  }
  return own > 0 && anchor > 0 ? absl::StrFormat("%.2f", own / anchor) : "";
}

// The part `real` is about the variants, too, so each has its ratios here.
std::string RealText(const Result& result) {
  Result real;
  for (const Cell* cell : CellsOf(result, "real")) real.cells.push_back(*cell);
  if (real.cells.empty()) return "";
  const std::vector<std::string> engines = EnginesIn(real);
  std::vector<std::string> header = {"real data, x rocksdb"};
  header.insert(header.end(), engines.begin(), engines.end());
  tools::Table table(header);
  const auto add_row = [&](const std::string& title, const auto& text_of) {
    std::vector<std::string> row = {title};
    for (const std::string& engine : engines) row.push_back(text_of(engine));
    table.AddRow(std::move(row));
  };
  for (const Cell& cell : real.cells) {
    add_row(cell.title, [&](const std::string& engine) {
      if (engine == kAnchor) return std::string();
      return RangeText(RatiosOf(cell, engine, kAnchor));
    });
    if (AmplificationsOf(result, cell.id).empty()) continue;
    add_row("  bytes written", [&](const std::string& engine) {
      return WrittenText(result, cell, engine);
    });
  }
  table.AddLine();
  for (const TableSize& first : result.table_sizes) {
    if (first.engine != result.table_sizes.front().engine) continue;
    add_row(first.data + ": compacted tables", [&](const std::string& engine) {
      const TableSize* size = FindTableSize(result, first.data, engine);
      return size == nullptr ? "" : SizeText(*size, SizeRatioOf(result, *size));
    });
  }
  return table.ToString();
}

// The first row is the header. Empty if there are no rows.
std::string RowsText(const std::vector<std::vector<std::string>>& rows) {
  if (rows.empty()) return "";
  tools::Table table(rows.front());
  for (size_t y = 1; y < rows.size(); ++y) table.AddRow(rows[y]);
  return table.ToString();
}

std::string LatencyText(const Result& result) {
  if (result.latencies.empty()) return "";
  tools::Table table({"microseconds", "p99", "p99.9", "maximum", "samples"});
  std::string warnings;
  for (const LatencyOperation& operation : kLatencyOperations) {
    for (const LatencyCurve& curve : CurvesOf(result, operation.id)) {
      table.AddRow({absl::StrCat(operation.title, ", ", RateText(curve), ": ",
                                 curve.engine),
                    ThreeDigits(MicrosAt(curve, 99)),
                    ThreeDigits(MicrosAt(curve, 99.9)),
                    ThreeDigits(MicrosAt(curve, 100)),
                    absl::StrCat(curve.samples, curve.disturbed ? "*" : "")});
    }
    for (const std::string& warning : RateWarnings(result, operation)) {
      absl::StrAppend(&warnings, warning, "\n");
    }
  }
  return table.ToString() + warnings;
}

}  // namespace

std::string ToText(const Result& result) {
  std::vector<std::string> engines = EnginesIn(result);
  std::vector<std::string> header = {"operations a second"};
  header.insert(header.end(), engines.begin(), engines.end());
  for (const std::string& engine : engines) {
    if (IsPeer(engine)) header.push_back("x " + engine);
  }
  tools::Table table(header);
  for (const Cell& cell : result.cells) {
    if (cell.samples.empty()) continue;
    std::vector<std::string> row = {cell.title};
    for (const std::string& engine : engines) {
      const Spread values = ValuesOf(cell, engine);
      row.push_back(values.count == 0
                        ? ""
                        : absl::StrCat(ShortNumber(values.median),
                                       IsDisturbed(cell, engine) ? "*" : ""));
    }
    for (const std::string& engine : engines) {
      if (!IsPeer(engine)) continue;
      row.push_back(RangeText(RatiosOf(cell, kOurs, engine)));
    }
    table.AddRow(std::move(row));
  }
  std::string text = table.ToString() + RealText(result);
  for (const ShapeTable& shapes : ShapeTables(result)) {
    absl::StrAppend(&text, shapes.title, "\n", RowsText(shapes.rows));
  }
  return text + LatencyText(result) + RowsText(VolumeRows(result));
}

}  // namespace lissom::bench
