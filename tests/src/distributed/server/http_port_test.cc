// HttpPort with AnswerHttp and HttpRoutes.
// tests/src/distributed/cluster/tasks/start.sh tests them with TLS.
#include "src/distributed/net/http/http_port.h"

#include <deque>
#include <memory>
#include <new>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/server/http_routes.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/manual_clock.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"

namespace lissom::server::http_port_test {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

std::string Get(const std::string& path, const std::string& headers = "") {
  return absl::StrCat("GET ", path, " HTTP/1.1\r\n", headers, "\r\n");
}

std::string As(const std::string& both) {
  return "Authorization: basic " + absl::Base64Escape(both) + "\r\n";
}

class HttpTest : public testing::Test {
 protected:
  void Route(std::shared_ptr<Users> users = nullptr) {
    routes_ = std::make_unique<HttpRoutes>(HttpRoutes::Deps{
        .is_live = [this] { return is_live_; },
        .is_ready = [] { return false; },
        .metrics =
            [this](bool names_keys) {
              clock_->Advance(absl::Milliseconds(10));
              return absl::StrCat(names_keys ? "keys " : "", "made ", ++made_);
            },
        .page = [] { return std::string(3 << 20, 'p'); },
        .users = std::move(users),
        .clock = clock_});
  }
  HttpHandler Handler() {
    if (routes_ == nullptr) Route();
    return
        [this](const HttpRequest& request) { return routes_->Answer(request); };
  }
  std::string Answer(const std::string& head) {
    return AnswerHttp(head, Handler());
  }

