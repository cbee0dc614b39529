#include "src/distributed/cluster/agreement/report_table.h"

#include <algorithm>
#include <utility>

#include "src/distributed/cluster/agreement/heartbeats.h"

namespace lissom::cluster {

// After a quick restart the server's own row has the numbers that the others
// know, so it counts on from those even if it can store nothing. After a slow
// one its reports have the heartbeat 0.
std::vector<GossipedReport> ReportTable::Next(ServerNumber self,
                                              const ServerReport& own,
                                              uint64_t stored,
                                              absl::Duration now) {
  Row& row = rows_[self];
  row.newest = {.server = self,
                .heartbeat = stored != 0 ? stored : row.newest.heartbeat,
                .unstored = stored != 0 ? 0 : row.newest.unstored + 1,
                .report = own};
  row.arrived = now;
  std::vector<GossipedReport> reports;
  for (const auto& [server, each] : rows_) {
    if (now - each.arrived <= HeartbeatTable::kSilence) {
      reports.push_back(each.newest);
    }
  }
  return reports;
}

bool ReportTable::Take(const std::vector<GossipedReport>& reports,
                       const Map& map, absl::Duration now) {
  bool has_disk_news = false;
  for (const GossipedReport& each : reports) {
    if (map.Find(each.server) == nullptr ||
        std::max(each.heartbeat, each.unstored) >
            HeartbeatTable::kMaxHeartbeat) {
      continue;
    }
    Row& row = rows_[each.server];
    const auto number = std::pair(each.heartbeat, each.unstored);
    const auto known = std::pair(row.newest.heartbeat, row.newest.unstored);
    const bool was_silent = now - row.arrived > HeartbeatTable::kSilence;
    const bool counts_anew = was_silent && each.heartbeat == 0;
    if (number == known || (number < known && !counts_anew)) continue;
    if (row.newest.server != 0 && was_silent) {
      row.outdated = std::max(row.outdated, each.heartbeat);
    }
    const bool was_full = !was_silent && row.newest.report.is_disk_full;
    if (was_full != each.report.is_disk_full) has_disk_news = true;
    row.newest = each;
    row.arrived = now;
  }
  return has_disk_news;
}

ServerReport ReportTable::Of(ServerNumber server, absl::Duration now) const {
  const auto it = rows_.find(server);
  if (it == rows_.end()) return {};
  const Row& row = it->second;
  const bool counts = row.newest.heartbeat > row.outdated ||
                      row.newest.report.refuses_writes ||
                      row.newest.report.is_disk_full;
  return counts && now - row.arrived <= HeartbeatTable::kSilence
             ? row.newest.report
             : ServerReport();
}

}  // namespace lissom::cluster
