#include "src/distributed/member/status/status_page.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/distributed/member/status/overview.h"
#include "src/distributed/member/status/status_page_style.h"
#include "src/text/escape_markup.h"
#include "util/strings.h"

namespace lissom {
// The functions here return HTML, and take HTML unless they say otherwise.
namespace page {
namespace {

constexpr int kRefreshSeconds = 15;
constexpr size_t kMaxArcs = 128;
constexpr size_t kShownAlarms = 3;  // Of one kind. The others are folded.
constexpr size_t kShownMoves = 8;

// A label, and the class of the style sheet that gives it a colour.
struct Look {
  const char* tone;
  const char* label;
};
constexpr Look kStateLooks[kPartitionStates] = {{"good", "All copies are up"},
                                                {"busy", "A copy is moving"},
                                                {"warn", "A copy is missing"},
                                                {"bad", "No majority is up"}};

// Takes any bytes. <bdi> keeps a name from changing the direction of the text
// around it.
std::string Text(std::string_view bytes) {
  return absl::StrCat("<bdi>", EscapeMarkup(PrintableText(bytes)), "</bdi>");
}

// Takes any bytes: a message, which begins in lower case and has no full stop.
std::string Sentence(std::string message) {
  if (message.empty()) return "";
  message[0] = absl::ascii_toupper(static_cast<unsigned char>(message[0]));
  if (message.back() != '.') message += '.';
  return Text(message);
}

std::string Badge(const Look& look) {
  return absl::StrCat("<span class='badge ", look.tone, "'>", look.label,
                      "</span>");
}

std::string Section(const char* id, const char* title,
                    const std::string& body) {
  return absl::StrCat("<section id=", id, "><h2>", title, "</h2>\n", body,
                      "</section>\n");
}

const char* ToneOfPercent(size_t percent) {
  if (percent >= 90) return "bad";
  return percent >= 75 ? "warn" : "good";
}

// --- The top of the page -----------------------------------------------------

Look Verdict(const ClusterStatus& status) {
  if (!status.problem.empty()) return {"bad", "Not ready"};
  if (!status.alarms.empty()) return {"bad", "Needs attention"};
  if (!status.to_do.empty()) return {"busy", "Not settled"};
  return {"good", "Healthy"};
}

std::string Header(const ClusterStatus& status, const std::string& title) {
  const std::string& left =
      status.problem.empty() ? status.to_do : status.problem;
  // With many servers down, the message repeats each of their alarms.
  const bool is_repeated = status.problem.empty() && !status.alarms.empty();
  std::string html = absl::StrCat("<header><h1>lissom <span class=dim>", title,
                                  "</span></h1>", Badge(Verdict(status)));
  if (!left.empty() && !is_repeated) {
    absl::StrAppend(&html, "<p>", Sentence(left), "</p>");
  }
  if (status.map != nullptr && !status.map->backup.empty()) {
    absl::StrAppend(&html, "<p>The backup ", Text(status.map->backup),
                    " is being made.</p>");
  }
  return html + "</header>\n";
}

std::string Tile(const char* name, const char* tone,
                 const absl::AlphaNum& value, const absl::AlphaNum& note) {
  return absl::StrCat("<div><dt>", name, "</dt><dd><b class='", tone, "'>",
                      value, "</b>", note, "</dd></div>\n");
}

std::string UsageTiles(const Overview& overview) {
  std::vector<Overview::Row> rows = overview.servers;
  std::erase_if(rows, [](const Overview::Row& row) {
    return !row.report.is_known || row.partitions == 0;
  });
  if (rows.empty()) {
    return Tile("Load", "", "&ndash;", "no report yet") +
           Tile("Fullest disk", "", "&ndash;", "no report yet");
  }
  size_t load = 0;
  const Overview::Row* busiest = rows.data();
  const Overview::Row* fullest = rows.data();
  for (const Overview::Row& row : rows) {
    load += row.report.load_percent;
    if (row.report.load_percent > busiest->report.load_percent) busiest = &row;
    if (row.report.disk_percent > fullest->report.disk_percent) fullest = &row;
  }
  load /= rows.size();
  const size_t disk = fullest->report.disk_percent;
  return Tile(
             "Load", ToneOfPercent(load), absl::StrCat(load, " %"),
             absl::StrFormat("%d %% at server %d", busiest->report.load_percent,
                             busiest->server->number)) +
         Tile("Fullest disk", ToneOfPercent(disk), absl::StrCat(disk, " %"),
              absl::StrCat("server ", fullest->server->number));
}

std::string Tiles(const ClusterStatus& status, const Overview& overview) {
  const size_t servers = overview.servers.size();
  uint64_t conflicts = 0;
  for (const Overview::Row& row : overview.servers) {
    conflicts += row.report.conflicts;
  }
  return absl::StrCat(
      "<dl>",
      Tile("Servers up", overview.servers_down == 0 ? "good" : "bad",
           absl::StrCat(servers - overview.servers_down, " of ", servers),
           status.servers_wanted == 0
               ? ""
               : absl::StrCat(status.servers_wanted, " wanted")),
      UsageTiles(overview),
      Tile("Copies to move", overview.open_moves == 0 ? "" : "busy",
           overview.open_moves,
           absl::StrCat(overview.running_moves, " on their way")),
      Tile("Conflicts", "", conflicts, "reads that met siblings"), "</dl>\n");
}

std::string AlarmItem(const Alarm& alarm) {
  return absl::StrCat("<div class=alarm><p><b>", Sentence(alarm.text),
                      "</b></p><p><span class=dim>What to do:</span> ",
                      Sentence(alarm.advice), "</p></div>\n");
}

std::string Alarms(const std::vector<Alarm>& alarms) {
  if (alarms.empty()) return "";
  std::map<std::string, size_t> seen;
  std::string shown;
  std::string folded;
  size_t more = 0;
  for (const Alarm& alarm : alarms) {
    const bool is_shown = ++seen[alarm.name] <= kShownAlarms;
    (is_shown ? shown : folded) += AlarmItem(alarm);
    if (!is_shown) ++more;
  }
  if (more != 0) {
    absl::StrAppend(&shown, "<details><summary>", more,
                    " more like these</summary>", folded, "</details>");
  }
  return Section("alarms", "Alarms", shown);
}

// --- The ring and the moves --------------------------------------------------

// Arc number `index` of `count`, clockwise from the top. `attributes` give its
// radius and width.
std::string Arc(size_t index, size_t count, const char* tone,
                const std::string& attributes, const std::string& title) {
  return absl::StrFormat(
      "<circle class=%s %s pathLength=%d stroke-dasharray='0.8 %d' "
      "transform='rotate(%.2f)'><title>%s</title></circle>\n",
      tone, attributes, count, count,
      360.0 * static_cast<double>(index) / static_cast<double>(count) - 90,
      title);
}

// An arc of the outer ring has the worst state of its partitions. One of the
// inner ring is as strong as this server's share of them.
std::string RingDrawing(const ClusterStatus& status, const Overview& overview) {
  const size_t count = overview.states.size();
  const size_t arcs = std::min(count, kMaxArcs);
  const size_t each = count / arcs;
  std::string svg =
      "<svg viewBox='-100 -100 200 200' role=img "
      "aria-label='The ring of partitions'>\n";
  for (size_t arc = 0; arc < arcs; ++arc) {
    const size_t first = arc * each;
    PartitionState worst = PartitionState::kWhole;
    size_t own = 0;
    for (size_t p = first; p < first + each; ++p) {
      worst = std::max(worst, overview.states[p]);
      if (status.map->partitions[p].HasCopy(status.self)) ++own;
    }
    const Look& look = kStateLooks[static_cast<size_t>(worst)];
    const std::string name = each == 1 ? absl::StrCat("Partition ", first)
                                       : absl::StrCat("Partitions ", first,
                                                      " to ", first + each - 1);
    // The width tells the states apart for readers who cannot see colours.
    svg += Arc(
        arc, arcs, look.tone,
        absl::StrCat("r=85 stroke-width=", 12 + 6 * static_cast<int>(worst)),
        absl::StrCat(name, ". ", look.label, "."));
    if (own == 0) continue;
    svg += Arc(arc, arcs, "own",
               absl::StrCat("r=64 stroke-width=5 opacity=",
                            0.3 + 0.7 * static_cast<double>(own) /
                                      static_cast<double>(each)),
               absl::StrCat(name, ". This server keeps ", own, "."));
  }
  return absl::StrCat(svg, "<text y=2 font-size=24 font-weight=600>", count,
                      "</text><text y=19 font-size=11>partitions</text></svg>");
}

std::string LegendItem(const Look& look, size_t count) {
  return absl::StrCat("<li><i class=", look.tone, "></i>", look.label, " <b>",
                      count, "</b></li>\n");
}

std::string Ring(const ClusterStatus& status, const Overview& overview) {
  std::string legend;
  for (size_t i = 0; i < kPartitionStates; ++i) {
    legend += LegendItem(kStateLooks[i], overview.partitions_by_state[i]);
  }
  const Overview::Row* const own = overview.Find(status.self);
  legend += LegendItem({"own", "This server keeps"},
                       own == nullptr ? 0 : own->partitions);
  const size_t each = overview.states.size() / kMaxArcs;
  return Section(
      "ring", "Ring",
      absl::StrCat("<div class=ring>", RingDrawing(status, overview),
                   "<div><ul>", legend, "</ul>",
                   each <= 1 ? ""
                             : absl::StrCat("<p class=dim>Each arc "
                                            "shows the worst of ",
                                            each, " partitions.</p>"),
                   "</div></div>"));
}

std::string Moves(const Overview& overview) {
  if (overview.moves.empty()) {
    return Section("moves", "Moves",
                   overview.open_moves == 0
                       ? "<p class=dim>All copies are where they belong.</p>"
                       : "<p class=dim>No copy is on its way now.</p>");
  }
  using Move =
      std::pair<std::pair<cluster::ServerNumber, cluster::ServerNumber>,
                size_t>;
  std::vector<Move> moves(overview.moves.begin(), overview.moves.end());
  std::stable_sort(
      moves.begin(), moves.end(),
      [](const Move& a, const Move& b) { return a.second > b.second; });
  moves.resize(std::min(moves.size(), kShownMoves));
  std::string html =
      "<table><thead><tr><th>From<th>To<th>Copies</thead><tbody>\n";
  size_t rest = overview.running_moves;
  for (const auto& [servers, copies] : moves) {
    absl::StrAppend(&html, "<tr><td>",
                    servers.first == 0 ? "the other copies"
                                       : absl::StrCat("server ", servers.first),
                    "<td>server ", servers.second, "<td>", copies, "</tr>\n");
    rest -= copies;
  }
  if (rest != 0) {
    absl::StrAppend(&html, "<tr class=dim><td colspan=2>between others<td>",
                    rest, "</tr>\n");
  }
  return Section("moves", "Moves", html + "</tbody></table>");
}

// --- The servers -------------------------------------------------------------

Look LookOf(const Overview::Row& row) {
  const cluster::Server& server = *row.server;
  if (row.is_down) return {"bad", "down"};
  if (row.report.is_disk_full) return {"bad", "disk full"};
  if (row.report.refuses_writes) return {"bad", "refuses writes"};
  if (!row.is_connected) return {"warn", "not connected"};
  if (server.state == cluster::Server::State::kLeaving) {
    return {"busy", "leaving"};
  }
  if (row.report.partitions_to_repair != 0 && row.report.silent_servers == 0)
    return {"busy", "catching up"};
  if (server.IsIdleSpare()) return {"idle", "idle spare"};
  if (server.weight == 0) return {"idle", "router"};
  return {"good", server.IsSpare() ? "spare in use" : "up"};
}

std::string Meter(const char* tone, size_t percent, const std::string& label) {
  return absl::StrCat("<span class='meter ", tone,
                      "'><i style='--part:", percent, "%'></i>", label,
                      "</span>");
}

std::string PercentMeter(const Overview::Row& row, size_t percent) {
  if (!row.report.is_known) return "<span class=dim>&ndash;</span>";
  return Meter(ToneOfPercent(percent), percent, absl::StrCat(percent, " %"));
}

std::string Place(const cluster::Server& server) {
  if (server.data_center.empty() && server.rack.empty()) return "";
  if (server.rack.empty()) return Text(server.data_center);
  if (server.data_center.empty()) return Text(server.rack);
  return absl::StrCat(Text(server.data_center), " / ", Text(server.rack));
}

std::string ServerRow(const Overview::Row& row, cluster::ServerNumber self,
                      size_t max_partitions) {
  const cluster::Server& server = *row.server;
  std::string partitions = absl::StrCat(row.partitions);
  if (row.partitions_to_come != 0) {
    absl::StrAppend(&partitions, " + ", row.partitions_to_come);
  }
  return absl::StrCat(
      "<tr><td class=number><b>", server.number, "</b>",
      server.number == self ? " <span class=dim>(this one)</span>" : "", "<td>",
      Badge(LookOf(row)), "<td>", Text(server.address), "<td>", Place(server),
      "</td><td class=number data-label=Weight>",
      static_cast<double>(server.weight) / cluster::Server::kUsualWeight,
      "<td data-label=Partitions>",
      Meter("idle", 100 * row.partitions / max_partitions, partitions),
      "<td data-label=Load>", PercentMeter(row, row.report.load_percent),
      "<td data-label=Disk>", PercentMeter(row, row.report.disk_percent),
      "</tr>\n");
}

// Servers that need attention come first, so that they are seen among many.
std::string Servers(const ClusterStatus& status, const Overview& overview) {
  std::set<cluster::ServerNumber> alarmed;
  for (const Alarm& alarm : status.alarms) alarmed.insert(alarm.server);
  size_t max_partitions = 1;
  for (const Overview::Row& row : overview.servers) {
    max_partitions = std::max(max_partitions, row.partitions);
  }
  std::string first;
  std::string others;
  for (const Overview::Row& row : overview.servers) {
    const bool is_first = row.is_down || !row.is_connected ||
                          alarmed.contains(row.server->number);
    (is_first ? first : others) += ServerRow(row, status.self, max_partitions);
  }
  return Section(
      "servers", "Servers",
      absl::StrCat("<table><thead><tr><th>Number<th>State<th>Address for "
                   "servers<th>Data centre / rack<th>Weight<th>Partitions"
                   "<th>Load<th>Disk</thead><tbody>\n",
                   first, others, "</tbody></table>"));
}

std::string Footer(const ClusterStatus& status, absl::Time now) {
  std::string html = absl::StrCat(
      "<footer>As of ",
      absl::FormatTime("%Y-%m-%d %H:%M:%S", now, absl::UTCTimeZone()),
      " UTC. The page reloads every ", kRefreshSeconds, " seconds.");
  if (status.map != nullptr) {
    absl::StrAppend(&html, " Map version ", status.map->version,
                    ", feature level ", status.map->level,
                    ", copies: ", status.map->copies, ".");
  }
  return html + "</footer>\n";
}

}  // namespace
}  // namespace page

std::string StatusPage(const ClusterStatus& status, absl::Time now) {
  const std::string title =
      status.self == 0 ? "new server" : absl::StrCat("server ", status.self);
  // The empty icon keeps browsers from asking for one.
  std::string html = absl::StrCat(
      "<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>\n"
      "<meta name=viewport content='width=device-width,initial-scale=1'>\n"
      "<meta http-equiv=refresh content=",
      page::kRefreshSeconds, "><link rel=icon href='data:,'>\n<title>",
      page::Verdict(status).label, ": lissom ", title, "</title>\n<style>",
      kStatusPageStyle, "</style></head><body>\n", page::Header(status, title),
      "<main>\n");
  const Overview overview = OverviewOf(status);
  if (overview.states.empty()) {
    html += page::Alarms(status.alarms);
  } else {
    absl::StrAppend(&html, page::Tiles(status, overview),
                    page::Alarms(status.alarms), "<div class=pair>",
                    page::Ring(status, overview), page::Moves(overview),
                    "</div>", page::Servers(status, overview));
  }
  return absl::StrCat(html, "</main>\n", page::Footer(status, now),
                      "</body></html>\n");
}

}  // namespace lissom
