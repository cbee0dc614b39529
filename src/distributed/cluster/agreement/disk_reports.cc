#include "src/distributed/cluster/agreement/disk_reports.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"

namespace lissom::cluster {

std::string DescribeRefusedWrites(const Map& map,
                                  const std::vector<ServerReport>& reports) {
  for (ServerNumber server = 1; server <= reports.size(); ++server) {
    const ServerReport& report = reports[server - 1];
    if (!report.refuses_writes || map.Find(server) == nullptr) continue;
    return report.is_disk_full
               ? absl::StrCat("the disk of server ", server,
                              " is full: free some space there")
               : absl::StrCat(
                     "the database of server ", server,
                     " rejects writes: its log output gives the cause");
  }
  return "";
}

DiskShortage FindDiskShortage(const std::vector<ServerReport>& reports) {
  DiskShortage disks;
  for (ServerNumber server = 1; server <= reports.size(); ++server) {
    const ServerReport& report = reports[server - 1];
    if (report.is_disk_full ||
        IsTooFullForCopies(report.disk_percent, report.data_percent)) {
      disks.nearly_full.push_back(server);
    }
    if (report.is_disk_full) disks.full.push_back(server);
  }
  return disks;
}

absl::Status CheckSpaceFor(const MapChange& change, const Map& map,
                           const std::vector<ServerReport>& reports) {
  const Server* const changed = map.Find(change.server);
  // A leave can always be called off.
  if (changed == nullptr || changed->state != Server::State::kMember ||
      (change.kind != MapChange::Kind::kLeave &&
       change.kind != MapChange::Kind::kSetWeight)) {
    return absl::OkStatus();
  }
  const absl::StatusOr<Map> next = Apply(map, change);
  if (!next.ok()) return absl::OkStatus();  // It is refused later.
  const std::vector<size_t> before = CountWantedCopies(map);
  const std::vector<size_t> after = CountWantedCopies(*next);
  for (ServerNumber server = 1;
       server <= std::min(reports.size(), map.servers.size()); ++server) {
    const auto has = std::ranges::count_if(
        map.partitions,
        [server](const PartitionMap& each) { return each.HasCopy(server); });
    if (has == 0 || after[server] <= before[server]) continue;
    const ServerReport& report = reports[server - 1];
    const double data = report.data_percent *
                        static_cast<double>(after[server]) /
                        static_cast<double>(has);
    const double disk = report.disk_percent - report.data_percent + data;
    if (data <= report.data_percent || !IsTooFullForCopies(disk, data))
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the copies would not fit: the disk of server ", server, " is ",
        int{report.disk_percent}, " % full with ", has,
        " partitions, and would be ", static_cast<int>(disk), " % full with ",
        after[server], ". Let another server join first, or delete keys"));
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
