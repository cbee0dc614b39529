#include "src/distributed/cluster/node/node.h"

#include <atomic>
#include <cerrno>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/src/distributed/cluster/node/test_server.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/poll_again.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::node_test {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr absl::Duration kTimeout = TestServer::kTimeout;

Call Set(std::string key, std::string value) {
  return {.kind = Call::Kind::kSet,
          .key = std::move(key),
          .value = std::move(value)};
}
Call Get(std::string key) {
  return {.kind = Call::Kind::kGet, .key = std::move(key), .value = ""};
}
Call Increment(std::string key) {
  return {.kind = Call::Kind::kIncrement, .key = std::move(key), .value = ""};
}

Call Eventual(Call call) {
  call.database = Database::kEventual;
  return call;
}

class NodeTest : public testing::Test {
 protected:
  void StartServers(std::vector<std::string> addresses) {
    const int copies = static_cast<int>(addresses.size());
    StartServers(std::move(addresses), copies);
  }
  void StartServers(std::vector<std::string> addresses, int copies) {
    map_ = *FixedMap({.addresses = std::move(addresses),
                      .copies = copies,
                      .partitions = 64});
    for (ServerNumber server = 1; server <= map_.servers.size(); ++server) {
      servers_.push_back(std::make_unique<TestServer>(server, map_, network_));
      servers_.back()->clock = clock_;
      servers_.back()->Start();
    }
  }
  // Starts one that joins the cluster.
  TestServer& Join() {
    const auto place = static_cast<MemoryNetwork::Place>(servers_.size() + 1);
    servers_.push_back(
        std::make_unique<TestServer>(place, std::nullopt, network_));
    servers_.back()->clock = clock_;
    servers_.back()->Start();
    EXPECT_EQ(servers_.back()->node().AwaitReady(kTimeout), absl::OkStatus());
    EXPECT_EQ(servers_.back()->node().self(), place);
    return *servers_.back();
  }
  TestServer& server(ServerNumber number) { return *servers_[number - 1]; }

  void WriteKeys(int from, int to, ServerNumber through = 1) {
    for (int i = from; i < to; ++i) {
      const absl::StatusOr<Reply> reply =
          server(through).Submit(Set(absl::StrCat("key", i), absl::StrCat(i)));
      ASSERT_OK(reply);
    }
  }
  void ExpectKeys(int count, ServerNumber through) {
    for (int i = 0; i < count; ++i) {
      const auto reply = server(through).Submit(Get(absl::StrCat("key", i)));
      ASSERT_OK(reply);
      ASSERT_EQ(reply->value, absl::StrCat(i));
    }
  }

  // Until `by` has heard, and stored, a heartbeat that `of` sends from now on.
  void AwaitHeartbeat(ServerNumber of, ServerNumber by) {
    const uint64_t last = server(of).Heartbeat();
    while (server(by).Heard(of) <= last) PollAgain();
    const uint64_t own = server(by).Heartbeat();
    while (server(by).Heartbeat() < own + 2) PollAgain();
  }
  // Until the server has noticed that its directory is an old copy.
  std::string AwaitFailure(ServerNumber number) {
    while (server(number).failures == 0) PollAgain();
    const absl::Status failure = server(number).node().failure();
    EXPECT_TRUE(absl::IsDataLoss(failure)) << failure;
    return std::string(failure.message());
  }

  std::shared_ptr<Clock> clock_ = Clock::System();  // Of all servers.
  Map map_;
  MemoryNetwork network_{5};
  std::vector<std::unique_ptr<TestServer>> servers_;
};

TEST_F(NodeTest, AServerOfOneKeepsKeysAcrossARestart) {
  StartServers({"a"});
  EXPECT_EQ(server(1).Submit(Set("k", "v"))->number, 1);
  EXPECT_EQ(server(1).Submit(Increment("n"))->number, 1);
  server(1).Stop();
  server(1).Start();
  EXPECT_EQ(server(1).Submit(Get("k"))->value, "v");
  EXPECT_EQ(server(1).Submit(Increment("n"))->number, 2);
  EXPECT_EQ(server(1).Submit(Get("absent"))->value, std::nullopt);
}

