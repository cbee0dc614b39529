// How a client's commands become calls, and results become answers in order. No
// socket and no cluster: the tests say when a call is finished.
#include "src/server/conversation.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/cluster/calls/command.h"
#include "tests/src/server/fake_cluster.h"
#include "tests/support/test_env.h"

namespace lissom::server::conversation_test {
namespace {

using cluster::Command;
using cluster::Reply;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class ConversationTest : public testing::Test {
 protected:
  struct Call {
    Conversation::CallId id;
    Command command;
  };

  // Returns what the conversation did not take.
  std::string_view Say(std::string_view input) {
    conversation_.Read(&input);
    return input;
  }
  std::string Hear() {
    std::string output = conversation_.TakeOutput();
    conversation_.Sent();
    return output;
  }

  // The answer to `line` when all calls have ended.
  std::string Ask(const std::string& line) {
    Say(line + "\r\n");
    while (!calls_.empty()) Finish(0);
    return Hear();
  }

  // Ends the call that is number `index` of those under way.
  void Finish(size_t index, absl::StatusOr<Reply> reply) {
    const Call call = std::move(calls_[index]);
    calls_.erase(calls_.begin() + static_cast<std::ptrdiff_t>(index));
    conversation_.Finish(call.id, std::move(reply));
  }
  void Finish(size_t index) {
    Finish(index, cluster_.Apply(calls_[index].command));
  }

  std::vector<std::string> KeysOfCalls() const {
    std::vector<std::string> keys;
    for (const Call& call : calls_) keys.push_back(call.command.key);
    return keys;
  }

  FakeCluster cluster_;
  std::vector<Call> calls_;  // Those under way.
  std::vector<Conversation::CallId> late_;
  Commands commands_{ServerFacts()};
  Session& session_ =
      commands_.sessions().Open("client:1", "server:1", absl::ZeroDuration());
  Conversation conversation_{
      commands_, session_,
      [this](const Conversation::CallId& id, Command command) {
        calls_.push_back({id, std::move(command)});
      },
      [this](const Conversation::CallId& id, const LateReply& /*begin*/) {
        late_.push_back(id);
      }};
};

TEST_F(ConversationTest, AnswersInTheOrderOfTheCommands) {
  EXPECT_THAT(Say("SET a 1\r\nGET b\r\nPING\r\n"), IsEmpty());
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "b"));
  Finish(1);
  EXPECT_EQ(Hear(), "");
  EXPECT_FALSE(conversation_.idle());
  Finish(0);
  EXPECT_EQ(Hear(), "+OK\r\n$-1\r\n+PONG\r\n");
  EXPECT_TRUE(conversation_.idle());
}

TEST_F(ConversationTest, CallsOnOneKeyWaitForEachOther) {
  Say("SET a 1\r\nINCR a\r\nGET b\r\nGET a\r\n");
  EXPECT_THAT(KeysOfCalls(), ElementsAre("a", "b"));
  Finish(0);
  EXPECT_THAT(KeysOfCalls(), ElementsAre("b", "a"));
  EXPECT_EQ(calls_[1].command.kind, Command::Kind::kIncrement);
  Finish(1);
  Finish(1);
  Finish(0);
  EXPECT_EQ(Hear(), "+OK\r\n:2\r\n$-1\r\n$1\r\n2\r\n");
}

// Otherwise "LISSOM LEAVE 2", "LISSOM WAIT" could find that nothing moves,
// because the server has not begun to leave.
TEST_F(ConversationTest, CommandsBehindALateReplyWait) {
  EXPECT_EQ(Say("GET a\r\nLISSOM WAIT\r\nPING\r\n"), "PING\r\n");
  ASSERT_THAT(late_, SizeIs(1));
  EXPECT_FALSE(conversation_.wants_input());
  conversation_.Finish(late_[0], std::string("+OK\r\n"));
  EXPECT_EQ(Hear(), "");
  Finish(0);
  EXPECT_EQ(Hear(), "$-1\r\n+OK\r\n");
  EXPECT_TRUE(conversation_.idle());
  EXPECT_EQ(Ask("PING"), "+PONG\r\n");
}

TEST_F(ConversationTest, CommandsWithSeveralKeysCountThem) {
  Say("SET a 1\r\nEXISTS a a b\r\nDEL a b a\r\n");
  while (!calls_.empty()) Finish(calls_.size() - 1);
  EXPECT_EQ(Hear(), "+OK\r\n:2\r\n:1\r\n");
}

