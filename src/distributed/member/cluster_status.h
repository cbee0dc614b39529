// ClusterStatus is what a server knows of its cluster at the moment. People and
// programs see it as JSON: from LISSOM STATUS, and from Cluster::DescribeJson,
// which describes the fields.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_CLUSTER_STATUS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_CLUSTER_STATUS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/health_check.h"
#include "src/distributed/cluster/wire/server_report.h"
#include "src/distributed/member/member.h"

namespace lissom {

// lissomd listens for other servers on its client port plus this offset.
inline constexpr uint16_t kServerPortOffset = 10'000;

// Something that an operator should look at.
struct Alarm {
  std::string name = {};             // Of its kind, for programs: "disk_full".
  cluster::ServerNumber server = 0;  // 0: it is about the whole cluster.
  std::string text = {};             // What is wrong.
  std::string advice = {};           // What to do about it.
};

struct ClusterStatus {
  std::shared_ptr<const cluster::Map> map = nullptr;  // Null: it has none yet.
  cluster::ServerNumber self = 0;
  // Why calls cannot succeed. Empty: they can.
  std::string problem = {};
  // Why it is not yet safe to lose or stop one more server. Empty if it is
  // safe, or if there is a `problem`.
  std::string to_do = {};
  std::vector<cluster::ServerNumber> down = {};
  std::vector<cluster::ServerNumber> not_connected = {};
  // Where Redis clients connect to this server. Empty: it follows from the
  // address for servers, as for the others.
  std::string own_clients = {};
  // By server, from server 1 on. The list may be too short.
  std::vector<cluster::ServerReport> reports = {};
  std::vector<Alarm> alarms = {};
  size_t servers_wanted = 0;  // See Scaler. 0: not known yet.
  // The servers that keep the feature level from rising.
  std::vector<cluster::ServerNumber> level_held_back_by = {};
  // The servers that have prevented sweeps for a day.
  std::vector<cluster::ServerNumber> sweep_blockers = {};
  // The servers that are slow, or wrong about the time.
  std::map<cluster::ServerNumber, cluster::ServerHealth> sick = {};

  cluster::ServerReport ReportOf(cluster::ServerNumber server) const {
    return server <= reports.size() ? reports[server - 1]
                                    : cluster::ServerReport();
  }
  cluster::Slowness SlownessOf(cluster::ServerNumber server) const {
    return sick.contains(server) ? sick.at(server).slowness
                                 : cluster::Slowness::kNone;
  }
  // Why there is no link to a server, such as a name that does not resolve.
  std::map<cluster::ServerNumber, std::string> link_problems = {};
  // About this server's own certificates. FindAlarms includes them.
  std::vector<Alarm> certificate_alarms = {};
  std::string lasting_error =
      {};                    // Of the calls at this server: see FailedCalls.
  bool awaits_join = false;  // That is the `problem`: see SingleServerStart.
  std::optional<int> eventual_db = std::nullopt;  // Member::eventual_db.
};

ClusterStatus StatusOf(Member& member);
// Only ClusterStatus::alarms, which costs less.
std::vector<Alarm> AlarmsOf(Member& member);

// Bytes that are not valid UTF-8, as in the name of a rack, are replaced.
std::string ToJson(const ClusterStatus& status);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_CLUSTER_STATUS_H_
