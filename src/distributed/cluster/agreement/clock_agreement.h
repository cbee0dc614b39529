// ClockAgreement finds the time on which most servers agree. It keeps that time
// as an offset from the server's monotonic clock, so that a jump of the wall
// clock does not change it.
//
// The agreed time comes from the first of these that exists:
//
//   1. the wall clocks of a majority: this server's, if it is one of them
//   2. the time that was agreed before, unless it is in doubt
//   3. the time that another server has agreed to before
//   4. shortly after the start, most of the clocks that are known, if that is
//      more than one
//   5. its own clock, if the server needs no other for a majority. That is only
//      a guess, which it tells no other server.
//
// So a server with a wrong clock takes the right time from one other server,
// even if the third is down.
//
// The servers compare their clocks twice a second. Until there is an agreed
// time, these wait: calls that set an expiry, strong calls on keys that have
// one, scans, scripts and WATCH. Eventual reads use the server's own clock
// meanwhile. A server that guesses shows the alarm wrong_clock, and does not go
// back behind the time at which it stopped.
//
// When the wall clock jumps ahead, the machine may have slept, and then the
// monotonic clock is the wrong one. So the time is in doubt until another
// server has confirmed it. A guess is in doubt when any clock differs from it.
//
// Thread-compatible. The caller supplies the time.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_CLOCK_AGREEMENT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_CLOCK_AGREEMENT_H_

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/health_check.h"

namespace lissom::cluster {

class ClockAgreement {
 public:
  struct Conditions {
    absl::Duration now;         // By the monotonic clock.
    absl::Duration own_offset;  // The wall clock, since 1970, less `now`.
    size_t servers = 1;         // Those that it may ask, and itself.
    bool works_alone = false;   // Its own copies are a majority.
  };

  // No guess is lower: the server has seen this time before its start.
  void SetMinOffset(absl::Duration offset) { min_offset_ = offset; }
  // `answer` has arrived at `now`.
  void Take(ServerNumber server, const HealthCheck& answer, absl::Duration now);
  // Call it after Take, and several times a second.
  void Judge(const Conditions& conditions);
  // For a server that compares no clocks.
  void TrustOwn(absl::Duration own_offset) {
    offset_ = own_offset;
    Confirm(own_offset);
  }

  // The agreed time since 1970, less the monotonic clock. nullopt: not known.
  std::optional<absl::Duration> offset() const {
    return doubt_.has_value() ? std::nullopt : offset_;
  }
  // That of a time that has certainly passed.
  std::optional<absl::Duration> CertainOffset() const;
  bool is_guess() const { return is_guess_; }
  // A Conditions::own_offset that is well beyond this one puts the time in
  // doubt.
  absl::Duration checked_offset() const { return checked_offset_; }
  // See TimeInDoubt. The first three are offsets.
  struct Doubt {
    absl::Duration shown;
    absl::Duration earliest;
    absl::Duration latest;
    // Since 1970. Later times count as passed when `latest` says so.
    absl::Duration unconfirmed_until = absl::InfiniteDuration();
    bool awaits_answers = false;  // They may end the doubt at any moment.
    bool works_alone = false;
  };
  const std::optional<Doubt>& doubt() const { return doubt_; }
  bool hears_others() const { return !readings_.empty(); }

 private:
  struct Reading {
    absl::Duration offset;
    absl::Duration error = absl::ZeroDuration();  // Half of the round trip.
    absl::Duration arrived = absl::ZeroDuration();
    std::optional<absl::Duration> agreed = std::nullopt;
  };

  static bool Agree(const Reading& clock, absl::Duration offset) {
    return absl::AbsDuration(clock.offset - offset) <=
           kMaxClockError + clock.error;
  }
  // Follows a clock that agrees with at least `needed` of `clocks`, the first
  // of which is its own. False: there is none.
  bool FollowMajority(const std::vector<Reading>& clocks, size_t needed);
  // False: no other server helps with a time that is unknown or in doubt.
  bool FollowOthers(const std::vector<Reading>& clocks);
  void Confirm(absl::Duration own_offset);
  std::optional<Doubt> FindDoubt(const Conditions& conditions,
                                 absl::Duration offset) const;

  std::map<ServerNumber, Reading> readings_;  // The last one, if it is recent.
  std::optional<absl::Duration> offset_;
  bool is_guess_ = false;
  absl::Duration guessed_;  // When it became one.
  std::optional<absl::Duration> min_offset_;
  std::optional<Doubt> doubt_;
  std::optional<Reading> dissent_;  // It counts after its server has stopped.
  absl::Duration checked_offset_;
  std::optional<absl::Duration> last_own_offset_;
  absl::Duration jumped_ = -absl::InfiniteDuration();  // The wall clock, ahead.
  // Since when it has heard others, or could work without them.
  absl::Duration waits_since_ = absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_CLOCK_AGREEMENT_H_
