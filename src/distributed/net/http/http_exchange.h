// Turns the bytes of one HTTP request into those of its response. It knows no
// socket. Of a request it reads the first line and the header Authorization.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_EXCHANGE_H_
#define LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_EXCHANGE_H_

#include <functional>
#include <string>
#include <string_view>

namespace lissom::server {

struct HttpRequest {
  std::string path = {};  // Decoded, without the query.
  // From Basic authentication. Empty if there is none, or it is malformed.
  std::string user = {};
  std::string password = {};
};

struct HttpResponse {
  int status = 200;  // With 401, the response asks for a password.
  std::string body = {};
  const char* type = "text/plain; charset=utf-8";
};

using HttpHandler = std::function<HttpResponse(const HttpRequest&)>;

// `head` is a request up to its first empty line. `handler` gets it if it is a
// valid GET or HEAD; other requests get an error. The response says that the
// connection will be closed.
std::string AnswerHttp(std::string_view head, const HttpHandler& handler);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_EXCHANGE_H_
