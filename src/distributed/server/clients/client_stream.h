// ClientStream is the connection of one client: it passes bytes between the
// socket and the client's Conversation.
//
// It runs commands as they arrive, but sends only at the end of the loop's
// turn, so that all answers of a turn need one write. It reads on while answers
// wait to be sent. When its ReplyBuffer is full it pauses, and closes the
// connection if the client then takes nothing for a while.
//
// If the client ends sending, the commands that have arrived still run. If the
// connection breaks, those that have not begun are dropped, because they could
// overwrite what the client writes after it has reconnected.
//
// Threads: in the loop.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_STREAM_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/net/sockets/stream.h"
#include "src/distributed/server/clients/conversation.h"

namespace lissom::server {

class ClientStream final : public net::Stream {
 public:
  struct Owner {
    // Continue and then Send must follow, once, at the end of this turn. If it
    // is called by Send, that is the next turn.
    std::function<void(std::shared_ptr<ClientStream>)> schedule = nullptr;
    // Gets the status of Stream::Closed. OK: an orderly end.
    // kResourceExhausted: there is no memory for the client.
    std::function<void(const absl::Status&)> closed = nullptr;
    // All clients together are at their limit, and this one has stalled. The
    // owner closes the one with the most stalled_bytes.
    std::function<void()> make_room = nullptr;
    absl::Duration stall_timeout = absl::InfiniteDuration();
  };

  ClientStream(net::Loop& loop, const net::StreamOptions& options,
               std::unique_ptr<Conversation> conversation, Owner owner);

  void Start(std::unique_ptr<net::Socket> socket);

  void TakeResult(cluster::TaggedResult& result);
  // Runs the commands that have waited.
  void Continue();
  // Sends the answers that are ready, and waits for more input.
  void Send();
  // Begins no further command, and finishes after the last answer.
  void Drain();

  // Its replies, if it has taken none for the stall timeout. Otherwise 0.
  size_t stalled_bytes() const {
    return stalled_at_ == total_sent() ? conversation_->replies().bytes() : 0;
  }

 private:
  absl::Status Received(std::string_view bytes) override;
  absl::Status Ended() override;
  absl::Status Written() override;
  std::string RefusalText(const absl::Status& why) const override;
  void Closed(const absl::Status& why) override { owner_.closed(why); }

  absl::Status Schedule();
  void ReadCommands(std::string_view arrived);
  void FindEndOfPipeline();
  void WriteAnswers();
  absl::Status AwaitMore();
  absl::Status CheckStall();

  const std::unique_ptr<Conversation> conversation_;
  const Owner owner_;
  // Bytes that the conversation has not taken yet, from `unread_start_` on.
  std::string unread_;
  size_t unread_start_ = 0;
  bool input_ended_ = false;  // No further input counts.
  bool is_scheduled_ = false;
  bool may_continue_ = false;  // Since the conversation has last read.
  net::Timer pipeline_timer_;  // For Conversation::kPipelinePause.
  net::Timer stall_timer_;
  uint64_t sent_before_stall_ = 0;
  std::optional<uint64_t> stalled_at_;  // total_sent(), when it last stalled.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_STREAM_H_
