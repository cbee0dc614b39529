// The commands that real Redis has not, or answers in another way. Those that
// it answers in the same way are in redis_test.cc.
#include "src/distributed/server/commands/commands.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/net/resp/inline_arguments.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/context/link_faults.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::commands_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

// Writes down what it is asked to do.
class FakeLinks final : public LinkFaults {
 public:
  void Drop(cluster::ServerNumber to) override {
    done.push_back(absl::StrCat("drop ", to));
  }
  void Delay(cluster::ServerNumber to, absl::Duration delay) override {
    done.push_back(
        absl::StrCat("delay ", to, " ", absl::FormatDuration(delay)));
  }
  void Clear(cluster::ServerNumber to) override {
    done.push_back(absl::StrCat("clear ", to));
  }

  std::vector<std::string> done;
};

class CommandsTest : public testing::Test {
 protected:
  CommandsTest() {
    facts_.version = "0.2.0";
    facts_.address = "127.0.0.1";
    facts_.port = 7101;
    facts_.workers = 4;
    facts_.map = [this] { return map_; };
    facts_.copies = [] { return 3; };
    facts_.change = [this](const cluster::MapChange& change,
                           absl::Duration /*timeout*/, const auto& done) {
      absl::StatusOr<cluster::Map> next = cluster::Apply(*map_, change);
      if (next.ok()) SetMap(*next);
      done(next.status());
    };
    facts_.faults = &links_;
  }

  void SetMap(cluster::Map map) {
    map_ = std::make_shared<cluster::Map>(std::move(map));
  }

  Answer Run(const std::string& line) {
    return commands().Run(*resp::SplitInlineArguments(line), *session_);
  }
  std::string Ask(const std::string& line) { return Run(line).reply; }
  // For a command that is answered later.
  std::string AskLate(const std::string& line) {
    const Answer answer = Run(line);
    std::string reply;
    if (answer.late == nullptr) return answer.reply;
    answer.late(absl::Seconds(2),
                [&](LateResult late) { reply = std::move(late.reply); });
    return reply;
  }

  // Made with the first command, so that a test can change the facts first.
  Commands& commands() {
    if (commands_ == nullptr) {
      commands_ = std::make_unique<Commands>(facts_);
      session_ = &commands_->sessions().Open("127.0.0.1:5", "127.0.0.1:7101",
                                             facts_.clock->Monotonic());
    }
    return *commands_;
  }

  std::shared_ptr<const cluster::Map> map_ =
      std::make_shared<cluster::Map>(cluster::CreatedMap(4));
  FakeLinks links_;
  ServerFacts facts_;
  std::unique_ptr<Commands> commands_;
  Session* session_ = nullptr;
};

TEST_F(CommandsTest, SelectDecidesWhereCommandsGo) {
  facts_.clock = std::make_shared<ManualClock>(absl::FromUnixMillis(1234));
  EXPECT_EQ(Run("get a").calls->Make(0).database, cluster::Database::kStrong);
  EXPECT_EQ(Ask("select 1"), "+OK\r\n");
  EXPECT_EQ(Run("get a").calls->Make(0),
            (cluster::Call{.key = "a",
                           .value = {},
                           .database = cluster::Database::kEventual,
                           .time_ms = 1234}));
  EXPECT_THAT(Ask("client info"), HasSubstr(" db=1 "));
  EXPECT_EQ(Ask("reset"), "+RESET\r\n");
  EXPECT_THAT(Ask("client info"), HasSubstr(" db=0 "));
}

TEST_F(CommandsTest, LissomLevelHoldsForTheEventualDatabase) {
  using cluster::Consistency;
  const std::string quorums =
      "*4\r\n$1\r\nR\r\n$6\r\nQUORUM\r\n$1\r\nW\r\n$6\r\nQUORUM\r\n";
  Ask("select 1");
  EXPECT_EQ(Ask("lissom level"), quorums);
  EXPECT_EQ(Ask("lissom level STRICT w all r one"), "+OK\r\n");
  EXPECT_EQ(Ask("lissom level w 1 r 4").substr(0, 4), "-ERR");
  EXPECT_EQ(Ask("lissom level"),
            "*5\r\n$1\r\nR\r\n$1\r\n1\r\n$1\r\nW\r\n$3\r\nALL\r\n"
            "$6\r\nSTRICT\r\n");
  EXPECT_EQ(
      Run("set a 1").calls->Make(0).level,
      (Consistency{.read = 1, .write = Consistency::kAll, .strict = true}));
  Ask("select 0");
  EXPECT_EQ(Run("set a 1").calls->Make(0).level, Consistency());
  Ask("select 1");
  EXPECT_EQ(Ask("lissom level r 3"), "+OK\r\n");
  EXPECT_EQ(Run("lissom get a").calls->Make(0).level, (Consistency{.read = 3}));
  Ask("reset");
  Ask("select 1");
  EXPECT_EQ(Ask("lissom level"), quorums);
}

