#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "src/tools/cli/expiry.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/range_flags.h"
#include "src/tools/cli/transfer.h"
#include "src/tools/cli/walk.h"
#include "src/tools/formats/expiry_text.h"
#include "src/tools/formats/record_formats.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

struct ScanFlags {
  RangeFlags range = {};
  bool reverse = false;
  bool keys_only = false;
  bool count = false;
  bool expiry = false;
};

absl::Status PrintCount(Cli& cli, DB& db, const WalkOptions& walk) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t count, CountKeys(db, walk));
  cli.out().Write(cli.json() ? absl::StrCat("{\"count\":", count, "}\n")
                             : absl::StrCat(count, "\n"));
  return absl::OkStatus();
}

absl::Status Scan(Cli& cli, const ScanFlags& flags) {
  if (flags.keys_only && cli.json()) {
    return UsageError("--keys cannot be combined with --json");
  }
  WalkOptions walk;
  LISSOM_ASSIGN_OR_RETURN(walk.read, BoundsOf(cli, flags.range));
  walk.limit = flags.range.limit.value_or(walk.limit);
  walk.reverse = flags.reverse;
  walk.needs_value = !flags.keys_only;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  LISSOM_ASSIGN_OR_RETURN(walk.family, cli.FamilyIn(*db));
  NameOtherFamilies(cli, *db);
  if (flags.count) return PrintCount(cli, *db, walk);
  const ExpiryReader times(cli, *db);
  walk.read.snapshot = times.snapshot();
  std::string line;
  return Walk(*db, walk,
              [&](std::string_view key, std::string_view value,
                  bool* more) -> absl::Status {
                std::optional<absl::Time> time;
                if (cli.json() || flags.expiry) {
                  LISSOM_ASSIGN_OR_RETURN(time, times.Of(walk.family, key));
                }
                line.clear();
                if (cli.json()) {
                  AppendJsonRecord(key, value, cli.hex(), &line, time);
                } else {
                  line = cli.Show(key);
                  if (!flags.keys_only) line += '\t' + cli.Show(value);
                  if (flags.expiry) {
                    line += '\t' +
                            ExpiryText(time.value_or(absl::InfiniteFuture()));
                  }
                }
                line += '\n';
                cli.out().Write(line);
                *more = cli.out().good();
                return absl::OkStatus();
              });
}

}  // namespace

void AddScan(Cli& cli) {
  auto flags = std::make_shared<ScanFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "scan",
       .what = "Print entries in the order of their keys: key TAB value.",
       .family = true,
       .hex = true,
       .escapes = true,
       .json = true},
      [&cli, flags] { return Scan(cli, *flags); });
  AddRange(verb, flags->range);
  AddLimit(verb, flags->range);
  verb.AddFlag("--reverse", flags->reverse,
               "From the last key of the range to its first.");
  verb.AddFlag("--keys", flags->keys_only, "Only the keys.");
  verb.AddFlag("--count", flags->count, "Only the number of keys.");
  verb.AddFlag("--expiry", flags->expiry,
               "Add a column that says when each value expires.");
}

}  // namespace lissom::tools
