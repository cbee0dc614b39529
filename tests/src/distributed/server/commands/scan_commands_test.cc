// The commands on all keys, and their cursors, over one real worker.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/worker/worker.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/context/scan_cursors.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::scan_commands_test {
namespace {

using cluster::Database;
using Done = std::function<void(absl::StatusOr<cluster::Reply>)>;

class AllKeys : public testing::Test {
 protected:
  AllKeys() {
    facts_.map = [this] { return map_; };
    facts_.compute = [](const std::function<void()>& task) { task(); };
    facts_.call = [this](cluster::Call call, absl::Duration timeout,
                         Done done) {
      if (call.kind == cluster::Call::Kind::kDelete && call.key == "stays") {
        return done(absl::UnavailableError("no majority"));
      }
      waiting_[++calls_] = std::move(done);
      const cluster::PartitionNumber partition = map_->PartitionOf(call.slot());
      inbox_.push_back(
          {.message = {.partition = partition,
                       .call = {0, calls_},
                       .body = cluster::ClientCall{std::move(call), timeout}}});
    };
    worker_.SetWallClock(1000);
  }
  static std::shared_ptr<const cluster::Map> SingleServerMap() {
    cluster::Map map =
        *cluster::FixedMap({.addresses = {"a"}, .copies = 1, .partitions = 64});
    return std::make_shared<const cluster::Map>(map);
  }

  void Set(const std::string& key, int database = 0,
           cluster::ValueType type = cluster::ValueType::kString) {
    cluster::Call set = {.kind = cluster::Call::Kind::kSet,
                         .key = key,
                         .value = "v",
                         .database = static_cast<Database>(database),
                         .type = type};
    if (key == "brief") set.expiry_ms = 2000;
    facts_.call(set, absl::Seconds(1),
                [](const auto& reply) { EXPECT_OK(reply); });
    RunCalls();
  }
  void RunCalls() {
    while (!inbox_.empty()) {
      cluster::Output output;
      worker_.Step(absl::ZeroDuration(), std::exchange(inbox_, {}), {},
                   &output);
      ASSERT_OK(store_.Commit());
      for (cluster::Outgoing& answer : output.answers) {
        waiting_.extract(answer.message.call.number)
            .mapped()(
                std::get<cluster::ClientAnswer>(answer.message.body).reply);
      }
    }
  }
  // Returns the lines of the reply without those that only have a length.
  std::vector<std::string> Lines(const std::string& command) {
    std::vector<std::string> words = absl::StrSplit(command, ' ');
    Answer answer;
    Invocation call = {
        *FindCommand(words[0]),      words, session_, sessions_, facts_,
        resp::Writer(&answer.reply), answer};
    call.info.run(call);
    if (answer.late != nullptr) {
      answer.late(absl::Seconds(1), [&](LateResult late) {
        answer.reply = std::move(late.reply);
      });
    }
    RunCalls();
    std::vector<std::string> lines =
        absl::StrSplit(answer.reply, "\r\n", absl::SkipEmpty());
    std::erase_if(lines, [](const std::string& line) {
      return line[0] == '*' || (line[0] == '$' && line != "$-1");
    });
    return lines;
  }
  std::string Ask(const std::string& command) {
    std::string text;
    for (const std::string& line : Lines(command)) {
      absl::StrAppend(&text, text.empty() ? "" : " ", line);
    }
    return text;
  }