TEST_F(CommandsTest, SaysWhatIsWrong) {
  struct Row {
    int database;
    std::string line;
    std::string error;
  };
  const std::string strong =
      absl::StrCat(" needs a strong database: SELECT 0", kEventualDbAdvice);
  const std::string eventual = absl::StrCat(
      " needs an eventual database: SELECT 1. DB 0 has one version of each key "
      "and always uses majorities",
      kEventualDbAdvice);
  const std::string count =
      " must be ONE, QUORUM, LOCAL_QUORUM, EACH_QUORUM, ALL or a number from 1 "
      "to 3, the number of copies";
  const std::string no_server =
      " is not the number of a server: LISSOM STATUS shows these";
  const std::string weight =
      "a weight is a number from 0 to 1000 with up to two decimals";
  const std::string time =
      "the time must be a number of milliseconds from 0 to 3600000";
  const std::vector<Row> rows = {
      {1, "select 16", "DB index is out of range"},
      {1, "incr a", "INCR" + strong},
      {1, "incr", "wrong number of arguments for 'incr' command"},
      {1, "setnx a 1", "SETNX" + strong},
      {1, "set a 1 nx", "SET with NX or XX" + strong},
      {1, "set a 1 xx", "SET with NX or XX" + strong},
      {1, "set a 1 get", "SET with GET or KEEPTTL" + strong},
      {1, "hset a f 1", "HSET" + strong},
      {1, "set a 1 nx xx", "syntax error"},
      {0, "mset a 1 b", "wrong number of arguments for 'mset' command"},
      {0, "blpop a 0",
       "BLPOP is not supported: lissom has no blocking pops; use the form "
       "without the B"},
      {0, "Subscribe a", "SUBSCRIBE is not supported: lissom has no pub/sub"},
      {0, "xadd a * f 1", "XADD is not supported: lissom has no streams"},
      {0, "rename a b",
       "RENAME cannot write with several keys, because lissom is atomic for "
       "one key only. Send one command for each key, or keep the data under "
       "one key, for example in a hash"},
      {0, "lissom get a", "LISSOM GET" + eventual},
      {0, "lissom set a 1", "LISSOM SET" + eventual},
      {0, "lissom del a", "LISSOM DEL" + eventual},
      {1, "lissom get a b",
       "wrong number of arguments for 'lissom|get' command"},
      {1, "lissom set a", "wrong number of arguments for 'lissom|set' command"},
      {1, "lissom del", "wrong number of arguments for 'lissom|del' command"},
      {1, "lissom set a 1 context", "syntax error"},
      {1, "lissom set a 1 seen c", "syntax error"},
      {1, "lissom set a 1 context c nx", "syntax error"},
      {1, "lissom del a context", "syntax error"},
      {0, "lissom level", "LISSOM LEVEL" + eventual},
      {1, "lissom level r 0", "R" + count},
      {1, "lissom level w 4", "W" + count},
      {1, "lissom level w many", "W" + count},
      {1, "lissom level r local_one", "R" + count},
      {1, "lissom level r", "syntax error"},
      {1, "lissom level r 1 r 2", "syntax error"},
      {1, "lissom level strict strict", "syntax error"},
      {1, "lissom level n 1", "syntax error"},
      {0, "lissom leave two", "\"two\"" + no_server},
      {0, "lissom replace 0", "\"0\"" + no_server},
      {0, "lissom weight 4294967296 1", "\"4294967296\"" + no_server},
      {0, "lissom weight 1 1000.01", weight},
      {0, "lissom weight 1 -1", weight},
      {0, "lissom weight 1 much", weight},
      {0, "lissom wait long", time},
      {0, "lissom wait -1", time},
      {0, "lissom wait 3600001", time},
      {0, "lissom wait 1 2", "syntax error"},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.line);
    EXPECT_EQ(Ask(absl::StrCat("select ", row.database)), "+OK\r\n");
    const Answer answer = Run(row.line);
    EXPECT_EQ(answer.reply, absl::StrCat("-ERR ", row.error, "\r\n"));
    EXPECT_EQ(answer.calls, nullptr);
    EXPECT_EQ(answer.late, nullptr);
  }
}

