#include "src/demo/cluster/redis_client.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/net/resp/integer.h"
#include "src/net/resp/writer.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using Reply = RedisClient::Reply;
using Text = std::optional<std::string>;

// --- Replies -----------------------------------------------------------------

// Each takes what it returns off the front of `input`. nullopt: that is not
// complete, and what is left of `input` has no meaning.
std::optional<Reply> TakeReply(std::string_view* input);

std::optional<Reply> TakeString(int64_t size, std::string_view* input) {
  if (size < 0) return Reply(Text());
  const auto bytes = static_cast<size_t>(size);
  if (input->size() < bytes + 2) return std::nullopt;
  Text text(input->substr(0, bytes));
  input->remove_prefix(bytes + 2);
  return Reply(std::move(text));
}

std::optional<Reply> TakeArray(int64_t size, std::string_view* input) {
  std::string lines;
  for (int64_t i = 0; i < size; ++i) {
    const std::optional<Reply> element = TakeReply(input);
    if (!element.has_value()) return std::nullopt;
    absl::StrAppend(&lines,
                    element->ok() ? (*element)->value_or("null")
                                  : std::string(element->status().message()),
                    "\n");
  }
  return Reply(Text(std::move(lines)));
}

Reply ErrorOf(std::string_view text) {
  if (text.starts_with("UNKNOWN")) return absl::UnknownError(ToAbsl(text));
  return absl::UnavailableError(ToAbsl(text));
}

std::optional<Reply> TakeReply(std::string_view* input) {
  const size_t end = input->find("\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const char type = input->front();
  const std::string_view line = input->substr(1, std::max<size_t>(end, 1) - 1);
  input->remove_prefix(end + 2);
  if (type == '+' || type == ':') return Reply(Text(line));
  if (type == '-') return ErrorOf(line);
  const std::optional<int64_t> size = resp::ParseInteger(line);
  if (type == '$' && size.has_value()) return TakeString(*size, input);
  if (type == '*' && size.has_value()) return TakeArray(*size, input);
  return Reply(absl::UnknownError("the answer is not in Redis's protocol"));
}

// --- Connections -------------------------------------------------------------

void SetOptions(int socket) {
  const int on = 1;
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const timeval patience = {.tv_sec = 10, .tv_usec = 0};
  setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
}

// A connected socket; negative: errno says why not.
int OpenSocket(const addrinfo& to) {
  // Not for the servers that are started later: then it would stay open there.
  const int opened = socket(to.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (opened < 0) return opened;
  SetOptions(opened);
  if (connect(opened, to.ai_addr, to.ai_addrlen) == 0) return opened;
  const int why = errno;
  close(opened);
  errno = why;
  return -1;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RedisClient>> RedisClient::Connect(
    const NumericAddress& server, Database database) {
  addrinfo hints = {};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(
      server.host.c_str(), absl::StrCat(server.port).c_str(), &hints, &found);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  const int socket = OpenSocket(*found);
  const int why = errno;
  freeaddrinfo(found);
  if (socket < 0) {
    return absl::UnavailableError(absl::StrCat(
        "cannot connect to ", server.ToString(), ": ", std::strerror(why)));
  }
  std::unique_ptr<RedisClient> client(new RedisClient(socket));
  if (database == Database::kStrong) return client;
  const Reply selected =
      client->Ask({"SELECT", absl::StrCat(static_cast<int>(database))});
  if (selected.ok()) return client;
  return absl::UnavailableError(selected.status().message());
}

RedisClient::~RedisClient() { close(socket_); }

std::string RedisClient::Encode(const Command& command) {
  std::string bytes;
  resp::Writer out(&bytes);  // Commands are arrays of strings, as replies are.
  out.Array(command.size());
  for (const std::string& argument : command) out.String(argument);
  return bytes;
}

Reply RedisClient::Ask(const Command& command) {
  unsent_ += Encode(command);
  return Receive();
}

void RedisClient::AskAll(size_t count,
                         absl::FunctionRef<Command(size_t)> command,
                         absl::FunctionRef<void(size_t, const Reply&)> take) {
  // So few that neither side ever waits for room to send.
  constexpr size_t kUnderWay = 256;
  size_t sent = 0;
  for (size_t i = 0; i < count; ++i) {
    for (; sent < std::min(count, i + kUnderWay); ++sent) {
      unsent_ += Encode(command(sent));
    }
    take(i, Receive());
  }
}

Reply RedisClient::Receive() {
  while (broken_.ok()) {
    std::string_view rest = std::string_view(received_).substr(taken_);
    std::optional<Reply> reply = TakeReply(&rest);
    if (reply.has_value()) {
      taken_ = received_.size() - rest.size();
      return *std::move(reply);
    }
    received_.erase(0, std::exchange(taken_, 0));
    SendWaiting();
    ReceiveMore();
  }
  return broken_;
}

void RedisClient::SendWaiting() {
  std::string_view rest = unsent_;
  while (!rest.empty()) {
    const ssize_t sent = send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
      rest.remove_prefix(static_cast<size_t>(sent));
    } else if (errno != EINTR) {
      return Break(std::strerror(errno));
    }
  }
  unsent_.clear();
}

void RedisClient::ReceiveMore() {
  if (!broken_.ok()) return;
  std::array<char, 1 << 16> bytes;
  const ssize_t size = recv(socket_, bytes.data(), bytes.size(), 0);
  if (size > 0) {
    received_.append(bytes.data(), static_cast<size_t>(size));
  } else if (size == 0) {
    Break("the server has closed it");
  } else if (errno == EAGAIN) {
    Break("no answer within 10 seconds");
  } else if (errno != EINTR) {
    Break(std::strerror(errno));
  }
}

void RedisClient::Break(const char* why) {
  broken_ = absl::UnknownError(absl::StrCat("the connection is broken: ", why));
}

}  // namespace lissom::tools
