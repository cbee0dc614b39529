// How the clients' side holds back calls that are costly.
#include "src/distributed/server/clients/large_calls.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/server/clients/shared_watches.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::large_calls_test {
namespace {

using cluster::LargeKeys;
using cluster::Reply;
using cluster::TaggedCall;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class LargeCallsTest : public testing::Test,
                       public cluster::KeyAccess,
                       public Logger {
 protected:
  Mode mode() const override { return {}; }
  void CallAll(std::vector<TaggedCall>,
               const std::shared_ptr<cluster::ResultSink>&) override {}
  bool ReadAtOnce(cluster::Database, std::string_view,
                  const cluster::KeyState::Context&,
                  absl::FunctionRef<void(cluster::KeyState&)>) override {
    return false;
  }
  void ReadEachAtOnce(cluster::Database, std::span<const std::string_view>,
                      const cluster::KeyState::Context&,
                      absl::FunctionRef<bool(cluster::KeyState&)>) override {}
  const LargeKeys* large_keys() const override { return &sizes_; }
  void Log(LogLevel, std::string_view line) override {
    lines_.emplace_back(line);
  }

  void SetSize(const std::string& key, size_t bytes) {
    sizes_.Note(cluster::Database::kStrong, key, bytes);
  }
  // Each key is a request of the next client. Returns the calls that leave.
  std::vector<TaggedCall> Admit(const std::vector<std::string>& keys) {
    std::vector<TaggedCall> calls;
    for (const std::string& key : keys) {
      TaggedCall& tagged = calls.emplace_back();
      tagged.tag.stream = ++clients_;
      tagged.timeout = absl::Seconds(2);
      tagged.call.kind = cluster::Call::Kind::kWrite;
      tagged.call.key = key;
      tagged.call.value = commands::NewRequest(resp::Protocol::kResp2);
      const std::string_view args[] = {"incr", key};
      commands::AppendCommand(args, &tagged.call.value);
    }
    large_.Admit(&calls);
    return calls;
  }
  // Returns the results, each with its client.
  std::vector<std::string> Finish(const TaggedCall& call, CallResult reply) {
    std::vector<std::string> texts;
    for (const cluster::TaggedResult& result :
         large_.Take({.tag = call.tag, .reply = std::move(reply)})) {
      texts.push_back(absl::StrCat(
          result.tag.stream,
          result.reply.ok()
              ? result.reply->value.value_or("")
              : absl::StatusCodeToString(result.reply.status().code())));
    }
    return texts;
  }

  std::vector<std::string> lines_;
  ManualClock clock_;
  LargeKeys sizes_{clock_, *this};
  LargeCalls large_{*this, clock_};
  uint64_t clients_ = 0;
};

TEST_F(LargeCallsTest, AnotherKeyWaitsForOneCallOfALargeOne) {
  SetSize("large", 5'000'000);
  const std::vector<TaggedCall> first = Admit({"large"});
  ASSERT_THAT(first, SizeIs(1));
  const std::vector<TaggedCall> small = Admit({"large", "large", "large", "s"});
  ASSERT_THAT(small, SizeIs(1));
  EXPECT_EQ(small[0].call.key, "s");
  EXPECT_THAT(Finish(first[0], Reply{.value = ":1\r\n"}),
              ElementsAre("1:1\r\n"));

  const std::vector<TaggedCall> merged = Admit({});
  ASSERT_THAT(merged, SizeIs(1));
  EXPECT_EQ(commands::CountPipelined(merged[0].call.value), 3U);
  EXPECT_THAT(Finish(merged[0], Reply{.value = ":2\r\n:3\r\n"}),
              ElementsAre("2:2\r\n", "3:3\r\n"));
  EXPECT_THAT(Finish(Admit({}).at(0), Reply{.value = ":4\r\n"}),
              ElementsAre("4:4\r\n"));
  EXPECT_THAT(Admit({}), IsEmpty());
}

TEST_F(LargeCallsTest, LargeKeysTakeTurnsWithinALimit) {
  for (const char* const key : {"a", "b", "c"}) SetSize(key, 4'000'000);
  const std::vector<TaggedCall> calls = Admit({"a", "b", "c"});
  ASSERT_THAT(calls, SizeIs(2));
  EXPECT_THAT(Admit({"a"}), IsEmpty());
  Finish(calls[0], Reply());
  EXPECT_EQ(Admit({}).at(0).call.key, "c");
}

TEST_F(LargeCallsTest, DropsOnlyTheWaitingCallsOfAClient) {
  for (const char* const key : {"a", "b"}) SetSize(key, 9'000'000);
  const std::vector<TaggedCall> first = Admit({"a"});
  EXPECT_THAT(Admit({"b", "a", "a"}), IsEmpty());
  for (const uint64_t client : {1, 2, 3}) large_.DropWaiting(client);
  EXPECT_THAT(Finish(first.at(0), Reply{.value = ":1\r\n"}),
              ElementsAre("1:1\r\n"));
  EXPECT_THAT(Finish(Admit({}).at(0), Reply{.value = ":2\r\n"}),
              ElementsAre("4:2\r\n"));
  EXPECT_FALSE(large_.has_waiting());
}

TEST_F(LargeCallsTest, AFailureStaysWithItsKey) {
  for (const char* const key : {"a", "b"}) SetSize(key, 9'000'000);
  const std::vector<TaggedCall> calls = Admit({"a", "a", "b"});
  EXPECT_THAT(Finish(calls.at(0), absl::UnknownError("silent")),
              ElementsAre("1UNKNOWN", "2UNKNOWN"));
  EXPECT_EQ(Admit({}).at(0).call.key, "b");
}

TEST_F(LargeCallsTest, AFullDiskJudgesTheCallOfEachClientAlone) {
  const absl::Status full = cluster::FullDiskRefusal(1);
  SetSize("a", 1'000'000);
  EXPECT_THAT(Finish(Admit({"a", "a"}).at(0), full), IsEmpty());
  EXPECT_THAT(Finish(Admit({}).at(0), full), ElementsAre("1UNAVAILABLE"));
  EXPECT_THAT(Finish(Admit({}).at(0), Reply{.value = ":1\r\n"}),
              ElementsAre("2:1\r\n"));
}

TEST_F(LargeCallsTest, ASilentKeyHoldsUpOthersOnlyForThePlainTimeout) {
  for (const char* const key : {"a", "b", "c"}) SetSize(key, 9'000'000);
  const std::vector<TaggedCall> calls = Admit({"a", "b", "c"});
  clock_.Advance(absl::Milliseconds(1999));
  EXPECT_THAT(Admit({}), IsEmpty());
  clock_.Advance(absl::Milliseconds(1));
  const std::vector<TaggedCall> next = Admit({});
  ASSERT_THAT(next, SizeIs(1));
  Finish(calls.at(0), absl::UnknownError("silent"));
  EXPECT_THAT(Admit({}), IsEmpty());
  Finish(next[0], Reply());
  EXPECT_EQ(Admit({}).at(0).call.key, "c");
}

TEST_F(LargeCallsTest, WritesThatReturnLargeValuesGoOneAtATime) {
  for (const char* const key : {"a", "b"}) SetSize(key, 1'000'000);
  ReplySlots slots(64);
  const CallOrder::Rules rules = {.large_keys = &sizes_, .write_slots = &slots};
  CallOrder order(1, absl::Seconds(2));
  uint64_t number = 0;
  for (const char* const key : {"a", "b", "small"}) {
    order.Add({.command = number++},
              {.kind = cluster::Call::Kind::kWrite, .key = key, .value = ""},
              CallOrder::kValueBytes, /*may_merge=*/false);
  }
  std::vector<TaggedCall> calls;
  order.Dispatch(rules, &calls);
  ASSERT_THAT(calls, SizeIs(2));
  EXPECT_EQ(calls[1].call.key, "small");
  cluster::TaggedResult result = {.tag = calls[0].tag, .reply = Reply()};
  order.Take(
      result, [](const auto&, size_t) { return true; },
      [](const auto&, auto&) {});
  order.Dispatch(rules, &calls);
  EXPECT_EQ(calls.at(2).call.key, "b");
}

TEST_F(LargeCallsTest, TheLargestKeysAreNamedOnce) {
  for (int round = 0; round < 2; ++round) {
    for (size_t i = 1; i <= 100; ++i) SetSize(absl::StrCat("k\n", i), i << 20);
  }
  EXPECT_THAT(lines_, SizeIs(LargeKeys::kMaxNamed));
  ASSERT_THAT(sizes_.Largest(), SizeIs(LargeKeys::kMaxNamed));
  EXPECT_EQ(sizes_.Largest()[0].name, "k\\x0a100");
  SetSize("k\n100", 0);
  EXPECT_EQ(sizes_.Largest()[0].bytes, size_t{99} << 20);
  EXPECT_EQ(sizes_.SizeOf(cluster::Database::kStrong, "k\n100"), 0U);
}

TEST(SharedWatches, ClientsThatComeDuringAFetchShareTheNextOne) {
  std::list<SharedWatches::Done> calls;
  const auto watches = std::make_shared<SharedWatches>(
      [&](const cluster::Call&, absl::Duration, SharedWatches::Done done) {
        calls.push_back(std::move(done));
      });
  std::string tokens;
  const auto watch = [&] {
    watches->Fetch(
        {.key = "k", .value = ""}, absl::Seconds(2),
        [&](const CallResult& result) { tokens += result->context; });
  };
  for (int i = 0; i < 4; ++i) watch();
  ASSERT_THAT(calls, SizeIs(1));
  calls.back()(Reply{.context = "1"});
  ASSERT_THAT(calls, SizeIs(2));
  calls.back()(Reply{.context = "2"});
  EXPECT_EQ(tokens, "1222");
  EXPECT_THAT(calls, SizeIs(2));
  watch();
  EXPECT_THAT(calls, SizeIs(3));

  watch();
  calls.clear();  // As when memory runs out.
  watch();
  ASSERT_THAT(calls, SizeIs(1));
  calls.back()(Reply{.context = "3"});
  EXPECT_EQ(tokens, "12223");
}

TEST(Backpressure, RepliesThatFindNoRoomAreReadAgain) {
  constexpr size_t kBytes = 1'000'000;
  ServerFacts facts;
  facts.client_buffer = kBytes;
  TestConnection client(facts);
  std::string gets;
  std::string expected;
  for (char key = 'a'; key < 'i'; ++key) {
    client.Ask({"set", {key}, std::string(kBytes, key)});
    gets += std::string("get ") + key + "\r\n";
    absl::StrAppend(&expected, "$1000000\r\n", std::string(kBytes, key),
                    "\r\n");
  }
  client.Say(gets);
  EXPECT_LT(client.conversation().replies().bytes(), 2 * kBytes);
  EXPECT_TRUE(client.Hear() == expected);
}

// A cluster that knows no key to be large, and clients that do not read.
class UnreadRepliesTest : public testing::Test {
 protected:
  static constexpr size_t kBuffer = 100'000;
  static constexpr size_t kValue = 200'000;
  static constexpr size_t kReply = kValue + 100;

