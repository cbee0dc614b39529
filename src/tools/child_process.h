// ChildProcess is a program that this one has started.
//
// The child is killed when the object is destroyed. Linux also kills it when
// the thread that started it ends, so no process is left after a Ctrl-C or a
// crash.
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
    // The child appends its stdout and stderr to this file.
    std::string output = {};
    std::string errors = {};  // The same for stderr alone.
    std::vector<Descriptor> descriptors = {};
    // These descriptors of the child write to a pipe, which Read reads.
    std::vector<int> piped = {};
  };

  // Returns an error if the system cannot create a process. If the program
  // cannot be run, the exit code is 127.
  static absl::StatusOr<ChildProcess> Start(const Options& options);
  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&&) = delete;
  ~ChildProcess();  // Kills it with -9 if it runs.

  pid_t pid() const { return pid_; }  // -1 once the child is reaped.

  // No effect if it has ended.
  void Signal(int signal) const;

  // Returns the exit code, or 128 + the signal that ended the child. Returns
  // nullopt while it runs.
  std::optional<int> ExitCode();
  // The same, but waits for its end. It calls `interrupted` whenever a signal
  // to this process interrupts the wait.
  int Await(const std::function<void()>& interrupted = nullptr);
  // Returns the child's total CPU time, or 0 until it is reaped.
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