  const std::shared_ptr<const cluster::Map> map_ = SingleServerMap();
  cluster::MapStore::Disk disk_;
  cluster::MapStore store_{disk_};
  uint64_t numbers_ = 1;
  cluster::Worker worker_{store_,
                          {.self = 1,
                           .map = map_,
                           .start = 1,
                           .next_number = [this] { return ++numbers_; }},
                          /*seed=*/1};
  std::vector<cluster::Event> inbox_;
  std::map<uint64_t, Done> waiting_;
  uint64_t calls_ = 0;
  ServerFacts facts_;
  Sessions sessions_;
  Session session_;
};

TEST_F(AllKeys, AnswerAsRedisDoes) {
  EXPECT_EQ(Ask("randomkey"), "$-1");
  for (const char* key : {"b", "a", "{b}1", "brief"}) Set(key);
  Set("c", 0, cluster::ValueType::kHash);
  Set("other", 7);
  worker_.SetWallClock(3000);
  const std::pair<const char*, const char*> cases[] = {
      {"dbsize", ":4"},
      {"keys *", "b {b}1 c a"},
      {"keys [ab]", "b a"},
      {"keys a", "a"},
      {"keys {b}*", "{b}1"},
      {"scan 0", "0 b {b}1 c a"},
      {"scan 3301 type HASH", "0 c"},
      {"scan 0 type stream", "0"},
      {"scan 16000 match {b}*", "0"},
      {"scan -1", "0"},
      {"scan x", "-ERR invalid cursor"},
      {"scan 18446744073709551616", "-ERR invalid cursor"},
      {"scan 0 count 0", "-ERR syntax error"},
      {"scan 0 count x", "-ERR value is not an integer or out of range"},
      {"scan 0 match", "-ERR syntax error"},
      {"flushdb now", "-ERR syntax error"},
      {"flushdb ASYNC", "+OK"},
      {"dbsize", ":0"},
  };
  for (const auto& [command, reply] : cases) {
    EXPECT_EQ(Ask(command), reply) << command;
  }
  session_.database = static_cast<Database>(7);
  EXPECT_EQ(Ask("randomkey"), "other");
}

TEST_F(AllKeys, AScanReturnsEachKeyOnce) {
  for (int i = 0; i < 200; ++i) Set(absl::StrCat(i < 100 ? "{t}" : "k", i));
  std::multiset<std::string> found;
  std::string cursor = "0";
  int commands = 0;
  do {
    const std::vector<std::string> lines = Lines("scan " + cursor);
    cursor = lines.at(0);
    EXPECT_LT(std::stoull(cursor), uint64_t{1} << 53);
    found.insert(lines.begin() + 1, lines.end());
  } while (++commands < 100 && cursor != "0");
  EXPECT_EQ(found.size(), 200u);
  EXPECT_EQ(std::set<std::string>(found.begin(), found.end()).size(), 200u);
  EXPECT_GT(commands, 5);
  EXPECT_LT(commands, 40);
  // An unknown handle begins its hash slot again, and a tag needs one page.
  const uint64_t before = calls_;
  const uint64_t unknown = (77 << 14) + cluster::HashSlotOf("t");
  EXPECT_EQ(Lines(absl::StrCat("scan ", unknown, " match {t}*")).size(), 101u);
  EXPECT_EQ(calls_, before + 1);
}

// This is server 1 of two. It has "b", and the other one has "a".
class SharedKeys : public AllKeys {
 protected:
  SharedKeys() {
    Set("a");
    Set("b");
    shown_.servers.push_back({.number = 2, .address = "two:17102"});
    for (size_t p = 32; p < 64; ++p) {
      shown_.partitions[p] = cluster::PartitionMap::Of(1, {2, 1});
    }
    shown_.cluster = 7;
    facts_.redirect = true;
    facts_.port = 7101;
    facts_.clock = clock_;
    facts_.map = [this] {
      return std::make_shared<const cluster::Map>(shown_);
    };
    Lead(32);
    clock_->Advance(absl::Minutes(1));
    Lead(32);
  }
  // The server leads the first `count` partitions from now on.
  void Lead(size_t count) {
    facts_.leaders = [count] {
      std::vector<cluster::ServerNumber> leaders(count, 1);
      leaders.resize(64, 2);
      return leaders;
    };
    facts_.scan_share->Update(facts_);
  }
  void SetAbsent(const std::vector<cluster::ServerNumber>& servers) {
    facts_.absent = [servers] { return servers; };
    facts_.scan_share->Update(facts_);
  }

