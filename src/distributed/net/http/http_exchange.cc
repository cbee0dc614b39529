#include "src/distributed/net/http/http_exchange.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// Of the request line and of the header Authorization, with the line's end.
constexpr size_t kMaxHttpLineBytes = 8192;

bool IsHttpMethod(absl::string_view word) {
  constexpr std::array kMethods = {"CONNECT", "DELETE", "GET",  "HEAD",
                                   "OPTIONS", "PATCH",  "POST", "PRI",
                                   "PUT",     "TRACE"};
  return std::ranges::find(kMethods, word) != kMethods.end();
}

// A % without two hexadecimal digits stands for itself.
std::string DecodeHttpPath(absl::string_view target) {
  absl::string_view rest = target.substr(0, target.find_first_of("?#"));
  std::string path;
  while (!rest.empty()) {
    const std::optional<char> byte = HexByte(ToStd(rest.substr(1)));
    if (rest[0] == '%' && byte.has_value()) {
      path += *byte;
      rest.remove_prefix(3);
    } else {
      path += rest[0];
      rest.remove_prefix(1);
    }
  }
  return path;
}

// Returns the first such line without its line feed, or "" if there is none.
absl::string_view AuthorizationLine(absl::string_view head) {
  for (const absl::string_view line : absl::StrSplit(head, '\n')) {
    if (absl::StartsWithIgnoreCase(line, "Authorization:") &&
        absl::EndsWith(line, "\r")) {
      return line;
    }
  }
  return {};
}

void SetHttpCredentials(absl::string_view line, HttpRequest& request) {
  constexpr absl::string_view kScheme = "Basic ";
  if (line.empty()) return;
  const absl::string_view value =
      absl::StripAsciiWhitespace(line.substr(line.find(':') + 1));
  std::string both;
  if (!absl::StartsWithIgnoreCase(value, kScheme) ||
      !absl::Base64Unescape(value.substr(kScheme.size()), &both)) {
    return;
  }
  if (const size_t colon = both.find(':'); colon != std::string::npos) {
    request.user = both.substr(0, colon);
    request.password = both.substr(colon + 1);
  }
}

HttpResponse HttpResponseTo(absl::string_view head,
                            const HttpHandler& handler) {
  absl::string_view line = head.substr(0, head.find('\n'));
  if (line.size() >= kMaxHttpLineBytes) return {414, "the path is too long\n"};
  const bool has_end = absl::ConsumeSuffix(&line, "\r");
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, ' ', absl::SkipEmpty());
  const absl::string_view authorization = AuthorizationLine(head);
  if (!has_end || words.size() != 3 || !IsHttpMethod(words[0]) ||
      (words[2] != "HTTP/1.1" && words[2] != "HTTP/1.0") ||
      authorization.size() >= kMaxHttpLineBytes) {
    return {400, "this is not a valid HTTP/1.1 request\n"};
  }
  if (words[0] != "GET" && words[0] != "HEAD") {
    return {405, "nothing can be changed through HTTP\n"};
  }
  HttpRequest request = {.path = DecodeHttpPath(words[1])};
  SetHttpCredentials(authorization, request);
  try {
    return handler(request);
  } catch (...) {
    return {500, "the server ran out of memory for the response\n"};
  }
}

// The protocol allows an empty reason.
const char* HttpReason(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 414:
      return "URI Too Long";
    case 500:
      return "Internal Server Error";
    case 503:
      return "Service Unavailable";
    default:
      return "";
  }
}

}  // namespace

std::string AnswerHttp(std::string_view head, const HttpHandler& handler) {
  const HttpResponse response = HttpResponseTo(ToAbsl(head), handler);
  std::string bytes = absl::StrCat("HTTP/1.1 ", response.status, " ",
                                   HttpReason(response.status), "\r\n");
  if (response.status == 405) bytes += "Allow: GET, HEAD\r\n";
  absl::StrAppend(
      &bytes,
      "Cache-Control: no-store\r\nConnection: close\r\nContent-Length: ",
      response.body.size(),
      "\r\nContent-Security-Policy: default-src 'none'; "
      "style-src 'unsafe-inline'; img-src data:\r\nContent-Type: ",
      response.type, "\r\n");
  if (response.status == 401) {
    bytes += "WWW-Authenticate: Basic realm=\"lissom\", charset=\"UTF-8\"\r\n";
  }
  bytes += "X-Content-Type-Options: nosniff\r\n\r\n";
  // The parser skips spaces before the method, too.
  head.remove_prefix(std::min(head.find_first_not_of(' '), head.size()));
  if (!head.starts_with("HEAD ")) bytes += response.body;
  return bytes;
}

}  // namespace lissom::server
