// WaitingPuts holds back the calls that may need disk space while compactions
// are freeing some. Their commit would wait, and with it the reads and deletes
// of the same worker. For the protocols, such a call has only arrived late.
//
// Some commands still wait behind such a call, and may time out: later ones of
// its connection, those on large values, which take turns, and scripts on its
// key. A single server lets the call wait beyond its timeout: by five seconds,
// or by a second timeout if that is more.
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WAITING_PUTS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WAITING_PUTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class WaitingPuts {
 public:
  // `run` gets each call whose wait is over, with the rest of its timeout.
  WaitingPuts(Store& store, Turn& turn, std::function<void(const Event&)> run)
      : store_(store), turn_(turn), run_(std::move(run)) {}

  // A turn is all steps up to a commit.
  void BeginTurn(bool lacks_space) {
    lacks_space_ = lacks_space;
    released_bytes_ = 0;
  }
  bool MustWait(const Call& call) { return lacks_space_ && NeedsSpace(call); }
  // Whether it may wait here, or be tried again after a full disk's refusal.
  bool MayWait(const Call& call) {
    return (lacks_space_ || !turn_.compacting.empty()) && NeedsSpace(call);
  }
  // Returns true if it has taken the call, which is the body of `event`.
  bool Take(const Event& event, const ClientCall& request) {
    if (!request.call.only_reads()) timeout_ = request.timeout;
    if (!MustWait(request.call)) return false;
    Add(event);
    return true;
  }
  // Call it at the beginning of each step.
  void Release();

  bool idle() const { return puts_.empty(); }
  absl::Duration timeout() const { return timeout_; }  // Of the last write.
  Time NextTimer() const {
    return idle() ? absl::InfiniteDuration()
                  : turn_.now + absl::Milliseconds(5);
  }

 private:
  struct Put {
    Event event;
    Timers::Id expiry;
  };

  bool NeedsSpace(const Call& call);
  void Add(const Event& event);
  Put Remove(uint64_t number);
  void Refuse(const Event& event);

  Store& store_;
  Turn& turn_;
  const std::function<void(const Event&)> run_;
  std::map<uint64_t, Put> puts_;  // In the order of their arrival.
  uint64_t last_number_ = 0;
  size_t bytes_ = 0;
  size_t released_bytes_ = 0;  // In this turn.
  absl::Duration timeout_;
  bool lacks_space_ = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WAITING_PUTS_H_
