// How a client's commands become calls, and results become answers in order. No
// socket and no cluster: the tests say when a call is finished.
#include "src/distributed/server/clients/conversation.h"

#include <functional>
#include <iterator>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/server/routing/fetch_and_read.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::server::conversation_test {
namespace {

using cluster::Call;
using cluster::Reply;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr cluster::KeyAccess::Mode kAlone = {.is_only_server = true,
                                             .alone = true};

// The commands as a client library sends them.
std::string Pipeline(const std::vector<std::string>& lines) {
  std::string bytes;
  resp::Writer writer(&bytes);
  for (const std::string& line : lines) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    writer.Array(words.size());
    for (const std::string& word : words) writer.String(word);
  }
  return bytes;
}

class ConversationTest : public testing::Test {
 protected:
  ConversationTest() { Start({}); }

  void Start(ServerFacts facts) {
    facts.await_settled = [this](absl::Duration, auto done) {
      waits_.push_back(std::move(done));
    };
    client_ = std::make_unique<TestConnection>(std::move(facts));
    cluster().Hold();
  }
  FakeCluster& cluster() { return client_->cluster(); }
  Conversation& conversation() { return client_->conversation(); }

  // Returns how many bytes the conversation has not taken.
  size_t Say(std::string_view input) { return client_->Say(input); }
  std::string Hear() { return client_->Hear(); }
  // The answer to `line` when all calls have ended.
  std::string Ask(const std::string& line) {
    Say(line + "\r\n");
    while (!calls().empty()) Finish(0);
    return Hear();
  }

  std::vector<Call> calls() { return cluster().waiting(); }
  // Ends the call that is number `index` of those under way.
  void Finish(size_t index, std::optional<CallResult> reply = {}) {
    cluster().AnswerOne(index, std::move(reply));
    Say("");
  }

  std::vector<std::string> KeysOfCalls() {
    std::vector<std::string> keys;
    for (const Call& call : calls()) keys.push_back(call.key);
    return keys;
  }

  std::vector<std::function<void(absl::Status)>> waits_;
  std::unique_ptr<TestConnection> client_;
};

TEST_F(ConversationTest, AnswersInTheOrderOfTheCommands) {
  EXPECT_EQ(Say("SET a 1\r\nGET b\r\nPING\r\n"), 0U);
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "b"));
  Finish(1);
  EXPECT_EQ(Hear(), "");
  EXPECT_FALSE(conversation().idle());
  Finish(0);
  EXPECT_EQ(Hear(), "+OK\r\n$-1\r\n+PONG\r\n");
  EXPECT_TRUE(conversation().idle());
}

TEST_F(ConversationTest, CommandsThatWaitForAKeyTravelTogether) {
  Say("SET a 1\r\n");
  Say("GET a\r\nINCR a\r\nGET b\r\nGET b\r\n");
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "b"));
  EXPECT_EQ(calls()[1].kind, Call::Kind::kRead);
  Finish(0);
  EXPECT_THAT(KeysOfCalls(), ElementsAre("b", "a"));
  EXPECT_EQ(calls()[1].kind, Call::Kind::kWrite);
  Finish(1);
  Finish(0);
  EXPECT_EQ(Hear(), "+OK\r\n$1\r\n1\r\n:2\r\n$-1\r\n$-1\r\n");
}

// Each call has the whole timeout, so none fails for its place in the queue.
TEST_F(ConversationTest, AHotKeyNeedsFewCalls) {
  std::string input;
  for (int i = 0; i < 1000; ++i) input += "INCR hot\r\n";
  std::string_view rest = input;
  conversation().Read(&rest);
  const auto& made = client_->server()->deps().calls;
  ASSERT_THAT(made, SizeIs(1));
  EXPECT_EQ(made[0].timeout, absl::Seconds(2));
  Say(rest);
  EXPECT_THAT(Ask(""), testing::EndsWith(":999\r\n:1000\r\n"));
  EXPECT_LE(cluster().calls(), 2U);
}

TEST_F(ConversationTest, SendsAgainWhatAReplyDoesNotCover) {
  Say("INCR a\r\nINCRBY a 2\r\nINCRBY a 4\r\n");
  Finish(0, Reply{.value = ":9\r\n"});
  EXPECT_EQ(Ask(""), ":9\r\n:2\r\n:6\r\n");
}

