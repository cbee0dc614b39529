#include "benchmarks/compare/draw.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <memory>

#include "absl/status/status.h"
#include "src/tools/child_process.h"
#include "util/status_macros.h"

namespace lissom::bench {

absl::StatusOr<std::string> Draw(const Result& result,
                                 const std::string& output) {
  const std::unique_ptr<FILE, int (*)(FILE*)> summary(std::tmpfile(),
                                                      std::fclose);
  if (summary == nullptr ||
      std::fputs(ToSummaryJson(result).c_str(), summary.get()) == EOF ||
      std::fflush(summary.get()) != 0 ||
      lseek(fileno(summary.get()), 0, SEEK_SET) != 0) {
    return absl::ErrnoToStatus(errno, "writing a temporary file");
  }
  LISSOM_ASSIGN_OR_RETURN(
      tools::ChildProcess python,
      tools::ChildProcess::Start(
          {.command = {LISSOM_PYTHON, "-B", LISSOM_REPORT_PROGRAM, output},
           .descriptors = {{fileno(summary.get()), STDIN_FILENO}},
           .piped = {STDOUT_FILENO}}));
  std::string text;
  while (python.Read(&text)) {
  }
  if (python.Await() == 0) return text;
  return absl::FailedPreconditionError(
      LISSOM_PYTHON " " LISSOM_REPORT_PROGRAM
                    " failed; it needs matplotlib and Jinja2");
}

}  // namespace lissom::bench
