// Conversation runs the commands of one client and puts their answers in order.
// It knows no socket: bytes come in and go out, calls go out and results come
// in.
//
//   bytes --Read--> commands --calls, late replies----> cluster
//                                                         |
//   bytes <--TakeOutput-- answers <--------Finish---------+
//
// Answers leave in the order of the commands, in whatever order the results
// arrive. While nothing is under way, a read is first tried in this thread,
// together with those that follow it in a pipeline.
//
// A late reply begins when all earlier commands are done, and the next command
// waits for it, because each may ask about what the other changes.
//
// After a timeout, the rest of the client's pipeline fails (CallOrder). The
// protocol does not mark the end of a pipeline, so the conversation holds its
// answers back until the client has stopped sending. A command that arrives
// until then was sent without knowledge of the timeout, and a retry always
// comes later.
//
// Memory: no command is read while the calls under way take kMaxBytes, or while
// the ReplyBuffer is full. A call counts with the size of recent replies, and
// with at least 16 KiB for each value that it may return. Reads whose replies
// turn out larger wait for room (CallOrder). So the limits can be exceeded by
// one command and one reply of each client, and in a cluster by one reply for
// each of Deps::write_slots. None of these is taken while a limit is reached.
//
// While the server has many commands under way, each client may have only a
// few. So none waits at a worker until it times out.
//
// On a single server, a command does not time out while it waits for others.
//
// Threads: thread-compatible, together with the other users of its Deps.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CONVERSATION_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CONVERSATION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/net/resp/reader.h"
#include "src/distributed/server/clients/call_order.h"
#include "src/distributed/server/clients/command_meter.h"
#include "src/distributed/server/clients/pipelined_reads.h"
#include "src/distributed/server/clients/reply_buffer.h"
#include "src/distributed/server/clients/reply_slots.h"
#include "src/distributed/server/clients/ring.h"
#include "src/distributed/server/commands/commands.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

class Conversation {
 public:
  static constexpr size_t kMaxBytes = size_t{1} << 20;
  static constexpr size_t kManyCommands = 4096;  // Of all clients.
  static constexpr size_t kFewCommands = 16;
  // See AwaitsRestOfPipeline.
  static constexpr absl::Duration kPipelinePause = absl::Milliseconds(100);
  static constexpr int kMaxPipelinePauses = 20;

  // Whether the client has sent bytes that the server has not received yet.
  enum class MoreInput : uint8_t { kNotNow, kWaiting, kNever };

  // What all conversations of a server share. It outlives them.
  struct Deps {
    Commands& commands;
    cluster::KeyAccess& keys;
    absl::Duration timeout = absl::Seconds(2);  // Of each call and late reply.
    // Gets the results of late replies, as if they were those of calls.
    std::shared_ptr<cluster::ResultSink> sink = nullptr;
    // The owner makes these calls. Their streams are the ids of the sessions.
    std::vector<cluster::TaggedCall> calls = {};
    PipelinedReads reads = {};  // Of the conversation that runs.
    size_t reply_bytes = 0;     // Of all ReplyBuffers.
    size_t commands_under_way = 0;
    ReplySlots read_slots =
        ReplySlots::ForReads(commands.facts().client_buffer);
    ReplySlots write_slots =
        ReplySlots::ForWrites(commands.facts().client_buffer);
  };

  // `session` outlives the calls of its functions.
  Conversation(Deps& deps, Session& session);
  ~Conversation() { deps_.commands_under_way -= entries_.size(); }
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // Takes bytes off the front of `input`, runs the commands in them, and adds
  // to Deps::calls. It leaves the rest if it cannot take more commands now, if
  // it has made much output, or if the client has sent its last command. Call
  // it again after Finish and Sent, even without input.
  void Read(std::string_view* input);
  void Finish(cluster::TaggedResult result);

  // Whether a timeout has stopped the client's pipeline.
  bool is_stopped() const { return !order_.stop_error().ok(); }
  // While it is stopped, call this whenever Read has taken all input. If it
  // returns true, the client may still be sending the pipeline, so call it next
  // after kPipelinePause. If the client is still sending after
  // kMaxPipelinePauses, the conversation ends.
  bool AwaitsRestOfPipeline(MoreInput more);

