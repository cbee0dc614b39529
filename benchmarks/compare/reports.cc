#include "benchmarks/compare/reports.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/json_fields.h"
#include "benchmarks/compare/shape_summary.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/volume_summary.h"
#include "src/tools/child_process.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// `texts` has the median, the minimum and the maximum as `text_of` writes them,
// so that all reports round as the terminal's does.
Json SpreadJson(const Spread& spread,
                std::string (*text_of)(double) = ThreeDigits) {
  return {
      {"count", spread.count},
      {"least", spread.least},
      {"lower", spread.lower},
      {"median", spread.median},
      {"upper", spread.upper},
      {"most", spread.most},
      {"texts",
       {text_of(spread.median), text_of(spread.least), text_of(spread.most)}}};
}

Json RatioJson(const Spread& ratio, bool disturbed) {
  Json json = SpreadJson(ratio);
  json["disturbed"] = disturbed;
  return json;
}

// `ratios` has a member for each engine that `engine` has a paired run with.
Json EngineJson(const Cell& cell, const std::string& engine) {
  const Spread values = ValuesOf(cell, engine);
  const bool disturbed = IsDisturbed(cell, engine);
  Json ratios = Json::object();
  for (const std::string& other : EnginesIn(cell)) {
    const Spread ratio = RatiosOf(cell, engine, other);
    if (ratio.count == 0) continue;
    ratios[other] = RatioJson(ratio, disturbed || IsDisturbed(cell, other));
  }
  const auto thousands = [](double value) { return ThreeDigits(value / 1000); };
  return {{"values", SpreadJson(values, ShortNumber)},
          {"thousands", SpreadJson(values, thousands)},
          {"cpu_micros", SpreadJson(CpuOf(cell, engine), ShortNumber)},
          {"disturbed", disturbed},
          {"ratios", ratios}};
}

Json CellJson(const Cell& cell) {
  Json engines = Json::object();
  for (const std::string& engine : EnginesIn(cell)) {
    engines[engine] = EngineJson(cell, engine);
  }
  return {{"title", cell.title},
          {"group", cell.group},
          {"better_anchor", BetterAnchor(cell)},
          {"has_tuned_pair", HasTunedPair(cell)},
          {"engines", engines}};
}

// Adds the geometric mean of the cells' ratios to the better RocksDB, unless
// none of them has a paired run.
void AddMeanJson(std::string_view name, const std::vector<const Cell*>& cells,
                 Json& means) {
  const std::vector<RatioRow> rows = BetterRatioRows(cells);
  if (rows.empty()) return;
  Json mean = RatioJson(GeometricMean(rows),
                        std::ranges::any_of(rows, &RatioRow::disturbed));
  mean["name"] = name;
  mean["first_cell"] = cells.front()->id;
  mean["has_tuned_pair"] = std::ranges::all_of(
      cells, [](const Cell* cell) { return HasTunedPair(*cell); });
  means.push_back(mean);
}

// The title of a phase is "shape: phase".
std::string ShapeOfPhase(const Cell* cell) {
  return cell->title.substr(0, cell->title.find(':'));
}

// The mean of all phases comes first, and then the mean of each shape.
Json ShapeMeansJson(const Result& result) {
  Json means = Json::array();
  const std::vector<const Cell*> cells = CellsOf(result, "shapes");
  AddMeanJson(absl::StrCat("mean of all ", cells.size(), " phases"), cells,
              means);
  for (auto first = cells.begin(); first != cells.end();) {
    const std::string shape = ShapeOfPhase(*first);
    const auto end = std::find_if(first, cells.end(), [&](const Cell* cell) {
      return ShapeOfPhase(cell) != shape;
    });
    AddMeanJson(shape, {first, end}, means);
    first = end;
  }
  return means;
}

Json CurveJson(const LatencyCurve& curve) {
  Json percentiles = Json::array();
  for (size_t i = 0; i < curve.percentiles.size(); ++i) {
    percentiles.push_back(SpreadJson(curve.spreads[i]));
    percentiles.back()["percent"] = curve.percentiles[i].percent;
  }
  return {{"engine", curve.engine},
          {"rate", RateText(curve)},
          {"done", ShortNumber(curve.done)},
          {"samples", curve.samples},
          {"disturbed", curve.disturbed},
          {"percentiles", percentiles},
          {"p99_by_second", curve.p99_by_second}};
}

// It has a member for each operation that was measured.
Json LatenciesJson(const Result& result) {
  Json operations = Json::object();
  for (const LatencyOperation& operation : kLatencyOperations) {
    Json curves = Json::array();
    for (const LatencyCurve& curve : CurvesOf(result, operation.id)) {
      curves.push_back(CurveJson(curve));
    }
    if (curves.empty()) continue;
    operations[operation.id] = {{"title", operation.title},
                                {"curves", curves},
                                {"warnings", RateWarnings(result, operation)}};
  }
  return operations;
}

// An engine's figure is a bar on the page, and a field of a Markdown table.
Json FigureJson(const std::string& label, const std::string& engine,
                double value, size_t samples, const std::string& text) {
  return {{"label", label},
          {"engine", engine},
          {"value", value},
          {"samples", samples},
          {"text", text}};
}

