// Fuzzes the parser of HTTP requests. Any bytes must get one well-formed
// response, only a GET or a HEAD may reach the handler, and what it gets must
// be read again from the form in which a client library sends it.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/net/http/http_exchange.h"
#include "tests/fuzz/fuzzer.h"
#include "util/strings.h"

namespace lissom::fuzz {
namespace {

using server::HttpRequest;

struct Exchange {
  std::optional<HttpRequest> request;  // What the handler got.
  std::string headers;                 // With the status line.
  std::string body;
};

// The handler answers with the path.
Exchange Ask(std::string_view head) {
  Exchange got;
  got.headers = server::AnswerHttp(head, [&got](const HttpRequest& request) {
    Require(!got.request.has_value(), "the handler runs at most once");
    got.request = request;
    return server::HttpResponse{.body = request.path};
  });
  const size_t end = got.headers.find("\r\n\r\n");
  Require(end != std::string::npos, "the headers have an end");
  got.body = got.headers.substr(end + 4);
  got.headers.resize(end + 2);
  return got;
}

std::string Encode(const HttpRequest& request) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string head = "GET ";
  for (const char each : request.path) {
    const auto byte = static_cast<uint8_t>(each);
    head += {'%', kDigits[byte / 16], kDigits[byte % 16]};
  }
  absl::StrAppend(&head, "? HTTP/1.1\r\nAuthorization: Basic ",
                  absl::Base64Escape(request.user + ":" + request.password),
                  "\r\n\r\n");
  return head;
}

}  // namespace

std::vector<std::string> Seeds() {
  return {Encode({.path = "/metrics", .user = "app", .password = "a:b"}),
          "GET /a%2Fb%4?c#d HTTP/1.1\r\nHost: x\r\n\r\n",
          " HEAD  /live HTTP/1.0\r\nauthorization:basic YTo=\r\n\r\n",
          "POST / HTTP/1.1\r\nContent-Length: 1\r\n\r\n",
          "PRI * HTTP/2.0\r\n\r\n"};
}

void Fuzz(std::string_view input) {
  const Exchange got = Ask(input);
  while (input.starts_with(' ')) input.remove_prefix(1);
  const bool is_head = input.starts_with("HEAD ");
  Require(is_head ? got.body.empty()
                  : absl::StrContains(got.headers,
                                      absl::StrCat("\r\nContent-Length: ",
                                                   got.body.size(), "\r\n")),
          "the body is as long as the client expects");
  if (!got.request.has_value()) {
    return Require(got.headers.starts_with("HTTP/1.1 4"), "a refusal says so");
  }
  const HttpRequest& request = *got.request;
  Require(is_head || input.starts_with("GET "), "other methods are refused");
  Require((request.user.empty() && request.password.empty()) ||
              absl::StrContains(absl::AsciiStrToLower(ToAbsl(input)),
                                "\nauthorization:"),
          "a user comes only from its header");
  if (input.size() > 2048) return;  // Its encoding may be too long.
  const Exchange again = Ask(Encode(request));
  Require(again.request.has_value() && again.request->path == request.path &&
              again.request->user == request.user &&
              again.request->password == request.password,
          "a request can be sent again");
  Require(again.headers == got.headers && again.body == request.path,
          "the form of a request does not change the response");
}

}  // namespace lissom::fuzz
