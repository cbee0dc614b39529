// lissomd as its users run it: a process, signals, sockets and real files.
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/server/lissomd_process.h"
#include "tests/src/distributed/server/test_client.h"

namespace lissom::server::lissomd_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class LissomdTest : public testing::Test {
 protected:
  LissomdTest() { std::filesystem::create_directories(folder_); }
  ~LissomdTest() override { std::filesystem::remove_all(folder_); }

  std::string DirectoryOf(const std::string& name) const {
    return (folder_ / name).string();
  }
  // The arguments of three servers that are a cluster, on ports from 7101 on.
  std::vector<std::vector<std::string>> Three() const {
    std::vector<std::string> addresses;
    for (const int port : {7101, 7102, 7103}) {
      addresses.push_back(absl::StrCat(OwnAddress(), ":", port));
    }
    std::vector<std::vector<std::string>> all;
    all.reserve(addresses.size());
    for (const std::string& address : addresses) {
      all.push_back({"--enable-debug", "--dir", DirectoryOf(address),
                     "--listen", address, "--servers",
                     absl::StrJoin(addresses, ",")});
    }
    return all;
  }
  // A server of one at any free port.
  std::vector<std::string> Alone() const {
    return {absl::StrCat("--dir=", DirectoryOf("db")),
            absl::StrCat("--listen=", OwnAddress(), ":0")};
  }

 private:
  const std::filesystem::path folder_ =
      std::filesystem::path(testing::TempDir()) /
      absl::StrCat("lissomd_test_", getpid());
};

// Whether this machine has the address ::1.
bool HasIpv6() {
  sockaddr_in6 address = {};
  address.sin6_family = AF_INET6;
  address.sin6_addr = in6addr_loopback;
  const int socket = ::socket(AF_INET6, SOCK_STREAM, 0);
  const bool has = bind(socket, reinterpret_cast<const sockaddr*>(&address),
                        sizeof address) == 0;
  close(socket);
  return has;
}

void AwaitUptime(TestClient& client, int seconds) {
  const std::string field = "uptime_in_seconds:";
  int uptime = 0;
  while (uptime < seconds && !client.closed()) {
    client.Send("info server\r\n");
    const std::string text = client.ReadTo("uptime_in_days:");
    uptime = std::atoi(text.c_str() + text.find(field) + field.size());
  }
}

TEST_F(LissomdTest, KeepsValuesWhenItIsEndedAndStartedAgain) {
  for (const int signal : {SIGTERM, SIGINT}) {
    LissomdProcess server(Alone());
    TestClient client(OwnAddress(), server.ReadPort());
    if (signal == SIGTERM) {
      client.Send("*3\r\n$3\r\nSET\r\n$5\r\notter\r\n$7\r\nurchins\r\n");
      EXPECT_EQ(client.ReadTo("\r\n"), "+OK\r\n");
    }
    client.Send("*2\r\n$3\r\nGET\r\n$5\r\notter\r\n");
    EXPECT_EQ(client.Read(13), "$7\r\nurchins\r\n");
    server.Signal(signal);
    EXPECT_EQ(server.Await(), 0) << server.unread();
    EXPECT_EQ(client.ReadToTheEnd(), "");
  }
}

TEST_F(LissomdTest, ThreeOfThemAreOneStore) {
  std::vector<std::unique_ptr<LissomdProcess>> servers;
  for (std::vector<std::string>& arguments : Three()) {
    arguments.emplace_back("--eventual-db=1");
    servers.push_back(std::make_unique<LissomdProcess>(arguments));
    servers.back()->ReadLineWith(
        absl::StrCat("listens on ", OwnAddress(), ":", 7100 + servers.size(),
                     ", server ", servers.size(), " in a cluster of 3"));
  }
  for (size_t i = 0; i < servers.size(); ++i) {
    servers[i]->ReadLineWith(absl::StrCat("server ", i + 1, " is ready"));
  }
  TestClient first(OwnAddress(), 7101);
  TestClient last(OwnAddress(), 7103);
  EXPECT_EQ(AskUntil(first, "set k v", "+OK"), "+OK\r\n");
  EXPECT_EQ(AskUntil(last, "exists k", ":"), ":1\r\n");
  EXPECT_EQ(first.Ask("select 1"), "+OK\r\n");
  EXPECT_THAT(first.Ask("lissom level w 4"), HasSubstr("from 1 to 3"));

  EXPECT_EQ(last.Ask("debug link 1 drop"), "+OK\r\n");
  EXPECT_EQ(last.Ask("debug link 2 drop"), "+OK\r\n");
  EXPECT_THAT(AskUntil(last, "exists k", "-"),
              StartsWith("-TRYAGAIN nothing was written"));
  EXPECT_EQ(last.Ask("debug link 1 clear"), "+OK\r\n");
  EXPECT_EQ(AskUntil(last, "exists k", ":"), ":1\r\n");

  for (const auto& server : servers) server->Signal(SIGTERM);
  for (const auto& server : servers) {
    EXPECT_EQ(server->Await(), 0) << server->unread();
  }
  std::vector<std::string> hosts = {OwnAddress()};
  if (HasIpv6()) hosts.emplace_back("[::1]");
  for (const std::string& host : hosts) {
    LissomdProcess moved(
        {"--dir", Three()[0][2], "--listen", absl::StrCat(host, ":0")});
    EXPECT_EQ(moved.Await(), 3);
    EXPECT_THAT(moved.unread(), HasSubstr("the client port + 10000"));
  }
}

