// ReservedPort is a port that the system gives to no other program while this
// object exists. A server can listen on it, again and again: Linux lets several
// sockets have a port if all of them allow it (SO_REUSEADDR) and only one
// listens.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_RESERVED_PORT_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_RESERVED_PORT_H_

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace lissom {

class ReservedPort {
 public:
  explicit ReservedPort(std::string host)
      : host_(std::move(host)), socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    const int on = 1;
    EXPECT_EQ(setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    EXPECT_EQ(inet_pton(AF_INET, host_.c_str(), &address.sin_addr), 1);
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(bind(socket_, any, size), 0);
    EXPECT_EQ(getsockname(socket_, any, &size), 0);
    port_ = ntohs(address.sin_port);
  }
  ~ReservedPort() { close(socket_); }
  ReservedPort(const ReservedPort&) = delete;
  ReservedPort& operator=(const ReservedPort&) = delete;

  std::string address() const { return absl::StrCat(host_, ":", port_); }

 private:
  const std::string host_;
  const int socket_;
  uint16_t port_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_RESERVED_PORT_H_
