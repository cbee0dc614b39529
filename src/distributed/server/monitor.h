// Monitor serves the probes, the metrics and the status page of a lissomd.
//
//   HttpPort --> HttpRoutes --> Member, CommandStats
//
// Threads: only the owner may call it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_MONITOR_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_MONITOR_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/member/member.h"
#include "src/distributed/net/http/http_port.h"
#include "src/distributed/server/context/command_stats.h"
#include "src/distributed/server/lissomd_options.h"
#include "src/distributed/server/readiness_probe.h"

namespace lissom::server {

class Monitor {
 public:
  // Requires: `options.http` is set, and `options.member.log` is not null.
  // Errors: those of HttpPort::Bind.
  static absl::StatusOr<std::unique_ptr<Monitor>> Bind(
      const LissomdOptions& options);

  // Call it once, with the same options. `member` must outlive this object.
  // Errors: those of HttpPort::Serve.
  absl::Status Serve(const LissomdOptions& options, Member& member,
                     const std::shared_ptr<const CommandStats>& stats);

 private:
  explicit Monitor(std::unique_ptr<HttpPort> port) : port_(std::move(port)) {}

  std::optional<ReadinessProbe> probe_;
  const std::unique_ptr<HttpPort> port_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_MONITOR_H_
