// TestClient is a connection whose bytes a test writes and reads itself. A read
// that takes longer than 20 seconds fails the test.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_TEST_CLIENT_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_TEST_CLIENT_H_

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace lissom::server {

// A loopback address that no other test process uses at the same time.
inline std::string OwnAddress() {
  const int process = getpid();
  return absl::StrCat("127.", 16 + (process >> 14) % 200, ".",
                      (process >> 7) & 127, ".", 1 + (process & 127));
}

// Returns the socket; -1: nobody listens there.
inline int ConnectTo(const std::string& address, uint16_t port) {
  const int connection = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  inet_pton(AF_INET, address.c_str(), &to.sin_addr);
  const int on = 1;
  setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (connect(connection, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) ==
      0) {
    return connection;
  }
  close(connection);
  return -1;
}

class TestClient {
 public:
  TestClient(const std::string& address, uint16_t port)
      : socket_(ConnectTo(address, port)) {
    EXPECT_GE(socket_, 0) << "nobody listens on port " << port;
  }
  ~TestClient() { close(socket_); }
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // What the server does not take any more is dropped: it may have closed.
  void Send(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t sent =
          send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0) return;
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
  }
  // Sends `bytes` again and again, without reading an answer, until the server
  // takes no more of them, or has taken `max`. Returns how many it has taken.
  size_t SendUntilFull(std::string_view bytes, size_t max) {
    size_t sent = 0;
    while (sent < max) {
      const size_t taken = SendSome(bytes.substr(sent % bytes.size()));
      if (taken == 0) break;
      sent += taken;
    }
    return sent;
  }
  void EndSending() { shutdown(socket_, SHUT_WR); }
  // Makes the destructor reset the connection.
  void ResetAtClose() {
    const linger at_once = {.l_onoff = 1, .l_linger = 0};
    setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  }

  // All bytes up to the first `end`, with it, or until the server closes the
  // connection.
  std::string ReadTo(std::string_view end) {
    std::string found;
    size_t at = std::string::npos;
    while ((at = unread_.find(end)) == std::string::npos && Receive()) {
    }
    at = at == std::string::npos ? unread_.size() : at + end.size();
    found = unread_.substr(0, at);
    unread_.erase(0, at);
    return found;
  }
  std::string Read(size_t bytes) {
    while (unread_.size() < bytes && Receive()) {
    }
    std::string found = unread_.substr(0, bytes);
    unread_.erase(0, bytes);
    return found;
  }
  std::string ReadToTheEnd() {
    while (Receive()) {
    }
    return std::exchange(unread_, {});
  }
  std::string Ask(std::string_view line) {
    Send(absl::StrCat(std::string(line), "\r\n"));
    return ReadTo("\r\n");
  }

  // Whether the server has closed the connection, as far as was read.
  bool closed() const { return closed_; }

 private:
  bool Poll(short events, int timeout_ms) const {
    pollfd what = {.fd = socket_, .events = events, .revents = 0};
    return poll(&what, 1, timeout_ms) > 0;
  }
  // How many of `bytes` the server has room for now, or soon.
  size_t SendSome(std::string_view bytes) {
    constexpr int kTimeoutMs = 300;
    if (!Poll(POLLOUT, kTimeoutMs)) return 0;
    const ssize_t sent =
        send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return sent < 0 ? 0 : static_cast<size_t>(sent);
  }
  // False: there is nothing more to come.
  bool Receive() {
    if (closed_) return false;
    if (!Poll(POLLIN, 20'000)) {
      ADD_FAILURE() << "no answer; so far: " << unread_.substr(0, 1000);
      return false;
    }
    char buffer[1 << 16];
    const ssize_t received = recv(socket_, buffer, sizeof(buffer), 0);
    closed_ = received <= 0;
    if (!closed_) unread_.append(buffer, static_cast<size_t>(received));
    return !closed_;
  }

  const int socket_;
  std::string unread_;
  bool closed_ = false;
};

// Asks again and again, until the answer begins with `expected` or the server
// has closed the connection. Returns the last answer.
inline std::string AskUntil(TestClient& client, const std::string& line,
                            const std::string& expected) {
  const absl::Time end = absl::Now() + absl::Seconds(60);
  while (true) {
    std::string answer = client.Ask(line);
    if (answer.empty() || answer.starts_with(expected) || absl::Now() > end) {
      return answer;
    }
  }
}

}  // namespace lissom::server

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_TEST_CLIENT_H_
