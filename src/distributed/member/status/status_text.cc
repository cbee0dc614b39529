#include "src/distributed/member/status/status_text.h"

#include <algorithm>
#include <cstddef>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace lissom {
namespace {

using TextRow = std::vector<std::string>;

std::string StateText(const ClusterStatus& status,
                      const cluster::Server& server) {
  const cluster::ServerReport report = status.ReportOf(server.number);
  std::string text = "up";
  if (cluster::Contains(status.down, server.number)) {
    text = "down";
  } else if (report.refuses_writes || report.is_disk_full) {
    text = report.is_disk_full ? "disk full" : "refuses writes";
  } else if (status.SlownessOf(server.number) != cluster::Slowness::kNone) {
    text = "slow";
  } else if (cluster::Contains(status.not_connected, server.number)) {
    text = "no link";
  } else if (report.partitions_to_repair != 0 && report.silent_servers == 0) {
    text = "catching up";
  }
  if (server.state == cluster::Server::State::kLeaving) text += ", leaving";
  if (server.IsSpare()) text += ", spare";
  if (cluster::Contains(status.map->voters, server.number)) text += ", voter";
  return text;
}

std::vector<TextRow> ServerRows(const ClusterStatus& status) {
  std::map<cluster::ServerNumber, size_t> partitions;
  for (const cluster::PartitionMap& partition : status.map->partitions) {
    for (const cluster::Replica& replica : partition.replicas())
      ++partitions[replica.server];
  }
  std::vector<TextRow> rows = {{"server", "address", "place", "weight",
                                "partitions", "load", "disk", "state"}};
  for (const cluster::Server& server : status.map->servers) {
    if (server.state == cluster::Server::State::kGone) continue;
    const cluster::ServerReport report = status.ReportOf(server.number);
    const auto percent = [&report](int number) {
      return report.is_known ? absl::StrCat(number, "%") : "-";
    };
    const std::string place = server.data_center + "/" + server.rack;
    rows.push_back({absl::StrCat(server.number), server.address,
                    place == "/" ? "-" : place,
                    absl::StrCat(static_cast<double>(server.weight) /
                                 cluster::Server::kUsualWeight),
                    absl::StrCat(partitions[server.number]),
                    percent(report.load_percent), percent(report.disk_percent),
                    StateText(status, server)});
  }
  return rows;
}

void AddTextTable(const std::vector<TextRow>& rows,
                  std::vector<std::string>* lines) {
  std::vector<size_t> widths(rows.front().size());
  for (const TextRow& row : rows) {
    for (size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], row[i].size());
  }
  for (TextRow row : rows) {
    for (size_t i = 0; i + 1 < row.size(); ++i) row[i].resize(widths[i], ' ');
    lines->push_back(absl::StrJoin(row, "  "));
  }
}

}  // namespace

std::vector<std::string> ToLines(const ClusterStatus& status) {
  std::vector<std::string> lines = {absl::StrCat("server ", status.self)};
  if (!status.problem.empty()) {
    lines[0] += " is not ready: " + status.problem;
  } else if (!status.to_do.empty()) {
    lines[0] += " is ready, and the cluster is not settled: " + status.to_do;
  } else {
    lines[0] += " is ready, and the cluster is settled";
  }
  if (status.map != nullptr) {
    const cluster::Map& map = *status.map;
    lines.push_back(absl::StrCat("map ", map.version, ", level ", map.level,
                                 ", ", map.partitions.size(), " partitions, ",
                                 map.copies, " copies"));
    if (status.eventual_db == cluster::kNoEventualDb) {
      lines.back() += ", no eventual database";
    } else if (status.eventual_db.has_value()) {
      absl::StrAppend(&lines.back(), ", eventual database ",
                      *status.eventual_db);
    }
    if (!status.level_held_back_by.empty()) {
      lines.push_back(
          absl::StrCat("servers that hold the level back: ",
                       absl::StrJoin(status.level_held_back_by, ", ")));
    }
    AddTextTable(ServerRows(status), &lines);
  }
  for (const Alarm& alarm : status.alarms) {
    lines.push_back(absl::StrCat("ALARM ", alarm.name, ": ", alarm.text));
    lines.push_back(absl::StrCat("  to do: ", alarm.advice));
  }
  for (std::string& line : lines) {
    std::replace_if(
        line.begin(), line.end(), [](char c) { return c < ' ' || c > '~'; },
        '?');
  }
  return lines;
}

}  // namespace lissom
