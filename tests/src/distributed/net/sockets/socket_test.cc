// Also tests the addresses and the port.
#include "src/distributed/net/sockets/socket.h"

#include <fcntl.h>
#include <unistd.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/net/sockets/port.h"
#include "tests/src/distributed/net/links/recording_receiver.h"

namespace lissom::net::socket_test {
namespace {

class SocketTest : public testing::Test {
 protected:
  static SocketAddress Own(uint16_t port) {
    return Resolve(absl::StrCat(links::TestHost(), ":", port))->front();
  }
  // The descriptor that the system gives out next.
  static int NextDescriptor() {
    const int next = dup(STDERR_FILENO);
    close(next);
    return next;
  }

  links::RecordingLogger log_;
  Loop loop_{log_, "test"};
};

TEST_F(SocketTest, IsNotInheritedEvenWhileItConnects) {
  const auto port = Socket::Bind(loop_, Own(0)).value();
  ASSERT_EQ(port->Listen(), absl::OkStatus());
  EXPECT_EQ(port->Accept().value(), nullptr) << "it must not wait";

  const int connecting = NextDescriptor();
  const auto one = Socket::Connect(loop_, port->local()).value();
  EXPECT_EQ(fcntl(connecting, F_GETFD), FD_CLOEXEC);
  const int accepted = NextDescriptor();
  std::unique_ptr<Socket> other;
  while (other == nullptr) other = port->Accept().value();
  EXPECT_EQ(fcntl(accepted, F_GETFD), FD_CLOEXEC);

  // This thread does not block SIGPIPE.
  other->EndSending();
  EXPECT_TRUE(absl::IsAborted(other->Send("otter").status()));
}

// The ports are only bound, so that no connection from outside is possible.
TEST_F(SocketTest, BindsAllAddressesOrLocalhost) {
  for (const char* const address : {"0.0.0.0:0", "localhost:0"}) {
    EXPECT_NE(Port::Bind(loop_, address).value()->number(), 0);
  }
  const auto six = Port::Bind(loop_, "[::]:0");
  EXPECT_TRUE(six.ok() || absl::IsInvalidArgument(six.status()))
      << "only a machine without IPv6 may refuse it";
}

TEST_F(SocketTest, TwoServersCannotShareLocalhost) {
  const auto first = Port::Open(loop_, "localhost:0").value();
  const auto second =
      Port::Open(loop_, absl::StrCat("localhost:", first->number()));
  EXPECT_TRUE(absl::IsFailedPrecondition(second.status())) << second.status();
}

TEST(SocketAddress, IsWrittenAsItIsRead) {
  for (const char* const text : {"127.0.0.1:1", "[::1]:65535", "[::]:0"}) {
    EXPECT_EQ(Resolve(text)->front().ToString(), text);
  }
  EXPECT_EQ(Resolve("[::ffff:127.0.0.2]:7")->front().ToString(), "127.0.0.2:7");
  EXPECT_FALSE(ResolveAtOnce("otter:7").has_value());
}

}  // namespace
}  // namespace lissom::net::socket_test
