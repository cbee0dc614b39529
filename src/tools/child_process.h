// ChildProcess is a program that this one has started.
//
// It does not outlive the object, nor the thread that started it: the system
// kills it then. So nothing is left behind after a Ctrl-C or a crash.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_CHILD_PROCESS_H_
#define LISSOM_SRC_TOOLS_CHILD_PROCESS_H_

#include <sys/resource.h>
#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::tools {

class ChildProcess {
 public:
  struct Descriptor {
    int ours;
    int its;  // The number that it has in the child.
  };

  // Its descriptors are set in the order of these fields. By default it has our
  // stdin, stdout and stderr.
  struct Options {
    std::vector<std::string> command;  // The program, and its arguments.
    std::string input = {};            // A file that is its stdin.
    // A file, to whose end it writes stdout and stderr.
    std::string output = {};
    std::string errors = {};  // The same for stderr alone.
    std::vector<Descriptor> descriptors = {};
    // These descriptors of the child write to a pipe, which Read reads.
    std::vector<int> piped = {};
  };

  // An error: the system gives no process. If it cannot run the program, the
  // exit code is 127.
  static absl::StatusOr<ChildProcess> Start(const Options& options);
  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&&) = delete;
  ~ChildProcess();  // Kills it with -9 if it runs.

  pid_t pid() const { return pid_; }  // -1: its end has been seen.

  // No effect if it has ended.
  void Signal(int signal) const;

  // Its exit code, or 128 + the signal that ended it. nullopt: it runs.
  std::optional<int> ExitCode();
  // The same, but waits for its end. It calls `interrupted` whenever a signal
  // to this process interrupts the wait.
  int Await(const std::function<void()>& interrupted = nullptr);
  // The processor time of its whole life. 0 until its end has been seen.
  double cpu_seconds() const { return cpu_seconds_; }

  // What was written to the file `output` since its start.
  std::string Output() const;

  // Waits for bytes in the pipe, and appends them to *text. False: there will
  // be no more.
  bool Read(std::string* text);
  int pipe() const { return pipe_; }  // For poll. -1: nothing is piped.

 private:
  ChildProcess() = default;
  // Returns false if a signal has interrupted it.
  bool Reap(int options);

  pid_t pid_ = -1;
  int pipe_ = -1;
  std::optional<int> exit_code_;
  double cpu_seconds_ = 0;
  std::string output_;
  size_t output_start_ = 0;
};

// Runs a program to its end, and collects what it writes to stdout.
struct ProgramResult {
  int exit_code = 0;  // As ChildProcess::Await returns it.
  std::string output;
};
absl::StatusOr<ProgramResult> RunProgram(std::vector<std::string> command);

// User and system time.
double CpuSecondsOf(const rusage& usage);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CHILD_PROCESS_H_
