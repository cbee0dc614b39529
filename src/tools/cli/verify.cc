#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/open/beside_writer.h"
#include "src/tools/cli/read_meter.h"
#include "src/tools/cli/state.h"
#include "src/tools/inspect/beside_writer.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/mutex.h"

namespace lissom::tools {
namespace {

// A Progress that several threads may advance. It appears once Begin is called.
class SharedProgress {
 public:
  void Begin(uint64_t total) {
    const MutexLock lock(mu_);
    progress_.emplace("verify", total, stderr);
  }
  void Add(uint64_t bytes) {
    const MutexLock lock(mu_);
    if (progress_.has_value()) progress_->MoveTo(progress_->done() + bytes);
  }
  void End() {  // Erases the bar.
    const MutexLock lock(mu_);
    progress_.reset();
  }

 private:
  Mutex mu_;
  std::optional<Progress> progress_ ABSL_GUARDED_BY(mu_);
};

// Opens the database, reads all of it, and sets *metrics to its metrics.
absl::Status VerifyOnce(const Cli& cli, Metrics* metrics) {
  auto progress = std::make_shared<SharedProgress>();
  Options options = cli.DbOptions();
  options.file_system = std::make_shared<ReadMeter>(
      FileSystem::Posix(),
      [progress](uint64_t bytes) { progress->Add(bytes); });
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::OpenReadOnly(options, cli.directory()));
  *metrics = db->GetMetrics();
  progress->Begin(metrics->table_bytes + metrics->blob_file_bytes);
  absl::Status status = db->VerifyChecksums();
  progress->End();
  return status;
}

absl::Status Verify(Cli& cli) {
  Metrics metrics;
  LISSOM_RETURN_IF_ERROR(
      RetryUnavailable([&] { return VerifyOnce(cli, &metrics); }));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> warnings,
                          VerifyLogs(FileSystem::Posix(), cli.directory()));
  for (const std::string& warning : warnings) {
    cli.Warn("unless a writer is running, " + warning);
  }
  LISSOM_RETURN_IF_ERROR(cli.options_damage());
  if (cli.json()) {
    cli.out().Write(
        absl::StrCat("{\"damage\":false,", FilesJson(metrics),
                     ",\"entries_in_logs\":", metrics.memtable_entries, "}\n"));
    return absl::OkStatus();
  }
  cli.out().Write(absl::StrCat(
      "No corruption: ", FilesText(metrics),
      "; entries in the WAL: ", WithCommas(metrics.memtable_entries), ".\n"));
  return absl::OkStatus();
}

}  // namespace

void AddVerify(Cli& cli) {
  cli.AddVerb({.name = "verify",
               .what = "Read everything and verify checksums; exit code 4 if "
                       "the database is corrupt.",
               .footer = "The first error is reported with its file and "
                         "offset. Nothing is written.",
               .json = true},
              [&cli] { return Verify(cli); });
}

}  // namespace lissom::tools