TEST_F(NodeTest, ThreeServersMeetAndAnswerAlike) {
  StartServers({"a", "b", "c"});
  for (int i = 0; i < 30; ++i) {
    const std::string key = absl::StrCat("key", i);
    const auto at = [&](int n) -> TestServer& {
      return server(static_cast<ServerNumber>((i + n) % 3 + 1));
    };
    ASSERT_OK(at(0).Submit(Set(key, "1")));
    ASSERT_EQ(at(1).Submit(Increment(key))->number, 2);
    ASSERT_EQ(at(2).Submit(Get(key))->value, "2");
    ASSERT_OK(at(0).Submit(Eventual(Set(key, "eventual"))));
    ASSERT_EQ(at(1).Submit(Eventual(Get(key)))->value, "eventual");
  }
}

TEST_F(NodeTest, TwoOfThreeGoOnAndTheThirdComesBack) {
  StartServers({"a", "b", "c"});
  const auto count_all = [&](ServerNumber through, int64_t expected) {
    for (int i = 0; i < 20; ++i) {
      const absl::StatusOr<Reply> reply =
          server(through).Submit(Increment(absl::StrCat("n", i)));
      // The leader may have been stopped in the midst of a call.
      ASSERT_OK(reply);
      ASSERT_EQ(reply->number, expected);
    }
  };
  count_all(1, 1);
  server(3).Stop();
  count_all(1, 2);
  count_all(2, 3);
  server(3).Start();
  count_all(3, 4);
}

// No client asks for them. LISSOM_SCALE=10000 makes it 100,000 writes.
TEST_F(NodeTest, AServerGetsTheWritesThatItMissed) {
  StartServers({"a", "b", "c"});
  for (const ServerNumber number : {1, 2, 3}) {  // All know the cluster.
    ASSERT_OK(server(number).Submit(Get("k")));
  }
  server(3).Stop();
  const std::string value(100, 'v');
  const uint64_t writes = Scaled(1000);
  std::vector<std::future<absl::StatusOr<Reply>>> replies;
  for (uint64_t i = 0; i < writes; ++i) {
    replies.push_back(server(1).Begin(Set(absl::StrCat("key", i), value)));
    if (replies.size() < 1000 && i + 1 < writes) continue;
    for (std::future<absl::StatusOr<Reply>>& reply : replies) reply.wait();
    replies.clear();
  }
  server(3).Start();
  const absl::Time begin = absl::Now();
  while (server(3).Records() != server(1).Records() &&
         absl::Now() < begin + kTimeout) {
    PollAgain();
  }
  EXPECT_LT(absl::Now() - begin, kTimeout);
  RecordProperty(
      "milliseconds",
      static_cast<int>(absl::ToInt64Milliseconds(absl::Now() - begin)));
  EXPECT_GE(server(3).Records().size(), writes * 9 / 10);
}

// Nothing would take what the others send.
TEST_F(NodeTest, ANodeWithoutWorkersWantsNoLinks) {
  StartServers({"a", "b", "c"});
  for (const ServerNumber number : {1, 2, 3}) {  // All know the cluster.
    ASSERT_OK(server(number).Submit(Get("k")));
  }
  server(3).Stop();
  server(3).Open();
  const Hello hello = server(1).node().OwnHello();
  const absl::Status early = server(3).node().Handshake(hello).status();
  EXPECT_TRUE(absl::IsUnavailable(early)) << early;
  server(3).Run();
  while (!server(3).node().ready()) PollAgain();
  EXPECT_OK(server(3).node().Handshake(hello));
}

TEST_F(NodeTest, AnEmptyDirectoryDoesNotReplaceALostOne) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(1).Submit(Set("k", "v")));
  ASSERT_OK(server(2).Submit(Get("k")));
  ASSERT_OK(server(3).Submit(Get("k")));  // All know the cluster.
  server(3).Stop();
  server(3).UseDisk(std::make_shared<MemoryFileSystem>());
  server(3).Start();
  EXPECT_EQ(server(2).Submit(Get("k"))->value, "v");
  while (network_.RefusalOf(3, 1).empty()) PollAgain();
  EXPECT_THAT(network_.RefusalOf(3, 1), HasSubstr("another directory"));
  EXPECT_FALSE(server(3).node().ready());
  const absl::Status why = server(3).Begin(Get("k")).get().status();
  EXPECT_TRUE(absl::IsUnavailable(why)) << why;
  EXPECT_THAT(std::string(why.message()),
              HasSubstr("server 3 was started with another directory"));
}

