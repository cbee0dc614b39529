#include "src/server/client_stream.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace lissom::server {

ClientStream::ClientStream(net::Loop& loop, const net::StreamOptions& options,
                           std::unique_ptr<Conversation> conversation,
                           std::function<void(const absl::Status&)> on_closed)
    : Stream(loop, options),
      conversation_(std::move(conversation)),
      on_closed_(std::move(on_closed)) {}

void ClientStream::Start(std::unique_ptr<net::Socket> socket) {
  Step([&] {
    Accept(std::move(socket));
    Read();
    return absl::OkStatus();
  });
}

bool ClientStream::TakeResult(const Conversation::CallId& id,
                              Conversation::Result result) {
  Step([&] {
    conversation_->Finish(id, std::move(result));
    return absl::OkStatus();
  });
  return !std::exchange(has_results_, true);
}

void ClientStream::Continue() {
  has_results_ = false;
  Step([this] { return Advance({}); });
}

void ClientStream::Drain() {
  std::string().swap(unread_);
  Step([this] { return Ended(); });
}

absl::Status ClientStream::Received(std::string_view bytes) {
  return input_ended_ ? absl::OkStatus() : Advance(bytes);
}

absl::Status ClientStream::Ended() {
  input_ended_ = true;
  return Advance({});
}

absl::Status ClientStream::Written() {
  conversation_->Sent();
  return Advance({});
}

std::string ClientStream::RefusalText(const absl::Status& why) const {
  return absl::StrCat("-ERR ", why.message(), "\r\n");
}

// Answers that become ready during a write are sent together after it.
absl::Status ClientStream::Advance(std::string_view arrived) {
  ReadCommands(arrived);
  while (!writing()) {
    std::string output = conversation_->TakeOutput();
    if (output.empty() || !Write(std::move(output))) break;
    conversation_->Sent();
    ReadCommands({});
  }
  if (!unread_.empty()) return absl::OkStatus();
  if (conversation_->ended() || input_ended_) {
    if (conversation_->idle()) Finish(absl::OkStatus());
  } else if (conversation_->wants_input()) {
    Read();
  }
  return absl::OkStatus();
}

// An idle client has no buffer, so the string's memory is released.
void ClientStream::ReadCommands(std::string_view arrived) {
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
