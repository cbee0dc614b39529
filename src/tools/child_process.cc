#include "src/tools/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "util/error.h"
#include "util/os/system/process.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr int kCannotRun = 127;  // The exit code that shells use.

// The next three functions run in the child, so they neither allocate nor lock.

void HandOn(int ours, int its) {
  // dup2 does nothing to a descriptor that has the number already, so exec
  // would close it.
  const int result = ours == its ? fcntl(its, F_SETFD, 0) : dup2(ours, its);
  if (result < 0) _exit(kCannotRun);
}

void Redirect(const std::string& path, int flags, int descriptor) {
  HandOn(open(path.c_str(), flags | O_CLOEXEC, 0666), descriptor);
}

[[noreturn]] void Become(const ChildProcess::Options& options, char** arguments,
                         pid_t parent, int pipe) {
  constexpr int kAppend = O_WRONLY | O_CREAT | O_APPEND;
  sys::EndWithParent();
  if (getppid() != parent) _exit(kCannotRun);  // The parent has ended already.
  if (!options.input.empty()) Redirect(options.input, O_RDONLY, STDIN_FILENO);
  if (!options.output.empty()) {
    Redirect(options.output, kAppend, STDOUT_FILENO);
    dup2(STDOUT_FILENO, STDERR_FILENO);
  }
  if (!options.errors.empty()) Redirect(options.errors, kAppend, STDERR_FILENO);
  for (const auto [ours, its] : options.descriptors) HandOn(ours, its);
  for (const int its : options.piped) HandOn(pipe, its);
  execvp(arguments[0], arguments);
  _exit(kCannotRun);
}

size_t SizeOf(const std::string& path) {
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(path, error);
  return error ? 0 : static_cast<size_t>(size);
}

}  // namespace

absl::StatusOr<ChildProcess> ChildProcess::Start(const Options& options) {
  std::vector<std::string> words = options.command;
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);

  std::array<int, 2> ends = {-1, -1};
  if (!options.piped.empty() && sys::Pipe(ends.data()) != 0) {
    return ErrnoError(errno, "pipe", words.front());
  }
  ChildProcess child;
  child.pipe_ = ends[0];
  child.output_ = options.output;
  child.output_start_ = SizeOf(options.output);
  const pid_t parent = getpid();
  child.pid_ = fork();
  if (child.pid_ == 0) Become(options, arguments.data(), parent, ends[1]);
  const int error = errno;
  if (ends[1] >= 0) close(ends[1]);
  if (child.pid_ < 0) return ErrnoError(error, "fork", words.front());
  return child;
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)),
      pipe_(std::exchange(other.pipe_, -1)),
      exit_code_(other.exit_code_),
      cpu_seconds_(other.cpu_seconds_),
      output_(std::move(other.output_)),
      output_start_(other.output_start_) {}

ChildProcess::~ChildProcess() {
  Signal(SIGKILL);
  Await();
  if (pipe_ >= 0) close(pipe_);
}

void ChildProcess::Signal(int signal) const {
  if (pid_ > 0) kill(pid_, signal);
}

bool ChildProcess::Reap(int options) {
  if (pid_ < 0) return true;
  int status = 0;
  rusage usage = {};
  const pid_t ended = wait4(pid_, &status, options, &usage);
  if (ended < 0 && errno == EINTR) return false;
  if (ended == 0) return true;
  pid_ = -1;
  exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  if (ended < 0) exit_code_ = kCannotRun;  // The status is unknown.
  cpu_seconds_ = CpuSecondsOf(usage);
  return true;
}

std::optional<int> ChildProcess::ExitCode() {
  Reap(WNOHANG);
  return exit_code_;
}

int ChildProcess::Await(const std::function<void()>& interrupted) {
  while (!Reap(0)) {
    if (interrupted) interrupted();
  }
  return exit_code_.value_or(kCannotRun);
}

std::string ChildProcess::Output() const {
  std::ifstream file(output_, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(output_start_));
  return {std::istreambuf_iterator<char>(file), {}};
}

bool ChildProcess::Read(std::string* text) {
  std::array<char, 1 << 14> bytes;
  ssize_t size = 0;
  do {
    size = read(pipe_, bytes.data(), bytes.size());
  } while (size < 0 && errno == EINTR);
  if (size > 0) text->append(bytes.data(), static_cast<size_t>(size));
  return size > 0;
}

absl::StatusOr<ProgramResult> RunProgram(std::vector<std::string> command) {
  const ChildProcess::Options options = {.command = std::move(command),
                                         .piped = {STDOUT_FILENO}};
  LISSOM_ASSIGN_OR_RETURN(ChildProcess child, ChildProcess::Start(options));
  ProgramResult result;
  while (child.Read(&result.output)) {
  }
  result.exit_code = child.Await();
  return result;
}

double CpuSecondsOf(const rusage& usage) {
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) /
             1e6;
}

}  // namespace lissom::tools
