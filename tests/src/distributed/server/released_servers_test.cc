// What lissomd 0.3.0 to 0.8.0 stored gives the same answers to Redis clients
// today. The samples are cluster-2 to cluster-6 in tests/testdata/released,
// whose README describes them. Their addresses are part of the data, so the
// servers of a cluster meet over a network in memory, and only their ports for
// clients are real.
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/node/node.h"
#include "src/distributed/member/restore_member.h"
#include "src/distributed/server/clients/client_port.h"
#include "src/distributed/server/context/users.h"
#include "src/distributed/types/request.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/src/distributed/server/lissomd_process.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/src/sha256.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"

namespace lissom::server::released_servers_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Words = std::vector<std::string>;

constexpr char kData[] = LISSOM_RELEASED_DATA "/";
constexpr absl::Duration kWaitTimeout = absl::Minutes(2);
constexpr int kDatabases = 16;

// A line of expected.txt.
struct Key {
  std::string name;
  int database = 0;
  std::string type;  // As TYPE answers, or "siblings".
  std::string expiry = "-1";
  Words items = {};
  bool is_counter = false;
  bool is_row = false;  // There are many, so only their values are compared.
  std::string context = {};  // Of siblings, as the release gave it out.
};

// The contents of expected.txt.
struct Model {
  std::vector<Key> keys;
  std::optional<int> eventual_database = 1;
};

// Scores are compared as numbers, because one number has several spellings.
void RespellScores(Words& items) {
  for (size_t i = 1; i < items.size(); i += 2) {
    items[i] = absl::StrFormat("%.17g", std::stod(items[i]));
  }
}

// Removes the quotes around a word, and replaces each %XX by its byte.
std::string Unquote(const std::string& word) {
  std::string bytes;
  for (size_t i = 0; i < word.size(); ++i) {
    if (word[i] == '%') {
      bytes += static_cast<char>(std::stoi(word.substr(i + 1, 2), nullptr, 16));
      i += 2;
    } else if (word[i] != '\'') {
      bytes += word[i];
    }
  }
  return bytes;
}

Key ParseKey(const std::string& line) {
  Words words = absl::StrSplit(line, ' ');
  for (std::string& word : words) word = Unquote(word);
  Key key = {.name = words.at(1), .type = words[0]};
  auto first_item = words.begin() + 2;
  if (key.type == "eventual") {
    key.type = "siblings";
    key.context = *first_item++;
  } else if (key.type == "strong" || key.type == "counter") {
    key.is_counter = key.type == "counter";
    key.type = words.size() == 2 ? "none" : "string";
    key.expiry = words.size() == 2 ? "-2" : "-1";
  } else {
    key.database = std::stoi(*first_item++);
    key.expiry = *first_item++;
  }
  key.items.assign(first_item, words.end());
  if (key.type == "zset") RespellScores(key.items);
  return key;
}

// Adds the keys that a line `rows PREFIX COUNT` stands for.
void AddRows(const std::string& line, std::vector<Key>& keys) {
  const Words fields = absl::StrSplit(line, ' ');
  Words words;
  words.reserve(64);
  for (int n = 0; n < 64; ++n) {
    words.push_back(
        absl::BytesToHexString(Sha256(absl::StrCat(n))).substr(0, 12 + n % 30));
  }
  const int count = std::stoi(Unquote(fields.at(2)));
  for (int i = 0; i < count; ++i) {
    std::string value;
    for (const char byte : Sha256(absl::StrCat("row ", i))) {
      absl::StrAppend(&value, value.empty() ? "" : " ", words[byte & 63]);
    }
    keys.push_back({.name = absl::StrCat(Unquote(fields[1]), i),
                    .type = "string",
                    .items = {value},
                    .is_row = true});
  }
}

