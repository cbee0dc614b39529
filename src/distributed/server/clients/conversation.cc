#include "src/distributed/server/clients/conversation.h"

#include <algorithm>

#include "src/distributed/server/commands/access.h"
#include "src/distributed/server/routing/key_routes.h"
#include "src/distributed/types/request.h"
#include "util/guarded.h"
#include "util/hash.h"

namespace lissom::server {
namespace {

// The memory that a call needs in addition to its key and its value.
constexpr size_t kCallBytes = 512;

// Of one command of a client that has not authenticated.
constexpr size_t kMaxStrangerBytes = size_t{16} << 10;

// The numbers in the tags of a late reply, and of the timeout that may come
// before it. No call has them.
constexpr uint64_t kLateReplyNumber = ~uint64_t{0};
constexpr uint64_t kLateTimeoutNumber = kLateReplyNumber - 1;

// If this much input has piled up, TCP's flow control may have held more back.
constexpr size_t kBacklogBytes = size_t{32} << 10;

LateResult FailedResult(const absl::Status& why) {
  LateResult result = {.reply = {}, .failure = why};
  resp::Writer(&result.reply).Error(CallErrorText(why));
  return result;
}

// Passes a late reply on, or an error if the work ends without one.
class AwaitedReply {
 public:
  AwaitedReply(std::shared_ptr<cluster::ResultSink> sink, uint64_t stream)
      : sink_(std::move(sink)), stream_(stream) {}
  ~AwaitedReply() {
    if (sink_ == nullptr) return;
    Quietly([this] {
      Take(FailedResult(absl::UnknownError("the command was given up")));
    });
  }
  AwaitedReply(const AwaitedReply&) = delete;
  AwaitedReply& operator=(const AwaitedReply&) = delete;

  void Take(LateResult late) {
    if (sink_ == nullptr) return;
    std::vector<cluster::TaggedResult> results;
    if (IsTimeoutOfCall(late.failure)) {
      results.push_back(
          {.tag = {.stream = stream_, .number = kLateTimeoutNumber},
           .reply = std::move(late.failure)});
    }
    results.push_back(
        {.tag = {.stream = stream_, .number = kLateReplyNumber},
         .reply = cluster::Reply{.value = std::move(late.reply)}});
    std::exchange(sink_, nullptr)->Take(std::move(results));
  }

