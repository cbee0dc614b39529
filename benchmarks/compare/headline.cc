// The picture of the README: lissom's speed in multiples of RocksDB's, in
// groups of rows.
#include <algorithm>
#include <span>
#include <string>
#include <string_view>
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

constexpr double kHeadlineWidth = 376;

// What a newcomer calls a shape or a Java job.
struct PlainName {
  const char* name;
  const char* words;
};
constexpr PlainName kPlainNames[] = {
    {"chain", "blockchain state"},
    {"metrics", "time series"},
    {"paths", "file index"},
    {"edges", "graph edges"},
    {"queue", "message queues"},
    {"state", "stream state"},
    {"versions", "versioned rows"},
    {"windows", "event windows"},
    {"journal", "replicated log"},
    {"objects", "large objects"},
    {"key-value", "Kafka Streams: key-value"},
    {"window", "Kafka Streams: windows"},
    {"session", "Kafka Streams: sessions"},
    {"partitions", "Kafka Streams: 100 stores"},
    {"topology", "Kafka Streams: topology"},
    {"flink", "a job of Flink"},
    {"spark", "a query of Spark"}};

std::string PlainWords(const std::string& name) {
  for (const PlainName& plain : kPlainNames) {
    if (name == plain.name) return plain.words;
  }
  return name;
}

struct RowGroup {
  std::string title;
  std::string method;
  std::vector<RatioRow> rows = {};
  bool begins_with_mean = false;
  bool lacks_tuned = false;  // In some row.
};

// Adds one row for the mean of the cells, unless none of them has a pair.
void AddHeadlineRow(std::string label, const std::vector<const Cell*>& cells,
                    RowGroup& group) {
  const std::vector<RatioRow> rows = BetterRatioRows(cells);
  if (rows.empty()) return;
  if (!std::all_of(cells.begin(), cells.end(),
                   [](const Cell* cell) { return HasTunedPair(*cell); })) {
    label += "†";
    group.lacks_tuned = true;
  }
  group.rows.push_back({.label = label,
                        .ratio = GeometricMean(rows),
                        .disturbed = std::any_of(rows.begin(), rows.end(),
                                                 [](const RatioRow& row) {
                                                   return row.disturbed;
                                                 })});
}

RowGroup WorkloadRows(const Result& result) {
  RowGroup group{
      .title = "Whole workloads",
      .method =
          "Imitations of programs, by processor time with all background work. "
          "Each is the geometric mean of its phases.",
      .begins_with_mean = true};
  const std::vector<const Cell*> cells = CellsOf(result, "shapes");
  AddHeadlineRow(absl::StrCat("mean of all ", cells.size(), " phases"), cells,
                 group);
  const auto shape_of = [](const Cell* cell) {
    return cell->title.substr(0, cell->title.find(':'));
  };
  for (auto first = cells.begin(); first != cells.end();) {
    const std::string shape = shape_of(*first);
    const auto end = std::find_if(first, cells.end(), [&](const Cell* cell) {
      return shape_of(cell) != shape;
    });
    AddHeadlineRow(PlainWords(shape), {first, end}, group);
    first = end;
  }
  return group;
}

RowGroup JavaRows(const Result& result) {
  RowGroup group{.title = "Jobs of Java engines",
                 .method =
                     "By processor time without the JIT compiler, beside the "
                     "RocksDB that each engine comes with."};
  for (const JavaJob& job : result.java_jobs) {
    group.rows.push_back({.label = PlainWords(job.workload),
                          .ratio = {.count = job.pairs,
                                    .least = job.min,
                                    .median = job.median,
                                    .most = job.max}});
  }
  return group;
}

RowGroup OperationRows(const Result& result) {
  RowGroup group{.title = "Single operations",
                 .method = absl::StrCat(
                     "One thread, by the clock. Cached reads are of ",
                     tools::WithCommas(result.read_keys), " keys; ",
                     tools::WithCommas(result.write_keys), " are written.")};
  for (const HeadlineCell& row : kHeadlineCells) {
    const Cell* cell = FindCell(result, row.cell);
    if (cell != nullptr) AddHeadlineRow(std::string(row.words), {cell}, group);
  }
  return group;
}