Model ModelOf(const std::string& state) {
  Model model;
  std::ifstream file(absl::StrCat(kData, state, "/expected.txt"));
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("rows ")) {
      AddRows(line, model.keys);
    } else if (line == "eventual-db 'none'") {
      model.eventual_database.reset();
    } else if (line.starts_with("eventual-db ")) {
      model.eventual_database = std::stoi(Unquote(line.substr(line.find(' '))));
    } else {
      model.keys.push_back(ParseKey(line));
    }
  }
  for (Key& key : model.keys) {
    if (key.type == "siblings")
      key.database = model.eventual_database.value_or(-1);
  }
  const size_t least = state.starts_with("cluster-6") ? 110
                       : state.ends_with("replaced")  ? 180
                                                      : 400;
  EXPECT_GT(model.keys.size(), least) << state;
  return model;
}

class Client {
 public:
  explicit Client(uint16_t port) : connection_("127.0.0.1", port) {}

  // Returns the strings and numbers of the reply in order, also those in nested
  // arrays. A null adds none, and an error keeps its "-".
  Words Call(const Words& command) {
    std::string bytes = absl::StrCat("*", command.size(), "\r\n");
    for (const std::string& word : command) {
      absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
    }
    const absl::Time end = absl::Now() + kWaitTimeout;
    while (true) {
      connection_.Send(bytes);
      Words reply = ReadReply();
      const bool again = reply.size() == 1 && reply[0].starts_with("-TRYAGAIN");
      if (!again || absl::Now() > end) return reply;
    }
  }

  void Select(int database) {
    EXPECT_THAT(Call({"SELECT", absl::StrCat(database)}), ElementsAre("OK"));
  }

 private:
  Words ReadReply() {
    Words reply;
    for (int missing = 1; missing > 0; --missing) {
      const std::string line = connection_.ReadTo("\r\n");
      if (line.size() < 3) return {"-the server does not answer"};
      const std::string text = line.substr(1, line.size() - 3);
      if (line[0] == '*') {
        missing += std::max(0, std::stoi(text));
      } else if (line[0] != '$') {
        reply.push_back(line[0] == '-' ? "-" + text : text);
      } else if (text != "-1") {
        reply.push_back(connection_.Read(std::stoul(text)));
        connection_.Read(2);
      }
    }
    return reply;
  }

  TestClient connection_;
};

Words ItemsOf(Client& client, const Key& key) {
  if (key.type == "list") return client.Call({"LRANGE", key.name, "0", "-1"});
  if (key.type == "hash") return client.Call({"HGETALL", key.name});
  if (key.type == "set") {
    Words members = client.Call({"SMEMBERS", key.name});
    std::sort(members.begin(), members.end());
    return members;
  }
  if (key.type == "zset") {
    Words items = client.Call({"ZRANGE", key.name, "0", "-1", "WITHSCORES"});
    RespellScores(items);
    return items;
  }
  if (key.type != "siblings") return client.Call({"GET", key.name});
  const Words reply = client.Call({"LISSOM", "GET", key.name});
  if (reply.size() < 3 || reply[2] != "versions") return {"-no versions"};
  return {reply.begin() + 3, reply.end()};
}

void ExpectAllKeys(uint16_t port, const Model& model) {
  Client client(port);
  for (int database = 0; database < kDatabases; ++database) {
    client.Select(database);
    // Only an eventual database has consistency levels.
    EXPECT_EQ(
        client.Call({"LISSOM", "LEVEL"}).at(0).contains("needs an eventual"),
        model.eventual_database != database)
        << "in database " << database;
    const Words listed = client.Call({"KEYS", "*"});
    std::multiset<std::string> found(listed.begin(), listed.end());
    std::multiset<std::string> live;
    for (const Key& key : model.keys) {
      if (key.database != database) continue;
      SCOPED_TRACE(absl::StrCat(absl::CEscape(key.name), " in ", database));
      ASSERT_EQ(ItemsOf(client, key), key.items);
      if (key.type == "siblings") {
        // expected.txt does not say whether the newest sibling is a delete.
        found.erase(key.name);
        continue;
      }
      if (key.type != "none") live.insert(key.name);
      if (key.is_row) continue;
      ASSERT_THAT(client.Call({"TYPE", key.name}), ElementsAre(key.type));
      ASSERT_THAT(client.Call({"PEXPIRETIME", key.name}),
                  ElementsAre(key.expiry));
    }
    EXPECT_EQ(found, live) << "in database " << database;
  }
}