TEST_F(LissomdTest, APipelineTakesEffectInOrder) {
  std::vector<std::unique_ptr<LissomdProcess>> servers;
  for (const std::vector<std::string>& arguments : Three()) {
    servers.push_back(std::make_unique<LissomdProcess>(arguments));
  }
  for (const auto& server : servers) server->ReadLineWith("is ready");
  TestClient writer(OwnAddress(), 7101);
  TestClient reader(OwnAddress(), 7103);
  ASSERT_EQ(AskUntil(writer, "lissom wait 10000", "+OK"), "+OK\r\n");
  // The writes that server 2 leads are slower than the others.
  ASSERT_EQ(writer.Ask("debug link 2 delay 30"), "+OK\r\n");
  for (int i = 0; i < 30; ++i) {
    writer.Send(absl::StrCat("set data", i, " 1\r\nset done", i, " 1\r\n"));
    ASSERT_EQ(AskUntil(reader, absl::StrCat("exists done", i), ":1"), ":1\r\n");
    EXPECT_EQ(AskUntil(reader, absl::StrCat("exists data", i), ":"), ":1\r\n");
    ASSERT_EQ(writer.Read(10), "+OK\r\n+OK\r\n");
  }
}

TEST_F(LissomdTest, ServersJoinAndLeaveWhileItWorks) {
  const std::string address = absl::StrCat(OwnAddress(), ":710");
  const LissomdProcess first({"--dir", DirectoryOf("1"), "--listen",
                              address + "1", "--partitions=64"});
  std::vector<std::unique_ptr<LissomdProcess>> others;
  for (const std::string number : {"2", "3", "4"}) {
    first.Signal(SIGSTOP);  // Otherwise it may join before its first line.
    others.push_back(std::make_unique<LissomdProcess>(
        std::vector<std::string>{"--dir", DirectoryOf(number), "--listen",
                                 address + number, "--join", address + "1"}));
    others.back()->ReadLineWith("it answers when it has joined the cluster");
    first.Signal(SIGCONT);
    others.back()->ReadLineWith("is ready");
  }
  TestClient client(OwnAddress(), 7101);
  EXPECT_EQ(AskUntil(client, "set k v", "+OK"), "+OK\r\n");
  EXPECT_EQ(AskUntil(client, "lissom wait 10000", "+OK"), "+OK\r\n");
  EXPECT_THAT(client.Ask("lissom leave 2"),
              StartsWith("+server 2 leaves the cluster when others have all"));
  EXPECT_EQ(others[0]->Await(), 0);
  EXPECT_THAT(others[0]->unread(),
              HasSubstr("\nlissomd: server 2 has left the cluster"));
  EXPECT_EQ(AskUntil(client, "lissom wait 10000", "+OK"), "+OK\r\n");
  client.Send("lissom status\r\n");
  const std::string status = client.ReadTo("\n}\r\n");
  EXPECT_THAT(status, HasSubstr("\"state\": \"gone\""));
  EXPECT_THAT(status, HasSubstr(absl::StrCat("\"address_for_clients\": \"",
                                             address, "4\"")));
  TestClient last(OwnAddress(), 7104);
  EXPECT_EQ(AskUntil(last, "exists k", ":"), ":1\r\n");
}

