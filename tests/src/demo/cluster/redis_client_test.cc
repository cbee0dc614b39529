#include "src/demo/cluster/redis_client.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::redis_client_test {
namespace {

// The test is the server: it sends the replies before the client asks.
class RedisClientTest : public testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    ASSERT_EQ(bind(listener_, generic, size), 0);
    ASSERT_EQ(getsockname(listener_, generic, &size), 0);
    const NumericAddress server = {.host = "127.0.0.1",
                                   .port = ntohs(address.sin_port)};
    refused_ = RedisClient::Connect(server).status();
    ASSERT_EQ(listen(listener_, 1), 0);
    auto client = RedisClient::Connect(server);
    ASSERT_OK(client);
    client_ = *std::move(client);
    server_ = accept(listener_, nullptr, nullptr);
  }
  void TearDown() override {
    if (server_ >= 0) close(server_);
    close(listener_);
  }

  RedisClient::Reply ReplyTo(const std::string& bytes) {
    EXPECT_EQ(write(server_, bytes.data(), bytes.size()),
              static_cast<ssize_t>(bytes.size()));
    return client_->Ask({"PING"});
  }

  const int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int server_ = -1;
  absl::Status refused_;  // Of a client that came before the server listened.
  std::unique_ptr<RedisClient> client_;
};

TEST_F(RedisClientTest, RepliesBecomeText) {
  EXPECT_EQ(ReplyTo("+OK\r\n").value(), "OK");
  EXPECT_EQ(ReplyTo(":-7\r\n").value(), "-7");
  EXPECT_EQ(ReplyTo("$4\r\na\r\nb\r\n").value(), "a\r\nb");
  EXPECT_EQ(ReplyTo("$-1\r\n").value(), std::nullopt);
  EXPECT_EQ(ReplyTo("*3\r\n$-1\r\n-ERR no\r\n*1\r\n:1\r\n").value(),
            "null\nERR no\n1\n\n");
}

TEST_F(RedisClientTest, ErrorsSayWhetherAWriteMayHaveHappened) {
  EXPECT_TRUE(absl::IsUnavailable(refused_)) << refused_;
  EXPECT_EQ(ReplyTo("-TRYAGAIN later\r\n").status(),
            absl::UnavailableError("TRYAGAIN later"));
  EXPECT_EQ(ReplyTo("-UNKNOWN perhaps\r\n").status(),
            absl::UnknownError("UNKNOWN perhaps"));
  EXPECT_TRUE(absl::IsUnknown(ReplyTo("nonsense\r\n").status()));
}

// The command is so long that the client goes on sending after the reset.
TEST_F(RedisClientTest, AServerThatHasGoneIsAnErrorAndNoSignal) {
  close(std::exchange(server_, -1));
  const absl::Status status =
      client_->Ask({"SET", "k", std::string(size_t{16} << 20, 'v')}).status();
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              testing::StartsWith("the connection is broken: "));
  EXPECT_EQ(client_->Ask({"PING"}).status(), status);
}

TEST(RedisClient, EncodesAnyBytes) {
  EXPECT_EQ(RedisClient::Encode({"GET", "", "a b\n"}),
            "*3\r\n$3\r\nGET\r\n$0\r\n\r\n$4\r\na b\n\r\n");
}

}  // namespace
}  // namespace lissom::tools::redis_client_test