// Changes `key` in the cluster and in the model. The commands look up what is
// there already, so they fail if the stored order of a collection is misread.
void Change(Client& client, Key& key, bool with_context) {
  Words& items = key.items;
  Words command;
  std::string reply = "1";
  if (key.is_counter) {
    command = {"INCR", key.name};
    reply = items[0] = absl::StrCat(std::stoi(items[0]) + 1);
  } else if (key.type == "list") {
    command = {"RPOPLPUSH", key.name, key.name};
    reply = items.back();
    std::rotate(items.begin(), items.end() - 1, items.end());
  } else if (key.type == "set") {
    items.emplace_back("added");
    std::sort(items.begin(), items.end());
    command = {"SADD", key.name};
    command.insert(command.end(), items.begin(), items.end());
  } else if (key.type == "zset") {
    command = {"ZADD", key.name, items[1], items[0], "inf", "last"};
    items.insert(items.end(), {"last", "inf"});
  } else if (key.type == "hash") {
    command = {"HSET", key.name, items[0], "changed", "added", "1"};
    items[1] = "changed";
    items.insert(items.end(), {"added", "1"});
  } else if (key.type == "siblings") {
    command = {"LISSOM", "SET", key.name, "resolved"};
    if (with_context) command.insert(command.end(), {"CONTEXT", key.context});
    items = {"resolved"};
  } else {
    return;
  }
  client.Select(key.database);
  const Words answer = client.Call(command);
  // The answer for siblings is a new context. Their values are read later.
  if (key.type != "siblings") {
    EXPECT_THAT(answer, ElementsAre(reply)) << key.name;
  }
}

void ChangeAll(uint16_t port, Model& model, bool with_contexts) {
  Client client(port);
  for (Key& key : model.keys) Change(client, key, with_contexts);
}

// The parameter is the folder of a cluster.
class ReleasedServers : public ::testing::TestWithParam<std::string> {
 protected:
  struct Server {
    std::unique_ptr<DB> db;
    std::unique_ptr<cluster::Node> node;
    std::unique_ptr<ClientPort> port;
  };

  void TearDown() override {
    for (const auto& [number, server] : servers_) network_.Disconnect(number);
  }

  static std::string AddressOf(int number) {
    return absl::StrCat("127.0.0.1:1741", number);
  }
  std::string DirectoryOf(int number) const {
    return absl::StrCat(scratch_.path(), "/server", number);
  }
  cluster::Node& node(int number) { return *servers_.at(number).node; }
  uint16_t port(int number) { return servers_.at(number).port->port(); }

  // Copies a state of the cluster, and returns the keys that it has.
  Model Copy(const std::string& state, const std::string& folder = "") {
    return CopySample(absl::StrCat(GetParam(), "/", state), folder);
  }
  Model CopySample(const std::string& sample, const std::string& folder) {
    std::filesystem::copy(kData + sample, scratch_.path() + folder,
                          std::filesystem::copy_options::recursive);
    return ModelOf(sample);
  }

  // Makes the directories of servers 1 to 3 from the backup in "/parts".
  absl::Status Restore(const std::vector<int>& parts, bool accept_loss) {
    RestoreOptions restore = {.id = "test", .accept_loss = accept_loss};
    for (const int part : parts) {
      restore.sources.push_back(
          absl::StrCat(scratch_.path(), "/parts/server", part));
    }
    for (const int number : {1, 2, 3}) {
      MemberOptions options;
      options.directory = DirectoryOf(number);
      options.address = AddressOf(number);
      options.servers = {AddressOf(1), AddressOf(2), AddressOf(3)};
      options.log = log_;
      LISSOM_RETURN_IF_ERROR(RestoreMember(options, restore).status());
    }
    return absl::OkStatus();
  }

