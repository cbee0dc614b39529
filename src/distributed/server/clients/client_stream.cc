#include "src/distributed/server/clients/client_stream.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace lissom::server {

ClientStream::ClientStream(net::Loop& loop, const net::StreamOptions& options,
                           std::unique_ptr<Conversation> conversation,
                           Owner owner)
    : Stream(loop, options),
      conversation_(std::move(conversation)),
      owner_(std::move(owner)),
      pipeline_timer_(loop, [this] { Step([this] { return Schedule(); }); }),
      stall_timer_(loop, [this] {
        const std::shared_ptr<Stream> self = shared_from_this();
        Step([this] { return CheckStall(); });
      }) {}

void ClientStream::Start(std::unique_ptr<net::Socket> socket) {
  Step([&] {
    Accept(std::move(socket));
    Read();
    return absl::OkStatus();
  });
}

void ClientStream::TakeResult(cluster::TaggedResult& result) {
  Step([&] {
    conversation_->Finish(std::move(result));
    may_continue_ = true;
    return Schedule();
  });
}

void ClientStream::Continue() {
  Step([this] {
    if (may_continue_) ReadCommands({});
    return absl::OkStatus();
  });
}

void ClientStream::Send() {
  is_scheduled_ = false;
  Step([this] {
    if (conversation_->is_stopped()) FindEndOfPipeline();
    WriteAnswers();
    return AwaitMore();
  });
}

void ClientStream::Drain() {
  std::string().swap(unread_);
  Step([this] { return Ended(); });
}

absl::Status ClientStream::Received(std::string_view bytes) {
  if (input_ended_) return absl::OkStatus();
  ReadCommands(bytes);
  return Schedule();
}

absl::Status ClientStream::Ended() {
  input_ended_ = true;
  return Schedule();
}

absl::Status ClientStream::Written() {
  conversation_->Sent();
  may_continue_ = true;
  return Schedule();
}

std::string ClientStream::RefusalText(const absl::Status& why) const {
  return absl::StrCat("-ERR ", why.message(), "\r\n");
}

absl::Status ClientStream::Schedule() {
  if (is_scheduled_) return absl::OkStatus();
  owner_.schedule(std::static_pointer_cast<ClientStream>(shared_from_this()));
  is_scheduled_ = true;
  return absl::OkStatus();
}

void ClientStream::FindEndOfPipeline() {
  using MoreInput = Conversation::MoreInput;
  if (!unread_.empty() || pipeline_timer_.waits()) return;
  MoreInput more = has_input() ? MoreInput::kWaiting : MoreInput::kNotNow;
  if (input_ended_) more = MoreInput::kNever;
  if (conversation_->AwaitsRestOfPipeline(more)) {
    pipeline_timer_.Start(Conversation::kPipelinePause);
  }
}

// Answers that become ready during a write are sent together after it.
void ClientStream::WriteAnswers() {
  while (!writing()) {
    std::string output = conversation_->TakeOutput();
    if (output.empty() || !WriteAndClear(&output)) return;
    conversation_->Sent(std::move(output));
  }
}

absl::Status ClientStream::AwaitMore() {
  const ReplyBuffer& replies = conversation_->replies();
  if (writing() && !stall_timer_.waits() &&
      (replies.bytes() >= ReplyBuffer::kOwnBytes || replies.is_full())) {
    sent_before_stall_ = total_sent();
    stall_timer_.Start(owner_.stall_timeout);
  }
  if (conversation_->wants_to_go_on()) {
    may_continue_ = true;
    return Schedule();
  }
  if (!unread_.empty()) {
    may_continue_ = conversation_->wants_input();
    return may_continue_ ? Schedule() : absl::OkStatus();
  }
  if (conversation_->ended() || input_ended_) {
    if (conversation_->idle()) Finish(absl::OkStatus());
  } else if (conversation_->wants_input()) {
    Read();
  }
  return absl::OkStatus();
}

// The buffer may have room again because other clients have given some up.
absl::Status ClientStream::CheckStall() {
  const ReplyBuffer& replies = conversation_->replies();
  if (writing() && total_sent() == sent_before_stall_) {
    stalled_at_ = total_sent();
    if (replies.is_over_own_limit()) {
      return absl::ResourceExhaustedError(
          "it does not read its replies, which exceed --client-buffer");
    }
    if (replies.is_full()) owner_.make_room();
  }
  may_continue_ = true;
  return Schedule();
}

// An idle client has no buffer, so the string's memory is released.
void ClientStream::ReadCommands(std::string_view arrived) {
  may_continue_ = false;
  if (unread_.empty()) {
    conversation_->Read(&arrived);
    unread_ = arrived;
    unread_start_ = 0;
  } else {
    unread_ += arrived;
    std::string_view rest = std::string_view(unread_).substr(unread_start_);
    conversation_->Read(&rest);
    unread_start_ = unread_.size() - rest.size();
    if (rest.empty()) std::string().swap(unread_);
  }
  if (conversation_->ended()) std::string().swap(unread_);
}

}  // namespace lissom::server