TEST_F(ConversationTest, NothingOvertakesAWriteThatHasTimedOut) {
  Say("SET a 1\r\nGET a\r\n");
  Say("SET a 2\r\nSET b 2\r\n");
  Finish(0, absl::UnknownError("why"));
  EXPECT_EQ(Ask(""),
            "-UNKNOWN it may have been written: why\r\n"
            "-TRYAGAIN nothing was written: why\r\n"
            "-TRYAGAIN nothing was written: an earlier command of this "
            "connection has failed: why\r\n+OK\r\n");
  EXPECT_EQ(Ask("GET a"), "$-1\r\n");

  Say("SET a 1\r\nLISSOM WAIT\r\n");
  Finish(0, absl::UnknownError("why"));
  EXPECT_THAT(Hear(), testing::EndsWith("has failed: why\r\n"));
  EXPECT_THAT(waits_, IsEmpty());
}

std::string Repeat(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

TEST_F(ConversationTest, ATimeoutStopsTheRestOfThePipeline) {
  const std::string set_in_script =
      "EVAL \"redis.call('set', KEYS[1], 1)\" 1 new\r\n";
  const std::string failing[] = {"SET new 1\r\n",
                                 "MSET new 1\r\n",
                                 set_in_script,
                                 "MULTI\r\n" + set_in_script + "EXEC\r\n",
                                 "WATCH new\r\nUNWATCH\r\n",
                                 "SUNION new other\r\n"};
  const std::string deleting[] = {
      "DEL old\r\n",
      "EVAL \"redis.call('del', KEYS[1])\" 1 old\r\n",
      "WATCH old\r\nMULTI\r\nDEL old\r\nEXEC\r\n",
      Repeat("GET other\r\n", 100) + "DEL old\r\n",
      Repeat("SET other " + std::string(50'000, 'v') + "\r\n", 30) +
          "DEL old\r\n",
      "DEL" + Repeat(" other", 5000) + " old\r\n"};
  for (const std::string& first : failing) {
    for (const std::string& rest : deleting) {
      SCOPED_TRACE(first + rest.substr(0, 40));
      ServerFacts facts;
      facts.order_by_connection = true;
      Start(facts);
      Ask("SET old 1");
      Say(first + rest);
      Finish(0, absl::UnavailableError("why"));
      EXPECT_THAT(Ask(""), testing::HasSubstr("has failed: why"));
      EXPECT_TRUE(conversation().idle());
      EXPECT_EQ(Ask("DEL old"), ":1\r\n");
    }
  }
}

TEST_F(ConversationTest, InTheOrderOfKeysATimeoutStopsOnlyItsKey) {
  Say("SET a 1\r\n" + Repeat("GET b\r\n", 100) + "SET a 2\r\nSET c 3\r\n");
  Finish(0, absl::UnknownError("why"));
  EXPECT_THAT(Ask(""), testing::EndsWith("has failed: why\r\n+OK\r\n"));
  EXPECT_EQ(Ask("MGET a c"), "*2\r\n$-1\r\n$1\r\n3\r\n");
}

TEST_F(ConversationTest, OnASingleServerATimeoutStopsTheCallsNotYetMade) {
  cluster().set_mode(kAlone);
  Say("SET new 1\r\n" + Repeat("GET b\r\n", 100) + "SET later 1\r\n");
  Finish(0, absl::UnavailableError("why"));
  EXPECT_THAT(Ask(""), testing::EndsWith("has failed: why\r\n"));
  EXPECT_EQ(Ask("EXISTS later"), ":0\r\n");
}

class StoppedPipelineTest : public ConversationTest {
 protected:
  using MoreInput = Conversation::MoreInput;

  StoppedPipelineTest() {
    Say("SET a 1\r\n");
    cluster().AnswerOne(0, absl::UnavailableError("why"));
    client_->SayPart("");
  }
  // Returns whether the conversation expects more after these bytes.
  bool AwaitsMoreAfter(const std::string& bytes,
                       MoreInput more = MoreInput::kNotNow) {
    client_->SayPart(bytes);
    EXPECT_EQ(conversation().TakeOutput(), "");
    return conversation().AwaitsRestOfPipeline(more);
  }

  const std::string backlog_ = "SET a " + std::string(40'000, 'v') + "\r\n";
};

TEST_F(StoppedPipelineTest, HoldsTheErrorBackUntilTheClientHasSentAll) {
  EXPECT_TRUE(AwaitsMoreAfter("", MoreInput::kWaiting));
  EXPECT_TRUE(AwaitsMoreAfter(backlog_));
  EXPECT_TRUE(AwaitsMoreAfter("DEL"));
  EXPECT_FALSE(AwaitsMoreAfter(" a\r\n"));
  EXPECT_THAT(calls(), IsEmpty());
  EXPECT_THAT(Hear(), testing::MatchesRegex("(-TRYAGAIN [^\r]*\r\n){3}"));
  EXPECT_EQ(Ask("INCR a"), ":1\r\n");
}

TEST_F(StoppedPipelineTest, EndsIfTheClientNeverPauses) {
  for (int i = 0; i < Conversation::kMaxPipelinePauses; ++i) {
    EXPECT_TRUE(AwaitsMoreAfter(backlog_));
  }
  EXPECT_FALSE(AwaitsMoreAfter(backlog_));
  EXPECT_TRUE(conversation().ended());
  EXPECT_THAT(Ask("DEL a"), testing::EndsWith("has failed: why\r\n"));
  EXPECT_EQ(cluster().calls(), 1U);
}

TEST_F(StoppedPipelineTest, DoesNotWaitForAClientThatHasEndedSending) {
  EXPECT_FALSE(AwaitsMoreAfter(backlog_ + "DEL", MoreInput::kNever));
  EXPECT_THAT(conversation().TakeOutput(), testing::StartsWith("-TRYAGAIN"));
}

TEST_F(ConversationTest, AFullDiskDoesNotStopThePipelineBehindAScript) {
  Say("EVAL \"redis.call('set', KEYS[1], 1)\" 1 a\r\nINCR b\r\n");
  Finish(0);
  Finish(0, cluster::FullDiskRefusal(1));
  EXPECT_THAT(Ask(""), testing::EndsWith("go on\r\n:1\r\n"));
}

TEST_F(ConversationTest, AFullDiskRefusesOnlyThePutOfAPipeline) {
  Ask("SET a 1");
  Say("SET a 22\r\nGET a\r\n");
  Say("DEL a\r\n");
  Finish(0, cluster::FullDiskRefusal(1));  // The merged commands.
  EXPECT_EQ(Hear(), "");
  Finish(0, cluster::FullDiskRefusal(1));
  EXPECT_THAT(Ask(""), testing::EndsWith("go on\r\n$1\r\n1\r\n:1\r\n"));
}

TEST_F(ConversationTest, AStrictOrderHoldsForAllKeys) {
  for (const bool by_flag : {false, true}) {
    ServerFacts facts;
    facts.order_by_connection = by_flag;
    Start(facts);
    cluster().set_mode({.is_only_server = !by_flag});
    Say("INCR n\r\nINCR n\r\nMSET a 1 b 1\r\nSET done 1\r\n");
    EXPECT_THAT(KeysOfCalls(), ElementsAre("n"));
    Finish(0);
    EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "b"));
    Finish(1);
    EXPECT_THAT(KeysOfCalls(), ElementsAre("a"));
    Finish(0, absl::UnknownError("why"));
    EXPECT_THAT(Ask("EXISTS done"), testing::EndsWith("failed: why\r\n:0\r\n"));
  }
}

TEST_F(ConversationTest, AServerThatIsAloneGetsAllAtOnce) {
  cluster().set_mode(kAlone);
  Say("GET a\r\nMGET a b\r\nINCR a\r\nINCR a\r\nGET a\r\n");
  EXPECT_EQ(Hear(), "$-1\r\n*2\r\n$-1\r\n$-1\r\n");
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "a", "a"));
  cluster().set_mode({});
  Say("INCR a\r\n");
  for (size_t left = 3; left > 0; --left) {
    EXPECT_THAT(calls(), SizeIs(left));
    Finish(0);
  }
  cluster().set_mode(kAlone);
  Say("INCR a\r\n");
  EXPECT_THAT(calls(), SizeIs(1));
  EXPECT_EQ(Ask(""), ":1\r\n:2\r\n$1\r\n2\r\n:3\r\n:4\r\n");
}

