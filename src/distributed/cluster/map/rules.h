// The rules that make the cluster safe. The code names each rule at the place
// that ensures it, and docs/internals/cluster.md lists these places.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_RULES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_RULES_H_

#include <cstdint>

namespace lissom::cluster {

enum class Rule : uint8_t {
  kNone,
  kS1,  // A server acts only under the map that it has stored.
  kS2,  // Only answers under one epoch count together.
  kS3,  // A moving replica counts only when both its servers have answered.
  kS4,  // A server takes a replica over only when it has all of its records.
  kS5,  // A lost replica counts only once it is rebuilt from all others.
  kS6,  // A forwarded write is never forwarded to a second server.
  kS7,  // A relay never says "nothing was done" of a write that it has sent.
  kB1,  // A ballot is never tried twice.
  kB2,  // An owner refuses a ballot below its promise.
  kB3,  // A read returns only what a majority has under one stamp.
  kB4,  // A call that changes nothing asks a majority, too.
  kB5,  // Only what a majority has is copied from owner to owner.
  kB6,  // A refused write is retried only if that is certainly safe.
  kV1,  // No two eventual writes share an event (new_version.h).
  kP1,  // During a backup no server deletes records that it has passed on.
  kP2,  // A backup is complete without a server only if that never had data.
  kP3,  // A backup without other servers has a majority of each partition.
  kT1,  // A record is swept only if the same would remain at every owner.
  kT2,  // A record that has changed since the sweep began is not swept.
  kT3,  // There is no sweep if a server has records that it does not own.
  kT4,  // A key that a call from before the sweep has written is not swept.
  kT5,  // A worker that has not seen the sweep begin agrees to nothing.
  kT6,  // A server agrees to a sweep only when its state is durable.
  kT7,  // Only a server that is alone removes a tombstone without a sweep.
  kG1,  // No call joins a group after its first message.
  kG2,  // A group is blind only if its first call is.
  kE1,  // A reader whose clock is past the expiry asks the leader.
  kE2,  // The leader writes a tombstone before it says that a key has expired.
  kE3,  // A server whose clock is wrong goes by the time of the majority.
  kE4,  // A server that does not know the time sets and judges no expiry.
  kW1,  // A change within the group counts as a write to a watched key.
  kW2,  // The token of an absent key is valid only in its epoch.
  kW3,  // A server that is alone keeps the tombstones of watched keys.
  kL1,  // A page of keys merges the lists of a majority.
};

// The rule that a test switches off, to check that the simulator finds the bug.
// Only a build with LISSOM_CHECKS has these switches. In any other build a
// LeftOutRule equals only kNone, so the compiler removes the code that breaks a
// rule.
class LeftOutRule {
 public:
#ifdef LISSOM_CHECKS
  static constexpr bool kIsPossible = true;

  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the rule.
  constexpr LeftOutRule(Rule rule) : rule_(rule) {}
  constexpr bool operator==(Rule rule) const { return rule == rule_; }

 private:
  Rule rule_;
#else
  static constexpr bool kIsPossible = false;

  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the rule.
  constexpr LeftOutRule(Rule /*rule*/) {}
  constexpr bool operator==(Rule rule) const { return rule == Rule::kNone; }
#endif
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_RULES_H_
