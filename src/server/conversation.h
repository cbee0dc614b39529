// Conversation runs the commands of one client and puts their answers in order.
// It knows no socket: bytes come in and go out, calls go out and results come
// in.
//
//   bytes --Read--> commands --BeginCall, BeginLate--> cluster
//                                                        |
//   bytes <--TakeOutput-- answers <-------Finish---------+
//
// Answers leave in the order of the commands, in whatever order the results
// arrive. Calls on different keys run at the same time. A call on a key waits
// until this client's earlier calls on that key are finished, so "SET a 1",
// "GET a" returns 1 even if the client pipelines them.
//
// After a command with a late reply, the client's next command waits for that
// reply, because it may ask about what the first command changes.
//
// Memory: a client may send without waiting for answers, or without reading
// them. Its input is not read while its calls and answers take kMaxBytes. The
// limit can be exceeded by one command, and by the values of reads that were
// accepted earlier: up to 64 reads of up to 32 MiB.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_SERVER_CONVERSATION_H_
#define LISSOM_SRC_SERVER_CONVERSATION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/cluster/wire/message.h"
#include "src/net/resp/reader.h"
#include "src/server/commands.h"

namespace lissom::server {

class Conversation {
 public:
  static constexpr size_t kMaxBytes = size_t{1} << 20;

  // Names a call of this conversation.
  struct CallId {
    uint64_t command = 0;  // Counted from 0.
    uint64_t key_hash = 0;
    size_t bytes = 0;  // The memory charged while the call is under way.
    // Monotonic time. The call may have waited for earlier calls since then.
    absl::Duration began = absl::ZeroDuration();
  };
  using BeginCall = std::function<void(const CallId&, cluster::Command)>;
  using BeginLate = std::function<void(const CallId&, const LateReply&)>;
  // The cluster's reply for BeginCall, or the late reply for BeginLate.
  using Result = std::variant<absl::StatusOr<cluster::Reply>, std::string>;

  // Neither function may call Finish before it has returned. `commands` and
  // `session` outlive the conversation.
  Conversation(Commands& commands, Session& session, BeginCall begin_call,
               BeginLate begin_late)
      : commands_(commands),
        session_(session),
        begin_call_(std::move(begin_call)),
        begin_late_(std::move(begin_late)) {}

  // Takes bytes off the front of `input` and runs the commands in them. It
  // leaves the rest if it cannot take more commands now, or if the client has
  // sent its last command. Call it again after Finish and Sent.
  void Read(std::string_view* input);
  // Delivers the result of a call.
  void Finish(const CallId& id, Result result);

  // Returns the answers to send now. They count against kMaxBytes until Sent is
  // called.
  std::string TakeOutput();
  void Sent() { bytes_ -= std::exchange(sending_, 0); }

  // Whether it can take more commands now.
  bool wants_input() const {
    return !ended_ && !awaits_late_reply_ && bytes_ < kMaxBytes;
  }
  // Whether the client's last command was read: QUIT, or a protocol error.
  bool ended() const { return ended_; }
  // Whether every command was answered and its answer sent.
  bool idle() const { return entries_.empty() && bytes_ == 0; }

 private:
  // A command whose answer is not yet complete, or waits for earlier ones.
  struct Entry {
    Answer answer;
    bool complete = false;
    absl::Duration began = absl::ZeroDuration();  // Monotonic time.
  };
  struct WaitingCall {
    CallId id;
    cluster::Command command;
  };

  std::optional<resp::Request> ReadRequest(std::string_view* input);
  void Run(resp::Request request);
  uint64_t LastCommand() const { return first_entry_ + entries_.size() - 1; }
  void BeginNextCall(KeyCalls* calls);
  // Returns false if the command has more calls under way.
  bool TakeResult(const CallId& id, Result result, Answer* answer);
  void BeginWaitingCall(uint64_t key_hash);
  void Complete(Entry* entry);
  void MoveAnswersToOutput();

  Commands& commands_;
  Session& session_;
  const BeginCall begin_call_;
  const BeginLate begin_late_;
  resp::Reader reader_;
  size_t stranger_bytes_ = 0;  // Of its present command, before AUTH.

  std::deque<Entry> entries_;
  uint64_t first_entry_ = 0;  // The number of the command in entries_.front().
  // Maps the hash of each key that has a call under way to the calls that wait
  // for it. Keys with equal hashes wait for each other, which does no harm.
  absl::flat_hash_map<uint64_t, std::list<WaitingCall>> busy_keys_;

  std::string output_;
  size_t sending_ = 0;  // The size of what TakeOutput returned last.
  size_t bytes_ = 0;    // Of calls, answers, output_ and sending_.
  bool ended_ = false;
  bool awaits_late_reply_ = false;  // For the last entry.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_CONVERSATION_H_
