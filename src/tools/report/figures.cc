// The figures of a report: tiles, a row for each level, write amplification.
#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/open/data_files.h"
#include "db/version/version.h"
#include "src/tools/report/html.h"
#include "src/tools/report/sections.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

struct LevelFigures {
  uint64_t tables = 0;
  uint64_t bytes = 0;
  uint64_t raw_bytes = 0;
  uint64_t blob_bytes = 0;  // Of the values to which the tables refer.
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  uint64_t oldest = 0;  // Creation time; 0: not known.

  void Add(const TableMetadata& table) {
    ++tables;
    bytes += table.size + table.blob_bytes;
    raw_bytes += table.raw_key_bytes + table.raw_value_bytes + table.blob_bytes;
    blob_bytes += table.blob_bytes;
    entries += table.entries;
    tombstones += table.tombstones;
    if (table.creation_time != 0 &&
        (oldest == 0 || table.creation_time < oldest)) {
      oldest = table.creation_time;
    }
  }
};

using Levels = std::array<LevelFigures, Version::kLevels>;

Levels FiguresOf(const ReportData& data) {
  Levels levels;
  for (const VersionEdit::NewTable& table : data.manifest.tables) {
    levels[static_cast<size_t>(table.level)].Add(table.table);
  }
  return levels;
}

std::string Tile(const std::string& value, std::string_view what) {
  return absl::StrCat("<div class=\"tile\"><b>", value, "</b><span>",
                      ToAbsl(what), "</span></div>\n");
}

double Sum(const std::array<double, Metrics::kLevels>& values) {
  double sum = 0;
  for (const double value : values) sum += value;
  return sum;
}

// "1.2 M": a count that fits a tile.
std::string ShortCount(uint64_t count) {
  if (count < 1'000'000) return Commas(count);
  const double millions = static_cast<double>(count) / 1e6;
  if (millions < 1000) return Decimal(millions) + " M";
  return Decimal(millions / 1000) + " G";
}

// Empty if there are no blob files.
std::string BlobTile(const ManifestState& manifest) {
  uint64_t files = 0;
  uint64_t bytes = 0;
  for (const DataFile& file : DataFilesOf(manifest.tables)) {
    if (!file.is_blob) continue;
    ++files;
    bytes += file.size;
  }
  if (files == 0) return "";
  return Tile(BytesText(bytes), files == 1
                                    ? "in 1 blob file"
                                    : "in " + Commas(files) + " blob files");
}

std::string LevelRow(size_t n, const LevelFigures& level, uint64_t most_bytes,
                     absl::Time now) {
  std::string age = "–";
  if (level.oldest != 0) {
    age = AgeText(now -
                  absl::FromUnixSeconds(static_cast<int64_t>(level.oldest)));
  }
  const std::string ratio =
      level.bytes == 0 ? "–" : Decimal(Ratio(level.raw_bytes, level.bytes));
  return absl::StrCat(
      "<tr><th scope=\"row\">Level ", n, "</th><td>", Commas(level.tables),
      "</td><td>", BytesText(level.bytes),
      "</td><td class=\"share\"><div class=\"meter\"><i style=\"width:",
      Number(Ratio(level.bytes, most_bytes) * 100), "%\"></i></div></td>",
      "<td class=\"less\">", Commas(level.entries), "</td><td>",
      Percent(Ratio(level.tombstones, level.entries)),
      "</td><td class=\"less\">", ratio, "</td><td class=\"less\">", age,
      "</td></tr>\n");
}

std::string AmplificationRow(const std::string& name, double bytes,
                             double users, double most) {
  return absl::StrCat(
      "<div class=\"amp\"><span>", name, "</span><div class=\"meter\"><i ",
      "style=\"width:", Number(most > 0 ? bytes / most * 100 : 0),
      "%\"></i></div><span class=\"soft\"><b>", Decimal(bytes / users),
      "</b> · ", BytesText(static_cast<uint64_t>(bytes)), "</span></div>\n");
}

}  // namespace

