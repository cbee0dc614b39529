#include "src/demo/cluster/redis_client.h"

#include <fcntl.h>
#include <hiredis/hiredis.h>
#include <signal.h>
#include <sys/time.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>

#include "absl/strings/str_cat.h"

namespace lissom::tools {
namespace {

constexpr timeval kSocketTimeout = {.tv_sec = 10, .tv_usec = 0};

RedisClient::Reply ReplyOf(const redisReply& reply) {
  if (reply.type == REDIS_REPLY_NIL) return std::nullopt;
  if (reply.type == REDIS_REPLY_INTEGER) return absl::StrCat(reply.integer);
  if (reply.type == REDIS_REPLY_ARRAY) {
    std::string lines;
    for (size_t i = 0; i < reply.elements; ++i) {
      const RedisClient::Reply element = ReplyOf(*reply.element[i]);
      absl::StrAppend(&lines,
                      element.ok() ? element->value_or("null")
                                   : std::string(element.status().message()),
                      "\n");
    }
    return lines;
  }
  std::string text(reply.str, reply.len);
  if (reply.type != REDIS_REPLY_ERROR) return text;
  return text.starts_with("UNKNOWN") ? absl::UnknownError(text)
                                     : absl::UnavailableError(text);
}

// Sends the queued commands and reads one reply. Returns why the connection
// broke, or nullptr if it did not.
//
// hiredis sends with write(), which raises SIGPIPE if the server was killed.
// This thread blocks that signal meanwhile, and discards it.
const char* Exchange(redisContext* context, void** reply) {
  sigset_t broken_pipe;
  sigemptyset(&broken_pipe);
  sigaddset(&broken_pipe, SIGPIPE);
  sigset_t before;
  pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
  const bool failed = redisGetReply(context, reply) != REDIS_OK;
  const int error = errno;
  const timespec no_wait = {};
  if (failed) sigtimedwait(&broken_pipe, nullptr, &no_wait);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);

  if (!failed) return nullptr;
  if (context->err == REDIS_ERR_EOF) return "the server has closed it";
  if (context->err == REDIS_ERR_PROTOCOL) {
    return "the answer is not in Redis's protocol";
  }
  return error == EAGAIN ? "no answer within 10 seconds" : context->errstr;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RedisClient>> RedisClient::Connect(
    const NumericAddress& server, Database database) {
  redisContext* const context =
      redisConnectWithTimeout(server.host.c_str(), server.port, kSocketTimeout);
  if (context == nullptr) return absl::UnavailableError("out of memory");
  std::unique_ptr<RedisClient> client(new RedisClient(context));
  if (context->err != 0 ||
      redisSetTimeout(context, kSocketTimeout) != REDIS_OK) {
    return absl::UnavailableError(absl::StrCat(
        "cannot connect to ", server.ToString(), ": ", context->errstr));
  }
  // Servers that are started later must not inherit the socket and keep it
  // open.
  fcntl(context->fd, F_SETFD, FD_CLOEXEC);
  if (database == Database::kStrong) return client;
  const Reply selected =
      client->Ask({"SELECT", absl::StrCat(static_cast<int>(database))});
  if (selected.ok()) return client;
  return absl::UnavailableError(selected.status().message());
}

RedisClient::~RedisClient() { redisFree(context_); }

std::string RedisClient::Encode(const Command& command) {
  std::vector<const char*> words;
  std::vector<size_t> sizes;
  words.reserve(command.size());
  sizes.reserve(command.size());
  for (const std::string& word : command) {
    words.push_back(word.data());
    sizes.push_back(word.size());
  }
  char* bytes = nullptr;
  const auto size = redisFormatCommandArgv(
      &bytes, static_cast<int>(words.size()), words.data(), sizes.data());
  if (size < 0) std::abort();  // There is no memory.
  std::string encoded(bytes, static_cast<size_t>(size));
  redisFreeCommand(bytes);
  return encoded;
}

RedisClient::Reply RedisClient::Ask(const Command& command) {
  Queue(command);
  return Receive();
}

void RedisClient::AskAll(size_t count,
                         absl::FunctionRef<Command(size_t)> command,
                         absl::FunctionRef<void(size_t, const Reply&)> take) {
  // This is small enough that neither side ever blocks on a full send buffer.
  constexpr size_t kUnderWay = 256;
  size_t sent = 0;
  for (size_t i = 0; i < count; ++i) {
    for (; sent < std::min(count, i + kUnderWay); ++sent) Queue(command(sent));
    take(i, Receive());
  }
}

void RedisClient::Queue(const Command& command) {
  if (!broken_.ok()) return;
  const std::string bytes = Encode(command);
  if (redisAppendFormattedCommand(context_, bytes.data(), bytes.size()) !=
      REDIS_OK) {
    Break(context_->errstr);
  }
}

RedisClient::Reply RedisClient::Receive() {
  if (!broken_.ok()) return broken_;
  void* received = nullptr;
  if (const char* const why = Exchange(context_, &received)) {
    Break(why);
    return broken_;
  }
  Reply reply = ReplyOf(*static_cast<redisReply*>(received));
  freeReplyObject(received);
  return reply;
}

void RedisClient::Break(const char* why) {
  broken_ = absl::UnknownError(absl::StrCat("the connection is broken: ", why));
}

}  // namespace lissom::tools