TEST_F(NodeTest, ARefusalIsRememberedUntilItsCauseIsGone) {
  map_ = *FixedMap({.addresses = {"a", "b", "c"}});
  TestServer server(1, map_, network_);
  server.Open();
  server.node().TakeRefusal(2, absl::FailedPreconditionError("another list"),
                            /*map=*/"");
  const absl::Status status = server.Begin(Get("k")).get().status();
  EXPECT_EQ(status,
            absl::UnavailableError("nothing was written: another list"));
  server.node().TakeRefusal(3, absl::UnavailableError("not yet"), "");
  EXPECT_EQ(server.node().refusal(), "another list");
  server.node().TakeRefusal(2, absl::UnavailableError("not yet"), "");
  EXPECT_EQ(server.node().refusal(), "");
}

// --- Old copies of a directory -----------------------------------------------

TEST_F(NodeTest, AnOldCopyOfADirectoryIsRefused) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(3).Submit(Set("k", "v")));
  const std::shared_ptr<MemoryFileSystem> copy = server(3).CopyDisk();
  AwaitHeartbeat(/*of=*/3, /*by=*/1);
  server(3).Stop();
  server(3).UseDisk(copy);
  server(3).Start();
  const std::string why = AwaitFailure(3);
  EXPECT_THAT(why, HasSubstr("the directory of server 3 is an old copy"));
  const absl::Status call = server(3).Begin(Get("k")).get().status();
  EXPECT_EQ(call, absl::DataLossError(why));
  EXPECT_EQ(server(3).node().AwaitReady(kTimeout), call);
  const Hello hello = server(1).node().OwnHello();
  EXPECT_EQ(server(3).node().Handshake(hello).status().code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(server(3).failures, 1);
  EXPECT_EQ(server(2).Submit(Get("k"))->value, "v");
}

TEST_F(NodeTest, AnOldCopyIsRefusedAfterAnHourAlone) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(3).Submit(Set("k", "v")));
  const std::shared_ptr<MemoryFileSystem> copy = server(3).CopyDisk();
  AwaitHeartbeat(/*of=*/3, /*by=*/1);
  for (const ServerNumber number : {1, 2, 3}) server(number).Stop();
  server(3).UseDisk(copy);
  const auto clock = std::make_shared<ManualClock>();
  server(3).clock = clock;
  server(3).Start();
  EXPECT_FALSE(server(3).node().ready()) << "it has asked nobody";
  clock->Advance(absl::Hours(1));
  while (!server(3).node().ready()) PollAgain();
  server(1).Start();
  AwaitFailure(3);
}

// Server 1 was away, and server 2 is. So the old copy finds a majority, and
// passes the last heartbeat that server 2 remembers.
TEST_F(NodeTest, AnOldCopyIsRefusedByTheLastServerThatItMeets) {
  StartServers({"a", "b", "c"});
  for (const ServerNumber number : {1, 2, 3}) {
    ASSERT_OK(server(number).Submit(Get("k")));
    server(number).handshake_time = absl::ZeroDuration();
  }
  server(1).Stop();
  const std::shared_ptr<MemoryFileSystem> copy = server(3).CopyDisk();
  AwaitHeartbeat(/*of=*/3, /*by=*/2);
  const uint64_t remembered = server(2).Heard(3);
  server(2).Stop();
  server(3).Stop();
  server(3).UseDisk(copy);
  server(3).Start();
  server(1).Start();
  while (server(1).Heard(3) <= remembered) PollAgain();
  server(3).Stop();
  server(3).Start();
  AwaitHeartbeat(/*of=*/3, /*by=*/1);
  EXPECT_EQ(server(3).failures, 0);
  server(2).Start();
  AwaitFailure(3);
}

TEST_F(NodeTest, ACrashMakesNoDirectoryOld) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(3).Submit(Set("k", "v")));
  for (int i = 0; i < 10; ++i) {
    AwaitHeartbeat(/*of=*/3, /*by=*/1);
    server(3).Crash(i % 2 == 0 ? CrashPolicy::Everything()  // kill -9
                               : CrashPolicy::SyncedOnly());
    server(3).Start();
    while (!server(3).node().ready() && server(3).failures == 0) {
      PollAgain();
    }
    ASSERT_EQ(server(3).failures, 0) << server(3).node().failure();
    ASSERT_EQ(server(3).Submit(Get("k"))->value, "v");
  }
}