// A client that never reads its answers.
TEST_F(ConversationTest, StopsReadingWhileAnswersWaitToBeSent) {
  std::string echo = "ECHO " + std::string(10'000, 'x') + "\r\n";
  size_t taken = 0;
  while (Say(echo).empty()) ++taken;
  EXPECT_NEAR(static_cast<double>(taken), Conversation::kMaxBytes / 10'000.0,
              2);
  EXPECT_FALSE(conversation_.wants_input());

  const std::string sending = conversation_.TakeOutput();
  EXPECT_THAT(sending, SizeIs(taken * std::string("$10000\r\n\r\n").size() +
                              taken * 10'000));
  EXPECT_FALSE(conversation_.wants_input()) << "the answers are still there";
  conversation_.Sent();
  EXPECT_THAT(Say(echo), IsEmpty());
}

// A client that does not wait for answers.
TEST_F(ConversationTest, LimitsTheCallsUnderWay) {
  std::string input;
  for (int i = 0; i < 10'000; ++i) absl::StrAppend(&input, "GET ", i, "\r\n");
  std::string_view rest = Say(input);
  EXPECT_THAT(rest, testing::Not(IsEmpty()));
  EXPECT_LE(calls_.size(), 100u);
  std::string heard;
  while (!calls_.empty()) {
    Finish(0);
    heard += Hear();
    rest = Say(rest);
  }
  EXPECT_THAT(heard, SizeIs(10'000 * std::string("$-1\r\n").size()));
}

TEST_F(ConversationTest, LimitsTheCallsOfOneCommandToo) {
  std::string input = "DEL";
  for (int i = 0; i < 5000; ++i) absl::StrAppend(&input, " ", i);
  Say(input + "\r\n");
  EXPECT_LE(calls_.size(), 1100u);
  while (!calls_.empty()) {
    Finish(0, Reply{.number = 1});
    Say("");
  }
  EXPECT_EQ(Hear(), ":5000\r\n");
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
  Finish(0, Reply{.number = 1});
  Finish(0, absl::UnknownError("it is silent"));
  EXPECT_EQ(
      Hear(),
      "-UNKNOWN it may have been written: of 3 keys, the command was done "
      "for 1, may have been done for 1, and was not done for 1: it is "
      "silent\r\n");

  Say("EXISTS a b\r\n");
  Finish(0, Reply{.value = "1"});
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
  EXPECT_THAT(calls_, IsEmpty());
  EXPECT_EQ(Hear(),
            "-ERR the key has 65537 bytes, and at most 65536 are allowed\r\n"
            "+PONG\r\n");

  const std::string value(cluster::kMaxValueBytes + 1, 'v');
  Say(absl::StrCat("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$", value.size(), "\r\n",
                   value, "\r\nPING\r\n"));
  EXPECT_THAT(calls_, IsEmpty());
  EXPECT_EQ(Hear(),
            "-ERR an argument has 16777217 bytes, and at most 16777216 are "
            "allowed\r\n+PONG\r\n");
}

TEST_F(ConversationTest, TakesTheLargestKeyAndValue) {
  const std::string key(cluster::kMaxKeyBytes, 'k');
  const std::string value(cluster::kMaxValueBytes, 'v');
  Say(absl::StrCat("*3\r\n$3\r\nSET\r\n$", key.size(), "\r\n", key, "\r\n$",
                   value.size(), "\r\n", value, "\r\n"));
  ASSERT_THAT(calls_, SizeIs(1));
  EXPECT_EQ(calls_[0].command.key, key);
  EXPECT_EQ(calls_[0].command.value, value);
}

TEST_F(ConversationTest, EndsWithQuitAndWithAProtocolError) {
  EXPECT_EQ(Say("GET a\r\nQUIT\r\nSET a 1\r\n"), "SET a 1\r\n");
  EXPECT_TRUE(conversation_.ended());
  EXPECT_FALSE(conversation_.idle());
  Finish(0);
  EXPECT_EQ(Hear(), "$-1\r\n+OK\r\n");
  EXPECT_TRUE(conversation_.idle());

  Conversation other(commands_, session_, nullptr, nullptr);
  std::string_view input = "*x\r\nPING\r\n";
  other.Read(&input);
  EXPECT_TRUE(other.ended());
  EXPECT_EQ(other.TakeOutput(),
            "-ERR Protocol error: invalid multibulk length\r\n");
}

// Whatever the order in which calls end, the answers are those of one command
// after the other.
TEST_F(ConversationTest, AnswersAsIfCommandsRanOneAfterTheOther) {
  Random random(TestSeed());
  FakeCluster alone;
  const auto key = [&] { return absl::StrCat("k", random.Uniform(4)); };
  std::string heard;
  std::string expected;
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    const std::string first = key();
    const std::string second = key();
    switch (random.Uniform(5)) {
      case 0: {
        Say(absl::StrCat("SET ", first, " ", i, "\r\n"));
        ASSERT_TRUE(alone
                        .Apply({.kind = Command::Kind::kSet,
                                .key = first,
                                .value = absl::StrCat(i)})
                        .ok());
        expected += "+OK\r\n";
        break;
      }
      case 1: {
        Say(absl::StrCat("GET ", first, "\r\n"));
        const std::optional<std::string> value =
            alone.Apply({.key = first, .value = {}})->value;
        expected += value.has_value() ? absl::StrCat("$", value->size(), "\r\n",
                                                     *value, "\r\n")
                                      : "$-1\r\n";
        break;
      }
      case 2: {
        Say(absl::StrCat("INCR ", first, "\r\n"));
        const auto reply = alone.Apply(
            {.kind = Command::Kind::kIncrement, .key = first, .value = {}});
        absl::StrAppend(&expected, ":", reply->number, "\r\n");
        break;
      }
      case 3: {
        Say(absl::StrCat("DEL ", first, " ", second, "\r\n"));
        int64_t count = 0;
        for (const std::string& k : {first, second}) {
          count +=
              alone
                  .Apply(
                      {.kind = Command::Kind::kDelete, .key = k, .value = {}})
                  ->number;
        }
        absl::StrAppend(&expected, ":", count, "\r\n");
        break;
      }
      default:
        Say(absl::StrCat("ECHO ", i, "\r\n"));
        absl::StrAppend(&expected, "$", absl::StrCat(i).size(), "\r\n", i,
                        "\r\n");
    }
    // Never more than one call a key is under way: the others wait.
    while (calls_.size() > random.Uniform(4)) {
      Finish(random.Uniform(calls_.size()));
    }
    heard += Hear();
  }
  while (!calls_.empty()) Finish(calls_.size() - 1);
  heard += Hear();
  EXPECT_TRUE(heard == expected);
  EXPECT_TRUE(conversation_.idle());
}

}  // namespace
}  // namespace lissom::server::conversation_test