// Returns the y below the group.
double DrawRowGroup(Svg& svg, double y, const RowGroup& group) {
  constexpr double kRow = 20;
  constexpr double kBarsLeft = 204;
  constexpr double kBarsWidth = 108;
  constexpr double kRatiosRight = 354;
  double max = 1;
  for (const RatioRow& row : group.rows) max = std::max(max, row.ratio.most);
  const auto x = [max](double ratio) {
    return kBarsLeft + kBarsWidth * ratio / max;
  };
  svg.Segment(0, y + 8, kHeadlineWidth, y + 8, "grid");
  svg.Text(0, y + 27, group.title, Anchor::kStart, "strong");
  y = svg.Paragraph(y + 31, group.method) + kRow;
  svg.Text(x(1) + 4, y - 5, "RocksDB = 1", Anchor::kEnd, "dim");
  svg.Text(kRatiosRight, y - 5, "ratio", Anchor::kEnd, "dim");
  svg.Text(kHeadlineWidth, y - 5, "n", Anchor::kEnd, "dim");
  const double top = y;
  for (const RatioRow& row : group.rows) {
    const bool is_mean = group.begins_with_mean && &row == group.rows.data();
    svg.Text(0, y + 14, row.disturbed ? row.label + "*" : row.label,
             Anchor::kStart, is_mean ? "strong" : "");
    svg.Rect(x(0), y + 3, x(row.ratio.median) - x(0), 14, "fill lissom");
    svg.Segment(x(row.ratio.least), y + 10, x(row.ratio.most), y + 10,
                "whisker");
    svg.Text(kRatiosRight, y + 14, RatioText(row.ratio.median), Anchor::kEnd,
             "strong");
    svg.Text(kHeadlineWidth, y + 14, absl::StrCat(row.ratio.count),
             Anchor::kEnd, "dim");
    y += kRow;
  }
  svg.Segment(x(1), top - 2, x(1), y, "rule");
  return y;
}

// Empty if it was not measured for both engines.
std::string SizeSentence(const Result& result) {
  const TableSize* ours = FindTableSize(result, kJsonRows, kOurs);
  const TableSize* theirs = FindTableSize(result, kJsonRows, kAnchor);
  if (ours == nullptr || theirs == nullptr) return "";
  return absl::StrFormat(
      "The tables of the JSON rows take %.2f times RocksDB's bytes with LZ4 "
      "(%s : %s; n=1).",
      SizeRatioOf(result, *ours), SizeText(*ours), SizeText(*theirs));
}

std::string HeadlineMethod(std::span<const RowGroup> groups) {
  bool lacks_tuned = false;
  bool disturbed = false;
  for (const RowGroup& group : groups) {
    lacks_tuned = lacks_tuned || group.lacks_tuned;
    for (const RatioRow& row : group.rows)
      disturbed = disturbed || row.disturbed;
  }
  return absl::StrCat(
      "A bar is the median of n pairs of runs, and its line is their range. "
      "Each group has its own scale. "
      "Outside Java, each phase or operation is compared with the faster of a "
      "plain and a tuned RocksDB.",
      lacks_tuned ? " † No tuned RocksDB took part." : "",
      disturbed ? " * Other programs disturbed the runs." : "");
}

}  // namespace

std::string ToHeadlineSvg(const Result& result) {
  constexpr char kTitle[] = "Speed, in multiples of RocksDB's";
  const RowGroup groups[] = {WorkloadRows(result), JavaRows(result),
                             OperationRows(result)};
  Svg svg(kHeadlineWidth, kTitle);
  svg.Text(0, 16, kTitle, Anchor::kStart, "large");
  double y = 22;
  if (!IsPublishable(result)) {
    y = svg.Paragraph(
        y, absl::StrCat("Do not quote this ",
                        result.checks_on ? "debug" : result.mode, " run."));
  }
  for (const RowGroup& group : groups) {
    if (!group.rows.empty()) y = DrawRowGroup(svg, y, group);
  }
  svg.Segment(0, y + 8, kHeadlineWidth, y + 8, "grid");
  y = svg.Paragraph(y + 14, HeadlineMethod(groups));
  y = svg.Paragraph(y, SizeSentence(result));
  y = svg.Paragraph(y, ConditionsText(result));
  return svg.Finish(y, ChartStyle());
}

}  // namespace lissom::bench
