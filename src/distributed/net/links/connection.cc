#include "src/distributed/net/links/connection.h"

#include <optional>
#include <utility>

#include "util/status_macros.h"

namespace lissom::links {

Connection::Connection(const LinkParts& parts, Kind kind)
    : Stream(parts.loop, OptionsOf(parts, kind)) {}

// An idle link gets four probes before it is given up.
net::StreamOptions Connection::OptionsOf(const LinkParts& parts, Kind kind) {
  return {
      .keep_alive = {.idle_seconds = 1, .silence_seconds = 5},
      .tls = kind == Kind::kConnectsPlain ? nullptr : parts.tls.context.get(),
      .role = kind == Kind::kAccepted ? net::TlsRole::kAcceptsServer
                                      : net::TlsRole::kConnectsToServer,
      .allow_plain = parts.tls.allow_plain};
}

absl::Status Connection::Received(std::string_view bytes) {
  reader_.Add(bytes);
  while (!closed()) {
    LISSOM_ASSIGN_OR_RETURN(std::optional<cluster::Frame> frame,
                            reader_.Next(max_frame_bytes_));
    if (!frame.has_value()) break;
    LISSOM_RETURN_IF_ERROR(Take(*std::move(frame)));
  }
  Read();
  return absl::OkStatus();
}

absl::Status Connection::Ended() {
  return absl::AbortedError("the other side has closed the connection");
}

std::string Connection::RefusalText(const absl::Status& why) const {
  return cluster::EncodeRefusal(why);
}

void Connection::Send(std::string frames) {
  Step([&] {
    if (waiting_.empty()) {
      waiting_ = std::move(frames);
    } else {
      waiting_ += frames;
    }
    if (!sending_) WriteWaiting();
    return absl::OkStatus();
  });
}

// Written is a task of its own even if the system takes all bytes at once, so
// that a busy link lets the others run.
void Connection::WriteWaiting() {
  sending_ = true;
  if (!Write(std::exchange(waiting_, std::string()))) return;
  loop().Post([this, self = shared_from_this()] {
    Step([this] { return Written(); });
  });
}

absl::Status Connection::Written() {
  sending_ = false;
  if (waiting_.empty()) return Sent();
  WriteWaiting();
  return absl::OkStatus();
}

}  // namespace lissom::links
