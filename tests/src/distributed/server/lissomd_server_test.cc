#include "src/distributed/server/lissomd_server.h"

#include <sys/resource.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::server::lissomd_server_test {
namespace {

using ::testing::HasSubstr;

// A server of one, on any port.
LissomdOptions OptionsInMemory() {
  LissomdOptions options;
  options.clients = *NumericAddress::Parse(OwnAddress() + ":0");
  options.member.address = "127.0.0.1:0";
  options.member.directory = "/db";
  options.member.db.file_system = std::make_shared<MemoryFileSystem>();
  options.member.db.info_log = std::make_shared<NullLogger>();
  return options;
}

std::unique_ptr<LissomdServer> Open(const LissomdOptions& options) {
  auto server = LissomdServer::Open(options, std::make_shared<NullLogger>());
  EXPECT_OK(server);
  return server.ok() ? *std::move(server) : nullptr;
}

TEST(LissomdServer, ServersThatAreGoneAreNotCounted) {
  const ReservedPort ports[] = {ReservedPort("127.0.0.1"),
                                ReservedPort("127.0.0.2"),
                                ReservedPort("127.0.0.3")};
  cluster::Map map = cluster::CreateCluster(
      *cluster::FixedMap({.addresses = {ports[0].address(), ports[1].address(),
                                        ports[2].address()},
                          .partitions = 64}),
      {11, 12, 13});
  map.servers.push_back({.number = 4,
                         .address = ports[2].address(),
                         .directory = 14,
                         .state = cluster::Server::State::kGone});
  LissomdOptions options = OptionsInMemory();
  options.member.address = ports[0].address();
  {
    Options db = options.member.db;
    db.create_if_missing = true;
    const auto opened = DB::Open(db, options.member.directory);
    ASSERT_OK(opened);
    const cluster::StoredPlace place = {
        .directory = 11, .map = std::make_shared<const cluster::Map>(map)};
    ASSERT_OK(cluster::StorePlace(**opened, place));
  }
  const std::unique_ptr<LissomdServer> server = Open(options);
  ASSERT_NE(server, nullptr);
  EXPECT_THAT(server->Banner(), HasSubstr(", server 1 in a cluster of 3;"));
}

// Half of the descriptors, without those for servers and strangers.
TEST(LissomdServer, ClientsLeaveDescriptorsForOthers) {
  rlimit before = {};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit limit = before;
  limit.rlim_cur = 1024;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  const std::unique_ptr<LissomdServer> server = Open(OptionsInMemory());
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_NE(server, nullptr);
  const std::string handshake = server->Banner();
  const int port = std::atoi(handshake.c_str() + handshake.rfind(':') + 1);
  TestClient client(OwnAddress(), static_cast<uint16_t>(port));
  client.Send("config get maxclients\r\n");
  const std::string expected = "*2\r\n$10\r\nmaxclients\r\n$3\r\n384\r\n";
  EXPECT_EQ(client.Read(expected.size()), expected);
}

TestClient ClientOf(const LissomdServer& server) {
  const std::string banner = server.Banner();
  const int port = std::stoi(banner.substr(banner.rfind(':') + 1));
  return {OwnAddress(), static_cast<uint16_t>(port)};
}

void ScanInto(const LissomdServer& server, std::set<std::string>& keys) {
  TestClient client = ClientOf(server);
  const auto read_string = [&client] {
    client.ReadTo("\r\n");  // Its length.
    const std::string line = client.ReadTo("\r\n");
    return line.substr(0, line.find('\r'));
  };
  std::string cursor = "0";
  do {
    ASSERT_EQ(AskUntil(client, "scan " + cursor, "*2"), "*2\r\n");
    cursor = read_string();
    const int count = std::stoi(client.ReadTo("\r\n").substr(1));
    for (int i = 0; i < count; ++i) keys.insert(read_string());
  } while (cursor != "0");
}

// The last server passes its leads to those that were scanned already.
TEST(LissomdServer, AScanOfAllServersFindsEachKeyThoughOneRestarts) {
  constexpr size_t kKeys = 100;
  const ReservedPort ports[] = {ReservedPort("127.0.0.1"),
                                ReservedPort("127.0.0.2"),
                                ReservedPort("127.0.0.3")};
  LissomdOptions options;
  std::unique_ptr<LissomdServer> servers[3];
  for (size_t i = 0; i < 3; ++i) {
    options = OptionsInMemory();
    options.redirect = true;
    options.member.address = ports[i].address();
    options.member.servers = {ports[0].address(), ports[1].address(),
                              ports[2].address()};
    options.member.partitions = 64;
    options.member.workers = 2;
    servers[i] = Open(options);
    ASSERT_NE(servers[i], nullptr);
  }
  std::string set_all = "mset";
  for (size_t i = 0; i < kKeys; ++i) absl::StrAppend(&set_all, " k", i, " v");
  const auto write_at = [&](const LissomdServer& server) {
    TestClient client = ClientOf(server);
    EXPECT_EQ(AskUntil(client, "lissom wait 1000", "+OK"), "+OK\r\n");
    EXPECT_EQ(AskUntil(client, set_all, "+OK"), "+OK\r\n");
  };
  write_at(*servers[0]);
  std::set<std::string> keys;
  ScanInto(*servers[0], keys);
  ScanInto(*servers[1], keys);
  servers[2].reset();
  servers[2] = Open(options);
  ASSERT_NE(servers[2], nullptr);
  write_at(*servers[2]);  // So it learns who leads now.
  ScanInto(*servers[2], keys);
  EXPECT_EQ(keys.size(), kKeys);
}

}  // namespace
}  // namespace lissom::server::lissomd_server_test
