// HealthCheck is the message by which servers compare their speed and their
// clocks. Unlike a heartbeat it waits for no disk, at either end. It belongs to
// no partition.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_H_

#include <cstdint>
#include <optional>

#include "absl/time/time.h"

namespace lissom::cluster {

// Two clocks agree if they differ by no more than this.
inline constexpr absl::Duration kMaxClockError = absl::Seconds(2);

// What makes a server too slow; see SlownessCheck.
enum class Slowness : uint8_t { kNone, kProcessor, kDisk, kLinks, kDiskHangs };

inline bool IsOfDisk(Slowness slowness) {
  return slowness == Slowness::kDisk || slowness == Slowness::kDiskHangs;
}

// What a server has found out about itself. The default is a healthy one.
struct ServerHealth {
  Slowness slowness = Slowness::kNone;
  // How far its clock is ahead of the majority's. 0: it is close enough.
  int64_t clock_error_ms = 0;
  // It has no majority of clocks, and no time that was agreed before.
  bool lacks_time = false;

  bool operator==(const ServerHealth&) const = default;
};

// How long a server waits for its processor, its disk, and its nearest peer.
struct Delays {
  absl::Duration processor = absl::ZeroDuration();
  absl::Duration disk = absl::ZeroDuration();
  absl::Duration links = absl::ZeroDuration();

  bool operator==(const Delays&) const = default;
};

struct HealthCheck {
  // A notice only tells `health`, and has no answer.
  enum class Kind : uint8_t { kNotice, kRequest, kAnswer };

  Kind kind = Kind::kNotice;
  ServerHealth health = {};  // Of the sender.
  // When the request left, by two monotonic clocks of its sender: the one that
  // measures delays, and the one beside its wall clock. The answer echoes them.
  absl::Duration asked = absl::ZeroDuration();
  absl::Duration clock_asked = absl::ZeroDuration();

  // The rest is for answers. The times are since 1970.
  Delays delays = {};
  int64_t wall_ms = 0;
  std::optional<int64_t> agreed_ms = std::nullopt;  // See ClockAgreement.

  bool operator==(const HealthCheck&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_H_
