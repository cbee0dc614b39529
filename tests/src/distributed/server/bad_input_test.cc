// What bad input gets from a cluster. Each row of the table is one kind of it,
// with the error that it must get, or the end of its connection. After a row
// all servers still answer, nothing was stored, and the input takes little
// memory, if any.
//
// The servers run in this process, each with its directory in memory. Time is
// limited, too: TestClient and RawPeer fail the test after half a minute.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/cluster/wire/frames.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/lissomd_options.h"
#include "src/distributed/server/lissomd_server.h"
#include "tests/src/distributed/cluster/wire/raw_frames.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/src/distributed/net/links/raw_peer.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"

namespace lissom::server::bad_input_test {
namespace {

using cluster::Hello;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Lines = std::vector<std::string>;

constexpr char kClosed[] = "(closed)";

// Where clients, and other servers, connect to server `number` of this test.
uint16_t ClientPortOf(int number) {
  return static_cast<uint16_t>(7100 + number);
}
uint16_t ServerPortOf(int number) {
  return ClientPortOf(number) + kServerPortOffset;
}
std::string AddressOf(uint16_t port) {
  return absl::StrCat(links::TestHost(), ":", port);
}

// lissomd in this process.
class Lissomd {
 public:
  Lissomd(int number, Lines options)
      : number_(number),
        options_(std::move(options)),
        directory_(AddressOf(ServerPortOf(number))) {
    options_.emplace_back("--client-buffer=4MiB");
    options_.emplace_back("--eventual-db=1");
    options_.push_back("--dir=" + directory_.options.directory);
    options_.push_back("--listen=" + AddressOf(ClientPortOf(number)));
  }

  absl::Status Start() {
    LISSOM_ASSIGN_OR_RETURN(CommandLine line, ParseCommandLine(options_));
    line.options.member.db = directory_.options.db;
    line.options.member.workers = directory_.options.workers;
    LISSOM_ASSIGN_OR_RETURN(
        server_,
        LissomdServer::Open(std::move(line.options), directory_.options.log));
    return absl::OkStatus();
  }
  void Stop() { server_.reset(); }
  absl::Status failure() const { return server_->failure(); }

  // From now on its directory is a copy of that of `other`.
  void CopyDirectory(const Lissomd& other) {
    directory_.options.db.file_system =
        std::dynamic_pointer_cast<MemoryFileSystem>(
            other.directory_.options.db.file_system)
            ->Clone();
  }

  // The records of both databases, and the version of the map. It is the same
  // on all servers that have the same.
  std::map<std::string, std::string> Stored() const {
    std::map<std::string, std::string> stored;
    // There are none if the server removes a file at this moment.
    Await([&] { return !(stored = directory_.Records()).empty(); });
    for (auto& [key, record] : stored) record.erase(0, 1);  // The local byte.
    TestClient client(links::TestHost(), ClientPortOf(number_));
    client.Send("lissom status\r\n");
    client.ReadTo("\"version\": ");
    stored["map"] = client.ReadTo(",");
    return stored;
  }

 private:
  int number_;
  Lines options_;
  Directory directory_;
  std::unique_ptr<LissomdServer> server_;
};

class BadInput : public testing::Test {
 protected:
  struct Row {
    std::string name;
    std::string answer;  // A part of it.
    std::function<std::string()> ask;
  };

  // Servers 1 to 3 are a cluster, and server 4 is a cluster of its own. The
  // test itself is server 5: it joins the first cluster, so that it may send
  // messages, and keeps no data there, so that nobody misses it.
  void SetUp() override {
    const std::string list = absl::StrCat(
        "--servers=", AddressOf(ClientPortOf(1)), ",",
        AddressOf(ClientPortOf(2)), ",", AddressOf(ClientPortOf(3)));
    for (const int number : {1, 2, 3}) {
      servers_.emplace_back(number, Lines{list, "--partitions=64"});
    }
    servers_.emplace_back(4, Lines{"--partitions=64"});
    for (Lissomd& server : servers_) {
      const absl::Status started = server.Start();
      ASSERT_OK(started);
    }
    for (const int number : {1, 2, 3, 4}) {
      EXPECT_EQ(AskUntil(Connect(number), "lissom wait 10000", "+OK"),
                "+OK\r\n");
    }
    for (const int number : {1, 4}) {
      TestClient& client = Connect(number);
      EXPECT_EQ(AskUntil(client, "set otter urchins", "+OK"), "+OK\r\n");
      EXPECT_EQ(client.Ask("select 1"), "+OK\r\n");
      EXPECT_EQ(AskUntil(client, "set otter clams", "+OK"), "+OK\r\n");
    }
    Join();
    ASSERT_TRUE(Await([&] {
      stored_.clear();
      for (const Lissomd& server : servers_) stored_.push_back(server.Stored());
      return stored_[0].size() == 3 && stored_[0] == stored_[1] &&
             stored_[0] == stored_[2];
    }));
    old_.emplace(3, Lines{list});
    old_->CopyDirectory(servers_[2]);
    old_heartbeats_ = CountHeartbeats();
  }

