#include "src/demo/killed_child.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/child_process.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

absl::Status SystemError(const char* what) {
  return absl::InternalError(
      absl::StrCat(what, ": ", std::generic_category().message(errno)));
}

class Child {
 public:
  static absl::StatusOr<Child> Start(std::vector<std::string> command) {
    std::array<int, 2> pipe_ends{};
    if (pipe(pipe_ends.data()) != 0) return SystemError("pipe");
    const auto [read_end, write_end] = pipe_ends;
    fcntl(read_end, F_SETFD, FD_CLOEXEC);
    // The pipe's capacity limits how far the child can get ahead of the parent.
    fcntl(write_end, F_SETPIPE_SZ, 4096);
    command.push_back(absl::StrCat("--ack-fd=", write_end));
    LISSOM_ASSIGN_OR_RETURN(
        ChildProcess process,
        ChildProcess::Start({.command = std::move(command)}));
    close(write_end);
    return Child(std::move(process), read_end);
  }

  Child(Child&& other) noexcept
      : process_(std::move(other.process_)),
        acks_(std::exchange(other.acks_, -1)) {}
  Child& operator=(Child&&) = delete;
  ~Child() {
    if (acks_ >= 0) close(acks_);
  }

  // Reads the next acknowledgement. Returns false if the child has ended.
  bool ReadAck(uint64_t* number) {
    char* const to = reinterpret_cast<char*>(number);
    size_t have = 0;
    while (have < sizeof *number) {
      const ssize_t count = read(acks_, to + have, sizeof *number - have);
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return false;
      have += static_cast<size_t>(count);
    }
    return true;
  }

  // Returns true if our signal ended the child.
  bool Kill() {
    process_.Signal(SIGKILL);
    return process_.Await() == 128 + SIGKILL;
  }

 private:
  Child(ChildProcess process, int acks)
      : process_(std::move(process)), acks_(acks) {}

  ChildProcess process_;
  int acks_;
};

}  // namespace

absl::StatusOr<std::vector<uint64_t>> RunAndKill(
    std::vector<std::string> command, uint64_t writes) {
  LISSOM_ASSIGN_OR_RETURN(Child child, Child::Start(std::move(command)));
  std::vector<uint64_t> numbers;
  uint64_t number = 0;
  while (numbers.size() < writes && child.ReadAck(&number))
    numbers.push_back(number);
  const bool was_alive = child.Kill();
  // The pipe still has acknowledgements that were sent before the kill.
  while (child.ReadAck(&number)) numbers.push_back(number);
  if (was_alive) return numbers;
  return absl::InternalError(
      "the loading child process exited unexpectedly; see its message above");
}

absl::Status Acknowledge(int ack_descriptor, uint64_t number) {
  if (write(ack_descriptor, &number, sizeof number) == sizeof number)
    return absl::OkStatus();
  return SystemError("the pipe to the demo");
}

}  // namespace lissom::tools