TEST_F(LissomdTest, AServerThatWasReplacedComesBackAsANewOne) {
  std::vector<std::vector<std::string>> arguments = Three();
  const LissomdProcess first(arguments[0]);
  const LissomdProcess second(arguments[1]);
  auto third = std::make_unique<LissomdProcess>(arguments[2]);
  third->ReadLineWith("is ready");
  TestClient client(OwnAddress(), 7101);
  EXPECT_EQ(AskUntil(client, "set k v", "+OK"), "+OK\r\n");
  EXPECT_THAT(client.Ask("lissom replace 3"),
              StartsWith("-ERR server 3 was heard in"));
  third.reset();
  EXPECT_THAT(AskUntil(client, "lissom replace 3", "+"),
              StartsWith("+server 3 is no longer a server of the cluster"));
  third = std::make_unique<LissomdProcess>(arguments[2]);
  EXPECT_EQ(third->Await(), 4);
  EXPECT_THAT(third->unread(), HasSubstr("--rejoin"));
  arguments[2].emplace_back("--rejoin=3");
  LissomdProcess fourth(arguments[2]);
  fourth.ReadLineWith(absl::StrCat("the directory of server 3 is now ",
                                   arguments[2][2], ".old-1"));
  fourth.ReadLineWith("is ready");
  EXPECT_EQ(AskUntil(client, "lissom wait 10000", "+OK"), "+OK\r\n");
  TestClient last(OwnAddress(), 7103);
  EXPECT_EQ(AskUntil(last, "exists k", ":"), ":1\r\n");
}

// A backup of one server's directory would lose what was written since.
TEST_F(LissomdTest, EndsWhenItsDirectoryIsAnOldCopy) {
  const std::vector<std::vector<std::string>> arguments = Three();
  const LissomdProcess first(arguments[0]);
  const LissomdProcess second(arguments[1]);
  const std::string directory = arguments[2][2];
  const std::string backup = DirectoryOf("backup");
  for (const bool is_first_start : {true, false}) {
    LissomdProcess third(arguments[2]);
    TestClient client(OwnAddress(), third.ReadPort());
    EXPECT_EQ(AskUntil(client, "set k v", "+OK"), "+OK\r\n");
    if (!is_first_start)
      AwaitUptime(client, 3);  // It heartbeats once a second.
    third.Signal(SIGTERM);
    EXPECT_EQ(third.Await(), 0) << third.unread();
    if (is_first_start) {
      std::filesystem::copy(directory, backup,
                            std::filesystem::copy_options::recursive);
    }
  }
  std::filesystem::remove_all(directory);
  std::filesystem::rename(backup, directory);
  LissomdProcess restored(arguments[2]);
  EXPECT_EQ(restored.Await(), 4);
  EXPECT_THAT(restored.unread(),
              HasSubstr("\nlissomd: the directory of server 3 is an old copy"));
}

// As when the disk with its directory is not mounted. The second start must not
// work either: something may start the server again and again.
TEST_F(LissomdTest, EndsWhenItBeginsAnewInPlaceOfAServerOfACluster) {
  std::vector<std::vector<std::string>> arguments = Three();
  const LissomdProcess first(arguments[0]);
  const LissomdProcess second(arguments[1]);
  {
    LissomdProcess third(arguments[2]);
    TestClient client(OwnAddress(), third.ReadPort());
    EXPECT_EQ(AskUntil(client, "set k v", "+OK"), "+OK\r\n");
  }
  std::filesystem::remove_all(arguments[2][2]);
  arguments[2].resize(5);  // Without --servers.
  for (int start = 0; start < 2; ++start) {
    LissomdProcess alone(arguments[2]);
    EXPECT_EQ(alone.Await(), 4);
    EXPECT_THAT(alone.unread(), HasSubstr("Is the right disk mounted"));
  }
}

TEST_F(LissomdTest, SaysWhyItDoesNotStart) {
  LissomdProcess wrong({"--dir=x", "--sync=never"});
  EXPECT_EQ(wrong.Await(), 2);
  EXPECT_EQ(wrong.unread(),
            "lissomd: --sync: \"never\" is neither always nor second\n");

  const std::string address = absl::StrCat(OwnAddress(), ":7100");
  LissomdProcess server({"--dir", DirectoryOf("db"), "--listen", address});
  server.ReadLineWith("listens on " + address);
  LissomdProcess same_directory(Alone());
  EXPECT_EQ(same_directory.Await(), 3);
  EXPECT_THAT(same_directory.unread(), HasSubstr(DirectoryOf("db")));
  LissomdProcess same_address(
      {"--dir", DirectoryOf("other"), "--listen", address});
  EXPECT_EQ(same_address.Await(), 3);
  EXPECT_THAT(same_address.unread(), HasSubstr("cannot listen on"));
  EXPECT_FALSE(std::filesystem::exists(DirectoryOf("other")));
}

}  // namespace
}  // namespace lissom::server::lissomd_test
