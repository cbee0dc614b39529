#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "src/tools/cli/state.h"
#include "src/tools/inspect/beside_writer.h"
#include "src/tools/signals.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

absl::Status Checkpoint(Cli& cli, const std::string& copy) {
  return RetryUnavailable([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
    return MakeCheckpoint(*db, copy);
  });
}

}  // namespace

absl::Status MakeCheckpoint(DB& db, const std::string& copy) {
  const Signals signals;
  // Copying tables to another file system may take long. After a signal the
  // database is closed. That ends the call, and removes what it has made.
  const std::jthread watcher([&db](const std::stop_token& done) {
    while (!done.stop_requested() && Signals::Caught() == 0) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    if (Signals::Caught() != 0) db.Close().IgnoreError();
  });
  return db.CreateCheckpoint({}, copy).status();
}

void AddCheckpoint(Cli& cli) {
  auto copy = std::make_shared<std::string>();
  Arguments verb = cli.AddVerb(
      {.name = "checkpoint",
       .what = "Make a second database with the same content, in a new "
               "directory.",
       .footer =
           "The two share the files of their tables (hard links), so this "
           "takes little time\nand space. On another file system the "
           "tables are copied. Afterwards both can be\nchanged, and "
           "neither changes the other. Another process may have DIR open.",
       .makes_files = true},
      [&cli, copy] { return Checkpoint(cli, *copy); });
  verb.AddOption("COPY", *copy,
                 "The new directory. It must not exist, or be empty.")
      .Required();
}

}  // namespace lissom::tools