// One that does not answer could be the only one that knows of newer writes.
TEST_F(NodeTest, AStartedServerHandshakesAllOthersBeforeItWorks) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(3).Submit(Set("k", "v")));
  server(2).Stop();
  server(3).Stop();
  const auto clock = std::make_shared<ManualClock>();
  server(3).clock = clock;
  server(3).Start();
  EXPECT_FALSE(server(3).node().ready());
  const absl::Status early = server(3).Begin(Get("k")).get().status();
  EXPECT_THAT(std::string(early.message()),
              HasSubstr("completes its handshakes"));
  server(2).Start();
  while (!server(3).node().ready()) PollAgain();
}

TEST_F(NodeTest, NobodyIsDownJustAfterAStart) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(1).Submit(Get("k")));
  for (const ServerNumber number : {1, 2, 3}) server(number).Stop();
  const auto clock = std::make_shared<ManualClock>();
  server(1).clock = clock;
  server(1).Start();
  clock->Advance(absl::Hours(1));
  while (!server(1).node().ready()) PollAgain();
  EXPECT_THAT(server(1).node().DownServers(), IsEmpty());
}

TEST_F(NodeTest, ASilentServerIsDown) {
  StartServers({"a", "b", "c"});
  const auto clock = std::make_shared<ManualClock>();
  server(1).Stop();
  server(1).clock = clock;
  server(1).Start();
  AwaitHeartbeat(/*of=*/3, /*by=*/1);
  server(3).Stop();
  EXPECT_THAT(server(1).node().DownServers(), IsEmpty());
  clock->Advance(absl::Seconds(6));
  while (server(1).node().DownServers() != std::vector<ServerNumber>{3}) {
    PollAgain();
  }
}

// The clock stands still, so the server is never down.
TEST_F(NodeTest, ClientsAreNotSentToAServerWhoseLinkIsBroken) {
  StartServers({"a", "b", "c"});
  server(1).Stop();
  server(1).clock = std::make_shared<ManualClock>();
  server(1).Start();
  Node& node = server(1).node();
  PartitionNumber partition = 0;
  while (map_.partitions[partition].owners().front() != 3) ++partition;
  while (!node.ready() || node.LeaderOf(partition) != 3) {
    PollAgain();
  }
  server(3).Stop();
  while (node.LeaderOf(partition) != 0) PollAgain();
  EXPECT_EQ(node.Leaders()[partition], map_.partitions[partition].owners()[1]);
  server(3).Start();
  while (node.LeaderOf(partition) != 3) PollAgain();
}

// --- The map changes ---------------------------------------------------------

// Five seconds are half a second.
class FastClock final : public Clock {
 public:
  absl::Duration Monotonic() override {
    return 10 * Clock::System()->Monotonic();
  }
  absl::Time Now() override { return Clock::System()->Now(); }
};

TEST_F(NodeTest, AServerOfOneGrowsToThree) {
  StartServers({"a"}, /*copies=*/3);
  WriteKeys(0, 100);
  Join();
  WriteKeys(100, 200, /*through=*/2);
  Join();
  const absl::Status settled = server(3).node().AwaitSettled(kTimeout);
  ASSERT_OK(settled);
  const std::shared_ptr<const Map> map = server(3).node().map();
  EXPECT_EQ(map->partitions[7].replicas().size(), 3u);
  EXPECT_EQ(map->voters.size(), 3u);
  for (const ServerNumber number : {1, 2, 3}) {
    ExpectKeys(200, number);
    EXPECT_EQ(server(number).Records().size(), 200u);
  }
  // Each can fail now.
  server(1).Stop();
  ExpectKeys(200, /*through=*/2);
  WriteKeys(0, 200, /*through=*/3);
}

