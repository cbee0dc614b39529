// The verb "repair".
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "lissom/repair.h"
#include "src/tools/cli/saved_options.h"
#include "src/tools/cli/server_directory.h"
#include "src/tools/cli/state.h"
#include "src/tools/text.h"
#include "util/error.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// `argument` is NAME or FAMILY=NAME.
absl::Status GiveOperator(const std::string& argument, Options& options) {
  const size_t equals = FindStockMergeOperator(argument) != nullptr
                            ? std::string::npos
                            : argument.find('=');
  const bool has_family = equals != std::string::npos;
  const std::string family =
      has_family ? argument.substr(0, equals) : "default";
  const std::string name = argument.substr(has_family ? equals + 1 : 0);
  ColumnFamilyOptions& its =
      family == "default" ? options : options.column_families[family];
  its.merge_operator = FindStockMergeOperator(name);
  if (its.merge_operator != nullptr) return absl::OkStatus();
  return UsageError(absl::StrCat("--operator: '", ToReadable(name, 64),
                                 "' is not a built-in merge operator"));
}

std::string HurtText(const Cli& cli, const HurtRange& range) {
  constexpr const char* kKinds[] = {"lost", "older values", "unconfirmed"};
  std::string keys = "all keys";
  if (range.first.has_value() && range.last.has_value()) {
    keys = absl::StrCat("keys from ", cli.Show(*range.first), " to ",
                        cli.Show(*range.last));
  }
  return absl::StrCat(kKinds[static_cast<size_t>(range.kind)], ": ", keys,
                      range.family.empty()
                          ? " of any column family"
                          : " of column family " + ToReadable(range.family),
                      "\n  ", PrintableText(range.reason), "\n");
}

struct RepairFlags {
  std::vector<std::string> operators;
  bool force = false;
};

// Without a manifest, Cli::DbOptions does not have the saved settings.
Options OptionsForRepair(const Cli& cli) {
  Options options = cli.DbOptions();
  options.use_saved_options =
      HasSavedSettings(*FileSystem::Posix(), cli.directory());
  return options;
}

absl::Status RunRepair(Cli& cli, const RepairFlags& flags) {
  Options options = OptionsForRepair(cli);
  for (const std::string& argument : flags.operators) {
    LISSOM_RETURN_IF_ERROR(GiveOperator(argument, options));
  }
  if (!flags.force) {
    LISSOM_RETURN_IF_ERROR(
        CheckRepairIsNeeded(cli.DbOptions(), cli.directory()));
  }
  const absl::StatusOr<RepairReport> report =
      DB::Repair(options, cli.directory());
  if (KindOf(report.status()) == ErrorKind::kMergeOperator) {
    return WithAdvice(report.status(), "give --operator");
  }
  LISSOM_RETURN_IF_ERROR(report.status());
  if (!report->repaired) {
    LISSOM_RETURN_IF_ERROR(cli.options_damage());
    cli.out().Write("No corruption found. Nothing was changed.\n");
    return absl::OkStatus();
  }
  for (const HurtRange& range : report->hurt) {
    cli.out().Write(HurtText(cli, range));
  }
  cli.out().Write(absl::StrCat(
      report->hurt.empty() ? "Repaired. No keys were affected."
                           : "Repaired. Check the keys above.",
      " The old files are in ", PrintableText(report->lost_directory), ".\n"));
  if (report->hurt.empty()) return absl::OkStatus();
  return MarkAsRepaired(options, cli.directory());
}

}  // namespace

void AddRepair(Cli& cli) {
  auto flags = std::make_shared<RepairFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "repair",
       .what = "Recover as much as possible of a corrupt database, and list "
               "the keys to check.",
       .footer = "No file is deleted: those that are not used any more are "
                 "moved to DIR/lost.\nIf it is interrupted, run it again.",
       .hex = true,
       .makes_files = true},
      [&cli, flags] { return RunRepair(cli, *flags); });
  verb.AddOption("--operator", flags->operators,
                 "The merge operator, if its name was lost with the manifest. "
                 "FAMILY=NAME sets it for one column family.")
      .ValueName("NAME");
  verb.AddFlag("--force", flags->force,
               "Repair the directory of a lissomd even if it has only the "
               "incomplete end that a crash leaves.");
}

}  // namespace lissom::tools
