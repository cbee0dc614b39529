// The verbs for column families: "families", "create-family", "drop-family".
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "src/tools/cli/state.h"
#include "src/tools/cli/state_json.h"
#include "src/tools/report/report.h"
#include "src/tools/text.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// --- families ----------------------------------------------------------------

absl::Status PrintNames(Cli& cli) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          DB::ListColumnFamilies(Options(), cli.directory()));
  for (const std::string& name : names) {
    cli.out().Write(ToReadable(name) + "\n");
  }
  return absl::OkStatus();
}

// Only an open database can count the entries that are in no table yet.
absl::StatusOr<EntryCounts> CountEntriesInLogs(const Cli& cli) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  EntryCounts counts;
  for (const std::string& name : db->ColumnFamilyNames()) {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db->GetColumnFamily(name));
    LISSOM_ASSIGN_OR_RETURN(const Metrics metrics, db->GetMetrics(family));
    counts[family.id()] = metrics.memtable_entries;
  }
  return counts;
}

// Does a column family have an order of keys that is not lissom's own?
bool HasUnknownOrder(const absl::Status& status) {
  return KindOf(status) == ErrorKind::kComparator;
}

absl::Status PrintJson(Cli& cli) {
  const absl::StatusOr<EntryCounts> in_logs = CountEntriesInLogs(cli);
  if (!in_logs.ok()) {
    if (!HasUnknownOrder(in_logs.status())) return in_logs.status();
    cli.Warn(absl::StrCat("entries in the WAL are not counted: ",
                          MessageOf(in_logs.status())));
  }
  LISSOM_ASSIGN_OR_RETURN(
      const ManifestState manifest,
      ReadManifestBesideWriter(*FileSystem::Posix(), cli.directory()));
  cli.out().Write(FamiliesJson(manifest, in_logs.ok() ? &*in_logs : nullptr));
  return absl::OkStatus();
}

// --- create-family, drop-family ----------------------------------------------

absl::Status CreateFamily(Cli& cli) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          cli.OpenToWrite({.log = false, .new_family = true}));
  LISSOM_RETURN_IF_ERROR(cli.FamilyIn(*db, /*create=*/true).status());
  return db->Close();
}

absl::Status CheckIsEmpty(DB& db, const ColumnFamily& family) {
  const std::unique_ptr<Iterator> it =
      db.NewIterator({.allow_unprepared_value = true}, family);
  it->SeekToFirst();
  if (!it->Valid()) return it->status();
  return absl::FailedPreconditionError(
      absl::StrCat("the column family ", ToReadable(family.name()),
                   " has keys; --force drops it with all of them"));
}

absl::Status DropFamily(Cli& cli, bool force) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          cli.OpenToWrite({.log = false}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  const bool may_be_dropped = family.id() != 0;  // The DB reports the error.
  if (may_be_dropped && !force) {
    LISSOM_RETURN_IF_ERROR(CheckIsEmpty(*db, family));
  }
  LISSOM_RETURN_IF_ERROR(db->DropColumnFamily(family));
  return db->Close();
}

}  // namespace

void AddFamilies(Cli& cli) {
  cli.AddVerb({.name = "families",
               .what = "Print the names of the column families.",
               .json = true},
              [&cli] { return cli.json() ? PrintJson(cli) : PrintNames(cli); });
}

void AddCreateFamily(Cli& cli) {
  Arguments verb = cli.AddVerb(
      {.name = "create-family",
       .what = "Create an empty column family, unless it exists already.",
       .escapes = true,
       .changes_keys = true},
      [&cli] { return CreateFamily(cli); });
  cli.AddFamily(verb, "NAME", "The name of the column family.").Required();
}

void AddDropFamily(Cli& cli) {
  auto force = std::make_shared<bool>(false);
  Arguments verb =
      cli.AddVerb({.name = "drop-family",
                   .what = "Permanently remove a column family.",
                   .escapes = true,
                   .makes_files = true},
                  [&cli, force] { return DropFamily(cli, *force); });
  cli.AddFamily(verb, "NAME", "The name of the column family.").Required();
  verb.AddFlag("--force", *force, "Remove it even if it has keys.");
}

}  // namespace lissom::tools
