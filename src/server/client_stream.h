// ClientStream is the connection of one client: it passes bytes between the
// socket and the client's Conversation.
//
// Threads: in the loop.
#ifndef LISSOM_SRC_SERVER_CLIENT_STREAM_H_
#define LISSOM_SRC_SERVER_CLIENT_STREAM_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/net/sockets/stream.h"
#include "src/server/conversation.h"

namespace lissom::server {

class ClientStream final : public net::Stream {
 public:
  // `on_closed` gets the status of Stream::Closed; OK for an orderly end.
  ClientStream(net::Loop& loop, const net::StreamOptions& options,
               std::unique_ptr<Conversation> conversation,
               std::function<void(const absl::Status&)> on_closed);

  void Start(std::unique_ptr<net::Socket> socket);

  // Delivers the result of a call. Returns true for the first result since the
  // last Continue, which must follow.
  bool TakeResult(const Conversation::CallId& id, Conversation::Result result);
  // Sends the answers that are ready, and runs the commands that have waited.
  void Continue();
  // Begins no further command, and finishes after the last answer.
  void Drain();

 private:
  absl::Status Received(std::string_view bytes) override;
  absl::Status Ended() override;
  absl::Status Written() override;
  std::string RefusalText(const absl::Status& why) const override;
  void Closed(const absl::Status& why) override { on_closed_(why); }

  // Does what is possible now: runs commands, sends answers, waits for more.
  absl::Status Advance(std::string_view arrived);
  void ReadCommands(std::string_view arrived);

  const std::unique_ptr<Conversation> conversation_;
  const std::function<void(const absl::Status&)> on_closed_;
  // Bytes that the conversation has not taken yet, from `unread_start_` on.
  std::string unread_;
  size_t unread_start_ = 0;
  bool input_ended_ = false;  // No further input counts.
  bool has_results_ = false;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_CLIENT_STREAM_H_