TEST_F(NodeTest, AServerThatLeavesStopsWhenOthersHaveItsData) {
  StartServers({"a", "b", "c"});
  WriteKeys(0, 100);
  ASSERT_OK(server(2).Submit(Get("k")));
  ASSERT_OK(server(3).Submit(Get("k")));
  EXPECT_TRUE(absl::IsFailedPrecondition(
      server(1).Change({.kind = MapChange::Kind::kLeave, .server = 3})));
  Join();
  // Server 2 refuses that until it has heard of server 4.
  while (server(2).node().map()->servers.size() < 4) PollAgain();
  const absl::Status leaves =
      server(2).Change({.kind = MapChange::Kind::kLeave, .server = 3});
  ASSERT_OK(leaves);
  const absl::Status settled = server(2).node().AwaitSettled(kTimeout);
  EXPECT_OK(settled);
  while (server(3).failures == 0) PollAgain();
  const absl::Status left = server(3).node().failure();
  EXPECT_TRUE(absl::IsCancelled(left)) << left;
  EXPECT_EQ(server(3).Begin(Get("key1")).get().status(), left);
  ExpectKeys(100, /*through=*/4);
  EXPECT_EQ(server(4).Records().size(), 100u);
}

TEST_F(NodeTest, OnlyAServerThatIsDownIsReplaced) {
  clock_ = std::make_shared<FastClock>();
  StartServers({"a", "b", "c"});
  for (const ServerNumber number : {1, 2, 3}) {  // All know the cluster.
    ASSERT_OK(server(number).Submit(Get("k")));
  }
  WriteKeys(0, 50);
  const MapChange replace = {.kind = MapChange::Kind::kReplace, .server = 3};
  const absl::Status up = server(1).Change(replace);
  EXPECT_TRUE(absl::IsFailedPrecondition(up)) << up;
  EXPECT_THAT(std::string(up.message()), HasSubstr("use LISSOM LEAVE 3"));
  server(3).Stop();
  while (!server(1).Change(replace).ok()) PollAgain();
  Join();
  const absl::Status settled = server(4).node().AwaitSettled(kTimeout);
  EXPECT_OK(settled);
  ExpectKeys(50, /*through=*/4);
  EXPECT_EQ(server(4).Records().size(), 50u);

  // It learns what has happened, and is not heard by anybody.
  server(3).Start();
  EXPECT_THAT(AwaitFailure(3), HasSubstr("was replaced"));
}

// Copies would never arrive there. Heartbeats do not show that.
TEST_F(NodeTest, AServerThatCannotBeReachedHasNoPartInThePlan) {
  clock_ = std::make_shared<FastClock>();
  StartServers({"a", "b", "c", "d"}, /*copies=*/3);
  for (const ServerNumber number : {1, 2, 3, 4}) {  // All know the cluster.
    ASSERT_OK(server(number).Submit(Get("k")));
  }
  const std::vector<ServerNumber> others = {1, 2, 4};
  ASSERT_NE(server(1).node().map()->voters, others);
  network_.CloseDoorOf(3);
  while (server(1).node().map()->voters != others) PollAgain();
  AwaitHeartbeat(/*of=*/3, /*by=*/1);
}

TEST_F(NodeTest, AServerThatMissedChangesComesBack) {
  StartServers({"a", "b", "c"});
  WriteKeys(0, 50);
  ASSERT_OK(server(2).Submit(Get("k")));
  ASSERT_OK(server(3).Submit(Get("k")));
  server(2).Stop();
  Join();
  ASSERT_OK(server(1).Change(
      {.kind = MapChange::Kind::kSetWeight, .server = 1, .weight = 50}));
  WriteKeys(50, 100, /*through=*/4);
  server(2).Start();
  ExpectKeys(100, /*through=*/2);
  EXPECT_EQ(server(2).node().map()->servers.size(), 4u);
  for (const ServerNumber number : {1, 2, 3, 4}) {
    const absl::Status settled = server(number).node().AwaitSettled(kTimeout);
    EXPECT_OK(settled);
    ExpectKeys(100, number);
  }
}

TEST_F(NodeTest, WhyAServerCannotJoinIsTold) {
  StartServers({"a"});
  Node& node = server(1).node();
  const Hello hello = {.directory = 5,
                       .joins = Server{.address = "a", .directory = 5}};
  const absl::Status taken = node.Handshake(hello).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(taken)) << taken;
  EXPECT_THAT(std::string(taken.message()), HasSubstr("has the address a"));

  TestServer joining(2, std::nullopt, network_);
  joining.Open();
  const absl::Status early = joining.Begin(Get("k")).get().status();
  EXPECT_TRUE(absl::IsUnavailable(early)) << early;
  joining.node().TakeRefusal(0, taken, "");
  EXPECT_THAT(joining.node().refusal(), HasSubstr("has the address a"));
  EXPECT_THAT(
      std::string(joining.Begin(Get("k")).get().status().message()),
      HasSubstr("is joining a cluster, which has answered: server 1 has"));
}

