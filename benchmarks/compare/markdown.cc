// A result as the Markdown tables of README.md and docs/performance.md.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "benchmarks/compare/charts.h"
#include "benchmarks/compare/page.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/summary.h"
#include "src/tools/terminal.h"

namespace lissom::bench {
namespace {

// A table whose rows and columns are in the order of their first use.
class MarkdownTable {
 public:
  void Set(const std::string& row, const std::string& column,
           const std::string& text) {
    const size_t y = IndexOf(row, rows_);
    const size_t x = IndexOf(column, columns_);
    fields_.resize(rows_.size());
    fields_[y].resize(columns_.size());
    fields_[y][x] = text;
  }

  // Empty if there are no rows. `corner` is the title of the first column.
  std::string Text(const std::string& heading, const char* corner) const {
    if (rows_.empty()) return "";
    std::string text = absl::StrCat(heading, "\n\n| ", corner, " |");
    for (const std::string& column : columns_) text += " " + column + " |";
    text += "\n|---|";
    for (size_t x = 0; x < columns_.size(); ++x) text += "---|";
    for (size_t y = 0; y < rows_.size(); ++y) {
      text += "\n| " + rows_[y] + " |";
      for (size_t x = 0; x < columns_.size(); ++x) {
        const bool is_set = x < fields_[y].size() && !fields_[y][x].empty();
        text += is_set ? " " + fields_[y][x] + " |" : " |";
      }
    }
    return text + "\n\n";
  }

 private:
  static size_t IndexOf(const std::string& name,
                        std::vector<std::string>& names) {
    const auto index = static_cast<size_t>(
        std::find(names.begin(), names.end(), name) - names.begin());
    if (index == names.size()) names.push_back(name);
    return index;
  }

