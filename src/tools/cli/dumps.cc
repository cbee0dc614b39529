#include "src/tools/cli/dumps.h"

#include <memory>
#include <string>

#include "lissom/file_system.h"
#include "src/tools/cli/range_flags.h"
#include "src/tools/inspect/blob_dump.h"
#include "src/tools/inspect/manifest_dump.h"
#include "src/tools/inspect/table_dump.h"
#include "src/tools/inspect/wal_dump.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

DumpStyle StyleOf(const Cli& cli) {
  return {.json = cli.json(), .hex = cli.hex()};
}

LineSink Lines(Cli& cli) {
  return LineSink([&cli](std::string_view line) {
    cli.out().Write(line);
    cli.out().Write("\n");
    return cli.out().good();
  });
}

struct WalFlags {
  std::string path;
  bool keys = false;
  bool values = false;
};

struct BlobFlags {
  std::string path;
  bool values = false;
};

struct TableFlags {
  std::string path;
  RangeFlags range;
  bool entries = false;
  bool layout = false;
  bool verify = false;
};

absl::Status TableDump(Cli& cli, const TableFlags& flags) {
  const bool ranged = flags.range.from || flags.range.to ||
                      flags.range.prefix || flags.range.limit;
  if (ranged && !flags.entries) {
    return UsageError("--from, --to, --prefix and --limit require --entries");
  }
  TableDumpOptions options{.style = StyleOf(cli)};
  options.entries = flags.entries;
  options.verify = flags.verify;
  options.layout = flags.layout || (!flags.entries && !flags.verify);
  options.limit = flags.range.limit;
  if (flags.range.from) {
    LISSOM_ASSIGN_OR_RETURN(options.from,
                            cli.ParseBytes("--from", *flags.range.from));
  }
  if (flags.range.to) {
    LISSOM_ASSIGN_OR_RETURN(options.to,
                            cli.ParseBytes("--to", *flags.range.to));
  }
  if (flags.range.prefix) {
    LISSOM_ASSIGN_OR_RETURN(options.prefix,
                            cli.ParseBytes("--prefix", *flags.range.prefix));
  }
  LineSink sink = Lines(cli);
  // Scripts pass all `.sst` files of a database.
  if (IsAutomaticBlobFile(*FileSystem::Posix(), flags.path)) {
    return DumpBlobFile(*FileSystem::Posix(), flags.path,
                        {.style = options.style}, sink);
  }
  return DumpTable(*FileSystem::Posix(), flags.path, options, sink);
}

}  // namespace

void AddWalDump(Cli& cli) {
  auto flags = std::make_shared<WalFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "wal-dump",
       .what =
           "Show the records of a WAL file, or of all WAL files of a database.",
       .database = false,
       .hex = true,
       .json = true},
      [&cli, flags] {
        LineSink sink = Lines(cli);
        return DumpWal(*FileSystem::Posix(), flags->path,
                       {.style = StyleOf(cli),
                        .keys = flags->keys,
                        .values = flags->values},
                       sink);
      });
  verb.AddOption("PATH", flags->path, "A WAL file, or a database's directory.")
      .Required();
  verb.AddFlag("--keys", flags->keys, "Show each change and its key.");
  verb.AddFlag("--values", flags->values,
               "Show each change with its key and value.");
}

void AddManifestDump(Cli& cli) {
  auto path = std::make_shared<std::string>();
  Arguments verb = cli.AddVerb(
      {.name = "manifest-dump",
       .what = "Show the edits of a manifest, and the resulting LSM tree.",
       .database = false,
       .hex = true,
       .json = true},
      [&cli, path] {
        LineSink sink = Lines(cli);
        return DumpManifest(*FileSystem::Posix(), *path,
                            {.style = StyleOf(cli)}, sink);
      });
  verb.AddOption("PATH", *path, "A manifest, or a database's directory.")
      .Required();
}

void AddTableDump(Cli& cli) {
  auto flags = std::make_shared<TableFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "table-dump",
       .what = "Show an SSTable: properties, blocks, entries.",
       .footer = "Blocks are shown unless --entries or --verify ask for "
                 "something else.",
       .database = false,
       .hex = true,
       .escapes = true,
       .json = true},
      [&cli, flags] { return TableDump(cli, *flags); });
  verb.AddOption("FILE", flags->path, "A table.").Required();
  verb.AddFlag("--layout", flags->layout, "Show every block.");
  verb.AddFlag("--entries", flags->entries,
               "Show the entries: key, sequence number, kind, value.");
  verb.AddFlag("--verify", flags->verify,
               "Verify the table's blocks, key order, filters and properties.");
  AddRange(verb, flags->range);
  AddLimit(verb, flags->range);
}

void AddBlobDump(Cli& cli) {
  auto flags = std::make_shared<BlobFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "blob-dump",
       .what = "Show and verify the records of a blob file.",
       .footer = "Their keys are in the tables: see table-dump --entries.",
       .database = false,
       .hex = true,
       .json = true},
      [&cli, flags] {
        LineSink sink = Lines(cli);
        return DumpBlobFile(*FileSystem::Posix(), flags->path,
                            {.style = StyleOf(cli), .values = flags->values},
                            sink);
      });
  verb.AddOption("FILE", flags->path, "A blob file.").Required();
  verb.AddFlag("--values", flags->values, "Show each value.");
}

}  // namespace lissom::tools