TEST_F(CommandsTest, HelloChoosesTheProtocol) {
  const std::string handshake =
      "*14\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.0.0\r\n"
      "$5\r\nproto\r\n:2\r\n$2\r\nid\r\n:1\r\n$4\r\nmode\r\n"
      "$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
      "$7\r\nmodules\r\n*0\r\n";
  EXPECT_EQ(Ask("hello"), handshake);
  EXPECT_EQ(Ask("hello 2 setname me"), handshake);
  EXPECT_EQ(Ask("client getname"), "$2\r\nme\r\n");
  EXPECT_THAT(Ask("hello 3"), testing::StartsWith("%7\r\n"));
  EXPECT_EQ(Ask("config get save"), "%1\r\n$4\r\nsave\r\n$0\r\n\r\n");
  EXPECT_EQ(Ask("reset"), "+RESET\r\n");
  EXPECT_EQ(Ask("hello"), handshake);
  EXPECT_EQ(
      Ask("hello 2 auth me secret"),
      "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
}

TEST_F(CommandsTest, ClientDescribesConnections) {
  EXPECT_EQ(Ask("client id"), ":1\r\n");
  EXPECT_EQ(Ask("client setinfo lib-name redis-py"), "+OK\r\n");
  EXPECT_EQ(Ask("client setinfo nonsense 1"),
            "-ERR Unrecognized option 'nonsense'\r\n");
  const std::string long_name(1025, 'n');
  EXPECT_THAT(Ask("client setname " + long_name), HasSubstr("1024 bytes"));
  EXPECT_THAT(Ask("hello 2 setname " + long_name), HasSubstr("1024 bytes"));
  Ask("client setname me");
  const std::string line =
      "id=1 addr=127.0.0.1:5 laddr=127.0.0.1:7101 name=me age=0 db=0 resp=2\n";
  EXPECT_THAT(Ask("client info"), HasSubstr(line));
  commands().sessions().Open("127.0.0.1:6", "", facts_.clock->Monotonic());
  EXPECT_THAT(Ask("client list"), HasSubstr(line + "id=2 addr=127.0.0.1:6"));
  commands().sessions().Close(2);
  EXPECT_THAT(Ask("client list"), Not(HasSubstr("id=2")));
}

TEST_F(CommandsTest, ConfigGetFindsSettingsByPattern) {
  EXPECT_EQ(Ask("config get appendonly"),
            "*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
  EXPECT_EQ(Ask("config get MAXMEMORY*"),
            "*4\r\n$9\r\nmaxmemory\r\n$1\r\n0\r\n$16\r\nmaxmemory-policy\r\n"
            "$10\r\nnoeviction\r\n");
  EXPECT_EQ(
      Ask("config get port databases port"),
      "*4\r\n$9\r\ndatabases\r\n$2\r\n16\r\n$4\r\nport\r\n$4\r\n7101\r\n");
}

TEST_F(CommandsTest, InfoHasSections) {
  const std::string all = Ask("info");
  EXPECT_THAT(all, HasSubstr("# Server\r\nredis_version:7.0.0\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\nlissom_version:0.2.0\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\n\r\n# Clients\r\nconnected_clients:1\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\nrole:master\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\ncluster_enabled:0\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\nlissom_servers:1,2,3,4\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\nlissom_down:\r\n"));
  EXPECT_THAT(all, HasSubstr("\r\nlissom_copies:3\r\n"));
  const auto titles = [](const std::string& info) {
    std::string found;
    for (size_t at = 0; (at = info.find("\n# ", at)) != info.npos; ++at) {
      found += info.substr(at, info.find('\r', at) - at);
    }
    return found;
  };
  EXPECT_EQ(titles(Ask("info everything")), titles(all));
  EXPECT_THAT(Ask("info CLIENTS"), HasSubstr("\r\n# Clients\r\n"));
  EXPECT_THAT(Ask("info CLIENTS"), Not(HasSubstr("# Server")));
  EXPECT_EQ(Ask("info nonsense"), "$0\r\n\r\n");
}

TEST_F(CommandsTest, InfoNamesTheServersThatAreDown) {
  facts_.down = [] { return std::vector<cluster::ServerNumber>{2, 5}; };
  EXPECT_THAT(Ask("info cluster"), HasSubstr("\r\nlissom_down:2,5\r\n"));
}

TEST_F(CommandsTest, CommandDescribesCommands) {
  EXPECT_EQ(Ask("command info get nonsense del"),
            "*3\r\n"
            "*10\r\n$3\r\nget\r\n:2\r\n*2\r\n+readonly\r\n+fast\r\n"
            ":1\r\n:1\r\n:1\r\n*1\r\n+@read\r\n*0\r\n*0\r\n*0\r\n"
            "$-1\r\n"
            "*10\r\n$3\r\ndel\r\n:-2\r\n*1\r\n+write\r\n:1\r\n:-1\r\n:1\r\n"
            "*1\r\n+@write\r\n*0\r\n*0\r\n*0\r\n");
  EXPECT_EQ(Ask("command docs get"),
            "*2\r\n$3\r\nget\r\n*4\r\n$7\r\nsummary\r\n"
            "$18\r\nThe value of a key\r\n$5\r\ngroup\r\n$6\r\nstring\r\n");
  EXPECT_EQ(Ask("command docs get nonsense GET get"), Ask("command docs get"));
  const std::string count = Ask("command count").substr(1);
  EXPECT_THAT(Ask("command"), StartsWith("*" + count));
  EXPECT_THAT(Ask("command info"), StartsWith("*" + count));
  EXPECT_THAT(Ask("command list"),
              StartsWith("*" + count + "$6\r\nappend\r\n$6\r\nasking\r\n"));
  EXPECT_THAT(Ask("config help"), HasSubstr("\r\n+GET pattern [pattern ...]"));
  EXPECT_THAT(Ask("lissom help"),
              HasSubstr("\r\n+    Answer: [\"context\", text, \"versions\", "));
}

// While the server joins a cluster.
TEST_F(CommandsTest, WorkWithoutAMap) {
  map_ = nullptr;
  EXPECT_THAT(Ask("info cluster"), HasSubstr("\r\nlissom_servers:\r\n"));
  EXPECT_THAT(Ask("lissom owners a"), StartsWith("-TRYAGAIN this server is"));
}

TEST_F(CommandsTest, LissomStatusIsWhatTheServerSays) {
  facts_.status = [] { return "{}"; };
  EXPECT_EQ(Ask("lissom status"), "$2\r\n{}\r\n");
}

TEST_F(CommandsTest, LissomOwnersNamesThoseThatGetACopyApart) {
  SetMap(cluster::WithPartitions(cluster::CreatedMap(6, 5), "1 2>4 0>5 +6"));
  EXPECT_EQ(Ask("lissom owners a"),
            "*8\r\n$9\r\npartition\r\n:60\r\n$5\r\nepoch\r\n:1\r\n"
            "$6\r\nowners\r\n*2\r\n:1\r\n:2\r\n"
            "$11\r\nnext owners\r\n*3\r\n:4\r\n:5\r\n:6\r\n");
}

TEST_F(CommandsTest, LissomWaitSaysWhatIsLeft) {
  absl::Status settled;
  std::vector<absl::Duration> timeouts;
  facts_.await_settled = [&](absl::Duration timeout, const auto& done) {
    timeouts.push_back(timeout);
    done(settled);
  };
  EXPECT_EQ(AskLate("lissom wait"), "+OK\r\n");
  settled = absl::UnavailableError("7 copies are missing");
  EXPECT_EQ(AskLate("lissom wait 50"), "-TRYAGAIN 7 copies are missing\r\n");
  EXPECT_THAT(timeouts, ElementsAre(absl::Seconds(2), absl::Milliseconds(50)));
}

// Of four servers with three copies of 64 partitions, each has 48.
TEST_F(CommandsTest, ChangesOfTheMapSayWhatWillMove) {
  const std::string moves =
      "Now 48 copies of partitions will be made; LISSOM WAIT waits for that";
  EXPECT_EQ(AskLate("lissom weight 4 1"),
            "+server 4 has the weight 1. No data have to move\r\n");
  EXPECT_EQ(AskLate("lissom leave 4"),
            "+server 4 leaves the cluster when others have all of its data. " +
                moves + "\r\n");
  SetMap(cluster::CreatedMap(4));
  EXPECT_EQ(AskLate("lissom weight 4 0"),
            "+server 4 has the weight 0. " + moves + "\r\n");
  SetMap(cluster::CreatedMap(4));
  EXPECT_EQ(AskLate("lissom replace 4"),
            "+server 4 is no longer a server of the cluster. " + moves +
                ". If server 4 is cut off but alive, reads with R below a "
                "majority may be stale\r\n");
  // Nobody can read there what was removed before.
  EXPECT_EQ(
      AskLate("lissom replace 4"),
      "+server 4 is no longer a server of the cluster. " + moves + "\r\n");
  EXPECT_THAT(Ask("info cluster"), HasSubstr("\r\nlissom_servers:1,2,3\r\n"));
}

TEST_F(CommandsTest, APartialReplacementSaysWhatTheServerKeeps) {
  cluster::Map map = cluster::CreatedMap(5);
  for (auto& each : map.partitions)
    each = cluster::PartitionMap::Of(1, {1, 2, 3});
  map.partitions[7] = cluster::PartitionMap::Of(1, {1, 3, 0});
  SetMap(map);
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(AskLate("lissom replace 3"),
                StartsWith("+server 3 is replaced in part: without it 1 "
                           "partition (7) has no majority"));
  }
}

TEST_F(CommandsTest, ChangesOfTheMapSayWhyNot) {
  EXPECT_EQ(AskLate("lissom leave 5"),
            "-ERR the cluster has never had a server 5\r\n");
  SetMap(cluster::CreatedMap(3));
  EXPECT_THAT(AskLate("lissom leave 3"),
              StartsWith("-ERR server 3 cannot leave: "));
  facts_.change = [](const auto&, auto, const auto& done) {
    done(absl::UnavailableError("the voters are silent"));
  };
  commands_.reset();
  EXPECT_EQ(AskLate("lissom leave 3"), "-TRYAGAIN the voters are silent\r\n");
}

TEST_F(CommandsTest, DebugLinkDisturbsLinks) {
  facts_.debug = true;
  EXPECT_EQ(Ask("debug link 2 drop"), "+OK\r\n");
  EXPECT_EQ(Ask("debug link 2 delay 250"), "+OK\r\n");
  EXPECT_EQ(Ask("debug link 2 clear"), "+OK\r\n");
  EXPECT_THAT(links_.done, ElementsAre("drop 2", "delay 2 250ms", "clear 2"));
  links_.done.clear();
  EXPECT_EQ(Ask("debug link 1 drop"), "-ERR there is no link to server 1\r\n");
  EXPECT_EQ(Ask("debug link 5 drop"), "-ERR there is no link to server 5\r\n");
  EXPECT_EQ(Ask("debug link 2 drop 1"), "-ERR syntax error\r\n");
  EXPECT_EQ(Ask("debug link 2 delay"), "-ERR syntax error\r\n");
  EXPECT_EQ(
      Ask("debug link 2 delay -1"),
      "-ERR the delay must be a number of milliseconds from 0 to 60000\r\n");
  EXPECT_THAT(links_.done, IsEmpty());
}

TEST_F(CommandsTest, DebugLinkNeedsItsSwitch) {
  EXPECT_THAT(Ask("debug link 2 drop"),
              StartsWith("-ERR DEBUG command not allowed"));
  EXPECT_THAT(links_.done, IsEmpty());
}

// FindCommand and SubcommandsOf rely on it, and so do people who read the
// table.
TEST(CommandTable, IsSortedAndComplete) {
  const std::span<const CommandInfo> all = AllCommands();
  EXPECT_TRUE(std::is_sorted(all.begin(), all.end(),
                             [](const CommandInfo& a, const CommandInfo& b) {
                               return a.name < b.name;
                             }));
  for (const CommandInfo& command : all) {
    EXPECT_EQ(FindCommand(command.name), &command);
    EXPECT_NE(command.arity, 0) << command.name;
    EXPECT_THAT(command.group, Not(IsEmpty())) << command.name;
    EXPECT_THAT(command.summary, Not(IsEmpty())) << command.name;
    EXPECT_EQ(command.has_subcommands, !SubcommandsOf(command.name).empty())
        << command.name;
    // Without a function there must be a subcommand.
    EXPECT_TRUE(command.run != nullptr || command.on_keys != nullptr ||
                command.arity == -2)
        << command.name;
  }
}

}  // namespace
}  // namespace lissom::server::commands_test
