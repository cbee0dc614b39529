#include "src/distributed/server/monitor.h"

#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/member/status/member_metrics.h"
#include "src/distributed/member/status/status_page.h"
#include "src/distributed/server/http_routes.h"
#include "src/distributed/server/server_metrics.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::server {

absl::StatusOr<std::unique_ptr<Monitor>> Monitor::Bind(
    const LissomdOptions& options) {
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<HttpPort> port,
      HttpPort::Bind(options.http.value().ToString(), options.member.log));
  return std::unique_ptr<Monitor>(new Monitor(std::move(port)));
}

absl::Status Monitor::Serve(const LissomdOptions& options, Member& member,
                            const std::shared_ptr<const CommandStats>& stats) {
  LISSOM_RETURN_IF_ERROR(Guarded([&] {
    probe_.emplace(
        ReadinessProbe::Deps{
            .ready = [&member] { return member.ready(); },
            .submit = std::bind_front(&Member::Submit, &member)},
        options.timeout);
    return absl::OkStatus();
  }));
  const auto is_ready = [this, &member] {
    return member.caught_up() && probe_->is_answered();
  };
  const auto routes = std::make_shared<HttpRoutes>(HttpRoutes::Deps{
      .is_live = [&member] { return member.failure().ok(); },
      .is_ready = is_ready,
      .metrics =
          [&member, stats, is_ready](bool names_keys) {
            PrometheusText text;
            WriteMemberMetrics(member, text, is_ready(), names_keys);
            WriteServerMetrics(stats->Read(), text);
            return text.text();
          },
      .page =
          [&member, clock = options.member.clock] {
            return StatusPage(StatusOf(member), clock->Now());
          },
      .users = options.users,
      .clock = options.member.clock});
  LISSOM_RETURN_IF_ERROR(port_->Serve(
      {.handler =
           [routes](const HttpRequest& in) { return routes->Answer(in); },
       .tls = member.tls(),
       .allow_plain = options.allow_plain_clients}));
  NumericAddress address = options.http.value();
  address.port = port_->port();
  options.member.log->Log(
      LogLevel::kInfo,
      absl::StrCat("the status page is at ",
                   member.tls() == nullptr ? "http://" : "https://",
                   address.ToString(), "/"));
  return absl::OkStatus();
}

}  // namespace lissom::server
