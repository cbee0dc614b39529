// AlarmLog writes each alarm into the log when it is raised, once a day while
// it lasts, and when it is over. Some faults leave no other way to ask a
// server.
//
// Threads: only the owner may call it.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_ALARM_LOG_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_ALARM_LOG_H_

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/threads/pausing_thread.h"
#include "src/distributed/member/cluster_status.h"

namespace lissom {

class AlarmLog {
 public:
  // `clock` and `log` outlive it.
  AlarmLog(std::function<std::vector<Alarm>()> find, Clock& clock, Logger& log)
      : find_(std::move(find)), clock_(clock), log_(log) {}

  // Logs what has changed. Requires: Start was not called.
  void Update();
  // From now on a thread calls Update every second.
  void Start();

 private:
  struct Logged {
    absl::Duration when;
    std::string text;
  };
  // By name and server. The text of an alarm may change all the time.
  using Alarms =
      std::map<std::pair<std::string, cluster::ServerNumber>, Logged>;

  const std::function<std::vector<Alarm>()> find_;
  Clock& clock_;
  Logger& log_;
  Alarms logged_;

  cluster::PausingThread thread_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_ALARM_LOG_H_
