// KeyAccess is how a thread that serves many clients reaches the keys. It makes
// calls in groups and gets their results in groups, so that a call costs no
// lock and no wake-up of its own.
//
// Calls on one key need not take effect in the order in which they were made: a
// caller that wants this waits for the result of the first. A server that is
// *alone* in its cluster can do more. It keeps the order of all calls of one
// stream, and reads cached keys in the caller's thread.
//
// Threads: thread-safe. No function blocks.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_KEY_ACCESS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_KEY_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/store/large_keys.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Names a call. The caller chooses both numbers.
struct CallTag {
  uint64_t stream = 0;  // A connection, for example.
  uint64_t number = 0;
};

struct TaggedCall {
  CallTag tag;
  Call call;
  absl::Duration timeout;
  // Set it only after KeyAccess::Mode::alone was true. The call then takes
  // effect after the earlier ones of its stream that have it set, too. That
  // still holds when other servers have joined, but such calls are slow then.
  // The time that it waits for the worker does not count towards its timeout.
  bool alone = false;
  // With `alone`: the call may come back without having run, if the earlier
  // ones of its stream have made many bytes of replies. All later ones then
  // come back, too. So they need this flag as well, and no call may follow them
  // before they have their results.
  bool may_come_back = false;
};

struct TaggedResult {
  CallTag tag;
  absl::StatusOr<Reply> reply;  // With the errors of Node::Submit.
  // Not null: the call has come back, and `reply` means nothing.
  std::shared_ptr<Call> came_back = nullptr;
};

class ResultSink {
 public:
  virtual ~ResultSink() = default;
  // Is called in any thread, also inside CallAll. It must not block.
  virtual void Take(std::vector<TaggedResult> results) = 0;
};

class KeyAccess {
 public:
  struct Mode {
    bool is_only_server = false;  // The map has no other one.
    // It is the only server, is ready, and can keep the order of streams.
    bool alone = false;
  };

  virtual ~KeyAccess() = default;

  virtual Mode mode() const = 0;  // It costs a few loads.

  // Each call gets one result.
  virtual void CallAll(std::vector<TaggedCall> calls,
                       const std::shared_ptr<ResultSink>& sink) = 0;

  // Calls `read` in this thread with the present value of a strong key, which
  // it must not change, and returns true. Returns false without calling it if
  // the server is not alone, or the read needs the disk or a tombstone, or the
  // value is large: make a call then. It does not wait for calls that are under
  // way.
  virtual bool ReadAtOnce(Database database, std::string_view key,
                          const KeyState::Context& context,
                          absl::FunctionRef<void(KeyState&)> read) = 0;
  // Does the same for each key in turn, but may read them all at the start.
  // `read` returns whether to go on. It also stops where ReadAtOnce would
  // return false. The values get different seeds.
  static constexpr size_t kMaxKeysAtOnce = 32;
  virtual void ReadEachAtOnce(Database database,
                              std::span<const std::string_view> keys,
                              const KeyState::Context& context,
                              absl::FunctionRef<bool(KeyState&)> read) = 0;

  // It lives as long as this object. Null: no sizes are known.
  virtual const LargeKeys* large_keys() const { return nullptr; }
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_KEY_ACCESS_H_
