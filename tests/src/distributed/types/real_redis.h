// RealRedis is a Redis 7.0 server that a test has started, and a connection to
// it. It listens only on a Unix socket. Debian's redis-tools has that server:
// redis-check-rdb becomes it when it is called redis-server.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_REAL_REDIS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_REAL_REDIS_H_

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/net/resp/writer.h"
#include "src/tools/child_process.h"
#include "tests/src/distributed/types/local_keys.h"
#include "tests/support/temporary_directory.h"

namespace lissom::commands {

class RealRedis {
 public:
  static constexpr const char* kProgram = "/usr/bin/redis-check-rdb";

  RealRedis() : directory_("redis"), process_(Start(directory_.path())) {
    std::string log;
    while (log.find("eady to accept") == std::string::npos) {
      if (Await(process_.pipe()) && process_.Read(&log)) continue;
      ADD_FAILURE() << "Redis has not started: " << log;
      return;
    }
    sockaddr_un to = {};
    to.sun_family = AF_UNIX;
    (directory_.path() + "/s").copy(to.sun_path, sizeof to.sun_path - 1);
    EXPECT_EQ(
        connect(socket_, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  }
  ~RealRedis() { close(socket_); }
  RealRedis(const RealRedis&) = delete;
  RealRedis& operator=(const RealRedis&) = delete;

  // The next Receive sends it.
  void Queue(const Words& words) {
    Writer out(&unsent_);
    out.Array(words.size());
    for (const std::string& word : words) out.String(word);
  }

  // Returns the next reply, or "" if none comes.
  std::string Receive() {
    while (!unsent_.empty()) {
      const ssize_t sent =
          send(socket_, unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
      if (sent <= 0) return "";
      unsent_.erase(0, static_cast<size_t>(sent));
    }
    while (true) {
      const std::string_view rest = std::string_view(received_).substr(taken_);
      const size_t size = resp::FirstReplySize(rest);
      taken_ += size;
      if (size > 0) return std::string(rest.substr(0, size));
      char bytes[1 << 16];
      const ssize_t count =
          Await(socket_) ? recv(socket_, bytes, sizeof bytes, 0) : 0;
      if (count <= 0) return "";
      received_.erase(0, std::exchange(taken_, 0));
      received_.append(bytes, static_cast<size_t>(count));
    }
  }

 private:
  static tools::ChildProcess Start(const std::string& directory) {
    const std::string program = directory + "/redis-server";
    EXPECT_EQ(symlink(kProgram, program.c_str()), 0);
    // SORT ALPHA follows the locale. Long elements must not make Redis leave
    // the encodings that have a defined order.
    Words command = WordsOf(
        "--port 0 --maxmemory 200mb --client-output-buffer-limit normal 200mb "
        "0 0 --hash-max-listpack-value 9999 --zset-max-listpack-value 9999");
    command.insert(command.begin(),
                   {"env", "LC_ALL=C", program, "--save", "", "--dir",
                    directory, "--unixsocket", directory + "/s"});
    return tools::ChildProcess::Start(
               {.command = std::move(command), .piped = {STDOUT_FILENO}})
        .value();
  }

  static bool Await(int descriptor) {
    pollfd what = {.fd = descriptor, .events = POLLIN, .revents = 0};
    return poll(&what, 1, 120'000) > 0;
  }

  const TemporaryDirectory directory_;
  tools::ChildProcess process_;
  const int socket_ = socket(AF_UNIX, SOCK_STREAM, 0);
  std::string unsent_;
  std::string received_;
  size_t taken_ = 0;
};

}  // namespace lissom::commands

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_REAL_REDIS_H_
