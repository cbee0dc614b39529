// What Redis answers, byte for byte: testdata/redis.txt has exchanges with a
// redis-server 7.0, and record_redis.sh records them anew.
#include <cstdlib>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "src/distributed/net/resp/inline_arguments.h"
#include "src/distributed/server/clients/client_port.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/strings.h"

namespace lissom::server::redis_test {
namespace {

constexpr char kPath[] =
    LISSOM_SOURCE_DIR "/tests/src/distributed/server/testdata/redis.txt";
// Sent behind each request. Its answer shows that there is no more before it.
constexpr std::string_view kEndRequest = "*2\r\n$4\r\nECHO\r\n$6\r\n<end!>\r\n";
constexpr std::string_view kEndReply = "$6\r\n<end!>\r\n";

struct Address {
  std::string host;
  uint16_t port = 0;
};

// The bytes that a line of the file sends; nullopt: it sends none.
std::optional<std::string> RequestOf(const std::string& line) {
  if (line.empty() || line[0] != '>') return std::nullopt;
  const bool raw = line.starts_with(">>");
  const auto arguments =
      resp::SplitInlineArguments(std::string_view(line).substr(raw ? 2 : 1));
  if (!arguments.has_value()) {
    ADD_FAILURE() << "unbalanced quotes: " << line;
    return std::nullopt;
  }
  if (raw) return absl::StrJoin(*arguments, "");
  std::string bytes = absl::StrCat("*", arguments->size(), "\r\n");
  for (const std::string& argument : *arguments) {
    absl::StrAppend(&bytes, "$", argument.size(), "\r\n", argument, "\r\n");
  }
  return bytes;
}

// A reply in the notation of the file.
std::string TextOf(std::string_view reply, bool closed) {
  std::string text;
  while (!reply.empty()) {
    const size_t end = reply.find("\r\n");
    const std::string_view line = reply.substr(0, end);
    absl::StrAppend(&text, "<", line.empty() ? "" : " ",
                    Escape(line, line.size()), "\n");
    reply.remove_prefix(end == std::string_view::npos ? reply.size() : end + 2);
  }
  if (closed) text += "closed\n";
  return text;
}

std::string Ask(TestClient* client, std::string request, bool byte_by_byte) {
  request += kEndRequest;
  if (byte_by_byte) {
    for (const char& byte : request) client->Send({&byte, 1});
  } else {
    client->Send(request);
  }
  std::string reply = client->ReadTo(kEndReply);
  if (!client->closed()) reply.resize(reply.size() - kEndReply.size());
  return TextOf(reply, client->closed());
}

// The lines of `given` that are not replies, each with the reply that the
// server gives. An empty line begins a new connection.
std::string Replay(const std::string& given, const Address& server,
                   bool byte_by_byte, size_t* requests) {
  auto client = std::make_unique<TestClient>(server.host, server.port);
  std::string text;
  const std::vector<std::string> lines = absl::StrSplit(given, '\n');
  for (const std::string& line : lines) {
    if (line.starts_with("<") || line == "closed") continue;
    absl::StrAppend(&text, line, "\n");
    if (line.empty()) {
      client = std::make_unique<TestClient>(server.host, server.port);
    } else if (const auto request = RequestOf(line); request.has_value()) {
      ++*requests;
      text += Ask(client.get(), *request, byte_by_byte);
    }
  }
  text.pop_back();  // What follows the last line end is not a line.
  return text;
}

std::string ReadFile() {
  std::ostringstream content;
  content << std::ifstream(kPath).rdbuf();
  return content.str();
}

class RedisTest : public testing::Test {
 protected:
  // Expects of our server what is in the file.
  void ExpectTheSame(bool byte_by_byte) {
    FakeCluster cluster;
    ClientPortOptions options;
    options.facts.address = OwnAddress();
    options.log = std::make_shared<NullLogger>();
    options.keys = &cluster;
    const auto port = ClientPort::Bind(options.facts.address, 0);
    ASSERT_OK(port);
    ASSERT_OK((*port)->Serve(options));
    size_t requests = 0;
    const std::string given = ReadFile();
    const Address own = {options.facts.address, (*port)->port()};
    EXPECT_EQ(Replay(given, own, byte_by_byte, &requests), given);
    EXPECT_GE(requests, 100u);
  }
};

TEST_F(RedisTest, GivesTheSameAnswers) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread sets it.
  const char* const redis = std::getenv("LISSOM_REDIS");
  if (redis == nullptr) return ExpectTheSame(false);
  const std::vector<std::string> parts = absl::StrSplit(redis, ':');
  int port = 0;
  ASSERT_EQ(parts.size(), 2) << redis;
  ASSERT_TRUE(absl::SimpleAtoi(parts[1], &port)) << redis;
  size_t requests = 0;
  const std::string text = Replay(
      ReadFile(), {parts[0], static_cast<uint16_t>(port)}, false, &requests);
  std::ofstream(kPath) << text;
}

TEST_F(RedisTest, GivesTheSameAnswersIfEachByteComesAlone) {
  ExpectTheSame(true);
}

}  // namespace
}  // namespace lissom::server::redis_test
