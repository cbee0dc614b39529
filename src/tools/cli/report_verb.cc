#include "src/tools/cli/report_verb.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "lissom/file_system.h"
#include "src/tools/new_file.h"
#include "src/tools/report/report.h"
#include "src/tools/signals.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

struct Flags {
  std::string html;
  bool force = false;
};

absl::StatusOr<ReportData> Collect(const Cli& cli, const std::string& family) {
  LISSOM_ASSIGN_OR_RETURN(ReportData data,
                          CollectReport(*FileSystem::Posix(), cli.directory(),
                                        family, absl::Now()));
  LookInside(cli.DbOptions(), &data);
  return data;
}

absl::StatusOr<ReportData> CollectLargestOrNamed(const Cli& cli) {
  if (cli.one_family()) return Collect(cli, cli.family());
  LISSOM_ASSIGN_OR_RETURN(ReportData data, Collect(cli, ""));
  if (!data.manifest.tables.empty() || !data.inside.has_value()) return data;
  // All data is still in the WAL, so only the open database knows the sizes.
  const auto entries = [](const ReportData::Other& other) -> uint64_t {
    return other.inside ? other.inside->metrics.memtable_entries : 0;
  };
  const auto largest = std::ranges::max_element(data.others, {}, entries);
  if (largest == data.others.end() ||
      entries(*largest) <= data.inside->metrics.memtable_entries) {
    return data;
  }
  return Collect(cli, largest->name);
}

absl::Status Report(Cli& cli, const Flags& flags) {
  if (flags.html.empty()) return UsageError("--html: the name is empty");
  const bool to_stdout = flags.html == "-";
  if (!to_stdout && WouldBeIn(cli.directory(), flags.html)) {
    return UsageError(
        absl::StrCat("--html: ", flags.html,
                     " would be inside the database directory, where lissom "
                     "may delete it; choose another path"));
  }
  LISSOM_RETURN_IF_ERROR(cli.CheckFamily());
  const Signals signals;  // An interrupted report leaves no file.
  LISSOM_ASSIGN_OR_RETURN(const ReportData data, CollectLargestOrNamed(cli));
  const std::string page = RenderReport(data);
  LISSOM_RETURN_IF_ERROR(signals.Check());
  if (to_stdout) {
    cli.out().Write(page);
    return cli.out().Flush();
  }
  return WriteReport(flags.html, page, flags.force);
}

}  // namespace

void AddReport(Cli& cli) {
  auto flags = std::make_shared<Flags>();
  Arguments verb = cli.AddVerb(
      {.name = "report",
       .what = "Write an HTML report on the database.",
       .footer = "The page shows the LSM tree of the largest column family, or "
                 "of --family, and\nthe history recorded in LOG. "
                 "It loads nothing and needs no script.",
       .family = true},
      [&cli, flags] { return Report(cli, *flags); });
  verb.AddOption("--html", flags->html,
                 "The page to write; -: to stdout. An existing file is "
                 "replaced only if it is a report.")
      .ValueName("FILE")
      .Required();
  verb.AddFlag("--force", flags->force, "Replace any file.");
}

}  // namespace lissom::tools