  static ServerFacts Facts() {
    ServerFacts facts;
    facts.client_buffer = kBuffer;
    return facts;
  }
  // Its replies have been small, so it may have as many calls as any client.
  TestConnection& NewClient() {
    TestConnection& client = clients_.emplace_back(writer_.server());
    for (int i = 0; i < 8; ++i) client.AskLine("get absent");
    return client;
  }
  // Returns `form` for each of 60 new keys, which take the place of "$0".
  std::string Pipeline(const std::string& form, size_t bytes = kValue) {
    std::string input;
    for (int i = 0; i < 60; ++i) {
      const std::string key = std::to_string(++keys_);
      writer_.Ask({"set", key, std::string(bytes, 'v')});
      input += absl::StrReplaceAll(form, {{"$0", key}, {";", "\r\n"}});
    }
    return input;
  }
  FakeCluster& cluster() { return writer_.cluster(); }
  size_t unread_bytes() { return writer_.server()->deps().reply_bytes; }

  TestConnection writer_{Facts()};
  std::list<TestConnection> clients_;
  int keys_ = 0;
};

TEST_F(UnreadRepliesTest, WritesThatReturnValuesHaveOneLimitForAllClients) {
  constexpr size_t kClients = 5;
  for (const char* const form :
       {"getdel $0;", "get $0;del $0;", "multi;getset $0 x;exec;"}) {
    std::vector<std::string> inputs;
    for (size_t i = 0; i < kClients; ++i) {
      NewClient();
      inputs.push_back(Pipeline(form));
    }
    cluster().Hold();
    size_t next = 0;
    for (TestConnection& client : clients_) client.Say(inputs[next++]);
    cluster().Hold(false);
    cluster().AnswerWaiting();
    for (TestConnection& client : clients_) client.Say("");
    EXPECT_LT(unread_bytes(), 4 * kBuffer + (64 + kClients) * kReply) << form;
    for (TestConnection& client : clients_) {
      EXPECT_EQ(client.Hear().size() / kValue, 60U) << form;
    }
    EXPECT_EQ(unread_bytes(), 0U);
    clients_.clear();
  }
}

TEST_F(UnreadRepliesTest, ReadsUnderWayHaveOneLimitForAllClients) {
  constexpr size_t kClients = 30;
  const std::string input = Pipeline("get $0;", 1);
  for (size_t i = 0; i < kClients; ++i) NewClient();
  cluster().Hold();
  for (TestConnection& client : clients_) client.Say(input);
  EXPECT_EQ(cluster().waiting().size(), 1024 + kClients);
  cluster().Hold(false);
  cluster().AnswerWaiting();
  for (TestConnection& client : clients_) {
    EXPECT_THAT(client.Hear(), SizeIs(60 * std::string("$1\r\nv\r\n").size()));
  }
}

TEST_F(UnreadRepliesTest, AReadThatLargeValuesHaveCrowdedOutIsMadeAgain) {
  for (const size_t large_replies : {7U, 8U}) {
    TestConnection& client = NewClient();
    const std::string input = Pipeline("get $0;");
    cluster().Hold();
    client.Say(input);
    for (size_t i = 0; i < large_replies; ++i) cluster().AnswerOne(1);
    cluster().AnswerOne(0, absl::UnavailableError("too few servers answer"));
    cluster().Hold(false);
    cluster().AnswerWaiting();
    EXPECT_EQ(client.Hear().size() / kValue, large_replies < 8 ? 59U : 60U);
  }
}

TEST_F(UnreadRepliesTest, ClientsThatComeLaterAddOneReplyEach) {
  NewClient().Say(Pipeline("getdel $0;"));
  const size_t before = unread_bytes();
  NewClient().Say(Pipeline("getdel $0;"));
  EXPECT_LT(unread_bytes(), before + kReply);
}

TEST_F(UnreadRepliesTest, SmallValuesStillTravelTogether) {
  const std::string writes = Pipeline("getdel $0;", 1);
  const std::string others = Pipeline("get $0;multi;incr n$0;exec;", 1);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 4; ++i) NewClient();
    cluster().Hold();
    for (TestConnection& client : clients_) {
      const size_t before = cluster().calls();
      const bool is_first = &client == &clients_.front();
      client.Say(is_first ? writes : others);
      EXPECT_GE(cluster().calls() - before, is_first ? 60U : 100U);
    }
    clients_.clear();  // This frees their slots.
    cluster().Hold(false);
  }
}

