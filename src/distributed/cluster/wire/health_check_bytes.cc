#include "src/distributed/cluster/wire/health_check_bytes.h"

#include "src/distributed/cluster/wire/message_bytes.h"
#include "util/status_macros.h"

namespace lissom::cluster {

void EncodeHealthCheck(const HealthCheck& check, proto::HealthCheck* to) {
  to->set_kind(static_cast<proto::HealthCheck::Kind>(check.kind));
  to->set_slowness(
      static_cast<proto::HealthCheck::Slowness>(check.health.slowness));
  to->set_clock_error_ms(check.health.clock_error_ms);
  to->set_lacks_time(check.health.lacks_time);
  to->set_asked(absl::ToInt64Nanoseconds(check.asked));
  to->set_clock_asked(absl::ToInt64Nanoseconds(check.clock_asked));
  to->set_processor_delay(absl::ToInt64Nanoseconds(check.delays.processor));
  to->set_disk_delay(absl::ToInt64Nanoseconds(check.delays.disk));
  to->set_links_delay(absl::ToInt64Nanoseconds(check.delays.links));
  to->set_wall_ms(check.wall_ms);
  if (check.agreed_ms.has_value()) to->set_agreed_ms(*check.agreed_ms);
}

absl::StatusOr<Body> DecodeHealthCheck(const proto::HealthCheck& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  HealthCheck check = {
      .kind = static_cast<HealthCheck::Kind>(from.kind()),
      .health = {.slowness = static_cast<Slowness>(from.slowness()),
                 .clock_error_ms = from.clock_error_ms(),
                 .lacks_time = from.lacks_time()},
      .asked = absl::Nanoseconds(from.asked()),
      .clock_asked = absl::Nanoseconds(from.clock_asked()),
      .delays = {.processor = absl::Nanoseconds(from.processor_delay()),
                 .disk = absl::Nanoseconds(from.disk_delay()),
                 .links = absl::Nanoseconds(from.links_delay())},
      .wall_ms = from.wall_ms()};
  if (from.has_agreed_ms()) check.agreed_ms = from.agreed_ms();
  return check;
}

}  // namespace lissom::cluster
