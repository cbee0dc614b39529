// KeyPages serves the calls of this server's clients that ask for a page of
// keys (Call::Kind::kList). It asks all owners of the partition, and merges
// the lists of a majority. No leader takes part.
//
// In the eventual database, an acknowledged write may be at a single owner, or
// only at fallbacks. So a call with the level kEveryCopy first waits until no
// other server has a record in the page's range, and then merges the lists of
// all owners. A fallback deletes a record only after owners have stored it, so
// in this order the record cannot be missed.
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_PAGES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_PAGES_H_

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/repeated_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/keys/key_names.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class KeyPages {
 public:
  // Both outlive it.
  KeyPages(Store& store, Turn& turn);

  // Answers the client's call `id`, at the latest when it times out.
  void Begin(PartitionNumber partition, CallId id, const ClientCall& request);
  bool idle() const { return calls_.empty(); }

  // Answers a List of names, if this server can read them.
  void Serve(const Event& event, const List& list);

  // As in RepeatedCalls.
  void Take(ServerNumber from, CallId id, const Listed& listed);
  void Adopt(const Map& before);
  void Linked(ServerNumber server);

 private:
  struct PageCall {
    PartitionNumber partition = 0;
    bool has_all_values = false;  // Call::all_versions.
    bool needs_every_copy = false;
    List list = {};
    CallId asked = {};
    Timers::Id timeout = {};
    absl::Status own = {};      // Of listing this server's copy.
    ServerNumber fallback = 0;  // It had records when it was last asked.
  };

  void AskFallbacks(CallId id);
  void AskOwners(CallId id);
  absl::Status TimeoutError(const PageCall& late) const;
  // Returns whether it has ended the call.
  bool TakeLists(CallId id, const NameLists& lists, bool may_wait);
  void Finish(CallId id, absl::StatusOr<Reply> reply);

  Store& store_;
  Turn& turn_;
  RepeatedCalls<NameLists> requests_;
  std::map<CallId, PageCall> calls_;  // By the client's id.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_PAGES_H_
