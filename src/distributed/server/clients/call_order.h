// CallOrder decides when the calls of one connection go to the cluster.
//
// A server that is alone keeps their order itself, so all go at once, except
// for large calls, which must pass LargeCalls. Otherwise each key has at most
// one call under way. The commands that wait for a key then travel as one
// request, and each request has the whole timeout. If a full disk refuses it,
// its commands are sent one by one.
//
// Calls on different keys run at the same time, unless the order is strict.
// Then a command also waits for all earlier commands on other keys.
//
// A timeout stops the connection, because later calls may depend on the one
// that has failed, which may also still take effect. Until Resume, each call
// that would have waited for it fails without being made, even if it is added
// later.
//
// The size of a reply is not known in advance. So a read whose reply finds no
// room is made again when all earlier calls have their results. On a server
// that is alone, later calls could have changed its key by then, so they come
// back instead (TaggedCall). A write cannot be made again.
//
// A call that returns values waits for all earlier calls unless it gets one of
// the ReplySlots. If its key is known to be large, a write gets none, and a
// read needs none, because LargeCalls holds it back. Many reads of keys that
// turn out to be large can make each other time out. Then each is made once
// more, like one without room.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CALL_ORDER_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CALL_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/server/clients/reply_slots.h"
#include "src/distributed/server/clients/ring.h"
#include "src/distributed/server/context/key_calls.h"

namespace lissom::server {

// The bytes of its values, siblings included.
size_t ValueBytesOf(const CallResult& result);

class CallOrder {
 public:
  // A call that returns values has at least so many `reply_bytes`.
  static constexpr size_t kValueBytes = size_t{16} << 10;

  struct Origin {
    uint64_t command = 0;  // The client's command.
    size_t index = 0;      // Among its calls.
  };
  struct Rules {
    bool alone = false;  // KeyAccess::Mode::alone.
    bool strict = false;
    const cluster::LargeKeys* large_keys = nullptr;
    // Null: none may be taken now.
    ReplySlots* read_slots = nullptr;
    ReplySlots* write_slots = nullptr;
  };
  // It must not call this object.
  using Deliver = absl::FunctionRef<void(const Origin&, CallResult&)>;
  using HasRoom = absl::FunctionRef<bool(const Origin&, size_t reply_bytes)>;

  CallOrder(uint64_t stream, absl::Duration timeout)
      : stream_(stream), timeout_(timeout) {}

  // `reply_bytes` is the memory to set aside for the result. `may_merge`: the
  // call is a request of one command, and no transaction.
  void Add(const Origin& origin, cluster::Call&& call, size_t reply_bytes,
           bool may_merge);
  // Appends the calls that may be made now. Call it after Add and Take.
  void Dispatch(const Rules& rules, std::vector<cluster::TaggedCall>* calls);
  // Takes the result of such a call. Each added call is delivered once.
  void Take(cluster::TaggedResult& result, HasRoom has_room, Deliver deliver);

  // Stops the calls on all keys, after a timeout of something other than a
  // call.
  void Stop(const absl::Status& timeout);
  // Fails the added calls that are stopped, and returns whether there were any.
  // Call it before each Dispatch.
  bool FailStopped(Deliver deliver);
  // The error of the stopped calls. It is OK if the connection is not stopped.
  const absl::Status& stop_error() const { return stop_error_; }
  // Whether the connection is stopped, and no call can come back any more.
  bool may_resume() const { return !stop_error_.ok() && sent_alone_ == 0; }
  void Resume();

  bool empty() const { return steps_.empty(); }
  size_t bytes() const { return bytes_ + steps_.size() * sizeof(Step); }

 private:
  static constexpr uint64_t kNoCommand = ~uint64_t{0};

  // One added call. Its number in steps_ is in the tag of the call that is
  // made.
  struct Step {
    enum class State : uint8_t { kNew, kSentAlone, kInKeyQueue, kDone };

    State state = State::kDone;
    bool may_merge = false;
    bool returns_values = false;
    Origin origin = {};
    size_t bytes = 0;
    uint64_t key_hash = 0;
    uint64_t next = 0;  // In the queue of its key.
    cluster::Call call = {};
  };
  struct KeyQueue {
    uint64_t first = 0;
    uint64_t last = 0;
    size_t size = 0;
    size_t sent = 0;  // So many of its first steps are under way, as one call.
    bool may_repeat = false;  // That only reads, and the steps keep it.
    bool is_repeated = false;
    bool was_large = false;   // Its key, when the call was made.
    uint64_t large_keys = 0;  // Of the read slots, at that time.
    ReplySlots::Slot slot = nullptr;
  };

  // Returns false if the step has to wait for other keys.
  bool Enqueue(uint64_t number);
  // Sets `sent`, and takes a slot if need be. Returns false if it has to wait.
  bool ChooseSteps(KeyQueue& queue, const Rules& rules);
  void Send(KeyQueue& queue, std::vector<cluster::TaggedCall>* calls);
  void TakeOfKey(uint64_t key_hash, CallResult& result, HasRoom has_room,
                 Deliver deliver);
  // Whether the read has failed because of unexpectedly large values.
  bool IsCrowdedOut(const KeyQueue& queue, const CallResult& result);
  void TakeReplies(KeyQueue& queue, const cluster::Reply& reply,
                   Deliver deliver);
  void TakeFailure(KeyQueue& queue, const absl::Status& status,
                   Deliver deliver);
  Step& Dequeue(KeyQueue& queue);
  void Finish(Step& step, CallResult result, Deliver deliver);
  void PopFinished();

  const uint64_t stream_;
  const absl::Duration timeout_;
  Ring<Step> steps_;
  uint64_t first_new_ = 0;  // Steps from here on are kNew, or were stopped.
  size_t bytes_ = 0;        // Of the steps that are not done.
  size_t sent_alone_ = 0;
  bool awaits_values_ = false;  // No call may follow those.
  bool strict_ = false;
  Rules rules_;  // Of the last Dispatch.
  // By the hash of the key. Keys with equal hashes wait for each other.
  absl::flat_hash_map<uint64_t, KeyQueue> queues_;
  std::vector<uint64_t> unsent_;  // The queues that have no call under way.
  // The command that all queued steps belong to, if there is one.
  uint64_t only_command_ = kNoCommand;

  absl::Status stop_error_;
  bool stops_all_keys_ = false;
  absl::flat_hash_set<uint64_t> stopped_keys_;  // By hash.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CALL_ORDER_H_