Json AmplificationsJson(const Result& result,
                        double AmplificationSummary::*figure) {
  Json rows = Json::array();
  for (const std::string& id : AmplifiedCells(result)) {
    const Cell* cell = FindCell(result, id);
    for (const AmplificationSummary& sum : AmplificationsOf(result, id)) {
      rows.push_back(FigureJson(cell == nullptr ? id : cell->title, sum.engine,
                                sum.*figure, sum.samples,
                                ThreeDigits(sum.*figure)));
    }
  }
  return rows;
}

Json TableSizesJson(const Result& result) {
  Json rows = Json::array();
  for (const TableSize& size : result.table_sizes) {
    const auto bytes = static_cast<double>(size.table_bytes);
    rows.push_back(
        FigureJson(size.data, size.engine, bytes, 1, SizeText(size)));
    rows.back()["ratio"] = SizeRatioOf(result, size);
    rows.back()["is_json_rows"] = size.data == kJsonRows;
  }
  return rows;
}

Json MemoryJson(const Result& result) {
  Json rows = Json::array();
  for (const std::string_view phase : {"write", "read"}) {
    for (const std::string& engine : EnginesIn(result)) {
      const Spread peak = PeakMemoryOf(result, engine, phase);
      if (peak.median == 0) continue;
      const double mebibytes = peak.median / (1 << 20);
      rows.push_back(FigureJson(phase == "write" ? "Writing" : "Reading",
                                engine, mebibytes, peak.count,
                                ThreeDigits(mebibytes)));
    }
  }
  return rows;
}

// It has three cells for each finished size of the part `sizes`. The values of
// `written` are the bytes written for each put.
Json GrowthJson(const Result& result) {
  Json sizes = Json::array();
  const std::vector<const Cell*> cells = CellsOf(result, "sizes");
  for (size_t i = 0; i + 1 < cells.size(); ++i) {
    const Cell& load = *cells[i];
    const Cell& mixed = *cells[i + 1];
    if (!load.id.ends_with("_load") || !mixed.id.ends_with("_mixed")) continue;
    // Half of the mixed operations are Gets.
    const double puts = static_cast<double>(load.samples[0].operations) +
                        static_cast<double>(mixed.samples[0].operations) / 2;
    Cell written;
    for (const ShapeBytes& run : result.size_bytes) {
      if (run.shape != ShapeOfPhase(&load)) continue;
      written.samples.push_back(
          {.engine = run.engine,
           .value = static_cast<double>(run.written) / std::max(puts, 1.0)});
    }
    sizes.push_back({{"shape", ShapeOfPhase(&load)},
                     {"load", CellJson(load)},
                     {"mixed", CellJson(mixed)},
                     {"written", CellJson(written)}});
  }
  return sizes;
}

}  // namespace

std::string ToSummaryJson(const Result& result) {
  Json json = Json::parse(ToJson(result));
  json["publishable"] = IsPublishable(result);
  json["slices"] = Slices(result);
  json["slices_thrown_away"] = SlicesThrownAway(result);
  json["machine"]["memory_text"] = BytesText(result.machine.memory_bytes);
  for (const auto& [engine, name] : kPeerNames) {
    json["peer_names"][std::string(engine)] = name;
  }
  json["measured_engines"] = EnginesIn(result);
  json["cells"] = Json::object();
  for (const Cell& cell : result.cells) {
    if (!cell.samples.empty()) json["cells"][cell.id] = CellJson(cell);
  }
  json["shape_means"] = ShapeMeansJson(result);
  Json& headline = json["headline_cells"] = Json::array();
  for (const HeadlineCell& row : kHeadlineCells) {
    const Cell* cell = FindCell(result, row.cell);
    if (cell != nullptr) AddMeanJson(row.words, {cell}, headline);
  }
  json["latencies"] = LatenciesJson(result);
  json.erase("amplifications");
  json["written"] = AmplificationsJson(result, &AmplificationSummary::write);
  json["on_disk"] = AmplificationsJson(result, &AmplificationSummary::space);
  json["table_sizes"] = TableSizesJson(result);
  json["memory"] = MemoryJson(result);
  json["growth"] = GrowthJson(result);
  // The first row of each of these tables is its header.
  json["volume_table"] = {{"title", kVolumeTitle},
                          {"rows", VolumeRows(result)}};
  json["shape_tables"] = Json::array();
  for (const auto& [title, rows] : ShapeTables(result)) {
    json["shape_tables"].push_back({{"title", title}, {"rows", rows}});
  }
  return Dump(json, 1) + "\n";
}

absl::StatusOr<std::string> Draw(const Result& result,
                                 const std::string& output) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::tmpfile(), std::fclose);
  if (file == nullptr ||
      std::fputs(ToSummaryJson(result).c_str(), file.get()) == EOF ||
      std::fflush(file.get()) != 0) {
    return absl::ErrnoToStatus(errno, "writing a temporary file");
  }
  // The file has no name, but the child inherits its file descriptor.
  const std::string path = absl::StrCat("/dev/fd/", fileno(file.get()));
  LISSOM_ASSIGN_OR_RETURN(
      const tools::ProgramResult python,
      tools::RunProgram({LISSOM_PYTHON, "-B", LISSOM_REPORT, output, path}));
  if (python.exit_code == 0) return python.output;
  return absl::FailedPreconditionError(
      LISSOM_REPORT " failed; it needs matplotlib and Jinja2");
}

}  // namespace lissom::bench