  void ExpectRestored(Model& keys) {
    ASSERT_OK(Start({1, 2, 3}));
    ExpectAllKeys(port(1), keys);
    // A restored cluster refuses the contexts of the old one.
    ChangeAll(port(2), keys, /*with_contexts=*/false);
    ExpectAllKeys(port(3), keys);
  }

  absl::Status Open(int number) {
    Server& server = servers_[number];
    Options options;
    options.create_if_missing = join_.has_value();
    options.info_log = log_;
    LISSOM_ASSIGN_OR_RETURN(server.db, DB::Open(options, DirectoryOf(number)));
    cluster::NodeOptions node = {.address = AddressOf(number),
                                 .join = join_,
                                 .workers = 2,
                                 .sync_every_write = false,
                                 .heartbeat_interval = absl::Milliseconds(50),
                                 .handshake_time = absl::Milliseconds(100),
                                 .log = log_};
    node.run_request = commands::RunRequest;
    LISSOM_ASSIGN_OR_RETURN(server.node,
                            cluster::Node::Open(std::move(node), *server.db));
    LISSOM_RETURN_IF_ERROR(server.node->Start(network_.PortOf(number)));
    network_.Connect(number, *server.node);
    LISSOM_ASSIGN_OR_RETURN(server.port, ClientPort::Bind("127.0.0.1", 0));
    ClientPortOptions serving;
    serving.facts.map = [&server] { return server.node->map(); };
    serving.facts.eventual_db = [&server] {
      const std::shared_ptr<const cluster::Map> map = server.node->map();
      return map->level >= cluster::kSixthLevel ? map->eventual_db
                                                : cluster::kOldEventualDb;
    };
    serving.keys = &server.node->keys();
    serving.timeout = absl::Seconds(15);
    serving.log = log_;
    return server.port->Serve(std::move(serving));
  }

  absl::Status Start(const std::vector<int>& numbers) {
    for (const int number : numbers) LISSOM_RETURN_IF_ERROR(Open(number));
    for (const int number : numbers) {
      LISSOM_RETURN_IF_ERROR(node(number).AwaitReady(kWaitTimeout));
    }
    return absl::OkStatus();
  }

  absl::Status Sweep(int number) {
    std::promise<absl::Status> done;
    node(number).Sweep(kWaitTimeout, [&done](absl::Status status) {
      done.set_value(std::move(status));
    });
    return done.get_future().get();
  }

  const std::shared_ptr<Logger> log_ = std::make_shared<NullLogger>();
  const TemporaryDirectory scratch_{"released_servers_test"};
  std::optional<cluster::JoinOptions> join_;
  cluster::MemoryNetwork network_{6};
  std::map<int, Server> servers_;
};

TEST_P(ReleasedServers, ThatWereStoppedHaveTheirMapAndKeys) {
  const Model keys = Copy("stopped");
  ASSERT_EQ(Start({1, 3, 4, 5}), absl::OkStatus());
  for (const int number : {1, 3, 4}) ExpectAllKeys(port(number), keys);

  const std::shared_ptr<const cluster::Map> map = node(1).map();
  EXPECT_EQ(map->copies, 3);
  EXPECT_EQ(map->partitions.size(), 64);
  ASSERT_EQ(map->servers.size(), 5);
  EXPECT_EQ(map->servers[1].state, cluster::Server::State::kGone);
  EXPECT_EQ(map->servers[3].weight, 150);
  EXPECT_EQ(map->servers[3].rack, "rack4");
  EXPECT_EQ(map->servers[3].data_center, "east");
  EXPECT_TRUE(map->servers[4].IsIdleSpare());
  EXPECT_EQ(Open(2).code(), absl::StatusCode::kCancelled) << "it has left";
}

