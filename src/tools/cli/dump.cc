#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/tools/cli/expiry.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/range_flags.h"
#include "src/tools/cli/saved_options.h"
#include "src/tools/cli/transfer.h"
#include "src/tools/cli/walk.h"
#include "src/tools/formats/record.h"
#include "src/tools/new_file.h"
#include "src/tools/signals.h"
#include "src/tools/terminal.h"
#include "src/tools/text.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

struct DumpFlags {
  RangeFlags range = {};
  RecordFormat format = {};
  std::string file = "-";
  bool force = false;
  bool drop_expiry = false;
};

bool IsFile(int fd) {
  struct stat info = {};
  return ::fstat(fd, &info) == 0 && S_ISREG(info.st_mode);
}

// A walk for each column family that is dumped. A database that was opened to
// be read does not change, so together they show one state.
absl::StatusOr<std::vector<WalkOptions>> WalksOf(const Cli& cli,
                                                 const DumpFlags& flags, DB& db,
                                                 WalkOptions walk) {
  std::vector<std::string> names = {cli.family()};
  if (flags.format.all_families) {
    LISSOM_RETURN_IF_ERROR(cli.options_damage());  // The dump has settings.
    names = db.ColumnFamilyNames();
  } else if (const std::string others = OtherFamilies(cli, db);
             !others.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the database has other column families than default: ", others,
        "; --all-families dumps all of them, and --family NAME dumps one"));
  }
  std::vector<WalkOptions> walks;
  for (const std::string& name : names) {
    LISSOM_ASSIGN_OR_RETURN(walk.family, db.GetColumnFamily(name));
    walks.push_back(walk);
    if (flags.format.all_families &&
        cli.FamilyOptions(name).compaction_filter_factory != nullptr) {
      cli.Warn(
          absl::StrCat("the dump does not include the compaction filter of the "
                       "column family ",
                       ToReadable(name, 64)));
    }
  }
  return walks;
}

// Gives a writer the times of expiry, and fails if its format cannot hold one.
class DumpedTimes {
 public:
  DumpedTimes(const Cli& cli, DB& db, RecordWriter& writer)
      : cli_(cli), reader_(cli, db), writer_(writer) {}

  void BeginFamily(WalkOptions& walk) {
    walk.read.snapshot = reader_.snapshot();
    family_ = walk.family;
    puts_expire_ =
        cli_.FamilyOptions(std::string(family_.name())).expire_after !=
        absl::ZeroDuration();
  }
  absl::Status Add(std::string_view key) {
    LISSOM_ASSIGN_OR_RETURN(const std::optional<absl::Time> time,
                            reader_.Of(family_, key));
    if (time.has_value()) {
      if (writer_.SetExpiry(*time)) return absl::OkStatus();
      return absl::FailedPreconditionError(absl::StrCat(
          "the value of ", Quoted(key),
          " expires, but this format has no place for the time: --format jsonl "
          "keeps it, and --drop-expiry leaves it out"));
    }
    // A load must not give it the family's expiry time.
    if (puts_expire_) writer_.SetExpiry(absl::InfiniteFuture());
    return absl::OkStatus();
  }

 private:
  const Cli& cli_;
  const ExpiryReader reader_;
  RecordWriter& writer_;
  ColumnFamily family_;
  bool puts_expire_ = false;
};

absl::Status DumpTo(Cli& cli, const DumpFlags& flags, DB& db,
                    const std::vector<WalkOptions>& walks, RecordWriter& writer,
                    Output& out) {
  Signals signals;
  LISSOM_ASSIGN_OR_RETURN(
      const Metrics metrics,
      walks.size() == 1 ? db.GetMetrics(walks[0].family) : db.GetMetrics());
  const uint64_t estimate = std::min(metrics.estimated_keys, walks[0].limit);
  // A progress bar would disturb records that go to a terminal or a pager.
  const bool bar = &out != &cli.out() || IsFile(STDOUT_FILENO);
  Progress progress("dump", bar ? estimate : 0, stderr);
  std::string text;
  for (const WalkOptions& walk : walks) {
    const std::string name(walk.family.name());
    writer.Announce(name, cli.OrderOf(name)->Name(),
                    DumpedSettings(cli.FamilyOptions(name)), &text);
  }
  out.Write(text);
  DumpedTimes times(cli, db, writer);
  for (WalkOptions walk : walks) {
    writer.BeginFamily(walk.family.name());
    times.BeginFamily(walk);
    LISSOM_RETURN_IF_ERROR(
        Walk(db, walk,
             [&](std::string_view key, std::string_view value, bool* more) {
               LISSOM_RETURN_IF_ERROR(signals.Check());
               text.clear();
               if (!flags.drop_expiry) LISSOM_RETURN_IF_ERROR(times.Add(key));
               LISSOM_RETURN_IF_ERROR(writer.Add(key, value, &text));
               out.Write(text);
               progress.Add();
               *more = out.good();
               return absl::OkStatus();
             }));
  }
  text.clear();
  writer.Finish(&text);
  out.Write(text);
  LISSOM_RETURN_IF_ERROR(out.Flush());
  progress.Erase();
  return absl::OkStatus();
}