  void Serve(absl::Duration connection_time = absl::Hours(1)) {
    port_ =
        *HttpPort::Bind(OwnAddress() + ":0", std::make_shared<NullLogger>());
    ASSERT_EQ(port_->Serve(
                  {.handler = Handler(), .connection_time = connection_time}),
              absl::OkStatus());
  }
  std::string Ask(const std::string& bytes) {
    TestClient client(OwnAddress(), port_->port());
    client.Send(bytes);
    return client.ReadToTheEnd();
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  bool is_live_ = true;
  int made_ = 0;
  std::unique_ptr<HttpRoutes> routes_;
  std::unique_ptr<HttpPort> port_;
};

TEST_F(HttpTest, ProbesSayYesOrNo) {
  EXPECT_THAT(Answer(Get("/live?x=1")), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(Answer(Get("/ready")), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Answer("HEAD /live HTTP/1.0\r\n\r\n"), EndsWith("\r\n\r\n"));
  is_live_ = false;
  EXPECT_THAT(Answer(Get("/live")), StartsWith("HTTP/1.1 503"));
}

TEST_F(HttpTest, OnlyThePageAndTheMetricsNeedAPassword) {
  const TemporaryDirectory files("http_port_test");
  Route(*Users::Load(files.Write("users", *MakeUserLine("app:read", "a:b"))));
  EXPECT_THAT(Answer(Get("/live")), StartsWith("HTTP/1.1 200"));
  for (const std::string path : {"/", "/metrics", "/%6detrics"}) {
    for (const std::string& header :
         {std::string(), As("app:a"), As("app"), As("other:a:b"),
          std::string("Authorization: Basic !\r\n")}) {
      EXPECT_THAT(Answer(Get(path, header)),
                  AllOf(StartsWith("HTTP/1.1 401"),
                        HasSubstr("WWW-Authenticate: Basic")));
    }
  }
  EXPECT_EQ(made_, 0);
  EXPECT_THAT(Answer(Get("/metrics", As("app:a:b"))), EndsWith("made 1"));
}

TEST_F(HttpTest, TheMetricsNameKeysOnlyForAUserWhoMayRead) {
  const TemporaryDirectory files("http_port_test");
  Route(
      *Users::Load(files.Write("users", *MakeUserLine("app:read", "a") +
                                            *MakeUserLine("log:write", "b"))));
  EXPECT_THAT(Answer(Get("/metrics", As("app:a"))), EndsWith("\nkeys made 1"));
  EXPECT_THAT(Answer(Get("/metrics", As("log:b"))), EndsWith("\nmade 2"));
}

TEST_F(HttpTest, AnExpensiveTextIsUsedAgain) {
  EXPECT_THAT(Answer(Get("/metrics")), EndsWith("made 1"));
  clock_->Advance(absl::Milliseconds(89));
  EXPECT_THAT(Answer(Get("/metrics")), EndsWith("made 1"));
  clock_->Advance(absl::Milliseconds(1));
  EXPECT_THAT(Answer(Get("/metrics")), EndsWith("made 2"));
}

TEST_F(HttpTest, HeadersDoNotChangeTheResponse) {
  const std::string plain = Answer(Get("/metrics"));
  std::string ranges = "Range: bytes=0-";
  while (ranges.size() < 8000) ranges += ",0-";
  for (const std::string& header :
       {ranges, "Range: bytes=" + std::string(8000, '1') + "-",
        std::string("Accept-Encoding: br, gzip"),
        std::string("Content-Length: 99999999999")}) {
    EXPECT_EQ(Answer(Get("/metrics", header + "\r\n")), plain);
  }
}

TEST_F(HttpTest, AResponseHasTheseBytes) {
  const std::string head =
      "HTTP/1.1 200 OK\r\nCache-Control: no-store\r\nConnection: close\r\n"
      "Content-Length: 5\r\nContent-Security-Policy: default-src 'none'; "
      "style-src 'unsafe-inline'; img-src data:\r\n"
      "Content-Type: text/plain; charset=utf-8\r\n"
      "X-Content-Type-Options: nosniff\r\n\r\n";
  EXPECT_EQ(Answer(Get("/live")), head + "live\n");
  EXPECT_EQ(Answer("HEAD /live HTTP/1.1\r\n\r\n"), head);
  EXPECT_EQ(Answer(" HEAD /live HTTP/1.1\r\n\r\n"), head);
}

TEST_F(HttpTest, APathIsDecodedOnce) {
  const auto path_of = [](const std::string& target) {
    std::string path;
    AnswerHttp(Get(target), [&path](const HttpRequest& request) {
      path = request.path;
      return HttpResponse{};
    });
    return path;
  };
  EXPECT_EQ(path_of("/a%2Fb%ff+%2541"), "/a/b\xff+%41");
  EXPECT_EQ(path_of("/%zz%-1%4"), "/%zz%-1%4");
  EXPECT_EQ(path_of("/%"), "/%");
  EXPECT_EQ(path_of("/a%3f?b"), "/a?");
  EXPECT_EQ(path_of("/a#b?c"), "/a");
}

TEST_F(HttpTest, AMalformedFirstLineIsRefused) {
  for (const std::string line :
       {"", "GET", "GET /live", "GET /live HTTP/2", "GET /live HTTP/1.1 x",
        "get /live HTTP/1.1", "GET /live HTTP/1.1\nHost: x"}) {
    EXPECT_THAT(Answer(line + "\r\n\r\n"), StartsWith("HTTP/1.1 400")) << line;
  }
  const std::string too_long(8192, 'a');
  EXPECT_THAT(Answer(Get("/" + too_long)), StartsWith("HTTP/1.1 414"));
  EXPECT_THAT(Answer(Get("/live", As(too_long))), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(Answer("PUT /live HTTP/1.1\r\n\r\n"),
              HasSubstr("\r\nAllow: GET, HEAD\r\n"));
}

TEST_F(HttpTest, AFailureOfTheHandlerIsAnError) {
  EXPECT_THAT(AnswerHttp(Get("/"),
                         [](const HttpRequest&) -> HttpResponse {
                           throw std::bad_alloc();
                         }),
              StartsWith("HTTP/1.1 500"));
}

TEST_F(HttpTest, WrongRequestsGetErrors) {
  Serve();
  EXPECT_THAT(Ask(Get("/../etc/passwd")), StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(Ask("SET a b\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(Ask("POST / HTTP/1.1\r\nContent-Length: 9999999999\r\n\r\nab"),
              StartsWith("HTTP/1.1 405"));
  EXPECT_THAT(Ask(std::string(1 << 20, 'G')), StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(Ask(Get("/live") + Get("/metrics")), Not(HasSubstr("made")));
  EXPECT_THAT(Ask(Get("/")), EndsWith("\r\n\r\n" + std::string(3 << 20, 'p')));
}

TEST_F(HttpTest, SilentClientsDoNotKeepAProbeOut) {
  Serve();
  std::deque<TestClient> silent;
  for (size_t i = 0; i < HttpPort::kMaxConnections; ++i) {
    silent.emplace_back(OwnAddress(), port_->port()).Send("GET /live HT");
  }
  EXPECT_THAT(Ask(Get("/live")), EndsWith("live\n"));
  EXPECT_EQ(silent.front().ReadToTheEnd(), "");
  silent.back().Send("TP/1.1\r\n\r\n");
  EXPECT_THAT(silent.back().ReadToTheEnd(), EndsWith("live\n"));
}

TEST_F(HttpTest, AConnectionHasALimitedTime) {
  Serve(absl::Milliseconds(20));
  EXPECT_EQ(Ask("GET /live HTTP/1.1\r\n"), "");
}

}  // namespace
}  // namespace lissom::server::http_port_test