  void Join() {
    constexpr uint64_t kDirectory = 55;
    const Hello hello = {
        .directory = kDirectory,
        .joins = cluster::Server{.address = AddressOf(ServerPortOf(5)),
                                 .directory = kDirectory,
                                 .weight = 0}};
    ASSERT_TRUE(Await([&] {
      absl::StatusOr<cluster::Map> map =
          cluster::DecodeMap(Handshake(1, hello).map);
      if (map.ok()) map_ = *std::move(map);
      return cluster::FindDirectory(map_, kDirectory) != 0;
    }));
    hello_ = {.server = cluster::FindDirectory(map_, kDirectory),
              .directory = kDirectory,
              .map = cluster::EncodeMap(map_)};
  }

  // --- Clients ---------------------------------------------------------------

  // The connection stays open until the row was checked.
  TestClient& Connect(int number) {
    clients_.push_back(
        std::make_unique<TestClient>(links::TestHost(), ClientPortOf(number)));
    return *clients_.back();
  }
  // Returns the answer to the last line.
  std::string Ask(int number, const Lines& lines) {
    TestClient& client = Connect(number);
    std::string answer;
    for (const std::string& line : lines) answer = client.Ask(line);
    return answer.empty() ? kClosed : answer;
  }
  // What server `number` gives to somebody who reads the key in DB 1.
  std::string ContextOf(int number, const std::string& key) {
    TestClient& client = Connect(number);
    client.Ask("select 1");
    client.Send(absl::StrCat("lissom get ", key, "\r\n"));
    client.ReadTo("context\r\n");
    client.ReadTo("\r\n");  // Its length.
    return std::string(absl::StripSuffix(client.ReadTo("\r\n"), "\r\n"));
  }
  std::string SetWithContext(const std::string& context) {
    return Ask(1, {"select 1", "lissom set otter crab context " + context});
  }
  // Sends each text on a connection of its own, and ends that.
  static std::string SendEach(uint16_t port, const Lines& texts) {
    for (const std::string& text : texts) {
      TestClient client(links::TestHost(), port);
      client.Send(text);
      client.EndSending();
      client.ReadToTheEnd();
      if (!client.closed()) return "(open)";
    }
    return kClosed;
  }

  // --- Servers ---------------------------------------------------------------