 private:
  std::shared_ptr<cluster::ResultSink> sink_;  // Null: it has its reply.
  const uint64_t stream_;
};

// Takes the place of a late reply that a timeout has stopped. It names no
// failure, because the conversation may have resumed when it begins.
LateReply FailedLateReply(const absl::Status& why) {
  return [reply = FailedResult(why).reply](
             absl::Duration, const TakeReply& take) { take({reply}); };
}

}  // namespace

Conversation::Conversation(Deps& deps, Session& session)
    : deps_(deps),
      session_(session),
      server_(deps.commands.facts()),
      meter_(server_, session),
      order_(session.id, deps.timeout),
      replies_(server_.client_buffer, deps.reply_bytes),
      seed_(Hash64(session.address, static_cast<uint64_t>(absl::ToUnixNanos(
                                        server_.clock->Now())))) {}

void Conversation::Read(std::string_view* input) {
  mode_ = deps_.keys.mode();
  meter_.Reset();
  // Much output is sent before more is made, so that it needs little memory.
  const size_t enough = replies_.bytes() + kMaxBytes;
  const size_t offered = input->size();
  do {
    RunCommands(input, enough);
  } while (order_.FailStopped(
      [this](const CallOrder::Origin& origin, CallResult& error) {
        TakeResult(origin, error);
      }));
  if (is_stopped()) {
    stopped_bytes_ += offered - input->size();
    if (late_ != nullptr && !late_may_overtake_) {
      late_ = FailedLateReply(order_.stop_error());
    }
  }
  is_paused_ = !order_.empty() && IsBehind();
  if (!is_paused_) {
    const bool has_room =
        !replies_.is_over_own_limit() && !replies_.is_over_common_limit();
    order_.Dispatch(
        {.alone = mode_.alone,
         .strict = server_.order_by_connection || mode_.is_only_server,
         .large_keys = deps_.keys.large_keys(),
         .read_slots = &deps_.read_slots,
         .write_slots = has_room ? &deps_.write_slots : nullptr},
        &deps_.calls);
  }
  if (late_ != nullptr && entries_.size() == 1) BeginLateReply();
  meter_.Reset();
}

void Conversation::RunCommands(std::string_view* input, size_t enough) {
  while (true) {
    if (makes_calls_ && order_.bytes() < kMaxBytes) {
      MakeNextCall();
      continue;
    }
    if (!wants_input() || replies_.bytes() >= enough) return;
    const std::optional<resp::Request> request = ReadRequest(input);
    if (!request.has_value()) return;
    Run(*request);
    while (!input->empty() && RunPipelinedReads(input, enough)) {
    }
  }
}

// If a client never pauses, a long pipeline cannot be told from a stream of
// independent commands. Ending the conversation is safe for both.
bool Conversation::AwaitsRestOfPipeline(MoreInput more) {
  if (!order_.may_resume() || makes_calls_) return false;
  if (more != MoreInput::kNever && !ended_) {
    if (more == MoreInput::kWaiting) return true;
    const bool may_follow = std::exchange(stopped_bytes_, 0) >= kBacklogBytes ||
                            reader_.is_inside_command();
    if (may_follow && ++pipeline_pauses_ <= kMaxPipelinePauses) return true;
    ended_ = may_follow;
  }
  order_.Resume();
  pipeline_pauses_ = 0;
  return false;
}

// A client that has not given a password cannot make the server keep much.
std::optional<resp::Request> Conversation::ReadRequest(
    std::string_view* input) {
  const bool is_stranger = NeedsPassword(server_, session_);
  replies_.set_restricted(is_stranger);
  if (!is_stranger) return reader_.Read(input);
  std::string_view allowed =
      input->substr(0, kMaxStrangerBytes - stranger_bytes_);
  const size_t before = allowed.size();
  std::optional<resp::Request> request = reader_.Read(&allowed);
  input->remove_prefix(before - allowed.size());
  stranger_bytes_ = request.has_value() ? 0 : stranger_bytes_ + before;
  if (stranger_bytes_ < kMaxStrangerBytes) return request;
  return resp::Request{.kind = resp::Request::Kind::kProtocolError,
                       .error =
                           "Protocol error: this command is too large for a "
                           "client that has not authenticated"};
}

void Conversation::Run(const resp::Request& request) {
  const commands::Arguments args = request.arguments;
  if (request.kind != resp::Request::Kind::kCommand) {
    Answer answer = Commands::Refuse(
        nullptr, "ERR " + std::string(request.error), session_);
    answer.close = request.kind == resp::Request::Kind::kProtocolError;
    return Begin(AddEntry({}), std::move(answer));
  }
  std::string_view key;
  const CommandInfo* const command =
      deps_.commands.FindOnOneKey(args, session_, &key);
  if (command != nullptr) return RunOnOneKey(*command, args, key);
  Entry& entry = AddEntry(args);
  Answer answer = deps_.commands.Run(
      std::vector<std::string>(args.begin(), args.end()), session_);
  meter_.TimeHasPassed();
  Begin(entry, std::move(answer));
}

void Conversation::RunOnOneKey(const CommandInfo& command,
                               commands::Arguments args, std::string_view key) {
  const commands::Command& row = *command.on_keys;
  if (row.only_reads() && entries_.empty() && mode_.alone &&
      deps_.keys.ReadAtOnce(session_.database, key, NextContext(),
                            [&](cluster::KeyState& value) {
                              AnswerRead(command, args, value);
                            })) {
    return;
  }
  Entry& entry = AddEntry(args);
  entry.command = &command;
  entry.has_run = true;
  order_.Add({.command = entries_.next() - 1},
             RequestCall(row, args, key, TargetOf(session_)),
             MayRepeatValues(row, args)
                 ? kMaxBytes
                 : ExpectedReplyBytes(MayReturnValues(command, args)),
             /*may_merge=*/true);
}

// All these commands have arrived, and all earlier ones are done. So each may
// see the values of this moment.
bool Conversation::RunPipelinedReads(std::string_view* input, size_t enough) {
  const auto has_room = [&] {
    return wants_input() && replies_.bytes() < enough;
  };
  if (!entries_.empty() || !mode_.alone) return false;
  replies_.set_restricted(NeedsPassword(server_, session_));
  if (!has_room()) return false;
  PipelinedReads& reads = deps_.reads;
  reads.Find(*input, deps_.commands, session_);
  if (reads.keys().size() < 2) return false;
  size_t done = 0;
  deps_.keys.ReadEachAtOnce(session_.database, reads.keys(), NextContext(),
                            [&](cluster::KeyState& value) {
                              const PipelinedReads::Read read = reads[done++];
                              input->remove_prefix(read.bytes);
                              AnswerRead(read.command, read.args, value);
                              return has_room();
                            });
  return done == reads.keys().size();
}

void Conversation::AnswerRead(const CommandInfo& command,
                              commands::Arguments args,
                              cluster::KeyState& value) {
  const int64_t began = meter_.now_micros();
  std::string& output = replies_.end();
  const size_t start = output.size();
  resp::Writer out(&output, session_.protocol);
  commands::Run(*command.on_keys, value, args, out);
  meter_.TimeHasPassed();
  replies_.Count(output.size() - start);
  meter_.Count(command, std::string_view(output).substr(start), began, args);
}

cluster::KeyState::Context Conversation::NextContext() {
  seed_ += 0x9e3779b97f4a7c15;
  return {.now_ms = meter_.wall_ms(), .seed = seed_};
}

bool Conversation::ReadAtOnce(
    cluster::Database database, std::string_view key,
    absl::FunctionRef<void(cluster::KeyState&)> read) {
  if (!deps_.keys.ReadAtOnce(database, key, NextContext(), read)) return false;
  meter_.TimeHasPassed();
  return true;
}

Conversation::Entry& Conversation::AddEntry(commands::Arguments args) {
  Entry& entry = entries_.Push();
  ++deps_.commands_under_way;
  entry.complete = false;
  entry.began_micros = meter_.now_micros();
  meter_.Remember(args, &entry.excerpt);
  return entry;
}

void Conversation::Begin(Entry& entry, Answer answer) {
  entry.command = answer.command;
  entry.has_run = answer.has_run;
  ended_ = answer.close;
  if (answer.calls != nullptr) {
    entry.calls = std::move(answer.calls);
    entry.protocol = session_.protocol;
    entry.made = entry.taken = 0;
    makes_calls_ = true;
  } else if (answer.late != nullptr) {
    late_ = std::move(answer.late);
    awaits_late_reply_ = true;
    late_may_overtake_ = answer.late_may_overtake;
  } else {
    Complete(entry, std::move(answer.reply));
  }
}

void Conversation::MakeNextCall() {
  Entry& entry = entries_.back();
  const CallOrder::Origin origin = {.command = entries_.next() - 1,
                                    .index = entry.made++};
  cluster::Call call = entry.calls->Make(origin.index);
  const bool may_merge = entry.calls->may_merge();
  makes_calls_ = entry.made < entry.calls->size();
  if (call.kind == cluster::Call::Kind::kRead && may_merge && mode_.alone &&
      order_.empty()) {
    CallResult result = cluster::Reply{.value = std::string()};
    if (ReadAtOnce(call.database, call.key, [&](cluster::KeyState& value) {
          commands::RunRequest(call.value, value, &*result->value);
        })) {
      return TakeResult(origin, result);
    }
  }
  const size_t reply_bytes =
      entry.calls->CountValues(origin.index) *
      ExpectedReplyBytes(call.only_reads() || entry.command->returns_values);
  order_.Add(origin, std::move(call), reply_bytes, may_merge);
}

size_t Conversation::ExpectedReplyBytes(bool returns_values) const {
  return returns_values ? std::max(CallOrder::kValueBytes, recent_reply_bytes_)
                        : kCallBytes;
}

void Conversation::BeginLateReply() {
  const LateReply begin = std::exchange(late_, nullptr);
  const auto awaited = std::make_shared<AwaitedReply>(deps_.sink, session_.id);
  begin(deps_.timeout,
        [awaited](LateResult late) { awaited->Take(std::move(late)); });
}

void Conversation::Finish(cluster::TaggedResult result) {
  if (result.tag.number == kLateTimeoutNumber) {
    return order_.Stop(result.reply.status());
  }
  if (result.tag.number == kLateReplyNumber) {
    awaits_late_reply_ = false;
    return Complete(entries_.front(), *std::move(result.reply->value));
  }
  // Only the reply of the oldest command may exceed the limits.
  const auto has_room = [this](const CallOrder::Origin& origin, size_t bytes) {
    return origin.command == entries_.first() ? !IsBehind()
                                              : !replies_.is_full(bytes);
  };
  order_.Take(result, has_room,
              [this](const CallOrder::Origin& origin, CallResult& reply) {
                TakeResult(origin, reply);
              });
}

void Conversation::TakeResult(const CallOrder::Origin& origin,
                              CallResult& result) {
  Entry& entry = entries_[origin.command];
  const bool has_value = result.ok() && result->value.has_value();
  const size_t bytes = ValueBytesOf(result);
  recent_reply_bytes_ = std::max(recent_reply_bytes_ / 2, bytes);
  if (entry.calls == nullptr && has_value) {
    return Complete(entry, *std::move(result->value));
  }
  std::string reply;
  resp::Writer out(&reply, entry.protocol);
  if (entry.calls == nullptr) {
    out.Error(CallErrorText(result.ok()
                                ? absl::UnknownError("the call has no reply")
                                : result.status()));
    return Complete(entry, std::move(reply));
  }
  if (origin.command != entries_.first()) {
    replies_.Count(bytes);
    entry.counted_bytes += bytes;
  }
  entry.calls->Take(origin.index, std::move(result));
  if (origin.command + 1 == entries_.next()) {
    makes_calls_ = entry.made < entry.calls->size();
  }
  if (++entry.taken < entry.calls->size()) return;
  std::exchange(entry.calls, nullptr)->Write(out);
  replies_.Uncount(std::exchange(entry.counted_bytes, 0));
  Complete(entry, std::move(reply));
}

void Conversation::Complete(Entry& entry, std::string reply) {
  if (entry.has_run) {
    meter_.Count(*entry.command, reply, entry.began_micros, entry.excerpt);
  } else {
    server_.stats->CountRejection(entry.command, reply);
  }
  replies_.Count(reply.size());
  if (&entry != &entries_.front()) {
    entry.reply = std::move(reply);
    entry.complete = true;
    return;
  }
  replies_.Append(std::move(reply));
  entries_.Pop();
  --deps_.commands_under_way;
  while (!entries_.empty() && entries_.front().complete) {
    replies_.Append(std::move(entries_.front().reply));
    entries_.Pop();
    --deps_.commands_under_way;
  }
}

}  // namespace lissom::server