  std::vector<std::string> rows_;
  std::vector<std::string> columns_;
  std::vector<std::vector<std::string>> fields_;
};

// "7.44", "19.7", "18,200".
std::string ThreeDigits(double value) {
  if (value < 99.95) {
    return absl::StrFormat("%.*f", value < 9.995 ? 2 : 1, value);
  }
  double unit = 1;
  while (value >= 1000 * unit) unit *= 10;
  return tools::WithCommas(
      static_cast<uint64_t>(std::llround(std::round(value / unit) * unit)));
}

std::string ThousandsText(const Spread& values) {
  if (values.count == 0) return "";
  std::string median = ThreeDigits(values.median / 1000);
  if (values.count == 1) return median;
  return absl::StrCat(median, " (", ThreeDigits(values.least / 1000), "–",
                      ThreeDigits(values.most / 1000), ")");
}

std::string RatiosText(const Spread& ratios) {
  const int digits = ratios.median < 2 ? 2 : 1;
  if (ratios.count == 1) return absl::StrFormat("%.*f", digits, ratios.median);
  return absl::StrFormat("%.*f (%.*f–%.*f)", digits, ratios.median, digits,
                         ratios.least, digits, ratios.most);
}

// " (tuned)" for "rocksdb-tuned"; empty for an engine with the common settings.
std::string VariantText(const std::string& engine) {
  const size_t dash = engine.find('-');
  return dash == std::string::npos ? "" : " (" + engine.substr(dash + 1) + ")";
}

std::string ColumnName(const std::string& engine) {
  return DisplayName(engine.substr(0, engine.find('-'))) + VariantText(engine);
}

// Empty for an engine that the README does not show.
std::string ReadmeColumn(const EngineFacts& facts) {
  if (facts.engine == kOurs) return DisplayName(facts.engine);
  if (!IsPeer(facts.engine)) return "";
  return DisplayName(facts.engine) + " " +
         facts.version.substr(0, facts.version.find(','));
}

std::string ReadmeTable(const Result& result) {
  struct Row {
    const char* cell;
    const char* title;
  };
  constexpr Row kRows[] = {
      {"fillsync", "Synced writes"},
      {"fillrandom_settled", "Random writes, with their compactions"},
      {"readrandom", "Random reads, cached"},
      {"uncached_readrandom", "Random reads, compressed and not cached"},
      {"real_rows_readrandom", "Random reads of JSON rows, not cached"},
      {"seekrandom", "Seeks, cached"},
      {"readseq", "Forward scan, cached"}};
  MarkdownTable table;
  for (const Row& row : kRows) {
    const Cell* cell = FindCell(result, row.cell);
    if (cell == nullptr) continue;
    for (const EngineFacts& facts : result.engines) {
      const Spread values = ValuesOf(*cell, facts.engine);
      if (values.count == 0 || ReadmeColumn(facts).empty()) continue;
      table.Set(row.title, ReadmeColumn(facts),
                ShortNumber(values.median) +
                    (IsDisturbed(*cell, facts.engine) ? "\\*" : ""));
    }
  }
  for (const EngineFacts& facts : result.engines) {
    const TableSize* size = FindTableSize(result, kJsonRows, facts.engine);
    if (size == nullptr || ReadmeColumn(facts).empty()) continue;
    table.Set("Size of the tables with the JSON rows", ReadmeColumn(facts),
              SizeText(*size));
  }
  return table.Text("## For README.md", "operations a second");
}

std::string Conditions(const Result& result) {
  std::string text = absl::StrFormat(
      "## For docs/performance.md\n\n%s, %d processors, %s, commit %s. %s %d "
      "of %d samples were discarded because other processes disturbed them; "
      "an asterisk marks a figure without an undisturbed sample. Ratios below "
      "1 are bold.\n\n",
      result.machine.cpu, result.machine.cores, result.date.substr(0, 10),
      result.lissom_commit.empty() ? "unknown" : result.lissom_commit,
      result.label, SlicesThrownAway(result), Slices(result));
  for (const EngineFacts& facts : result.engines) {
    if (!IsPeer(facts.engine)) continue;
    text += "- " + DisplayName(facts.engine) + " " + facts.version + ".\n";
  }
  for (const std::string& note : result.notes) text += "- " + note + "\n";
  return text + "\n";
}

// Adds the row of `ours`, which is lissom or a variant of it.
void AddSpeedRow(const Cell& cell, const std::string& ours,
                 MarkdownTable& table, MarkdownTable& behind) {
  const std::string row = cell.title + VariantText(ours);
  table.Set(row, "lissom", ThousandsText(ValuesOf(cell, ours)));
  table.Set(row, "RocksDB", ThousandsText(ValuesOf(cell, kAnchor)));
  for (const std::string& other : EnginesIn(cell)) {
    const Spread ratios = RatiosOf(cell, ours, other);
    if (other.starts_with(kOurs) || other == "null" || ratios.count == 0) {
      continue;
    }
    const std::string column = "÷ " + ColumnName(other);
    std::string text = RatiosText(ratios);
    if (IsDisturbed(cell, ours) || IsDisturbed(cell, other)) text += "\\*";
    if (ratios.median < 1) {
      behind.Set(row, column, text);
      text = absl::StrCat("**", text, "**");
    }
    table.Set(row, column, text);
  }
}

std::string SpeedTables(const Result& result) {
  std::string text;
  MarkdownTable behind;
  for (const CellGroup& group : kCellGroups) {
    MarkdownTable table;
    for (const Cell* cell : CellsOf(result, group.id)) {
      for (const std::string& engine : EnginesIn(*cell)) {
        if (engine.starts_with(kOurs))
          AddSpeedRow(*cell, engine, table, behind);
      }
    }
    text += table.Text("### " + std::string(group.title),
                       "thousand operations a second");
  }
  return text + behind.Text("### Where lissom is behind", "lissom's speed");
}

std::string LatencyTable(const Result& result) {
  MarkdownTable table;
  for (const char* operation : {"get", "put"}) {
    for (const LatencyCurve& curve : CurvesOf(result, operation)) {
      const std::string row =
          absl::StrCat(operation, ", ", ShortNumber(curve.offered),
                       "/s: ", ColumnName(curve.engine));
      for (const Percentile& one : curve.percentiles) {
        table.Set(row,
                  one.percent < 100 ? absl::StrCat("p", one.percent)
                                    : std::string("maximum"),
                  ThreeDigits(one.micros));
      }
    }
  }
  return table.Text("### Latency", "microseconds");
}

std::string AmplificationTable(const Result& result,
                               double AmplificationSummary::*figure,
                               const char* heading, const char* corner) {
  MarkdownTable table;
  for (const std::string& id : AmplifiedCells(result)) {
    const Cell* cell = FindCell(result, id);
    for (const AmplificationSummary& sum : AmplificationsOf(result, id)) {
      table.Set(cell == nullptr ? id : cell->title, ColumnName(sum.engine),
                ThreeDigits(sum.*figure));
    }
  }
  return table.Text(heading, corner);
}

std::string SizeTable(const Result& result) {
  MarkdownTable table;
  for (const TableSize& size : result.table_sizes) {
    table.Set(size.data, ColumnName(size.engine),
              SizeText(size, SizeRatioOf(result, size)));
  }
  return table.Text("### Compacted tables", "bytes (÷ RocksDB's)");
}

std::string MemoryTable(const Result& result) {
  MarkdownTable table;
  for (const std::string_view phase : {"write", "read"}) {
    for (const std::string& engine : EnginesIn(result)) {
      const double peak = PeakMemoryOf(result, engine, phase);
      if (peak == 0) continue;
      table.Set(phase == "write" ? "Writing" : "Reading", ColumnName(engine),
                ThreeDigits(peak / (1 << 20)));
    }
  }
  return table.Text("### Memory", "MiB at the peak");
}

std::string ShapesMarkdown(const Result& result) {
  std::string text;
  for (const ShapeTable& shapes : ShapeTables(result)) {
    MarkdownTable table;
    for (const std::vector<std::string>& row : shapes.rows) {
      for (size_t x = 1; x < row.size(); ++x) {
        table.Set(row[0], shapes.header[x], row[x]);
      }
    }
    text += table.Text("#### " + shapes.title, shapes.header[0].c_str());
  }
  if (text.empty()) return "";
  // These are the signs of the other tables.
  absl::StrReplaceAll({{"| x ", "| ÷ "}, {" - ", "–"}, {"*", "\\*"}}, &text);
  return "### Bytes and means of the shapes\n\n" + text;
}

}  // namespace

std::string ToMarkdown(const Result& result) {
  const bool may_be_published =
      (result.mode == "standard" || result.mode == "full") && !result.checks_on;
  return absl::StrCat(
      may_be_published ? ""
                       : "**Do not publish this: it is not the standard or the "
                         "full comparison of a release build.**\n\n",
      ReadmeTable(result), Conditions(result), SpeedTables(result),
      LatencyTable(result),
      AmplificationTable(result, &AmplificationSummary::write,
                         "### Bytes written",
                         "for each byte put, with the log"),
      AmplificationTable(result, &AmplificationSummary::space,
                         "### Bytes on disk", "for each live byte"),
      SizeTable(result), MemoryTable(result), ShapesMarkdown(result));
}

}  // namespace lissom::bench
