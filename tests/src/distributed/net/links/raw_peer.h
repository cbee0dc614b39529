// RawPeer is the other end of a connection as a test plays it: it sends any
// bytes, and sees what comes back. RawServer waits for connections. Both give
// up after kDeadline.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RAW_PEER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RAW_PEER_H_

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/support/expect_ok.h"

namespace lissom::links {

inline constexpr absl::Duration kDeadline = absl::Seconds(30);

// An address of this machine that no other process of tests uses.
inline std::string TestHost() {
  const auto process = static_cast<uint32_t>(getpid());
  return absl::StrCat("127.", 1 + (process >> 16) % 254, ".",
                      (process >> 8) % 256, ".", 1 + process % 254);
}

inline sockaddr_in SocketAddress(uint16_t port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  inet_pton(AF_INET, TestHost().c_str(), &address.sin_addr);
  return address;
}

class RawPeer {
 public:
  explicit RawPeer(int descriptor) : descriptor_(descriptor) {}
  // Connects to this port of TestHost().
  explicit RawPeer(uint16_t port) : RawPeer(socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_in address = SocketAddress(port);
    EXPECT_EQ(connect(descriptor_, reinterpret_cast<const sockaddr*>(&address),
                      sizeof address),
              0);
  }
  ~RawPeer() { Close(); }
  RawPeer(RawPeer&& other) noexcept
      : descriptor_(std::exchange(other.descriptor_, -1)),
        reader_(std::move(other.reader_)) {}
  RawPeer& operator=(RawPeer&&) = delete;

  void Close() {
    if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
  }
  // Does not care whether the other side still reads.
  void Send(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t sent =
          send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return;
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
  }
  void EndSending() { shutdown(descriptor_, SHUT_WR); }
  // Whether something has come, or comes within this time.
  bool Readable(absl::Duration time) {
    pollfd wanted = {.fd = descriptor_, .events = POLLIN, .revents = 0};
    return poll(&wanted, 1,
                static_cast<int>(absl::ToInt64Milliseconds(time))) == 1;
  }
  // The next frame; nullopt: the connection was closed.
  std::optional<cluster::Frame> Read() {
    while (true) {
      absl::StatusOr<std::optional<cluster::Frame>> frame = reader_.Next();
      EXPECT_OK(frame);
      if (!frame.ok() || frame->has_value()) return *std::move(frame);
      char bytes[64 << 10];
      const ssize_t size = Receive(bytes, sizeof bytes);
      if (size <= 0) return std::nullopt;
      reader_.Add({bytes, static_cast<size_t>(size)});
    }
  }

 private:
  ssize_t Receive(char* to, size_t size) {
    if (!Readable(kDeadline)) {
      ADD_FAILURE() << "nothing came, and the connection is open";
      return 0;
    }
    return recv(descriptor_, to, size, 0);
  }

  int descriptor_;
  cluster::FrameReader reader_;
};

class RawServer {
 public:
  // One more connection than `backlog` can wait for Accept.
  explicit RawServer(int backlog = 10)
      : descriptor_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address = SocketAddress(0);
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(bind(descriptor_, any, size), 0);
    EXPECT_EQ(listen(descriptor_, backlog), 0);
    EXPECT_EQ(getsockname(descriptor_, any, &size), 0);
    port_ = ntohs(address.sin_port);
  }
  ~RawServer() { close(descriptor_); }
  RawServer(const RawServer&) = delete;
  RawServer& operator=(const RawServer&) = delete;

  uint16_t port() const { return port_; }
  RawPeer Accept() {
    pollfd wanted = {.fd = descriptor_, .events = POLLIN, .revents = 0};
    EXPECT_EQ(poll(&wanted, 1,
                   static_cast<int>(absl::ToInt64Milliseconds(kDeadline))),
              1)
        << "nobody has connected";
    return RawPeer(accept(descriptor_, nullptr, nullptr));
  }

 private:
  int descriptor_;
  uint16_t port_ = 0;
};

}  // namespace lissom::links

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_NET_LINKS_RAW_PEER_H_
