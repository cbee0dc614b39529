// Connection carries frames between two servers. It reports events to the
// derived class as a Stream does.
//
// The peer is untrusted, and its frames must be small, until AllowLargeFrames
// is called.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_CONNECTION_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_CONNECTION_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/distributed/cluster/wire/frames.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/net/sockets/stream.h"

namespace lissom::links {

class Connection : public net::Stream {
 protected:
  enum class Kind { kAccepted, kConnectsWithTls, kConnectsPlain };

  Connection(const LinkParts& parts, Kind kind);

  // Sends these frames after the earlier ones. Sent follows when all have been
  // handed to the system, but not before this function has returned.
  void Send(std::string frames);
  void AllowLargeFrames() { max_frame_bytes_ = cluster::kMaxFrameBytes; }

  // After one call of Read, Take follows for each frame. Closed gets the error
  // of FrameReader if the input is not a valid frame.
  virtual absl::Status Take(cluster::Frame frame) = 0;
  virtual absl::Status Sent() = 0;

 private:
  static net::StreamOptions OptionsOf(const LinkParts& parts, Kind kind);

  absl::Status Received(std::string_view bytes) final;
  absl::Status Ended() final;
  absl::Status Written() final;
  std::string RefusalText(const absl::Status& why) const final;
  void WriteWaiting();

  cluster::FrameReader reader_;
  size_t max_frame_bytes_ = cluster::kMaxHandshakeBytes;
  bool sending_ = false;  // Written is to follow.
  std::string waiting_;   // To be written after that.
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_CONNECTION_H_
