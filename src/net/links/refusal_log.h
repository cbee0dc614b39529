// RefusalLog logs why servers are not linked. Servers retry constantly, so each
// cause is logged only once, until the servers have been linked or an hour has
// passed. The lines per hour are limited, so unknown peers cannot fill the log.
//
// Thread-compatible.
#ifndef LISSOM_SRC_NET_LINKS_REFUSAL_LOG_H_
#define LISSOM_SRC_NET_LINKS_REFUSAL_LOG_H_

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/cluster/map/map.h"

namespace lissom::links {

class RefusalLog {
 public:
  static constexpr size_t kMaxLines = 100;

  // `log` and `clock` outlive it.
  RefusalLog(Logger& log, Clock& clock) : log_(log), clock_(clock) {}

  // `server` is 0 if the peer is unknown. Unprintable bytes of `line` are
  // escaped.
  void Tell(cluster::ServerNumber server, const std::string& line);
  // Call this when `server` is linked, so that its next failure is logged.
  void Forget(cluster::ServerNumber server);

 private:
  Logger& log_;
  Clock& clock_;
  std::set<std::pair<cluster::ServerNumber, std::string>> told_;
  size_t lines_ = 0;                                 // Of this hour.
  absl::Duration hour_ = -absl::InfiniteDuration();  // When it began.
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_NET_LINKS_REFUSAL_LOG_H_