// The first command stays under way, so the others cannot be sent.
TEST_F(UnreadRepliesTest, RepliesBehindASlowCommandStayWithinTheBuffer) {
  for (const char* const form : {"get $0;", "mget $0 slow;"}) {
    TestConnection& client = NewClient();
    const std::string input = "get slow\r\n" + Pipeline(form, kBuffer / 3);
    cluster().Hold();
    client.Say(input);
    const size_t made = cluster().calls();
    while (cluster().waiting().size() > 1) cluster().AnswerOne(1);
    client.Say("");
    EXPECT_GT(unread_bytes(), kBuffer / 2) << form;
    EXPECT_LT(unread_bytes(), kBuffer) << form;
    EXPECT_LT(cluster().calls() - made, 5U) << form;
    cluster().Hold(false);
    cluster().AnswerWaiting();
    EXPECT_EQ(client.Hear().size() / (kBuffer / 3), 60U) << form;
    EXPECT_EQ(unread_bytes(), 0U);
  }
}

TEST_F(UnreadRepliesTest, SiblingsCountAsAPartOfTheReply) {
  TestConnection& client = NewClient();
  client.AskLine("select 1");
  writer_.AskLine("select 1");
  const std::string input = Pipeline("lissom get $0;");
  for (int key = 1; key <= keys_; ++key) {
    writer_.Ask({"lissom", "set", std::to_string(key), "new", "context", ""});
  }
  client.Say(input);
  EXPECT_LT(unread_bytes(), kBuffer + kReply);
  EXPECT_EQ(client.Hear().size() / kValue, 60U);
}

TEST(Backpressure, ABusyServerReadsFewCommandsOfEachClient) {
  TestConnection first;
  first.cluster().Hold();
  std::string input;
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&input, "incr ", i, "\r\n");
  std::list<TestConnection> clients;
  for (int i = 0; i < 10; ++i) clients.emplace_back(first.server()).Say(input);
  EXPECT_LE(first.cluster().calls(),
            Conversation::kManyCommands + 10 * Conversation::kFewCommands);
  EXPECT_EQ(first.Say("incr other\r\n"), 0U);
  clients.clear();
  EXPECT_EQ(first.server()->deps().commands_under_way, 1U);
}

}  // namespace
}  // namespace lissom::server::large_calls_test
