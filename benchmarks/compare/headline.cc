// What a result comes to in one picture, and in one table for the terminal.
#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "benchmarks/compare/charts.h"
#include "benchmarks/compare/page.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/svg.h"
#include "src/tools/terminal.h"

namespace lissom::bench {
namespace {

// "rocksdb 7.8.3 of ...": which one it is that the ratios speak of.
std::string AnchorVersion(const Result& result) {
  for (const EngineFacts& facts : result.engines) {
    if (facts.engine == kAnchor) {
      return absl::StrCat(facts.engine, " ", facts.version);
    }
  }
  return "";
}

// Empty if it was not measured for both engines.
std::string SizeSentence(const Result& result) {
  const TableSize* ours = FindTableSize(result, kJsonRows, kOurs);
  const TableSize* theirs = FindTableSize(result, kJsonRows, kAnchor);
  if (ours == nullptr || theirs == nullptr) return "";
  return absl::StrFormat(
      "The tables of the JSON rows take %.2f times RocksDB's bytes (%s : %s).",
      SizeRatioOf(result, *ours), SizeText(*ours), SizeText(*theirs));
}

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

std::string ShapesText(const Result& result) {
  std::string text;
  for (const ShapeTable& shapes : ShapeTables(result)) {
    tools::Table table(shapes.header);
    for (const std::vector<std::string>& row : shapes.rows) table.AddRow(row);
    absl::StrAppend(&text, shapes.title, "\n", table.ToString());
  }
  return text;
}

}  // namespace

std::string ToHeadlineSvg(const Result& result) {
  constexpr double kWidth = 720;
  constexpr double kRow = 34;
  constexpr double kMargin = 20;
  constexpr double kRight = kWidth - kMargin;
  constexpr double kLabels = 210;
  constexpr double kNumbers = 190;
  std::vector<RatioRow> rows;
  std::vector<std::string> numbers;
  double most = 1;
  size_t pairs = 0;
  for (const HeadlineCell& tile : kHeadlineCells) {
    const Cell* cell = FindCell(result, tile.cell);
    if (cell == nullptr) continue;
    const Spread ratio = RatiosOf(*cell, kOurs, kAnchor);
    if (ratio.count == 0) continue;
    most = std::max(most, ratio.most);
    pairs = std::max(pairs, ratio.count);
    rows.push_back({.label = std::string(tile.words), .ratio = ratio});
    numbers.push_back(
        absl::StrCat(ShortNumber(ValuesOf(*cell, kOurs).median), " : ",
                     ShortNumber(ValuesOf(*cell, kAnchor).median), "/s"));
  }
  const std::string size = SizeSentence(result);
  const double height =
      108 + kRow * static_cast<double>(rows.size()) + (size.empty() ? 0 : kRow);
  Svg svg(kWidth, "lissom's throughput in multiples of RocksDB's");
  // A ground of its own: a page's theme need not be the reader's.
  svg.Rect(0.5, 0.5, kWidth - 1, height - 1, "paper");
  svg.Text(kMargin, 32, "Throughput, in multiples of RocksDB's", Anchor::kStart,
           "large");
  double y = 46;
  const double scale = (kRight - kLabels - kNumbers - 50) / most;
  for (size_t i = 0; i < rows.size(); ++i) {
    const double width = rows[i].ratio.median * scale;
    svg.Text(kLabels - 10, y + 17, rows[i].label, Anchor::kEnd);
    svg.Rect(kLabels, y + 3, width, 20, "fill lissom");
    const double end = kLabels + rows[i].ratio.most * scale;
    svg.Segment(kLabels + rows[i].ratio.least * scale, y + 13, end, y + 13,
                "whisker");
    svg.Text(std::max(kLabels + width, end) + 8, y + 18,
             RatioText(rows[i].ratio.median), Anchor::kStart, "strong");
    svg.Text(kRight, y + 18, numbers[i], Anchor::kEnd, "dim");
    y += kRow;
  }
  svg.Segment(kLabels + scale, 44, kLabels + scale, y - 4, "rule");
  if (!size.empty()) {
    svg.Text(kMargin, y + 20, size, Anchor::kStart, "strong");
    y += kRow;
  }
  svg.Text(kMargin, y + 20,
           absl::StrCat(result.date.substr(0, 10), " · ",
                        tools::WithCommas(result.read_keys), " keys read, ",
                        tools::WithCommas(result.write_keys), " written · ",
                        result.machine.cores, " cores · medians of ", pairs,
                        " pairs, least to most",
                        result.mode == "standard" || result.mode == "full"
                            ? ""
                            : " · " + result.mode + " run"),
           Anchor::kStart, "dim");
  svg.Text(kMargin, y + 38, AnchorVersion(result), Anchor::kStart, "dim");
  return svg.Finish(height, ChartStyle());
}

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
  return table.ToString() + RealText(result) + ShapesText(result);
}

}  // namespace lissom::bench