WriteTotals TotalsOf(const History& history) {
  WriteTotals totals;
  for (const Session& session : history.sessions) {
    if (session.points.empty()) continue;
    const MetricsPoint& last = session.points.back();
    totals.users += static_cast<double>(last.bytes_written);
    for (size_t n = 0; n < totals.levels.size(); ++n) {
      totals.levels[n] += static_cast<double>(last.level_written[n]);
    }
  }
  if (totals.users > 0) {
    totals.by_metrics = true;
    return totals;
  }
  totals = {};
  for (const Session& session : history.sessions) {
    for (const TablesWritten& written : session.written) {
      totals.levels[static_cast<size_t>(written.level)] +=
          static_cast<double>(written.bytes);
    }
  }
  totals.users = totals.levels[0];  // What was flushed.
  return totals;
}

std::string Tiles(const ReportData& data) {
  LevelFigures all;
  for (const VersionEdit::NewTable& table : data.manifest.tables) {
    all.Add(table.table);
  }
  std::string html = "<div class=\"tiles\">\n";
  html += Tile(
      BytesText(all.bytes - all.blob_bytes),
      all.tables == 1 ? "in 1 table" : "in " + Commas(all.tables) + " tables");
  html += BlobTile(data.manifest);
  if (data.inside.has_value() && data.inside->live.has_value()) {
    const LiveData& live = *data.inside->live;
    html += Tile((live.exact ? "" : "≈ ") + ShortCount(live.keys),
                 live.keys == 1 ? "key" : "keys");
  } else {
    html += Tile(ShortCount(all.entries), "entries in tables");
  }
  html += Tile(Percent(Ratio(all.tombstones, all.entries)),
               "of the entries are tombstones");
  html += Tile(all.bytes == 0 ? "–" : Decimal(Ratio(all.raw_bytes, all.bytes)),
               "compression ratio");
  const WriteTotals totals = TotalsOf(data.history);
  html +=
      Tile(totals.users > 0 ? Decimal(Sum(totals.levels) / totals.users) : "–",
           "write amplification");
  html += Tile(BytesText(data.log_bytes),
               data.log_files == 1
                   ? "in 1 WAL file"
                   : absl::StrCat("in ", data.log_files, " WAL files"));
  return html + "</div>\n";
}

std::string LevelsSection(const ReportData& data) {
  const Levels levels = FiguresOf(data);
  uint64_t most = 0;
  for (const LevelFigures& level : levels) most = std::max(most, level.bytes);
  if (most == 0) return "";
  std::string html =
      "<section id=\"levels\"><h2>Levels</h2>\n<p class=\"soft\">Entries are "
      "values and tombstones, old versions "
      "included.</p>\n<table><thead><tr><th>"
      "</th><th>Tables</th><th>Size</th><th></th><th class=\"less\">Entries"
      "</th><th>Tombstones</th><th class=\"less\">Compression</th>"
      "<th class=\"less\">Oldest</th></tr></thead><tbody>\n";
  for (size_t n = 0; n < levels.size(); ++n) {
    if (levels[n].tables > 0) html += LevelRow(n, levels[n], most, data.made);
  }
  return html + "</tbody></table></section>\n";
}

std::string WriteAmplificationSection(const ReportData& data) {
  const WriteTotals totals = TotalsOf(data.history);
  std::string html =
      "<section id=\"amplification\"><h2>Write amplification</h2>\n"
      "<p class=\"soft\">";
  if (totals.users <= 0) {
    return html + "LOG has no flush yet.</p></section>\n";
  }
  absl::StrAppend(&html, "Bytes of tables written for each byte that ",
                  totals.by_metrics ? "was put or deleted" : "was flushed",
                  ", by the level they went to: ",
                  Decimal(Sum(totals.levels) / totals.users), " in all, of ",
                  BytesText(static_cast<uint64_t>(totals.users)),
                  " in the history below. The write-ahead log adds 1.</p>\n");
  const double most = *std::ranges::max_element(totals.levels);
  for (size_t n = 0; n < totals.levels.size(); ++n) {
    if (totals.levels[n] <= 0) continue;
    html += AmplificationRow(
        n == 0 ? std::string("Flushes") : absl::StrCat("To level ", n),
        totals.levels[n], totals.users, most);
  }
  return html + "</section>\n";
}

}  // namespace lissom::tools