TEST_F(ConversationTest, ReadsTheKeysOfAPipelineTogether) {
  cluster().set_mode(kAlone);
  Ask("SET a 1\r\nHSET h f 2");
  Say(Pipeline({"GET a", "HGET h f", "GET h", "GET b", "SET a 3", "GET a",
                "GET a", "GET a"}));
  EXPECT_THAT(cluster().TakeReadTogether(), ElementsAre(3));
  EXPECT_THAT(Hear(),
              testing::MatchesRegex(
                  "\\$1\r\n1\r\n\\$1\r\n2\r\n-WRONGTYPE.*\r\n\\$-1\r\n"));
  EXPECT_EQ(Ask(""), "+OK\r\n$1\r\n3\r\n$1\r\n3\r\n$1\r\n3\r\n");
  Say(Pipeline(std::vector<std::string>(70, "GET a")));
  EXPECT_THAT(cluster().TakeReadTogether(), ElementsAre(32, 32, 5));
  EXPECT_EQ(Hear().size(), 70 * 7U);
}

TEST_F(ConversationTest, ReadsOfAPipelineStopWhenTheBufferIsFull) {
  ServerFacts facts;
  facts.client_buffer = 100'000;
  Start(facts);
  cluster().set_mode(kAlone);
  Ask("SET a " + std::string(10'000, 'v'));
  const size_t left = Say(Pipeline(std::vector<std::string>(25, "GET a")));
  EXPECT_EQ(left, 15 * Pipeline({"GET a"}).size());
  EXPECT_EQ(Hear().size(), 25 * 10'010U);
}

TEST_F(ConversationTest, ReadsOfAPipelineEndWithQuit) {
  cluster().set_mode(kAlone);
  const std::string reads = Pipeline({"GET a", "GET a"});
  EXPECT_EQ(Say(Pipeline({"QUIT"}) + reads), reads.size());
  EXPECT_EQ(Hear(), "+OK\r\n");
}

TEST_F(ConversationTest, APipelineGetsTheSameAnswersInAnyPieces) {
  Random random(TestSeed());
  const auto key = [&] { return absl::StrCat(" k", random.Uniform(4)); };
  TestConnection one_by_one;
  TestConnection client;
  client.cluster().set_mode(kAlone);
  std::string input;
  std::string expected;
  for (uint64_t i = 0; i < Scaled(5000); ++i) {
    const std::string reads[] = {"GET" + key(), "STRLEN" + key(),
                                 "GETRANGE" + key() + " 1 2", "LLEN" + key()};
    const std::string others[] = {absl::StrCat("SET", key(), " ", i),
                                  "DEL" + key(),
                                  "MGET" + key() + key(),
                                  "GET",
                                  random.OneIn(2) ? "SELECT 0" : "SELECT 2",
                                  random.OneIn(5) ? "MULTI" : "EXEC"};
    const std::string& line = random.OneIn(5)
                                  ? others[random.Uniform(std::size(others))]
                                  : reads[random.Uniform(std::size(reads))];
    expected += one_by_one.AskLine(line);
    input += random.OneIn(20) ? line + "\r\n" : Pipeline({line});
  }
  std::string heard;
  for (std::string_view rest = input; !rest.empty();) {
    const std::string_view piece = rest.substr(0, 1 + random.Uniform(300));
    rest.remove_prefix(piece.size());
    client.Say(piece);
    heard += client.Hear();
  }
  EXPECT_TRUE(heard == expected);
  EXPECT_THAT(client.cluster().TakeReadTogether(), testing::Not(IsEmpty()));
}

// Otherwise "LISSOM LEAVE 2", "LISSOM WAIT" could find that nothing moves,
// because the server has not begun to leave.
TEST_F(ConversationTest, ALateReplyIsABarrier) {
  EXPECT_EQ(Say("GET a\r\nLISSOM WAIT\r\nPING\r\n"), 6U);
  EXPECT_THAT(waits_, IsEmpty());
  Finish(0);
  ASSERT_THAT(waits_, SizeIs(1));
  EXPECT_EQ(Hear(), "$-1\r\n");
  waits_[0](absl::OkStatus());
  EXPECT_EQ(Hear(), "+OK\r\n+PONG\r\n");
  EXPECT_TRUE(conversation().idle());
}

TEST_F(ConversationTest, ReadsSeveralKeysWithinALimit) {
  EXPECT_EQ(Ask("SADD a 1 2\r\nSADD b 2\r\nSDIFF a b b c"),
            ":2\r\n:1\r\n*1\r\n$1\r\n1\r\n");
  Say("SUNION a b\r\n");
  Finish(0, absl::UnavailableError("why"));
  EXPECT_EQ(Ask(""), "-TRYAGAIN nothing was written: why\r\n");
  Say("SUNION a b\r\n");
  Finish(0, Reply{.value = std::string(kMaxFetchedBytes, 'v')});
  EXPECT_THAT(Ask(""), testing::HasSubstr("more than 128 MiB"));
}

TEST_F(ConversationTest, TheEventualDatabaseTakesBlindWritesWithExpiry) {
  Say("SELECT 1\r\nSET a 1 PXAT 99999999999999\r\nSET b 1 PXAT 1\r\n");
  EXPECT_EQ(calls().at(0).expiry_ms, 99999999999999U);
  // The readers judge it, because this server's clock may be wrong.
  EXPECT_EQ(calls().at(1).kind, Call::Kind::kSet);
  EXPECT_EQ(calls().at(1).expiry_ms, 1U);
}

TEST_F(ConversationTest, CommandsWithSeveralKeysCountThem) {
  Say("SET a 1\r\nEXISTS a a b\r\nDEL a b a\r\n");
  while (!calls().empty()) Finish(calls().size() - 1);
  EXPECT_EQ(Hear(), "+OK\r\n:2\r\n:1\r\n");
}

// Clients that never read their answers.
TEST_F(ConversationTest, StopsReadingWhenTheBufferIsFull) {
  ServerFacts facts;
  facts.client_buffer = 1'000'000;
  Start(facts);
  const std::string echo = "ECHO " + std::string(10'000, 'x') + "\r\n";
  std::list<TestConnection> clients;
  for (const int expected : {100, 100, 100, 100, 7}) {
    TestConnection& client = clients.emplace_back(client_->server());
    int taken = 0;
    while (client.Say(echo) == 0) ++taken;
    EXPECT_EQ(taken, expected);
  }
  EXPECT_EQ(Ask("PING"), "+PONG\r\n");
  clients.pop_front();
  EXPECT_TRUE(clients.back().conversation().wants_input());

  Conversation& full = clients.front().conversation();
  EXPECT_THAT(full.TakeOutput(), testing::Not(IsEmpty()));
  EXPECT_FALSE(full.wants_input()) << "the answers are still there";
  full.Sent();
  EXPECT_TRUE(full.wants_input());
}

// A client that does not wait for answers.
TEST_F(ConversationTest, LimitsTheCallsUnderWay) {
  std::string input;
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&input, "GET ", i, "\r\n");
  EXPECT_GT(Say(input), 0U);
  EXPECT_LE(calls().size(), 64U);
  cluster().Hold(false);
  EXPECT_THAT(Ask(""), SizeIs(1000 * std::string("$-1\r\n").size()));
}

TEST_F(ConversationTest, MakesOneReplyThatRepeatsValuesAtATime) {
  EXPECT_EQ(Say("SRANDMEMBER a -9\r\nGET b\r\n"), 7U);
  EXPECT_EQ(Ask(""), "*0\r\n$-1\r\n");
}

TEST_F(ConversationTest, ExpectsLargeRepliesUntilItHasSeenSmallOnes) {
  for (int i = 0; i < 200; ++i) Say(absl::StrCat("GET ", i, "\r\n"));
  EXPECT_THAT(calls(), SizeIs(8));
  for (int i = 0; i < 12; ++i) Finish(0);
  EXPECT_GT(calls().size(), 50U);
  while (calls().size() > 1) {
    Finish(0, Reply{.value = std::string(Conversation::kMaxBytes, 'v')});
  }
  EXPECT_GT(Say(""), 0U);
}

TEST_F(ConversationTest, ChargesATransactionForEachOfItsCommands) {
  for (const char* const key : {"a", "b"}) {
    Say("MULTI\r\n");
    for (int i = 0; i < 64; ++i) Say(absl::StrCat("GET ", key, "\r\n"));
    Say("EXEC\r\n");
  }
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a"));
}

TEST_F(ConversationTest, AnswersIfALateReplyIsDropped) {
  Say("LISSOM WAIT\r\nPING\r\n");
  waits_.clear();
  EXPECT_THAT(Hear(), testing::EndsWith("given up\r\n+PONG\r\n"));
}

TEST_F(ConversationTest, LimitsTheCallsOfOneCommandToo) {
  std::string input = "DEL";
  for (int i = 0; i < 5000; ++i) absl::StrAppend(&input, " ", i);
  Say(input + "\r\n");
  EXPECT_LE(calls().size(), 1400U);
  cluster().Hold(false);
  cluster().AnswerWaiting();
  EXPECT_EQ(Hear(), ":0\r\n");
  EXPECT_EQ(cluster().calls(), 5000U);
}

TEST_F(ConversationTest, ErrorsSayWhatWasWritten) {
  const auto answer = [this](const absl::Status& status) {
    Say("SET a 1\r\n");
    Finish(0, status);
    return Hear();
  };
  EXPECT_EQ(answer(absl::UnavailableError("too few servers answer")),
            "-TRYAGAIN nothing was written: too few servers answer\r\n");
  EXPECT_EQ(answer(absl::UnavailableError("nothing was written: why")),
            "-TRYAGAIN nothing was written: why\r\n");
  EXPECT_EQ(answer(absl::CancelledError("the server has stopped")),
            "-TRYAGAIN nothing was written: the server has stopped\r\n");
  EXPECT_EQ(answer(absl::ResourceExhaustedError("the disk is full")),
            "-TRYAGAIN nothing was written: the disk is full\r\n");
  EXPECT_EQ(answer(absl::UnknownError("the server is silent")),
            "-UNKNOWN it may have been written: the server is silent\r\n");
  EXPECT_EQ(answer(absl::UnknownError("it may have been written: why")),
            "-UNKNOWN it may have been written: why\r\n");
  EXPECT_EQ(answer(absl::FailedPreconditionError("no integer")),
            "-ERR no integer\r\n");
}

TEST_F(ConversationTest, ErrorsSayWhatWasWrittenOfSeveralKeys) {
  const absl::Status unavailable = absl::UnavailableError("why");
  Say("DEL a b\r\n");
  Finish(0, unavailable);
  Finish(0, unavailable);
  EXPECT_EQ(Hear(), "-TRYAGAIN nothing was written: why\r\n");

  Say("DEL a b c\r\n");
  Finish(0, unavailable);
  Finish(0);
  Finish(0, absl::UnknownError("it is silent"));
  EXPECT_EQ(
      Hear(),
      "-UNKNOWN it may have been written: of 3 keys, the command was done "
      "for 1, may have been done for 1, and was not done for 1: it is "
      "silent\r\n");

  Say("EXISTS a b\r\n");
  Finish(0);
  Finish(0, unavailable);
  EXPECT_EQ(Hear(), "-TRYAGAIN nothing was written: why\r\n");
}

// The answer of LISSOM SET and LISSOM DEL.
std::string Written(const std::string& context, int fallback = 0) {
  return absl::StrCat("*4\r\n$7\r\ncontext\r\n$", context.size(), "\r\n",
                      context, "\r\n$8\r\nstand-in\r\n:", fallback, "\r\n");
}

TEST_F(ConversationTest, SiblingsStayUntilAWriterHasSeenThem) {
  Ask("SELECT 1");
  EXPECT_EQ(Ask("LISSOM SET k otter"), Written("v1"));
  EXPECT_EQ(Ask("LISSOM SET k heron CONTEXT \"\""), Written("v2"));
  EXPECT_EQ(Ask("GET k"), "$5\r\nheron\r\n");
  EXPECT_EQ(Ask("LISSOM GET k"),
            "*4\r\n$7\r\ncontext\r\n$4\r\nv1v2\r\n$8\r\nversions\r\n"
            "*2\r\n$5\r\nheron\r\n$5\r\notter\r\n");
  EXPECT_EQ(Ask("LISSOM SET k both CONTEXT v1v2"), Written("v1v2v3"));
  EXPECT_EQ(Ask("LISSOM DEL k CONTEXT v1v2"), Written("v1v2v4"));
  EXPECT_EQ(Ask("GET k"), "$4\r\nboth\r\n") << "the client had not seen it";
  EXPECT_EQ(Ask("LISSOM DEL k"), Written("v5"));
  EXPECT_EQ(Ask("LISSOM GET k"),
            "*4\r\n$7\r\ncontext\r\n$0\r\n\r\n$8\r\nversions\r\n*0\r\n");
}

TEST_F(ConversationTest, WritesWithContextSayWhatHappened) {
  const auto answer = [this](absl::StatusOr<Reply> reply) {
    Say("LISSOM SET k v\r\n");
    Finish(0, std::move(reply));
    return Hear();
  };
  Ask("SELECT 1");
  EXPECT_EQ(answer(Reply{.number = 1, .context = "c", .has_fallback = true}),
            Written("c", 1));
  EXPECT_EQ(answer(absl::FailedPreconditionError("reconcile the versions")),
            "-ERR reconcile the versions\r\n");
  EXPECT_EQ(answer(absl::UnavailableError("1 of 2 copies answers")),
            "-TRYAGAIN nothing was written: 1 of 2 copies answers\r\n");
  EXPECT_EQ(answer(absl::UnknownError("1 of 2 copies answers")),
            "-UNKNOWN it may have been written: 1 of 2 copies answers\r\n");
  EXPECT_EQ(Ask("LISSOM DEL k CONTEXT x"), "-ERR this context is damaged\r\n");
}

TEST_F(ConversationTest, RefusesWhatIsTooLargeAndGoesOn) {
  const std::string key(cluster::kMaxKeyBytes + 1, 'k');
  Say(absl::StrCat("*3\r\n$3\r\nDEL\r\n$1\r\na\r\n$", key.size(), "\r\n", key,
                   "\r\nPING\r\n"));
  EXPECT_THAT(calls(), IsEmpty());
  EXPECT_EQ(Hear(),
            "-ERR the key has 65537 bytes, and at most 65536 are allowed\r\n"
            "+PONG\r\n");

  const std::string value(cluster::kMaxValueBytes + 1, 'v');
  Say(absl::StrCat("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$", value.size(), "\r\n",
                   value, "\r\nPING\r\n"));
  EXPECT_THAT(calls(), IsEmpty());
  EXPECT_EQ(Hear(),
            "-ERR an argument has 16777217 bytes, and at most 16777216 are "
            "allowed\r\n+PONG\r\n");
}

TEST_F(ConversationTest, TakesTheLargestKeyAndValue) {
  const std::string key(cluster::kMaxKeyBytes, 'k');
  const std::string value(cluster::kMaxValueBytes, 'v');
  Say(absl::StrCat("*3\r\n$3\r\nSET\r\n$", key.size(), "\r\n", key, "\r\n$",
                   value.size(), "\r\n", value, "\r\n"));
  ASSERT_THAT(calls(), SizeIs(1));
  EXPECT_EQ(calls()[0].key, key);
  EXPECT_TRUE(calls()[0].value.ends_with(value));
  EXPECT_OK(cluster::CheckSize(calls()[0]));
}

TEST_F(ConversationTest, EndsWithQuitAndWithAProtocolError) {
  EXPECT_EQ(Say("GET a\r\nQUIT\r\nSET a 1\r\n"), 9U);
  EXPECT_TRUE(conversation().ended());
  EXPECT_FALSE(conversation().idle());
  Finish(0);
  EXPECT_EQ(Hear(), "$-1\r\n+OK\r\n");
  EXPECT_TRUE(conversation().idle());

  TestConnection other;
  EXPECT_EQ(other.AskLine("*x\r\nPING"),
            "-ERR Protocol error: invalid multibulk length\r\n");
  EXPECT_TRUE(other.conversation().ended());
}

// Whatever the order in which calls end, the answers are those of one command
// after the other.
TEST_F(ConversationTest, AnswersAsIfCommandsRanOneAfterTheOther) {
  Random random(TestSeed());
  const auto key = [&] { return absl::StrCat(" k", random.Uniform(4)); };
  for (int round = 0; round < 2; ++round) {
    ServerFacts facts;
    facts.order_by_connection = round == 1;
    Start(facts);
    TestConnection one_by_one;
    std::string heard;
    std::string expected;
    for (uint64_t i = 0; i < Scaled(5000); ++i) {
      const std::string lines[] = {absl::StrCat("SET", key(), " ", i),
                                   "GET" + key(),
                                   "INCR" + key(),
                                   "DEL" + key() + key(),
                                   "MGET" + key() + key(),
                                   absl::StrCat("ECHO ", i)};
      const std::string& line = lines[random.Uniform(std::size(lines))];
      expected += one_by_one.AskLine(line);
      Say(line + "\r\n");
      while (calls().size() > random.Uniform(4)) {
        Finish(random.Uniform(calls().size()));
      }
      heard += Hear();
    }
    heard += Ask("");
    EXPECT_TRUE(heard == expected) << round;
    EXPECT_TRUE(conversation().idle());
  }
}

}  // namespace
}  // namespace lissom::server::conversation_test
