#include "src/server/http_exchange.h"

#include <httplib.h>
#include <sys/types.h>

#include <cstddef>
#include <exception>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// Reads a request from memory, and collects the response.
class HttpBytes final : public httplib::Stream {
 public:
  explicit HttpBytes(std::string_view input) : input_(input) {}

  bool is_readable() const override { return true; }
  bool is_writable() const override { return true; }
  ssize_t read(char* to, size_t size) override {
    const size_t copied = input_.copy(to, size);
    input_.remove_prefix(copied);
    return static_cast<ssize_t>(copied);
  }
  ssize_t write(const char* from, size_t size) override {
    output_.append(from, size);
    return static_cast<ssize_t>(size);
  }
  void get_remote_ip_and_port(std::string& /*ip*/,
                              int& /*port*/) const override {}
  void get_local_ip_and_port(std::string& /*ip*/,
                             int& /*port*/) const override {}
  socket_t socket() const override { return 0; }

  std::string TakeOutput() { return std::move(output_); }

 private:
  std::string_view input_;
  std::string output_;
};

// Returns the request line and the only header that counts. The library would
// act on others: its compression takes a second for a large page, and it parses
// ranges with a recursive regular expression, which can overflow the stack.
std::string WithoutOtherHeaders(std::string_view head) {
  std::string kept;
  for (const absl::string_view line : absl::StrSplit(ToAbsl(head), '\n')) {
    if (kept.empty() || absl::StartsWithIgnoreCase(line, "Authorization:")) {
      absl::StrAppend(&kept, line, "\n");
    }
  }
  return kept + "\r\n";
}

HttpRequest HttpRequestOf(const httplib::Request& request) {
  HttpRequest result = {.path = request.path};
  constexpr char kScheme[] = "Basic ";
  const std::string header = request.get_header_value("Authorization");
  std::string both;
  if (!absl::StartsWithIgnoreCase(header, kScheme) ||
      !absl::Base64Unescape(header.substr(sizeof(kScheme) - 1), &both)) {
    return result;
  }
  if (const size_t colon = both.find(':'); colon != std::string::npos) {
    result.user = both.substr(0, colon);
    result.password = both.substr(colon + 1);
  }
  return result;
}

void SetHttpResponse(const HttpResponse& from, httplib::Response& to) {
  to.status = from.status;
  to.set_content(from.body, from.type);
  to.set_header("Cache-Control", "no-store");
  to.set_header("X-Content-Type-Options", "nosniff");
  to.set_header("Content-Security-Policy",
                "default-src 'none'; style-src 'unsafe-inline'; img-src data:");
  if (from.status == 401) {
    to.set_header("WWW-Authenticate",
                  R"(Basic realm="lissom", charset="UTF-8")");
  }
  if (from.status == 405) to.set_header("Allow", "GET, HEAD");
}

class HttpParser final : public httplib::Server {
 public:
  explicit HttpParser(const HttpHandler& handler) {
    // This runs before the library would read a body.
    set_pre_routing_handler([&handler](const httplib::Request& request,
                                       httplib::Response& response) {
      const bool reads = request.method == "GET" || request.method == "HEAD";
      SetHttpResponse(
          reads ? handler(HttpRequestOf(request))
                : HttpResponse{405, "nothing can be changed through HTTP\n"},
          response);
      return HandlerResponse::Handled;
    });
    set_exception_handler([](const httplib::Request& /*request*/,
                             httplib::Response& response,
                             const std::exception_ptr& /*exception*/) {
      SetHttpResponse({500, "the server has no memory for the answer\n"},
                      response);
    });
  }

  void Process(HttpBytes& bytes) {
    bool is_closed = false;
    process_request(bytes, /*close_connection=*/true, is_closed,
                    [](httplib::Request& /*request*/) {});
  }
};

}  // namespace

std::string AnswerHttp(std::string_view head, const HttpHandler& handler) {
  const std::string request = WithoutOtherHeaders(head);
  HttpBytes bytes(request);
  HttpParser(handler).Process(bytes);
  return bytes.TakeOutput();
}

}  // namespace lissom::server
