// The port with real sockets and threads.
#include "src/distributed/server/clients/client_port.h"

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::server::client_port_test {
namespace {

using testing::HasSubstr;

class ClientPortTest : public testing::Test {
 protected:
  ClientPortTest() {
    options_.facts.address = OwnAddress();
    options_.log = std::make_shared<NullLogger>();
    options_.keys = &cluster_;
  }

  void Open() {
    auto port = ClientPort::Bind(options_.facts.address, 0);
    ASSERT_OK(port);
    port_ = *std::move(port);
    ASSERT_OK(port_->Serve(options_));
  }
  std::unique_ptr<TestClient> Connect() {
    return std::make_unique<TestClient>(options_.facts.address, port_->port());
  }

  FakeCluster cluster_;
  ClientPortOptions options_;
  std::unique_ptr<ClientPort> port_;
};

TEST_F(ClientPortTest, ServesClientsOnAFreePort) {
  Open();
  EXPECT_NE(port_->port(), 0);
  EXPECT_EQ(Connect()->Ask("set a 1"), "+OK\r\n");
  EXPECT_EQ(Connect()->Ask("incr a"), ":2\r\n");
  EXPECT_EQ(Connect()->Ask("get a"), "$1\r\n");
}

TEST_F(ClientPortTest, SaysWhyItCannotListen) {
  Open();
  const absl::Status taken =
      ClientPort::Bind(OwnAddress(), port_->port()).status();
  EXPECT_TRUE(absl::IsUnavailable(taken)) << taken;
  EXPECT_THAT(std::string(taken.message()),
              HasSubstr(absl::StrCat("cannot listen on ", OwnAddress(), ":",
                                     port_->port(), ": Address already")));
  EXPECT_TRUE(absl::IsInvalidArgument(ClientPort::Bind("otter", 0).status()));
}

// They go on to another server, and do not wait for a database that opens.
TEST_F(ClientPortTest, RefusesClientsUntilItServes) {
  port_ = *ClientPort::Bind(OwnAddress(), 0);
  EXPECT_EQ(ConnectTo(OwnAddress(), port_->port()), -1);
  ASSERT_OK(port_->Serve(options_));
  EXPECT_EQ(Connect()->Ask("ping"), "+PONG\r\n");
}

// Both could take the address, because neither listened yet.
TEST_F(ClientPortTest, TheSecondOfTwoServersCannotServe) {
  port_ = *ClientPort::Bind(OwnAddress(), 0);
  const auto second = ClientPort::Bind(OwnAddress(), port_->port());
  ASSERT_OK(second);
  ASSERT_OK(port_->Serve(options_));
  const absl::Status taken = (*second)->Serve(options_);
  EXPECT_TRUE(absl::IsUnavailable(taken)) << taken;
}

// The calls are answered by another thread, the last one first.
TEST_F(ClientPortTest, AnswersAPipelineInOrder) {
  Open();
  cluster_.Hold();
  const auto client = Connect();
  std::string expected;
  std::string input;
  for (int i = 0; i < 50; ++i) {
    absl::StrAppend(&input, "set k", i, " ", i, "\r\n", "incr k", i, "\r\n");
    absl::StrAppend(&expected, "+OK\r\n:", i + 1, "\r\n");
  }
  client->Send(input);
  ASSERT_TRUE(cluster_.AwaitWaiting(50));
  cluster_.Hold(false);
  cluster_.AnswerWaiting();
  EXPECT_EQ(client->Read(expected.size()), expected);
}

TEST_F(ClientPortTest, ReadsSeveralKeysInAnotherThread) {
  Open();
  const auto client = Connect();
  client->Send("sadd a 1 2\r\nsadd b 2 3\r\nsinter a b\r\nping\r\n");
  EXPECT_EQ(client->ReadTo("PONG"), ":2\r\n:2\r\n*1\r\n$1\r\n2\r\n+PONG");
}

TEST_F(ClientPortTest, ServesOthersWhileAReplyIsLate) {
  std::promise<std::function<void(absl::Status)>> waiting;
  options_.facts.await_settled = [&](auto /*timeout*/, auto done) {
    waiting.set_value(std::move(done));
  };
  Open();
  const auto client = Connect();
  client->Send("lissom wait\r\nping\r\n");
  const std::function<void(absl::Status)> answer = waiting.get_future().get();
  EXPECT_EQ(Connect()->Ask("ping"), "+PONG\r\n");
  answer(absl::OkStatus());
  EXPECT_EQ(client->Read(12), "+OK\r\n+PONG\r\n");
}

TEST_F(ClientPortTest, TakesTheLargestValue) {
  Open();
  const auto client = Connect();
  const std::string value(cluster::kMaxValueBytes, 'v');
  const std::string bulk =
      absl::StrCat("$", value.size(), "\r\n", value, "\r\n");
  client->Send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n" + bulk + "GET a\r\n");
  EXPECT_EQ(client->ReadTo("\r\n"), "+OK\r\n");
  EXPECT_TRUE(client->Read(bulk.size()) == bulk);
}

TEST_F(ClientPortTest, KeepsNoAnswerOfAnIdleClient) {
  Open();
  constexpr size_t kValueBytes = size_t{4} << 20;
  const auto writer = Connect();
  writer->Send(absl::StrCat("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$", kValueBytes,
                            "\r\n", std::string(kValueBytes, 'v'), "\r\n"));
  EXPECT_EQ(writer->ReadTo("\r\n"), "+OK\r\n");
  const size_t before = AllocatedBytes();
  std::vector<std::unique_ptr<TestClient>> idle;
  for (int i = 0; i < 8; ++i) {
    idle.push_back(Connect());
    idle.back()->Send("get a\r\n");
    idle.back()->ReadTo("\r\n");
    // In pieces, because the test's own buffer is in this process, too.
    constexpr size_t kPiece = size_t{64} << 10;
    for (size_t read = 0; read < kValueBytes; read += kPiece) {
      ASSERT_EQ(idle.back()->Read(kPiece).size(), kPiece);
    }
    idle.back()->ReadTo("\r\n");
    // When this is answered, the server has done with the answer before it.
    EXPECT_EQ(idle.back()->Ask("ping"), "+PONG\r\n");
  }
  EXPECT_LT(AllocatedBytes(), before + 2 * kValueBytes);
}

TEST_F(ClientPortTest, RefusesClientsBeyondTheLimit) {
  options_.facts.max_clients = 2;
  Open();
  auto first = Connect();
  const auto second = Connect();
  EXPECT_EQ(first->Ask("ping"), "+PONG\r\n");
  EXPECT_EQ(second->Ask("ping"), "+PONG\r\n");
  EXPECT_EQ(Connect()->ReadToTheEnd(),
            "-ERR max number of clients reached\r\n");
  // One that leaves makes room.
  first->Send("quit\r\n");
  EXPECT_EQ(first->ReadToTheEnd(), "+OK\r\n");
  first.reset();
  EXPECT_EQ(second->Ask("ping"), "+PONG\r\n");
  while (Connect()->Ask("ping") != "+PONG\r\n") {
  }
}

// The kernel's buffers take less than this pipeline, in both directions.
TEST_F(ClientPortTest, ServesAClientThatSendsAllBeforeItReads) {
  Open();
  const auto client = Connect();
  const std::string bulk =
      absl::StrCat("$100000\r\n", std::string(100'000, 'x'), "\r\n");
  const std::string pair =
      absl::StrCat("*3\r\n$3\r\nSET\r\n$1\r\na\r\n", bulk, "GET a\r\n");
  for (int i = 0; i < 300; ++i) client->Send(pair);
  for (int i = 0; i < 300; ++i) {
    ASSERT_TRUE(client->Read(5 + bulk.size()) == "+OK\r\n" + bulk) << i;
  }
}

TEST_F(ClientPortTest, StopsReadingFromAClientWhoseBufferIsFull) {
  options_.facts.client_buffer = size_t{1} << 20;
  options_.stall_timeout = absl::Hours(1);
  Open();
  const auto client = Connect();
  const std::string text(50'000, 'x');
  const std::string echo = absl::StrCat("echo ", text, "\r\n");
  // The kernel's buffers take some megabytes in both directions.
  constexpr size_t kMaxSent = size_t{64} << 20;
  const size_t sent = client->SendUntilFull(echo, kMaxSent);
  EXPECT_LT(sent, kMaxSent);
  EXPECT_EQ(Connect()->Ask("ping"), "+PONG\r\n") << "others go on";

  // It gets everything when it reads.
  const std::string answer = absl::StrCat("$50000\r\n", text, "\r\n");
  for (size_t i = 0; i < sent / echo.size(); ++i) {
    ASSERT_TRUE(client->Read(answer.size()) == answer) << i;
  }
}

TEST_F(ClientPortTest, ClosesAClientWhoseBufferStaysFull) {
  const auto log = std::make_shared<links::RecordingLogger>();
  options_.log = log;
  options_.facts.client_buffer = size_t{1} << 20;
  options_.stall_timeout = absl::Milliseconds(20);
  Open();
  const auto client = Connect();
  client->Send("setrange a 1000000 x\r\n");
  for (int i = 0; i < 100; ++i) client->Send("get a\r\n");
  log->Await("exceed --client-buffer");
  EXPECT_LT(client->ReadToTheEnd().size(), size_t{100'000'000});
}

// A single reply counts in full until the kernel has taken all of it.
TEST_F(ClientPortTest, ClosesTheLargestStalledClientAtTheCommonLimit) {
  const auto log = std::make_shared<links::RecordingLogger>();
  options_.log = log;
  options_.facts.client_buffer = 16'000'000;
  options_.stall_timeout = absl::Milliseconds(20);
  cluster_.set_mode({.alone = true});
  Open();
  EXPECT_EQ(Connect()->Ask("setrange a 14999999 x"), ":15000000\r\n");
  std::vector<std::unique_ptr<TestClient>> clients;
  for (const char* const end :
       {"14999999", "14999999", "14999999", "14999999", "9999999"}) {
    clients.push_back(Connect());
    clients.back()->Send(absl::StrCat("getrange a 0 ", end, "\r\n"));
  }
  log->Await("four times --client-buffer");
  int closed = 0;
  for (const auto& client : clients) {
    client->EndSending();
    closed += client->ReadToTheEnd().ends_with("\r\n") ? 0 : 1;
  }
  EXPECT_EQ(closed, 1);
}

// The server's first answer resets the connection.
TEST_F(ClientPortTest, RunsWhatHasArrivedFromAClientThatHasGone) {
  options_.timeout = absl::Hours(1);
  Open();
  cluster_.Hold();
  {
    const auto client = Connect();
    std::string input;
    for (int i = 0; i < 500; ++i) input += "incr k\r\nget k\r\n";
    client->Send(input);
  }
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  cluster_.Hold(false);
  cluster_.AnswerWaiting();
  EXPECT_EQ(AskUntil(*Connect(), "incrby k 0", ":500"), ":500\r\n");
}

class AbandonedPipelineTest : public ClientPortTest {
 protected:
  // Returns a client whose first call is held. The server has stopped reading
  // its other commands.
  std::unique_ptr<TestClient> SendPipeline() {
    options_.facts.order_by_connection = true;
    Open();
    cluster_.Hold();
    std::unique_ptr<TestClient> client = Connect();
    std::string input;
    for (int i = 0; i < 100; ++i) {
      absl::StrAppend(&input, "incr k", i, "\r\nget k", i, "\r\n");
    }
    client->Send(input);
    EXPECT_TRUE(cluster_.AwaitWaiting(1));
    return client;
  }
  void ExpectOnlyCallsUpTo(size_t count) {
    const auto other = Connect();
    const absl::Time end = absl::Now() + absl::Seconds(20);
    bool is_listed = true;
    while (is_listed && absl::Now() < end) {
      other->Send("client list\r\nping\r\n");
      is_listed = absl::StrContains(other->ReadTo("PONG\r\n"), "id=1 ");
    }
    EXPECT_FALSE(is_listed);
    cluster_.Hold(false);
    cluster_.AnswerWaiting();
    EXPECT_EQ(other->Ask("exists k99"), ":0\r\n");
    EXPECT_LE(cluster_.calls(), count + 1);
  }
};

TEST_F(AbandonedPipelineTest, IsDroppedAtAReset) {
  options_.timeout = absl::Hours(1);
  SendPipeline()->ResetAtClose();
  ExpectOnlyCallsUpTo(1);
}

// The server's first answer resets the connection.
TEST_F(AbandonedPipelineTest, IsDroppedSoonAfterAClose) {
  options_.timeout = absl::Milliseconds(20);
  SendPipeline().reset();
  cluster_.AnswerOne(0);
  ExpectOnlyCallsUpTo(2);
}

TEST_F(AbandonedPipelineTest, RunsAfterTheClientHasEndedSending) {
  options_.timeout = absl::Nanoseconds(1);
  const auto client = SendPipeline();
  client->EndSending();
  cluster_.Hold(false);
  cluster_.AnswerWaiting();
  EXPECT_EQ(client->ReadToTheEnd().size(),
            100 * std::string(":1\r\n$1\r\n1\r\n").size());
}

TEST_F(ClientPortTest, AnswersAClientThatHasEndedSending) {
  Open();
  cluster_.Hold();
  const auto client = Connect();
  client->Send("get a\r\nincr b\r\nget unfinished");
  client->EndSending();
  ASSERT_TRUE(cluster_.AwaitWaiting(2));
  cluster_.AnswerWaiting();
  EXPECT_EQ(client->ReadToTheEnd(), "$-1\r\n:1\r\n");
}

// Most of the pipeline is still in the socket when its first command times out.
TEST_F(ClientPortTest, ATimeoutStopsCommandsThatWereNotReadYet) {
  options_.facts.order_by_connection = true;
  Open();
  const auto client = Connect();
  EXPECT_EQ(client->Ask("set old 1"), "+OK\r\n");
  cluster_.Hold();
  std::string input = "set new 1\r\n";
  for (int i = 0; i < 8000; ++i) input += "get other\r\n";
  client->Send(input + "del old\r\necho last\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  cluster_.Hold(false);
  cluster_.AnswerOne(0, absl::UnavailableError("why"));
  EXPECT_TRUE(
      client->ReadTo("last\r\n").ends_with("failed: why\r\n$4\r\nlast\r\n"));
  EXPECT_EQ(client->Ask("del old"), ":1\r\n");
}

TEST_F(ClientPortTest, ClosesAfterAProtocolError) {
  Open();
  cluster_.Hold();
  const auto client = Connect();
  client->Send("get a\r\n*x\r\n" + std::string(1'000'000, 'x'));
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  cluster_.AnswerWaiting();
  EXPECT_EQ(client->ReadToTheEnd(),
            "$-1\r\n-ERR Protocol error: invalid multibulk length\r\n");
}

TEST_F(ClientPortTest, AClientMayGoWhileItsCallsRun) {
  Open();
  cluster_.Hold();
  Connect()->Send("incr a\r\nincr a\r\nincr b\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(2));
  const auto other = Connect();
  other->Send("get c\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(3));
  cluster_.AnswerWaiting();
  EXPECT_EQ(other->Read(5), "$-1\r\n");
}

TEST_F(ClientPortTest, StopDisconnectsClientsAndDropsTheirCalls) {
  Open();
  cluster_.Hold();
  const auto client = Connect();
  client->Send("incr a\r\nget b\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(2));
  port_->Stop();
  EXPECT_EQ(client->ReadToTheEnd(), "");
  port_->Stop();
  port_.reset();
  cluster_.AnswerWaiting();
}

// Clients come, go and send while the port stops and another thread answers.
TEST_F(ClientPortTest, StopsAtAnyMoment) {
  Random random(TestSeed());
  std::atomic<bool> done{false};
  cluster_.Hold();
  std::thread answering([&] {
    while (!done.load()) {
      cluster_.AnswerWaiting();
      std::this_thread::yield();
    }
  });
  for (uint64_t round = 0; round < Scaled(50, 5); ++round) {
    Open();
    std::vector<std::unique_ptr<TestClient>> clients;
    for (uint64_t i = 0; i < 20; ++i) {
      clients.push_back(Connect());
      clients.back()->Send(
          absl::StrCat("incr a\r\nincr k", i, "\r\ndel a b c\r\n"));
      if (random.OneIn(3)) clients.back()->Read(4);
      if (random.OneIn(3)) clients.erase(clients.begin());
    }
    random.OneIn(2) ? port_->Stop() : port_.reset();
  }
  done.store(true);
  answering.join();
  cluster_.AnswerWaiting();
}

}  // namespace
}  // namespace lissom::server::client_port_test