// As with --rejoin, just after the server has stopped.
TEST_F(NodeTest, AServerThatComesBackWaitsUntilItWasSilent) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(1).Submit(Get("k")));
  const Hello hello = {
      .directory = 5,
      .joins = Server{.number = 3, .address = "c", .directory = 5}};
  const absl::Status answer = server(1).node().Handshake(hello).status();
  EXPECT_TRUE(absl::IsUnavailable(answer)) << answer;
  EXPECT_THAT(std::string(answer.message()), HasSubstr("has to wait"));
}

// --- The disk ----------------------------------------------------------------

// Two of three can do without it.
TEST_F(NodeTest, AFullDiskKeepsNoCallsOfOthers) {
  StartServers({"a", "b", "c"});
  WriteKeys(0, 100);
  ASSERT_OK(server(2).Submit(Get("k")));
  server(3).files().Arm({.op = FileOp::kAppend,
                         .kind = IoContext::Kind::kWal,
                         .sticky = true,
                         .error_number = ENOSPC});
  while (!server(3).node().Reports()[2].is_disk_full) PollAgain();
  // Both of its workers have noticed, and forward the calls.
  for (int successes = 0, i = 0; successes < 20; ++i) {
    const Call set = Set(absl::StrCat("x", i), "");
    const bool ok =
        server(3).Begin(i % 2 == 0 ? set : Eventual(set)).get().ok();
    successes = ok ? successes + 1 : 0;
  }
  ExpectKeys(100, /*through=*/3);
  int failures = 0;  // Server 3 repeats its handshakes, which breaks its links.
  for (int i = 0; i < 200; ++i) {
    const absl::Status status =
        server(1)
            .Begin(Set(absl::StrCat("key", i), "v"), nullptr, absl::Seconds(2))
            .get()
            .status();
    if (!status.ok()) ++failures;
    EXPECT_LE(failures, 2) << i << ": " << status;
  }
  server(3).files().DisarmAll();
  while (server(3).node().Reports()[2].refuses_writes) {
    server(3).Begin(Get("k")).wait();  // Calls end also while workers start.
  }
}

TEST_F(NodeTest, AFullDiskKeepsNobodyWaitingForAChange) {
  StartServers({"a"});
  ASSERT_OK(server(1).Submit(Set("k", "v")));
  const uint64_t version = server(1).node().map()->version;
  MapChange change = {
      .kind = MapChange::Kind::kSetWeight, .server = 1, .weight = 50};
  server(1).files().Arm({.op = FileOp::kAppend,
                         .kind = IoContext::Kind::kWal,
                         .sticky = true,
                         .error_number = ENOSPC});
  const absl::Status late =
      server(1).Change(change, /*timeout=*/absl::Milliseconds(50));
  EXPECT_TRUE(absl::IsUnavailable(late)) << late;
  // It does not come when there is space again.
  server(1).files().DisarmAll();
  change.weight = 70;
  const absl::Status next = server(1).Change(change);
  EXPECT_OK(next);
  EXPECT_EQ(server(1).node().map()->version, version + 1);
}

TEST_F(NodeTest, AWorkerBeginsAnewAfterAFailedWrite) {
  StartServers({"a"});
  ASSERT_OK(server(1).Submit(Set("k", "before")));
  const uint64_t fault = server(1).files().Arm(
      {.op = FileOp::kSync, .kind = IoContext::Kind::kWal});
  const absl::StatusOr<Reply> reply =
      server(1).Begin(Set("k", "perhaps")).get();
  EXPECT_EQ(reply.status().code(), absl::StatusCode::kUnknown)
      << reply.status();
  EXPECT_EQ(server(1).files().hits(fault), 1);
  ASSERT_OK(server(1).Submit(Set("k", "after")));
  EXPECT_EQ(server(1).Submit(Get("k"))->value, "after");
}

