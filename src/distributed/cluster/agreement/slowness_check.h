// SlownessCheck decides whether this server is too slow to lead.
//
// Ten times a second it gets a sample of three delays: how late the sample is,
// how old the oldest unfinished write is, and the round trip to the nearest
// server. The server is slow if the median of a delay over two seconds exceeds
// a limit, and is ten times that of most servers that answer. So a single late
// write changes nothing, and neither do servers that are slow alike. If a disk
// has three times the limit, one such server is enough.
//
// The server compares itself with up to six others. A write may take a second
// more for each 16 MB, and slow reads count for the disk, too (TimedStore).
//
// The others name a high value of their samples, and count only if they were
// asked after the delay began. So if all become slow together, the first one to
// notice it finds the others slow, too.
//
// Thread-compatible. The caller supplies the time.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SLOWNESS_CHECK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SLOWNESS_CHECK_H_

#include <array>
#include <cstddef>
#include <map>
#include <optional>

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/health_check.h"

namespace lissom::cluster {

class SlownessCheck {
 public:
  static constexpr absl::Duration kInterval = absl::Milliseconds(100);
  // A write that takes so long hangs, whatever other servers do.
  static constexpr absl::Duration kHang = absl::Seconds(5);
  // A server stays slow for this long after the last sign of it.
  static constexpr absl::Duration kRecovery = absl::Seconds(5);

  struct Answer {
    absl::Duration asked;
    absl::Duration arrived;
    Delays delays;
    // It is in the same data centre. Links to others may be slow by design, so
    // they count only if there is no near one, and only by how much slower they
    // have become.
    bool is_near = true;
  };

  // Call it once every kInterval.
  void Sample(absl::Duration now, absl::Duration oldest_write);
  void Take(ServerNumber server, const Answer& answer);

  Slowness slowness() const { return slowness_; }
  // Whether a delay is above its limit, so that new answers would decide.
  bool wants_answers() const;
  // What this server answers.
  Delays HighDelays(absl::Duration now) const;

 private:
  static constexpr size_t kSamples = 20;

  // The last samples of one delay.
  class Window {
   public:
    void Add(absl::Duration delay) { samples_[added_++ % kSamples] = delay; }
    // The sample that has so many others below it.
    absl::Duration Above(size_t others) const;

   private:
    std::array<absl::Duration, kSamples> samples_ = {};
    size_t added_ = 0;
  };
  struct Cause {
    Slowness name;
    absl::Duration Delays::*delay;
    absl::Duration limit;
    Window window = {};
    absl::Duration median = absl::ZeroDuration();
    // Since when the median is above the limit.
    absl::Duration since = absl::InfiniteDuration();
  };

  bool HasNearServer() const;
  absl::Duration FastestRoundTrip() const;
  bool AreOthersFaster(const Cause& cause) const;
  void Judge(absl::Duration now);

  // A starved processor makes the other delays long, too, so it comes first.
  std::array<Cause, 3> causes_ = {
      Cause{Slowness::kProcessor, &Delays::processor, absl::Milliseconds(100)},
      Cause{Slowness::kDisk, &Delays::disk, absl::Milliseconds(40)},
      Cause{Slowness::kLinks, &Delays::links, absl::Milliseconds(200)}};
  std::map<ServerNumber, Answer> answers_;  // The last one, if it is recent.
  std::map<ServerNumber, absl::Duration> best_trips_;  // Since the start.
  std::optional<absl::Duration> sampled_;
  absl::Duration awake_since_;  // The end of the process's last pause.
  bool hangs_ = false;
  Slowness slowness_ = Slowness::kNone;
  absl::Duration slow_until_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SLOWNESS_CHECK_H_
