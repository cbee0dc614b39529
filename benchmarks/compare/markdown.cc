// A result as the Markdown tables of README.md and docs/performance.md.
#include <algorithm>
#include <cstddef>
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
#include "benchmarks/compare/volume_summary.h"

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

// "1.5 (n=5)".
std::string WithCount(const std::string& figure, size_t samples) {
  return absl::StrCat(figure, " (n=", samples, ")");
}

// "1.5 (1.2–1.7; n=5)". `text_of` writes each number.
template <typename TextOf>
std::string SpreadText(const Spread& spread, TextOf text_of) {
  if (spread.count == 0) return "";
  if (spread.count == 1) return WithCount(text_of(spread.median), 1);
  return absl::StrCat(text_of(spread.median), " (", text_of(spread.least), "–",
                      text_of(spread.most), "; n=", spread.count, ")");
}

std::string ThousandsText(const Spread& values) {
  return SpreadText(values,
                    [](double value) { return ThreeDigits(value / 1000); });
}

std::string RatiosText(const Spread& ratios) {
  const int digits = ratios.median < 2 ? 2 : 1;
  return SpreadText(ratios, [digits](double ratio) {
    return absl::StrFormat("%.*f", digits, ratio);
  });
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
  if (facts.engine == kTunedAnchor) return ColumnName(facts.engine);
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
                WithCount(ShortNumber(values.median), values.count) +
                    (IsDisturbed(*cell, facts.engine) ? "\\*" : ""));
    }
  }
  for (const EngineFacts& facts : result.engines) {
    const TableSize* size = FindTableSize(result, kJsonRows, facts.engine);
    if (size == nullptr || ReadmeColumn(facts).empty()) continue;
    table.Set("Size of the tables with the JSON rows", ReadmeColumn(facts),
              WithCount(SizeText(*size), 1));
  }
  return table.Text("## For README.md", "operations a second");
}

std::string Conditions(const Result& result) {
  std::string text = absl::StrFormat(
      "## For docs/performance.md\n\n%s, %d processors, %s, commit %s. %s %d "
      "of %d samples were discarded because other processes disturbed them; "
      "an asterisk marks a figure without an undisturbed sample. Ratios below "
      "1 are bold, and n is the number of samples.\n\n",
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

std::string MarkedRatios(const Cell& cell, std::string_view ours,
                         std::string_view other) {
  const bool disturbed = IsDisturbed(cell, ours) || IsDisturbed(cell, other);
  return RatiosText(RatiosOf(cell, ours, other)) + (disturbed ? "\\*" : "");
}

std::string BoldIfBehind(const Cell& cell, std::string_view ours,
                         std::string_view other) {
  const std::string text = MarkedRatios(cell, ours, other);
  return RatiosOf(cell, ours, other).median < 1 ? "**" + text + "**" : text;
}

// Adds the row of `ours`, which is lissom or a variant of it.
void AddSpeedRow(const Cell& cell, const std::string& ours,
                 MarkdownTable& table, MarkdownTable& behind) {
  const std::string row = cell.title + VariantText(ours);
  table.Set(row, "lissom", ThousandsText(ValuesOf(cell, ours)));
  table.Set(row, "RocksDB", ThousandsText(ValuesOf(cell, kAnchor)));
  if (ours == kOurs && HasTunedPair(cell)) {
    table.Set(row, "÷ the better RocksDB",
              BoldIfBehind(cell, ours, BetterAnchor(cell)));
  }
  for (const std::string& other : EnginesIn(cell)) {
    const Spread ratios = RatiosOf(cell, ours, other);
    if (other.starts_with(kOurs) || other == "null" || ratios.count == 0) {
      continue;
    }
    const std::string column = "÷ " + ColumnName(other);
    table.Set(row, column, BoldIfBehind(cell, ours, other));
    if (ratios.median < 1)
      behind.Set(row, column, MarkedRatios(cell, ours, other));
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
  std::string warnings;
  for (const LatencyOperation& operation : kLatencyOperations) {
    for (const LatencyCurve& curve : CurvesOf(result, operation.id)) {
      const std::string row =
          absl::StrCat(operation.title, ", ", RateText(curve), ": ",
                       ColumnName(curve.engine), curve.disturbed ? "\\*" : "");
      for (size_t i = 0; i < curve.percentiles.size(); ++i) {
        const double percent = curve.percentiles[i].percent;
        table.Set(
            row,
            percent < 100 ? absl::StrCat("p", percent) : std::string("maximum"),
            SpreadText(curve.spreads[i], ThreeDigits));
      }
    }
    for (const std::string& warning : RateWarnings(result, operation)) {
      absl::StrAppend(&warnings, "**", warning, "**\n\n");
    }
  }
  return table.Text("### Latency", "microseconds") + warnings;
}

std::string VolumeMarkdown(const Result& result) {
  const std::vector<std::vector<std::string>> rows = VolumeRows(result);
  MarkdownTable table;
  for (size_t y = 1; y < rows.size(); ++y) {
    for (size_t x = 1; x < rows[y].size(); ++x) {
      table.Set(rows[y][0], rows[0][x],
                absl::StrReplaceAll(rows[y][x], {{" - ", "–"}, {"*", "\\*"}}));
    }
  }
  return table.Text(absl::StrCat("### ", kVolumeTitle), "figure");
}

std::string AmplificationTable(const Result& result,
                               double AmplificationSummary::*figure,
                               const char* heading, const char* corner) {
  MarkdownTable table;
  for (const std::string& id : AmplifiedCells(result)) {
    const Cell* cell = FindCell(result, id);
    for (const AmplificationSummary& sum : AmplificationsOf(result, id)) {
      table.Set(cell == nullptr ? id : cell->title, ColumnName(sum.engine),
                WithCount(ThreeDigits(sum.*figure), sum.samples));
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
  return table.Text("### Compacted tables", "bytes (÷ RocksDB's), n=1");
}

std::string MemoryTable(const Result& result) {
  MarkdownTable table;
  for (const std::string_view phase : {"write", "read"}) {
    for (const std::string& engine : EnginesIn(result)) {
      const Spread peak = PeakMemoryOf(result, engine, phase);
      if (peak.median == 0) continue;
      table.Set(phase == "write" ? "Writing" : "Reading", ColumnName(engine),
                WithCount(ThreeDigits(peak.median / (1 << 20)), peak.count));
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
  return "### Times, bytes and means of the workloads\n\n" + text;
}

}  // namespace

std::string ToMarkdown(const Result& result) {
  return absl::StrCat(
      IsPublishable(result)
          ? ""
          : "**Do not publish this: it is not the standard or the "
            "full comparison of a release build.**\n\n",
      ReadmeTable(result), Conditions(result), SpeedTables(result),
      VolumeMarkdown(result), LatencyTable(result),
      AmplificationTable(result, &AmplificationSummary::write,
                         "### Bytes written",
                         "for each byte put, with the log"),
      AmplificationTable(result, &AmplificationSummary::space,
                         "### Bytes on disk", "for each live byte"),
      SizeTable(result), MemoryTable(result), ShapesMarkdown(result));
}

}  // namespace lissom::bench