absl::Status DumpToFile(Cli& cli, const DumpFlags& flags, DB& db,
                        const std::vector<WalkOptions>& walks,
                        RecordWriter& writer) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<NewFile> file,
                          NewFile::Create(flags.file, flags.force));
  Output out(file->fd(), flags.file);
  LISSOM_RETURN_IF_ERROR(DumpTo(cli, flags, db, walks, writer, out));
  // If the output is not good, the reader of a pipe went away.
  return out.good() ? file->Commit() : absl::OkStatus();
}

absl::Status CheckFile(const Cli& cli, const std::string& file) {
  if (file.empty()) return UsageError("FILE: the name is empty");
  if (file == "-" || !WouldBeIn(cli.directory(), file)) return absl::OkStatus();
  return UsageError(
      absl::StrCat("FILE: ", file,
                   " would be inside the database directory, where lissom may "
                   "delete it; choose another path"));
}

absl::Status Dump(Cli& cli, DumpFlags& flags) {
  LISSOM_RETURN_IF_ERROR(
      ChooseFormat(cli, Direction::kDump, {flags.file}, &flags.format));
  LISSOM_RETURN_IF_ERROR(CheckFile(cli, flags.file));
  const RangeFlags& range = flags.range;
  if (flags.format.all_families &&
      (range.from || range.to || range.prefix || range.limit)) {
    return UsageError(
        "--all-families cannot be combined with --from, --to, --prefix and "
        "--limit");
  }
  WalkOptions walk;
  LISSOM_ASSIGN_OR_RETURN(walk.read, BoundsOf(cli, range));
  walk.limit = range.limit.value_or(walk.limit);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  LISSOM_ASSIGN_OR_RETURN(const std::vector<WalkOptions> walks,
                          WalksOf(cli, flags, *db, walk));
  const std::unique_ptr<RecordWriter> writer = NewRecordWriter(flags.format);
  return flags.file == "-" ? DumpTo(cli, flags, *db, walks, *writer, cli.out())
                           : DumpToFile(cli, flags, *db, walks, *writer);
}

}  // namespace

void AddDump(Cli& cli) {
  auto flags = std::make_shared<DumpFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "dump",
       .what = "Write entries in a format that load reads.",
       .footer =
           "FILE appears when it is complete, or not at all. --hex and\n"
           "--escapes are for --from and --to; jsonl has hex members with "
           "--hex.",
       .family = true,
       .hex = true,
       .escapes = true},
      [&cli, flags] {
        flags->format.hex = cli.hex();
        return Dump(cli, *flags);
      });
  verb.AddOption("FILE", flags->file,
                 "The file to write (default, or -: stdout).");
  AddFormat(verb, flags->format);
  AddRange(verb, flags->range);
  AddLimit(verb, flags->range);
  verb.AddFlag("--drop-expiry", flags->drop_expiry,
               "Write values without their expiry times, which only jsonl can "
               "hold.");
  const Argument as_text = verb.AddFlagCallback(
      "--formulas-as-text",
      [flags] { flags->format.formulas = Formulas::kAsText; },
      "csv, --quotes, --plain: put an apostrophe before each field that a "
      "spreadsheet would compute, such as =1+1. load does not remove it.");
  verb.AddFlagCallback(
          "--keep-formulas",
          [flags] { flags->format.formulas = Formulas::kKeep; },
          "Write such fields unchanged, for a file that no spreadsheet opens.")
      .Excludes(as_text);
  verb.AddFlag("--force", flags->force, "Replace FILE if it exists.");
}

}  // namespace lissom::tools
