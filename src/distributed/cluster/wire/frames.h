// Frames are what servers send each other, as bytes.
//
//   +--------------+--------------+------------------------------------+
//   | u32 length   | u32 checksum | body: `Frame` of cluster.proto     |
//   +--------------+--------------+------------------------------------+
//     of the body    low half of the body's XXH3; both little-endian
//
// The first frame of each side is a handshake: a Hello or a refusal. All others
// carry messages.
//
// Decoding validates everything, because any peer that can connect can send a
// frame.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_FRAMES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_FRAMES_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// The max size of a frame's body.
inline constexpr size_t kMaxFrameBytes = size_t{256} << 20;
// An unknown peer may send a handshake, so it must be small. It contains the
// map, which takes 10 KiB in most clusters and less than this in the largest.
inline constexpr size_t kMaxHandshakeBytes = size_t{1} << 20;

// Says why a server refuses the link. `status` is never OK.
struct Refusal {
  absl::Status status;
  std::string map = {};  // See Hello.

  bool operator==(const Refusal&) const = default;
};

using Frame = std::variant<Hello, Refusal, std::vector<Message>>;

std::string EncodeHello(const Hello& hello);
// Encodes the status code and the first 1,000 bytes of its message.
std::string EncodeRefusal(const absl::Status& why, std::string_view map = {});
// Takes messages from the front of `rest` until the frame has about 1 MiB, and
// moves the keys and values out of them. Durations are rounded to nanoseconds
// and capped at 292 years. Requires: `rest` is not empty.
std::string EncodeMessages(std::span<Message>* rest);

// FrameReader makes frames of bytes that come in pieces. Its memory grows with
// what has arrived, not with what a header announces.
//
// Thread-compatible.
class FrameReader {
 public:
  void Add(std::string_view bytes);

  // Returns the next frame; nullopt if it has not arrived completely. After an
  // error the reader is unusable. kDataLoss: the header announces more than
  // `max_body_bytes`, the checksum is wrong, or no server would send this
  // content or encode it this way. kUnimplemented: a newer version has written
  // one of the records.
  absl::StatusOr<std::optional<Frame>> Next(
      size_t max_body_bytes = kMaxFrameBytes);

 private:
  std::string buffer_;
  size_t begin_ = 0;  // The bytes before this offset are consumed.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_FRAMES_H_