TEST_P(ReleasedServers, ThatWereKilledTakeChangesANewServerAndASweep) {
  Model keys = Copy("killed");
  ASSERT_EQ(Start({1, 3, 4, 5}), absl::OkStatus());
  ChangeAll(port(3), keys, /*with_contexts=*/true);
  join_ = cluster::JoinOptions{.through = {AddressOf(1)}};
  ASSERT_EQ(Start({6}), absl::OkStatus());
  ASSERT_EQ(node(6).AwaitSettled(kWaitTimeout), absl::OkStatus());
  ASSERT_EQ(Sweep(6), absl::OkStatus());
  ExpectAllKeys(port(6), keys);
  ExpectAllKeys(port(5), keys);  // The spare forwards all commands.
}

// In the sample of 0.5.0, this pair has no majority of the voters, so it cannot
// raise the feature level.
// Server 3 has missed the last writes, so each of them is on one disk only.
TEST_P(ReleasedServers, ThatWereKilledHaveAllKeysWithoutAThirdCopy) {
  const Model keys = Copy("killed");
  ASSERT_EQ(Start({3, 4}), absl::OkStatus());
  ExpectAllKeys(port(3), keys);
}

TEST_P(ReleasedServers, ThatWereKilledHaveAllKeysWithoutTheLastServer) {
  const Model keys = Copy("killed");
  ASSERT_EQ(Start({1, 3}), absl::OkStatus());
  ExpectAllKeys(port(1), keys);
}

TEST_P(ReleasedServers, HaveMadeABackupThatRestores) {
  Model keys = Copy("backup", "/parts");
  ASSERT_OK(Restore({1, 3, 4, 5}, /*accept_loss=*/false));
  ExpectRestored(keys);
}

TEST_P(ReleasedServers, HaveUsersThatKeepTheirPasswordAndRights) {
  const absl::StatusOr<std::shared_ptr<Users>> users =
      Users::Load(absl::StrCat(kData, GetParam(), "/users"));
  ASSERT_EQ(users.status(), absl::OkStatus());
  EXPECT_EQ((*users)->Authenticate("keeper", "river otter"), nullptr);
  const auto keeper = (*users)->Authenticate("keeper", "sea otter");
  const auto reader = (*users)->Authenticate("default", "sea otter");
  ASSERT_NE(keeper, nullptr);
  ASSERT_NE(reader, nullptr);
  for (const Right right :
       {Right::kRead, Right::kWrite, Right::kScript, Right::kAdmin}) {
    EXPECT_TRUE(keeper->Has(right)) << NameOf(right);
    EXPECT_EQ(reader->Has(right), right == Right::kRead) << NameOf(right);
  }
}

INSTANTIATE_TEST_SUITE_P(OfVersion030, ReleasedServers,
                         ::testing::Values("cluster-2"));
INSTANTIATE_TEST_SUITE_P(OfVersion040, ReleasedServers,
                         ::testing::Values("cluster-3"));
INSTANTIATE_TEST_SUITE_P(OfVersion050, ReleasedServers,
                         ::testing::Values("cluster-4"));
INSTANTIATE_TEST_SUITE_P(OfVersion060, ReleasedServers,
                         ::testing::Values("cluster-5"));

// Two of the three directories have each acknowledged write, so the third one
// must not be needed to make up for something that an upgrade has lost.
class ReleasedPair : public ReleasedServers {
 protected:
  void ExpectAllKeysWithOnly(int first, int second) {
    const Model keys = Copy("stopped");
    ASSERT_OK(Start({first, second}));
    ExpectAllKeys(port(first), keys);
  }
};

