#include "src/server/conversation.h"

#include "src/server/access.h"
#include "util/check.h"
#include "util/hash.h"

namespace lissom::server {
namespace {

// The memory that a call needs in addition to its key and its value.
constexpr size_t kCallBytes = 1024;
// A read is charged this much until its answer arrives. The real size is not
// known before then, and most values are smaller.
constexpr size_t kGetBytes = size_t{16} << 10;

// Of one command of a client that has not authenticated.
constexpr size_t kMaxStrangerBytes = size_t{16} << 10;

size_t BytesOf(const cluster::Command& command) {
  return command.key.size() + command.value.size() +
         (command.context.has_value() ? command.context->size() : 0) +
         (command.kind == cluster::Command::Kind::kGet ? kGetBytes
                                                       : kCallBytes);
}

}  // namespace

void Conversation::Read(std::string_view* input) {
  while (wants_input()) {
    if (!entries_.empty() && entries_.back().answer.calls.has_value() &&
        entries_.back().answer.calls->has_next()) {
      BeginNextCall(&*entries_.back().answer.calls);
      continue;
    }
    std::optional<resp::Request> request = ReadRequest(input);
    if (!request.has_value()) return;
    Run(std::move(*request));
  }
}

// A client that has not given a password cannot make the server keep much.
std::optional<resp::Request> Conversation::ReadRequest(
    std::string_view* input) {
  if (!NeedsPassword(commands_.facts(), session_)) return reader_.Read(input);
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

void Conversation::Run(resp::Request request) {
  Entry& entry = entries_.emplace_back();
  bytes_ += sizeof(Entry);
  entry.began = commands_.facts().clock->Monotonic();
  if (request.kind == resp::Request::Kind::kCommand) {
    entry.answer = commands_.Run(std::move(request.arguments), session_);
  } else {
    resp::Writer(&entry.answer.reply).Error("ERR " + request.error);
    entry.answer.close = request.kind == resp::Request::Kind::kProtocolError;
  }
  ended_ = entry.answer.close;
  if (entry.answer.calls.has_value()) return;
  if (entry.answer.late != nullptr) {
    awaits_late_reply_ = true;
    return begin_late_({.command = LastCommand()}, entry.answer.late);
  }
  Complete(&entry);
  MoveAnswersToOutput();
}

void Conversation::BeginNextCall(KeyCalls* calls) {
  cluster::Command command = calls->Next();
  const CallId id = {.command = LastCommand(),
                     .key_hash = Hash64(command.key),
                     .bytes = BytesOf(command),
                     .began = commands_.facts().clock->Monotonic()};
  bytes_ += id.bytes;
  const auto [key, is_free] = busy_keys_.try_emplace(id.key_hash);
  if (is_free) return begin_call_(id, std::move(command));
  key->second.push_back({.id = id, .command = std::move(command)});
}

void Conversation::Finish(const CallId& id, Result result) {
  LISSOM_DCHECK(id.command >= first_entry_ &&
                id.command - first_entry_ < entries_.size());
  Entry& entry = entries_[id.command - first_entry_];
  if (!TakeResult(id, std::move(result), &entry.answer)) return;
  Complete(&entry);
  MoveAnswersToOutput();
}

bool Conversation::TakeResult(const CallId& id, Result result, Answer* answer) {
  if (auto* const reply = std::get_if<std::string>(&result)) {
    answer->reply = std::move(*reply);
    awaits_late_reply_ = false;
    return true;
  }
  bytes_ -= id.bytes;
  answer->calls->Take(
      std::get<absl::StatusOr<cluster::Reply>>(std::move(result)));
  BeginWaitingCall(id.key_hash);
  if (!answer->calls->complete()) return false;
  resp::Writer writer(&answer->reply);
  answer->calls->Write(writer);
  answer->calls.reset();
  return true;
}

void Conversation::BeginWaitingCall(uint64_t key_hash) {
  const auto key = busy_keys_.find(key_hash);
  if (key->second.empty()) {
    busy_keys_.erase(key);
    return;
  }
  WaitingCall next = std::move(key->second.front());
  key->second.pop_front();
  begin_call_(next.id, std::move(next.command));
}

void Conversation::Complete(Entry* entry) {
  entry->complete = true;
  const Answer& answer = entry->answer;
  bytes_ += answer.reply.size();
  const ServerFacts& server = commands_.facts();
  if (answer.has_run) {
    server.stats->CountCall(*answer.command, answer.reply,
                            server.clock->Monotonic() - entry->began);
  } else {
    server.stats->CountRejection(answer.command, answer.reply);
  }
}

void Conversation::MoveAnswersToOutput() {
  while (!entries_.empty() && entries_.front().complete) {
    std::string& reply = entries_.front().answer.reply;
    output_.empty() ? output_.swap(reply) : void(output_.append(reply));
    bytes_ -= sizeof(Entry);
    entries_.pop_front();
    ++first_entry_;
  }
}

std::string Conversation::TakeOutput() {
  LISSOM_DCHECK(sending_ == 0);
  sending_ = output_.size();
  return std::exchange(output_, {});
}

}  // namespace lissom::server