  cluster::Map shown_ = *map_;
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
};

TEST_F(SharedKeys, OnlyTheOwnPartitionsAreListed) {
  EXPECT_EQ(Ask("scan 0"), "0 b");
  EXPECT_EQ(Ask("scan " + Lines("scan 0 count 1").at(0)), "0");
  EXPECT_EQ(Ask("dbsize"), ":1");
}

TEST_F(SharedKeys, TheFirstOwnerListsWhatAnotherServerLeads) {
  Lead(0);
  EXPECT_EQ(Ask("dbsize"), ":0");
  clock_->Advance(absl::Hours(1));
  EXPECT_EQ(Ask("scan 0"), "0 b");
  EXPECT_EQ(Ask("dbsize"), ":0");
}

TEST_F(SharedKeys, TheKeysOfAnAbsentFirstOwnerAreListedForAWhile) {
  SetAbsent({2});
  EXPECT_EQ(Ask("dbsize"), ":1");
  SetAbsent({});
  EXPECT_EQ(Ask("keys *"), "b a");
  clock_->Advance(ScanShare::kKeepTime);
  EXPECT_EQ(Ask("keys *"), "b");
}

TEST_F(SharedKeys, ALateLinkInANewClusterRepeatsNoKeys) {
  facts_.scan_share = std::make_shared<ScanShare>();
  shown_.cluster = 0;
  SetAbsent({2});
  shown_.cluster = 7;
  clock_->Advance(absl::Seconds(5));
  EXPECT_EQ(Ask("keys *"), "b a");
  SetAbsent({});
  EXPECT_EQ(Ask("keys *"), "b");
}

TEST_F(SharedKeys, ALostLeadIsListedForAWhileAndUntilTheScanEnds) {
  Lead(64);
  Lead(32);
  EXPECT_EQ(Ask("keys *"), "b a");
  const std::string cursor = Lines("scan 0 count 1").at(0);
  clock_->Advance(ScanShare::kKeepTime);
  EXPECT_EQ(Ask("keys *"), "b");
  EXPECT_EQ(Ask("scan " + cursor), "0 a");
}

TEST_F(SharedKeys, AfterARestartAScanBeginsAgainOnceWithAllPartitions) {
  std::string cursor = Lines("scan 0 count 1").at(0);
  facts_.scan_cursors = std::make_shared<ScanCursors>();
  EXPECT_EQ(Ask("scan " + cursor), "0 b a");
  cursor = absl::StrCat(ScanCursors().CursorOf({8192, "forgotten"}));
  EXPECT_EQ(Ask("scan " + cursor), "0 a");
}

TEST_F(SharedKeys, ALongScanFindsKeysThatMoveBetweenOtherServers) {
  const std::string cursor = Lines("scan 0 count 1").at(0);
  shown_.servers.push_back({.number = 3, .address = "three:17103"});
  shown_.partitions[shown_.PartitionOf(cluster::HashSlotOf("a"))] =
      cluster::PartitionMap::Of(2, {3, 1});
  EXPECT_EQ(Ask("scan 0"), "0 b a");
  clock_->Advance(absl::Hours(1));
  EXPECT_EQ(Ask("scan 0"), "0 b");
  EXPECT_EQ(Ask("scan " + cursor), "0 b a");
}

TEST_F(SharedKeys, AClientWithAnOldListOfServersFindsAllKeys) {
  Session& pooled = sessions_.Open("here:1", "", absl::ZeroDuration());
  const auto ask_for_slots = [&] {
    std::vector<std::string> words = {"cluster", "slots"};
    Answer answer;
    Invocation call = {*std::ranges::find(ClusterCommands(), "cluster|slots",
                                          &CommandInfo::name),
                       words,
                       pooled,
                       sessions_,
                       facts_,
                       resp::Writer(&answer.reply),
                       answer};
    call.info.run(call);
  };
  Lead(64);
  ask_for_slots();
  Lead(32);
  clock_->Advance(absl::Hours(1));
  session_.address = "elsewhere:2";
  EXPECT_EQ(Ask("scan 0"), "0 b");
  session_.address = "here:2";
  const std::string cursor = Lines("scan 0 count 1").at(0);
  ask_for_slots();
  EXPECT_EQ(Ask("scan " + cursor), "0 a");
  EXPECT_EQ(Ask("scan 0"), "0 b");
}

TEST_F(SharedKeys, TheKeysOfAServerWithoutClientsAreListed) {
  shown_.servers[1].address = "two:7102";
  EXPECT_EQ(Ask("keys *"), "b a");
  EXPECT_EQ(Ask("dbsize"), ":2");
}

TEST_F(AllKeys, FlushAllDeletesAllDatabasesOrSaysThatItHasNot) {
  for (const int database : {0, 1, 15}) Set(absl::StrCat(database), database);
  EXPECT_EQ(Ask("flushall"), "+OK");
  for (const int database : {1, 15, 0}) {
    session_.database = static_cast<Database>(database);
    EXPECT_EQ(Ask("dbsize"), ":0") << database;
  }
  // The eventual database is deleted key by key.
  session_.database = Database::kEventual;
  Set("stays", 1);
  EXPECT_TRUE(Ask("flushdb").starts_with("-TRYAGAIN nothing was written"));
  Set("{stays}", 1);
  EXPECT_TRUE(Ask("flushdb").starts_with("-UNKNOWN only a part"));
}

TEST_F(AllKeys, OnlyAFlushOfASelectableEventualDatabaseNeedsEveryCopy) {
  facts_.call = [call = facts_.call](cluster::Call key_call,
                                     absl::Duration timeout, Done done) {
    if (key_call.level == cluster::kEveryCopy) {
      return done(absl::UnavailableError("a server is down"));
    }
    call(std::move(key_call), timeout, std::move(done));
  };
  Set("strong", 15);
  EXPECT_EQ(Ask("flushdb"), "+OK");
  EXPECT_TRUE(Ask("flushall").starts_with("-UNKNOWN only a part"));
  session_.database = static_cast<Database>(15);
  EXPECT_EQ(Ask("dbsize"), ":0");
  session_.database = Database::kEventual;
  EXPECT_TRUE(Ask("flushdb").starts_with("-TRYAGAIN"));
  EXPECT_EQ(Ask("dbsize"), ":0");
  facts_.eventual_db = [] { return cluster::kNoEventualDb; };
  Set("strong", 15);
  EXPECT_EQ(Ask("flushall"), "+OK");
}

TEST_F(AllKeys, InAClusterAFlushThatCannotListHasWrittenNothing) {
  facts_.map = [] {
    return std::make_shared<const cluster::Map>(
        *cluster::FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
  };
  facts_.call = [](const cluster::Call& call, absl::Duration,
                   const Done& done) {
    done(call.only_reads() ? absl::UnavailableError("closed")
                           : absl::UnknownError("closed"));
  };
  EXPECT_TRUE(Ask("flushall").starts_with("-TRYAGAIN nothing was written"));
}

TEST_F(AllKeys, TheRepliesOfKeysHaveALimitTogether) {
  Set("a");
  *facts_.listed_bytes = size_t{256} << 20;
  EXPECT_NE(Ask("keys *").find("256 MiB: use SCAN"), std::string::npos);
  EXPECT_EQ(*facts_.listed_bytes, size_t{256} << 20);
}

TEST(ScanCursors, ForgetTheOldestKeys) {
  ScanCursors cursors;
  EXPECT_EQ(cursors.CursorOf({5, ""}), 5u);
  const uint64_t first = cursors.CursorOf({5, "key"});
  EXPECT_EQ(cursors.PositionOf(first).key, "key");
  for (size_t size = 60'000; size < 60'150; ++size) {
    cursors.CursorOf({5, std::string(size, 'k')});
  }
  EXPECT_TRUE(cursors.PositionOf(first) == (cluster::KeyPosition{5, ""}));
}

}  // namespace
}  // namespace lissom::server::scan_commands_test
