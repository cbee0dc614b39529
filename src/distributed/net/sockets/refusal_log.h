// RefusalLog logs why connections fail. Servers and clients retry constantly,
// so each cause is logged only once, until the servers have been linked or an
// hour has passed. The lines per hour are limited, so unknown peers cannot fill
// the log.
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_REFUSAL_LOG_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_REFUSAL_LOG_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"

namespace lissom::net {

class RefusalLog {
 public:
  static constexpr size_t kMaxLines = 100;

  // `log` and `clock` outlive it.
  RefusalLog(Logger& log, Clock& clock) : log_(log), clock_(clock) {}

  // `server` is 0 if the peer is unknown or a client. Unprintable bytes of
  // `line` are escaped.
  void Tell(uint32_t server, const std::string& line);
  // Call this when `server` is linked, so that its next failure is logged.
  void Forget(uint32_t server);

 private:
  Logger& log_;
  Clock& clock_;
  std::set<std::pair<uint32_t, std::string>> told_;
  size_t lines_ = 0;                                 // Of this hour.
  absl::Duration hour_ = -absl::InfiniteDuration();  // When it began.
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_REFUSAL_LOG_H_