TEST_P(ReleasedPair, HasAllKeysWithoutServer1) { ExpectAllKeysWithOnly(3, 4); }

TEST_P(ReleasedPair, HasAllKeysWithoutServer3) { ExpectAllKeysWithOnly(1, 4); }

TEST_P(ReleasedPair, HasAllKeysWithoutServer4) { ExpectAllKeysWithOnly(1, 3); }

// The pair of 0.3.0 raises the feature level without the third server.
INSTANTIATE_TEST_SUITE_P(OfVersion030, ReleasedPair,
                         ::testing::Values("cluster-2"));
INSTANTIATE_TEST_SUITE_P(OfVersion060, ReleasedPair,
                         ::testing::Values("cluster-5"));

class ReleasedMajority : public ReleasedServers {};

TEST_P(ReleasedMajority, HasMadeABackupThatRestoresIfALossIsAccepted) {
  Model keys = Copy("backup-majority", "/parts");
  EXPECT_THAT(Restore({1, 4, 5}, /*accept_loss=*/false).ToString(),
              HasSubstr("--accept-loss"));
  ASSERT_OK(Restore({1, 4, 5}, /*accept_loss=*/true));
  ExpectRestored(keys);
}

INSTANTIATE_TEST_SUITE_P(OfVersion040, ReleasedMajority,
                         ::testing::Values("cluster-3"));
INSTANTIATE_TEST_SUITE_P(OfVersion050, ReleasedMajority,
                         ::testing::Values("cluster-4"));
INSTANTIATE_TEST_SUITE_P(OfVersion060, ReleasedMajority,
                         ::testing::Values("cluster-5"));

// The parameter is the name of a sample with three servers. No server is told
// the number of the eventual database, so it must come from the stored map.
class ReleasedNumbering : public ReleasedServers {
 protected:
  Model CopyState(const std::string& suffix, const std::string& folder) {
    return CopySample("cluster-6/" + GetParam() + suffix, folder);
  }
};

TEST_P(ReleasedNumbering, IsKeptWithoutServer3) {
  const Model keys = CopyState("", "");
  ASSERT_OK(Start({1, 2}));
  ExpectAllKeys(port(1), keys);
}

TEST_P(ReleasedNumbering, IsKeptWithoutServer1AndByANewServer) {
  Model keys = CopyState("", "");
  ASSERT_OK(Start({2, 3}));
  ExpectAllKeys(port(3), keys);
  ASSERT_OK(Start({1}));
  ChangeAll(port(1), keys, /*with_contexts=*/true);
  join_ = cluster::JoinOptions{.through = {AddressOf(1)}};
  ASSERT_OK(Start({4}));
  ASSERT_OK(node(4).AwaitSettled(kWaitTimeout));
  ASSERT_OK(Sweep(4));
  ExpectAllKeys(port(4), keys);
}

TEST_P(ReleasedNumbering, IsRestoredFromABackup) {
  Model keys = CopyState("-backup", "/parts");
  ASSERT_OK(Restore({1, 2, 3}, /*accept_loss=*/false));
  ExpectRestored(keys);
}

INSTANTIATE_TEST_SUITE_P(OfVersion080, ReleasedNumbering,
                         ::testing::Values("strong", "eventual-7"));

// A server that is alone may change its address, so the real program runs.
class ReleasedSingleServer : public ::testing::TestWithParam<std::string> {
 protected:
  // Returns the arguments with which lissomd uses a copy of the sample.
  Words ArgumentsFor(const std::string& sample) {
    std::filesystem::copy(absl::StrCat(kData, sample, "/server0"),
                          scratch_.path(),
                          std::filesystem::copy_options::recursive);
    return {"--dir", scratch_.path(), "--listen", "127.0.0.1:0"};
  }

