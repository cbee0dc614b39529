#include "src/distributed/net/http/http_port.h"

#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/sockets/stream.h"

namespace lissom::server {
namespace {

// The response to bytes that are not worth parsing.
std::string HttpRefusal(const char* status, absl::string_view why) {
  return absl::StrCat("HTTP/1.1 ", status,
                      "\r\nConnection: close\r\nContent-Type: text/plain\r\n"
                      "Content-Length: ",
                      why.size() + 1, "\r\n\r\n", why, "\n");
}

}  // namespace

class HttpPort::Connection final : public net::Stream {
 public:
  explicit Connection(HttpPort& port)
      : Stream(port.loop_, {.tls = port.options_.tls.get(),
                            .allow_plain = port.options_.allow_plain}),
        port_(port) {}

  void Begin(std::unique_ptr<net::Socket> socket) {
    Step([&] {
      Accept(std::move(socket));
      SetDeadline(port_.options_.connection_time,
                  absl::DeadlineExceededError("its time is over"));
      Read();
      return absl::OkStatus();
    });
  }

 private:
  absl::Status Received(std::string_view bytes) override {
    // Search only the new bytes, because a client may send them one by one.
    const size_t from = request_.size() < 3 ? 0 : request_.size() - 3;
    request_ += bytes.substr(0, kMaxRequestBytes - request_.size());
    if (const size_t end = request_.find("\r\n\r\n", from);
        end != std::string::npos) {
      request_.resize(end + 4);
      Respond(AnswerHttp(request_, port_.options_.handler));
    } else if (request_.size() == kMaxRequestBytes) {
      Respond(HttpRefusal("431 Request Header Fields Too Large",
                          "the request is too large"));
    } else {
      Read();
    }
    return absl::OkStatus();
  }
  void Respond(std::string response) {
    if (Write(std::move(response))) Finish(absl::OkStatus());
  }
  absl::Status Written() override {
    Finish(absl::OkStatus());
    return absl::OkStatus();
  }
  absl::Status Ended() override {
    if (!writing()) Finish(absl::OkStatus());
    return absl::OkStatus();
  }
  std::string RefusalText(const absl::Status& why) const override {
    return HttpRefusal("400 Bad Request", why.message());
  }
  void Closed(const absl::Status& /*why*/) override {
    std::erase_if(port_.connections_,
                  [this](const auto& other) { return other.get() == this; });
  }

  HttpPort& port_;
  std::string request_;
};

HttpPort::HttpPort(std::shared_ptr<Logger> log)
    : log_(std::move(log)), loop_(*log_, "lissom-http") {}

HttpPort::~HttpPort() {
  loop_.Stop();
  for (const auto& connection : connections_) connection->Abandon();
}

absl::StatusOr<std::unique_ptr<HttpPort>> HttpPort::Bind(
    const std::string& address, std::shared_ptr<Logger> log) {
  std::unique_ptr<HttpPort> http(new HttpPort(std::move(log)));
  auto port = net::Port::Bind(http->loop_, address);
  if (!port.ok()) return absl::UnavailableError(port.status().message());
  http->port_ = *std::move(port);
  return http;
}

absl::Status HttpPort::Serve(HttpPortOptions options) {
  options_ = std::move(options);
  if (const absl::Status status = port_->Listen(); !status.ok()) {
    return absl::UnavailableError(status.message());
  }
  // Without descriptors the port tries again, and the client port logs that.
  port_->Accept([this](absl::StatusOr<std::unique_ptr<net::Socket>> socket) {
    if (socket.ok()) Welcome(*std::move(socket));
  });
  return loop_.Start();
}

void HttpPort::Welcome(std::unique_ptr<net::Socket> socket) {
  if (connections_.size() == kMaxConnections) {
    connections_.front()->Close(
        absl::ResourceExhaustedError("there are too many connections"));
  }
  const auto connection = std::make_shared<Connection>(*this);
  connections_.push_back(connection);
  connection->Begin(std::move(socket));
}

}  // namespace lissom::server