  // Why a new server does not start.
  static std::string Start(const Lines& options) {
    return std::string(Lissomd(6, options).Start().message());
  }
  // What server `number` has against this handshake.
  static cluster::Refusal Handshake(int number, const Hello& hello) {
    links::RawPeer peer(ServerPortOf(number));
    peer.Send(cluster::EncodeHello(hello));
    std::optional<cluster::Frame> answer = peer.Read();
    if (answer.has_value() &&
        std::holds_alternative<cluster::Refusal>(*answer)) {
      return std::get<cluster::Refusal>(*std::move(answer));
    }
    return {.status = absl::UnknownError("(welcome, or closed)")};
  }
  // The same for one that differs from that of server 5.
  std::string HandshakeWith(const std::function<void(Hello&)>& change) const {
    Hello hello = hello_;
    change(hello);
    return std::string(Handshake(1, hello).status.message());
  }
  // Opens a link from server 5 to server 1. Returns what that says.
  Hello Link(links::RawPeer& peer) const {
    peer.Send(cluster::EncodeHello(hello_));
    const std::optional<cluster::Frame> answer = peer.Read();
    const bool is_welcome =
        answer.has_value() && std::holds_alternative<Hello>(*answer);
    EXPECT_TRUE(is_welcome);
    return is_welcome ? std::get<Hello>(*answer) : Hello();
  }
  // Sends each text on a link of its own, and ends that.
  std::string SendEachOnLink(const Lines& texts) const {
    for (const std::string& text : texts) {
      links::RawPeer peer(ServerPortOf(1));
      Link(peer);
      peer.Send(text);
      peer.EndSending();
      if (peer.Read().has_value()) return "(an answer)";
    }
    return kClosed;
  }
  // A write as the owners of the key get it from its leader.
  std::string WriteUnder(cluster::Epoch epoch,
                         std::string value = "crab") const {
    std::vector<cluster::Message> messages;
    messages.push_back(
        {.partition = partition(),
         .epoch = epoch,
         .call = {.start = 1, .number = 1},
         .body = cluster::Write{
             .key = "otter",
             .record = {.stamp = {.ballot = {.epoch = this->epoch(),
                                             .round = 99,
                                             .server = hello_.server,
                                             .start = 1},
                                  .count = 1},
                        .value = std::move(value)}}});
    std::span<cluster::Message> rest(messages);
    return cluster::EncodeMessages(&rest);
  }
  cluster::PartitionNumber partition() const {
    return map_.PartitionOf(cluster::HashSlotOf("otter"));
  }
  cluster::Epoch epoch() const { return map_.partitions[partition()].epoch(); }

  // How many heartbeats of server 3 have reached server 1.
  uint64_t CountHeartbeats() const {
    links::RawPeer peer(ServerPortOf(1));
    return Link(peer).heartbeats.heard.at(2);
  }
  // Starts server 3 with the old copy of its directory, and then with the right
  // one again.
  std::string StartOldCopy() {
    // The others must remember a later heartbeat than the copy has. It may have
    // one that was not sent yet.
    EXPECT_TRUE(Await([&] { return CountHeartbeats() > old_heartbeats_ + 1; }));
    servers_[2].Stop();
    EXPECT_OK(old_->Start());
    EXPECT_TRUE(Await([&] { return !old_->failure().ok(); }));
    std::string answer(old_->failure().message());
    old_->Stop();
    EXPECT_OK(servers_[2].Start());
    Handshake(3, hello_);  // It waits for a handshake of each server.
    return answer;
  }

  // --- The table -------------------------------------------------------------

  void Check(const Row& row) {
    SCOPED_TRACE(row.name);
    constexpr size_t kMaxBytes = size_t{16} << 20;
    const size_t before = AllocatedBytes();
    EXPECT_THAT(row.ask(), HasSubstr(row.answer));
    for (const int number : {1, 2, 3, 4}) ExpectNoChange(number);
    EXPECT_LT(AllocatedBytes(), before + kMaxBytes);
    clients_.clear();
  }
  void ExpectNoChange(int number) {
    SCOPED_TRACE(absl::StrCat("server ", number));
    TestClient& client = Connect(number);
    EXPECT_EQ(AskUntil(client, "get otter", "$"), "$7\r\n");
    EXPECT_EQ(client.ReadTo("\r\n"), "urchins\r\n");
    EXPECT_EQ(client.Ask("select 1"), "+OK\r\n");
    EXPECT_EQ(AskUntil(client, "get otter", "$"), "$5\r\n");
    EXPECT_EQ(client.ReadTo("\r\n"), "clams\r\n");
    const auto before =
        std::exchange(stored_[number - 1], servers_[number - 1].Stored());
    EXPECT_TRUE(stored_[number - 1] == before);
  }