  void ExpectKeysAtTwoStarts(const std::string& sample) {
    const Words arguments = ArgumentsFor(sample);
    Model keys = ModelOf(sample);
    for (const bool is_first_start : {true, false}) {
      LissomdProcess server(arguments);
      const uint16_t port = server.ReadPort();
      ExpectAllKeys(port, keys);
      if (is_first_start) {
        ChangeAll(port, keys, /*with_contexts=*/true);
        EXPECT_THAT(Client(port).Call({"LISSOM", "SWEEP"}), ElementsAre("OK"));
      }
      server.Signal(SIGTERM);
      ASSERT_EQ(server.Await(), 0) << server.unread();
    }
  }

  void ExpectRefused(const std::string& sample, const std::string& reason) {
    LissomdProcess server(ArgumentsFor(sample));
    EXPECT_EQ(server.Await(), 4);
    EXPECT_THAT(server.unread(), HasSubstr(reason));
    EXPECT_THAT(server.unread(), HasSubstr("--restore"));
  }

  const TemporaryDirectory scratch_{"released_servers_test"};
};

TEST_P(ReleasedSingleServer, ThatWasKilledHasNoFlushedKeyAndAllOthers) {
  ExpectKeysAtTwoStarts(GetParam() + "/single");
}

TEST_P(ReleasedSingleServer, IsRefusedAfterAForcedWrite) {
  ExpectRefused(GetParam() + "/changed/forced", "was written with --force");
}

TEST_P(ReleasedSingleServer, IsRefusedAsACheckpoint) {
  ExpectRefused(GetParam() + "/changed/checkpoint", "is a checkpoint");
}

INSTANTIATE_TEST_SUITE_P(, ReleasedSingleServer,
                         ::testing::Values("cluster-3", "cluster-4",
                                           "cluster-5"));

class ReleasedSingleNumbering : public ReleasedSingleServer {};

TEST_P(ReleasedSingleNumbering, ComesFromTheStoredMap) {
  ExpectKeysAtTwoStarts(GetParam());
}

INSTANTIATE_TEST_SUITE_P(OfVersion080, ReleasedSingleNumbering,
                         ::testing::Values("cluster-6/single",
                                           "cluster-6/upgraded"));

// Only the real program rejoins. Its ports are part of the data.
class ReleasedReplacedServer : public ::testing::TestWithParam<std::string> {};

TEST_P(ReleasedReplacedServer, HandsItsEventualWritesOverWhenItRejoins) {
  const TemporaryDirectory scratch("released_servers_test");
  const std::string sample = GetParam() + "/replaced";
  std::filesystem::copy(kData + sample, scratch.path(),
                        std::filesystem::copy_options::recursive);
  std::map<int, LissomdProcess> servers;
  const auto start = [&](int n, Words more) {
    more.insert(more.end(),
                {"--dir", absl::StrCat(scratch.path(), "/server", n),
                 "--listen", absl::StrCat("127.0.0.1:741", n)});
    servers.emplace(n, std::move(more));
  };
  for (const int n : {1, 2, 4}) start(n, {});
  for (auto& [n, server] : servers)
    ASSERT_NE(server.ReadLineWith("is ready"), "");
  start(3, {"--rejoin", "3", "--join", "127.0.0.1:7411"});
  ASSERT_NE(servers.at(3).ReadLineWith("is ready"), "");
  ASSERT_THAT(Client(7413).Call({"LISSOM", "WAIT", "120000"}),
              ElementsAre("OK"));
  ExpectAllKeys(7411, ModelOf(sample));
  for (const auto& file : std::filesystem::directory_iterator(scratch.path())) {
    const std::string extension = file.path().extension().string();
    EXPECT_NE(extension, ".pending") << "the hand-over has not finished";
    EXPECT_NE(extension, ".kept") << "some writes were not handed over";
  }
}

INSTANTIATE_TEST_SUITE_P(, ReleasedReplacedServer,
                         ::testing::Values("cluster-4", "cluster-5"));

}  // namespace
}  // namespace lissom::server::released_servers_test
