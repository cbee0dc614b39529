// lissomd, a server for Redis clients. `lissomd --help` describes its options.
//
// It runs in the foreground and logs to stderr. SIGINT and SIGTERM close it.
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/logger.h"
#include "lissom/version.h"
#include "src/distributed/net/sockets/queued_log.h"
#include "src/distributed/server/lissomd_options.h"
#include "src/distributed/server/lissomd_server.h"
#include "src/distributed/server/process.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// The exit codes are the same as those of `lissom`.
enum ExitCode : int {
  kExitOk = 0,     // Also kCancelled: the server has left its cluster.
  kExitUsage = 2,  // kInvalidArgument: the command itself is wrong.
  kExitError = 3,  // Any other: I/O, the directory or the address is in use.
  // kDataLoss: the database is damaged, an old copy, or missing.
  kExitDamage = 4,
};

ExitCode ExitCodeOf(const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status)) return kExitOk;
  if (absl::IsInvalidArgument(status)) return kExitUsage;
  return absl::IsDataLoss(status) ? kExitDamage : kExitError;
}

// Starts each line with the time in UTC, like the database's own log.
void WriteToStderr(const net::QueuedLog::Line& line) {
  constexpr char kLetters[] = {'I', 'W', 'E'};
  const std::string time = absl::FormatTime("%E4Y-%m-%dT%H:%M:%E6SZ", line.time,
                                            absl::UTCTimeZone());
  std::fprintf(stderr, "%s %c %s\n", time.c_str(),
               kLetters[static_cast<size_t>(line.level)],
               PrintableText(line.text).c_str());
}

// Blocks the signals that end the server, in this thread and in all threads
// that it starts, so that sigwait receives them.
sigset_t HoldSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGHUP);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return signals;
}

// By default these signals end the process without a message: SIGPIPE if the
// reader of its output is gone, SIGXFSZ if a file reaches its size limit. If
// they are ignored, the write returns an error instead.
void IgnoreWriteSignals() {
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);
}

// Each client takes a file descriptor, and so does each table.
void RaiseFileLimit() {
  rlimit limit = {};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  static_cast<void>(setrlimit(RLIMIT_NOFILE, &limit));  // Best effort.
}

// Tells systemd the state of the server, if it has asked for that.
void Notify(std::string_view state, Logger& log) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment.
  const char* const address = std::getenv("NOTIFY_SOCKET");
  const absl::Status status =
      NotifyServiceManager(address == nullptr ? "" : address, state);
  if (!status.ok()) log.Log(LogLevel::kWarning, ToStd(status.message()));
}

absl::Status Serve(LissomdOptions options) {
  const sigset_t signals = HoldSignals();
  IgnoreWriteSignals();
  RaiseFileLimit();
  const auto log = std::make_shared<net::QueuedLog>(WriteToStderr);
  // Ends the wait below.
  options.member.on_failure = [] { kill(getpid(), SIGTERM); };
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<LissomdServer> server,
                          LissomdServer::Open(std::move(options), log));
  log->Log(LogLevel::kInfo,
           absl::StrCat("lissomd " LISSOM_VERSION " ", server->Banner()));
  // The server may not be ready yet. That can depend on other servers, which
  // are perhaps started only after this one.
  Notify("READY=1", *log);
  int signal = 0;
  while (sigwait(&signals, &signal) == 0 && signal == SIGHUP) server->Reload();
  Notify("STOPPING=1", *log);
  absl::Status failure = server->failure();
  if (failure.ok()) {
    log->Log(LogLevel::kInfo, absl::StrCat("exiting after signal ", signal));
  }
  absl::Status closed = server->Close();
  return failure.ok() ? closed : failure;
}

absl::Status Print(const std::string& text) {
  if (std::fputs(text.c_str(), stdout) >= 0 && std::fflush(stdout) == 0) {
    return absl::OkStatus();
  }
  return absl::UnknownError("cannot write the output");
}

absl::Status Run(int argc, char** argv) {
  LISSOM_ASSIGN_OR_RETURN(CommandLine line,
                          ParseCommandLine({argv + 1, argv + argc}));
  if (!line.text.empty()) return Print(line.text);
  if (line.task != nullptr) {
    IgnoreWriteSignals();
    RaiseFileLimit();
    LISSOM_ASSIGN_OR_RETURN(const std::string text, line.task());
    return Print(text);
  }
  return Serve(std::move(line.options));
}

int Main(int argc, char** argv) {
  const absl::Status status = Guarded([&] { return Run(argc, argv); });
  if (!status.ok()) {
    const std::string message(status.message());
    std::fprintf(stderr, "lissomd: %s\n", PrintableText(message).c_str());
  }
  return ExitCodeOf(status);
}

}  // namespace
}  // namespace lissom::server

int main(int argc, char** argv) { return lissom::server::Main(argc, argv); }
