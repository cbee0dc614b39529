// LissomdProcess is a lissomd that a test has started. It does not outlive the
// test.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_LISSOMD_PROCESS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_LISSOMD_PROCESS_H_

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "src/tools/child_process.h"

namespace lissom::server {

class LissomdProcess {
 public:
  explicit LissomdProcess(std::vector<std::string> arguments)
      : process_(Start(std::move(arguments))) {}

  // Reads what it writes to stderr up to a line with `words`, and returns that
  // line. A failure: it ends before, or is silent for a minute.
  std::string ReadLineWith(const std::string& words) {
    while (true) {
      const size_t end = unread_.find('\n');
      if (end == std::string::npos) {
        if (Read()) continue;
        ADD_FAILURE() << "no line with \"" << words
                      << "\"; the last one: " << unread_;
        return "";
      }
      std::string line = unread_.substr(0, end);
      unread_.erase(0, end + 1);
      if (line.find(words) != std::string::npos) return line;
    }
  }

  // Where it listens, from the line that says so.
  uint16_t ReadPort() {
    const std::string kWords = "listens on ";
    const std::string line = ReadLineWith(kWords);
    const size_t colon = line.find(':', line.find(kWords));
    if (colon == std::string::npos) return 0;
    return static_cast<uint16_t>(std::atoi(line.c_str() + colon + 1));
  }

  void Signal(int signal) const { process_.Signal(signal); }

  // Waits for its end. Returns its exit code, or 128 + the signal that ended
  // it.
  int Await() {
    while (Read()) {  // Until it closes stderr.
    }
    return process_.Await();
  }
  // What it has written to stderr and nobody has read.
  const std::string& unread() const { return unread_; }

 private:
  static tools::ChildProcess Start(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), LISSOMD_PROGRAM);
    return tools::ChildProcess::Start(
               {.command = std::move(arguments), .piped = {STDERR_FILENO}})
        .value();
  }

  // False: it has ended, or is silent for too long, which is a failure.
  bool Read() {
    pollfd what = {.fd = process_.pipe(), .events = POLLIN, .revents = 0};
    constexpr int kTimeoutMs = 60'000;
    if (poll(&what, 1, kTimeoutMs) <= 0) {
      ADD_FAILURE() << "lissomd is silent";
      Signal(SIGKILL);
      return false;
    }
    return process_.Read(&unread_);
  }

  tools::ChildProcess process_;
  std::string unread_;
};

}  // namespace lissom::server

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_LISSOMD_PROCESS_H_