  std::vector<Lissomd> servers_;
  std::vector<std::map<std::string, std::string>> stored_;  // By each of them.
  std::vector<std::unique_ptr<TestClient>> clients_;
  std::optional<Lissomd> old_;  // Server 3, with a copy of its directory.
  uint64_t old_heartbeats_ = 0;
  cluster::Map map_;
  Hello hello_;  // Of server 5.
};

std::string CommandOf(const Lines& arguments) {
  std::string bytes;
  resp::Writer writer(&bytes);
  writer.Array(arguments.size());
  for (const std::string& argument : arguments) writer.String(argument);
  return bytes;
}

// All texts that `text` begins with, but not itself.
Lines BeginningsOf(const std::string& text) {
  Lines beginnings;
  for (size_t size = 0; size < text.size(); ++size) {
    beginnings.push_back(text.substr(0, size));
  }
  return beginnings;
}

TEST_F(BadInput, GetsAnErrorAndChangesNothing) {
  Random random(TestSeed());
  Lines noise;
  Lines frames_of_noise;
  for (uint64_t i = 0; i < Scaled(200); ++i) {
    noise.push_back(cluster::RandomBytes(random, random.Uniform(300)));
    frames_of_noise.push_back(cluster::FrameOf(noise.back()));
  }
  const std::vector<Row> rows = {
      // --- Numbers and options -----------------------------------------------
      {"an even N", "copies must be 1, 3, 5 or 7",
       [&] { return Start({"--copies=2"}); }},
      {"R is 0", "from 1 to 3",
       [&] {
         return Ask(1, {"select 1", "lissom level r 0"});
       }},
      {"W is above N", "from 1 to 3",
       [&] {
         return Ask(1, {"select 1", "lissom level w 4"});
       }},
      {"a level that does not exist", "LOCAL_QUORUM, EACH_QUORUM, ALL or",
       [&] {
         return Ask(1, {"select 1", "lissom level r local_one"});
       }},
      {"an expiry that is not positive", "invalid expire time",
       [&] { return Ask(1, {"set otter crab ex 0"}); }},

      // --- Contexts ----------------------------------------------------------
      {"a context of another key", "context is damaged",
       [&] { return SetWithContext(ContextOf(1, "heron")); }},
      {"a context of another cluster", "context is damaged",
       [&] { return SetWithContext(ContextOf(4, "otter")); }},
      {"a context with one changed byte", "context is damaged",
       [&] {
         const std::string right = ContextOf(1, "otter");
         std::string answer;
         for (size_t i = 0; i < right.size(); ++i) {
           std::string wrong = right;
           wrong[i] = wrong[i] == '0' ? '1' : '0';
           answer = SetWithContext(wrong);
         }
         return answer;
       }},

      // --- Limits ------------------------------------------------------------
      {"a value over the limit", "at most 16777216",
       [&] {
         const std::string value(cluster::kMaxValueBytes + 1, 'v');
         return Ask(1, {CommandOf({"SET", "otter", value})});
       }},
      {"a key over the limit", "at most 65536",
       [&] {
         const std::string key(cluster::kMaxKeyBytes + 1, 'k');
         return Ask(1, {CommandOf({"SET", key, "crab"})});
       }},
      {"an absurd length", "Protocol error",
       [&] { return Ask(1, {"*3\r\n$99999999999999"}); }},
      {"a weight over the limit", "from 0 to 1000",
       [&] { return Ask(1, {"lissom weight 1 1001"}); }},
      {"the name of a rack over the limit", "at most 255 bytes",
       [&] { return Start({"--rack=" + std::string(256, 'r')}); }},

      // --- Bytes from clients ------------------------------------------------
      {"a command that is cut at every byte", kClosed,
       [&] {
         return SendEach(ClientPortOf(1),
                         BeginningsOf(CommandOf({"SET", "otter", "crab"})));
       }},
      {"random bytes from clients", kClosed,
       [&] { return SendEach(ClientPortOf(1), noise); }},
      {"a request of a web page", kClosed,
       [&] { return Ask(1, {"POST / HTTP/1.1"}); }},
      {"a client that sends without reading", "no more is taken",
       [&] {
         constexpr size_t kMaxSent = size_t{64} << 20;
         const std::string line = "echo " + std::string(50'000, 'x') + "\r\n";
         const size_t sent = Connect(1).SendUntilFull(line, kMaxSent);
         return sent < kMaxSent ? "no more is taken" : "all was taken";
       }},

      // --- Bytes from servers ------------------------------------------------
      {"a handshake that is cut at every byte", kClosed,
       [&] {
         return SendEach(ServerPortOf(1),
                         BeginningsOf(cluster::EncodeHello(hello_)));
       }},
      {"random bytes in place of a handshake", kClosed,
       [&] { return SendEach(ServerPortOf(1), noise); }},
      {"frames of random bytes in place of a handshake", kClosed,
       [&] { return SendEach(ServerPortOf(1), frames_of_noise); }},
      {"a message that is cut at every byte", kClosed,
       [&] { return SendEachOnLink(BeginningsOf(WriteUnder(epoch()))); }},
      {"random bytes in place of a message", kClosed,
       [&] { return SendEachOnLink(noise); }},
      {"frames of random bytes in place of a message", kClosed,
       [&] { return SendEachOnLink(frames_of_noise); }},

      // --- Servers that do not belong here -----------------------------------
      {"a handshake of another cluster", "another cluster",
       [&] {
         cluster::Map other = map_;
         ++other.cluster;
         return HandshakeWith(
             [&](Hello& hello) { hello.map = cluster::EncodeMap(other); });
       }},
      {"a handshake of another version", "version",
       [&] { return HandshakeWith([](Hello& hello) { ++hello.protocol; }); }},
      {"a handshake of a higher level", "written by a later version",
       [&] {
         return HandshakeWith([](Hello& hello) { hello.levels = {9, 9, 9}; });
       }},
      {"a handshake of a lower level", "Upgrade that server",
       [&] {
         return HandshakeWith([](Hello& hello) { hello.levels = {1, 1, 1}; });
       }},
      {"a handshake with the receiver's own number", "two servers",
       [&] { return HandshakeWith([](Hello& hello) { hello.server = 1; }); }},
      {"a handshake with the number of another server", "another directory",
       [&] { return HandshakeWith([](Hello& hello) { hello.server = 2; }); }},
      {"a copy of a server's directory at another address",
       "is an old copy: server",
       [&] {
         Lissomd copy(6, {});
         copy.CopyDirectory(servers_[1]);
         EXPECT_OK(copy.Start());
         EXPECT_TRUE(Await([&] { return !copy.failure().ok(); }));
         return std::string(copy.failure().message());
       }},
      {"a directory that is older than its peers remember", "an old copy",
       [&] { return StartOldCopy(); }},

      // --- Messages of another epoch -----------------------------------------
      // They get no answer. The link closes because the test ends it.
      {"a message of an earlier epoch", kClosed,
       [&] { return SendEachOnLink({WriteUnder(epoch() - 1)}); }},
      {"a message of a later epoch", kClosed,
       [&] { return SendEachOnLink({WriteUnder(epoch() + 1000)}); }},
      {"32 MiB of messages of a later epoch", kClosed,
       [&] {
         const std::string value(size_t{1} << 20, 'v');
         std::string all;
         for (int i = 0; i < 32; ++i) all += WriteUnder(epoch() + 1000, value);
         return SendEachOnLink({all});
       }},

      // --- Servers that come and go ------------------------------------------
      {"a join that names itself", "--join: ",
       [&] { return Start({"--join=" + AddressOf(ClientPortOf(6))}); }},
      {"a join at the address of another server", "server 2 has the address",
       [&] {
         return HandshakeWith([](Hello& hello) {
           hello = {
               .directory = 66,
               .joins = cluster::Server{.address = AddressOf(ServerPortOf(2)),
                                        .directory = 66}};
         });
       }},
      {"the only server is to leave", "cannot",
       [&] { return Ask(4, {"lissom leave 1"}); }},
      {"too few servers would be left for three copies", "cannot",
       [&] { return Ask(1, {"lissom leave 2"}); }},
      {"a server that is up is to be replaced", "server 2 was heard in",
       [&] { return Ask(1, {"lissom replace 2"}); }},
      {"a server that was never there is to be replaced", "never",
       [&] { return Ask(1, {"lissom replace 9"}); }},
  };
  for (const Row& row : rows) Check(row);

  // With the right epoch the same message changes something, so the rows would
  // have noticed it. And the servers can still decide on a map.
  EXPECT_EQ(SendEachOnLink({WriteUnder(epoch())}), kClosed);
  EXPECT_TRUE(Await([&] { return servers_[0].Stored() != stored_[0]; }));
  EXPECT_THAT(AskUntil(Connect(1), "lissom weight 2 2", "+"),
              StartsWith("+server 2 has the weight 2"));
}

}  // namespace
}  // namespace lissom::server::bad_input_test