// As after somebody has mounted the disk for reading only, and then as before.
TEST_F(NodeTest, TheDatabaseTakesWritesAgainWhenTheCauseIsGone) {
  StartServers({"a"});
  ASSERT_OK(server(1).Submit(Set("k", "before")));
  server(1).files().Arm({.op = FileOp::kAppend,
                         .kind = IoContext::Kind::kWal,
                         .error_number = EROFS});
  EXPECT_THAT(server(1).Begin(Set("k", "perhaps")).get().status().code(),
              ::testing::AnyOf(absl::StatusCode::kUnknown,
                               absl::StatusCode::kUnavailable));
  const absl::StatusOr<Reply> after = server(1).Submit(Set("k", "after"));
  EXPECT_OK(after);
}

// Each allocation of the worker's thread fails in turn, from one read to the
// next.
TEST_F(NodeTest, AReadWithoutMemoryFailsAlone) {
  StartServers({"a"});
  ASSERT_OK(server(1).Submit(Set("k", std::string(100, 'v'))));
  server(1).files().Arm(
      {.op = FileOp::kSync, .kind = IoContext::Kind::kWal, .sticky = true});
  EXPECT_THAT(server(1).Begin(Set("k", "perhaps")).get().status().code(),
              ::testing::AnyOf(absl::StatusCode::kUnknown,
                               absl::StatusCode::kUnavailable));
  for (long n = 0; n < 30; ++n) {
    server(1).Begin(Get("k"), [n] { t_allocations_left = n; }).wait();
    const absl::Status status = server(1).Begin(Get("k")).get().status();
    EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
  }
}

TEST_F(NodeTest, ASingleCopyCanBeReadWhileTheDatabaseRefusesWrites) {
  StartServers({"a"});
  ASSERT_OK(server(1).Submit(Set("k", "before")));
  ASSERT_OK(server(1).Submit(Eventual(Set("k", "eventual"))));
  server(1).files().Arm(
      {.op = FileOp::kSync, .kind = IoContext::Kind::kWal, .sticky = true});
  EXPECT_THAT(server(1).Begin(Set("k", "perhaps")).get().status().code(),
              ::testing::AnyOf(absl::StatusCode::kUnknown,
                               absl::StatusCode::kUnavailable));
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(server(1).Submit(Get("k"))->value, "before");
    EXPECT_EQ(server(1).Submit(Eventual(Get("k")))->value, "eventual");
    EXPECT_EQ(server(1).Begin(Set("k", "no")).get().status().code(),
              absl::StatusCode::kUnavailable);
  }
  server(1).files().DisarmAll();
  ASSERT_OK(server(1).Submit(Set("k", "after")));
  EXPECT_EQ(server(1).Submit(Get("k"))->value, "after");
}

TEST_F(NodeTest, AStrangerDoesNotStopAServerOfOneThatHasWorkedForLong) {
  StartServers({"a"});
  server(1).Stop();
  server(1).UseDisk(std::make_shared<MemoryFileSystem>());
  const auto clock = std::make_shared<ManualClock>();
  server(1).clock = clock;
  server(1).Start();
  ASSERT_OK(server(1).Submit(Set("k", "v")));
  const Map other =
      CreateCluster(*FixedMap({.addresses = {"x", "y", "a"}}), {4, 5, 6});
  const Hello stranger = {.server = 2, .directory = 5, .map = EncodeMap(other)};
  clock->Advance(absl::Hours(1));
  const absl::Status late = server(1).node().Handshake(stranger).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(late)) << late;
  EXPECT_EQ(server(1).Submit(Get("k"))->value, "v");
}

TEST_F(NodeTest, StopEndsCallsThatWaitForOthers) {
  StartServers({"a", "b", "c"});
  ASSERT_OK(server(1).Submit(Set("k", "v")));
  server(2).Stop();
  server(3).Stop();
  std::vector<std::future<absl::StatusOr<Reply>>> replies;
  for (int i = 0; i < 20; ++i) {
    replies.push_back(server(1).Begin(Set(absl::StrCat("k", i), "w")));
    replies.push_back(server(1).Begin(Get(absl::StrCat("k", i))));
  }
  server(1).Stop();
  for (std::future<absl::StatusOr<Reply>>& reply : replies) {
    EXPECT_THAT(reply.get().status().code(),
                ::testing::AnyOf(absl::StatusCode::kUnknown,
                                 absl::StatusCode::kCancelled,
                                 absl::StatusCode::kUnavailable));
  }
}

}  // namespace
}  // namespace lissom::cluster::node_test