  // Returns answers to send now, but perhaps not all. They count against the
  // limits until Sent is called, which may give their emptied string back.
  std::string TakeOutput() {
    return is_stopped() && !replies_.is_full() ? "" : replies_.Take();
  }
  void Sent(std::string buffer = {}) { replies_.Sent(std::move(buffer)); }

  // Whether it can take more commands now.
  bool wants_input() const {
    return !ended_ && !awaits_late_reply_ && !makes_calls_ &&
           order_.bytes() + entries_.size() * sizeof(Entry) < kMaxBytes &&
           !replies_.is_full() &&
           (entries_.size() < kFewCommands ||
            deps_.commands_under_way < kManyCommands);
  }
  // Whether Read would make calls that have waited for room for their replies.
  bool wants_to_go_on() const { return is_paused_ && !IsBehind(); }
  const ReplyBuffer& replies() const { return replies_; }
  // Whether the client's last command was read, such as QUIT or one with a
  // protocol error.
  bool ended() const { return ended_; }
  // Whether every command was answered and its answer sent.
  bool idle() const { return entries_.empty() && replies_.bytes() == 0; }

 private:
  // A command whose answer is not yet complete, or waits for earlier ones.
  struct Entry {
    const CommandInfo* command = nullptr;  // Null: there is no such command.
    bool has_run = false;
    bool complete = false;
    resp::Protocol protocol = resp::Protocol::kResp2;
    int64_t began_micros = 0;
    std::string excerpt = {};  // CommandMeter::Remember.
    std::string reply = {};
    // Null: it has one call, whose reply is the answer, or none.
    std::unique_ptr<KeyCalls> calls = nullptr;
    size_t made = 0;  // Of `calls`.
    size_t taken = 0;
    size_t counted_bytes = 0;  // Of their results, in replies_.
  };

  // Whether the client must take replies before more are made.
  bool IsBehind() const { return replies_.is_full() && replies_.has_output(); }
  // It stops when the replies have `enough` bytes.
  void RunCommands(std::string_view* input, size_t enough);
  std::optional<resp::Request> ReadRequest(std::string_view* input);
  void Run(const resp::Request& request);
  void RunOnOneKey(const CommandInfo& command, commands::Arguments args,
                   std::string_view key);
  // Returns whether more such reads may follow. It stops when the replies have
  // `enough` bytes.
  bool RunPipelinedReads(std::string_view* input, size_t enough);
  void AnswerRead(const CommandInfo& command, commands::Arguments args,
                  cluster::KeyState& value);
  cluster::KeyState::Context NextContext();
  bool ReadAtOnce(cluster::Database database, std::string_view key,
                  absl::FunctionRef<void(cluster::KeyState&)> read);
  Entry& AddEntry(commands::Arguments args);
  void Begin(Entry& entry, Answer answer);
  void MakeNextCall();
  size_t ExpectedReplyBytes(bool returns_values) const;

  void TakeResult(const CallOrder::Origin& origin, CallResult& result);
  void Complete(Entry& entry, std::string reply);
  void BeginLateReply();

  Deps& deps_;
  Session& session_;
  const ServerFacts& server_;
  cluster::KeyAccess::Mode mode_;  // As of this Read.
  resp::Reader reader_;
  size_t stranger_bytes_ = 0;  // Of its present command, before AUTH.
  CommandMeter meter_;
  CallOrder order_;
  Ring<Entry> entries_;
  ReplyBuffer replies_;
  // Of calls. It halves with each smaller one, and a new client begins slowly.
  size_t recent_reply_bytes_ = kMaxBytes / 8;
  uint64_t seed_;
  // While it is stopped: the pauses so far, and the input since the last one.
  int pipeline_pauses_ = 0;
  size_t stopped_bytes_ = 0;

  bool ended_ = false;
  bool is_paused_ = false;  // The last Read has made no calls, for IsBehind.
  // These are about the last entry.
  bool makes_calls_ = false;
  bool awaits_late_reply_ = false;
  bool late_may_overtake_ = false;
  LateReply late_;  // Until it has begun.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CONVERSATION_H_
