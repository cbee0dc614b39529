#include "src/tools/cli/stats.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "lissom/file_system.h"
#include "src/tools/cli/state.h"
#include "src/tools/cli/state_json.h"
#include "src/tools/report/report.h"
#include "src/tools/report/writer_facts.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

absl::StatusOr<DatabaseStats> CollectStats(const Cli& cli) {
  // The line follows a flush or a compaction, so it is near the end of LOG.
  constexpr uint64_t kLogBytes = uint64_t{4} << 20;
  DatabaseStats stats;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  if (cli.one_family()) {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
    LISSOM_ASSIGN_OR_RETURN(stats.stored, db->GetMetrics(family));
  } else {
    stats.stored = db->GetMetrics();
  }
  const std::shared_ptr<FileSystem> files = FileSystem::Posix();
  LISSOM_ASSIGN_OR_RETURN(const ManifestState manifest,
                          ReadManifestBesideWriter(*files, cli.directory()));
  LISSOM_ASSIGN_OR_RETURN(stats.disk,
                          MeasureDiskUse(*files, cli.directory(), manifest));
  // The sizes are useful even to a user who may not read LOG.
  absl::StatusOr<History> history =
      ReadHistory(*files, cli.directory(), kLogBytes);
  if (history.ok()) {
    stats.writer = std::move(history->latest);
  } else {
    cli.Warn(MessageOf(history.status()));
  }
  stats.now = absl::Now();
  return stats;
}

std::string StatsLine(const std::string& label, const std::string& text) {
  return absl::StrFormat("%-12s%s\n", label, text);
}

std::string StoredText(const Metrics& m) {
  std::string text = StatsLine(
      "data", absl::StrCat("about ", WithCommas(m.estimated_keys),
                           m.estimated_keys == 1 ? " key; " : " keys; ",
                           FilesText(m), ", of which about ",
                           BytesText(m.estimated_live_bytes), " are live"));
  return text +
         StatsLine("unflushed",
                   absl::StrCat(WithCommas(m.memtable_entries),
                                m.memtable_entries == 1 ? " entry" : " entries",
                                " in the WAL"));
}

std::string StatsAsText(const DatabaseStats& stats) {
  std::string text =
      absl::StrCat(LevelsTable(stats.stored), "\n", StoredText(stats.stored));
  for (const Fact& fact : WriterFacts(stats.disk, stats.writer, stats.now)) {
    text += StatsLine(fact.label, fact.text);
  }
  const std::string cause =
      ExplainUnusedFiles(stats.disk, stats.writer, stats.now);
  return cause.empty() ? text : absl::StrCat(text, "\n", cause, "\n");
}

}  // namespace

void AddStats(Cli& cli) {
  cli.AddVerb(
      {.name = "stats",
       .what = "Print the sizes of the database, and its writer's metrics.",
       .footer = "The writer's metrics are the latest that it has written to "
                 "LOG. They and the\nsize of the directory always cover all "
                 "column families.",
       .family = true,
       .json = true},
      [&cli]() -> absl::Status {
        LISSOM_ASSIGN_OR_RETURN(const DatabaseStats stats, CollectStats(cli));
        cli.out().Write(cli.json() ? StatsJson(stats) : StatsAsText(stats));
        return absl::OkStatus();
      });
}

}  // namespace lissom::tools
