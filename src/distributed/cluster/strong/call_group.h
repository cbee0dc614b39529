// CallGroup is the calls on one key that the leader commits with one write. It
// runs them in order on the value of the key, and keeps their replies and the
// last value until the write is done. So a hot key needs one round of messages
// for many calls.
//
// Rule G1: no call joins after the first message. The owners' answers prove
//   only that the leader was not replaced when they sent them.
// Rule G2: a group is blind only if its first call is.
//
// A kFetch runs last in its group, because only the last value has a stamp for
// its token. The calls are concurrent, so any order is right.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_CALL_GROUP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_CALL_GROUP_H_

#include <cstddef>
#include <list>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/token.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// A call that the leader has accepted.
struct LeaderCall {
  ServerNumber from = 0;
  CallId id = {};
  Call call = {};
  Time deadline = {};
  Timers::Id expiry = {};
  bool repairs = false;  // It writes even if it changes nothing.
  absl::StatusOr<Reply> reply = Reply();
};
using LeaderCalls = std::list<LeaderCall>;

class CallGroup {
 public:
  static constexpr size_t kMaxCalls = 1024;
  // No further call runs once the values, requests and replies of the earlier
  // ones have so many bytes. Requests that run together count the value once.
  static constexpr size_t kMaxWorkBytes = size_t{8} << 20;

  // Calls may be removed at any time, and added only before the first message.
  LeaderCalls& calls() { return calls_; }
  bool empty() const { return calls_.empty(); }
  bool only_reads() const;
  bool repairs() const;

  // Runs the calls on `present`. Those beyond the bound move to the front of
  // `waiting`. Requires: !empty() and !has_written().
  void Run(const StrongRecord& present, const Token::Era& era, Turn& turn,
           LeaderCalls* waiting);
  // The same without the present value, if the first call replaces that unseen.
  // Otherwise it returns false.
  bool RunBlind(Turn& turn, LeaderCalls* waiting);

  // These describe the last run. The record has changed if a call has written,
  // or the value has expired.
  bool has_changed() const { return has_changed_; }
  const StrongRecord& result() const { return result_; }  // If has_changed().
  bool leaves_value() const { return leaves_value_; }
  const Hash128Value& contents() const { return contents_; }  // For a kFetch.

  // The result is being written under this stamp.
  void NoteWrite(const Stamp& stamp) { own_.push_back(stamp); }
  bool has_written() const { return !own_.empty(); }
  // Rule B6: whether the write may be repeated, given the `highest` record of a
  // majority. Requires: has_written().
  bool MayWriteAgain(const StrongRecord& highest) const;

 private:
  // Runs the calls from `next` on.
  void RunFrom(LeaderCalls::iterator next, KeyState& key, const Token& before,
               Turn& turn, LeaderCalls* waiting);

  LeaderCalls calls_;
  bool needs_value_ = false;  // RunBlind has failed.
  bool is_blind_ = false;
  bool has_changed_ = false;
  bool leaves_value_ = false;
  StrongRecord result_;
  Hash128Value contents_;
  Stamp base_;              // Of the record that the result was computed from.
  std::vector<Stamp> own_;  // Of all attempts to write the result.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_CALL_GROUP_H_
