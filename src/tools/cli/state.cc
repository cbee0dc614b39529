#include "src/tools/cli/state.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "lissom/file_system.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/state_json.h"
#include "src/tools/report/live_data.h"
#include "src/tools/report/report.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

absl::StatusOr<std::string> PropertyOf(const Cli& cli, DB& db,
                                       const std::string& name) {
  if (!cli.one_family()) return db.GetProperty(name);
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(db));
  return db.GetProperty(family, name);
}

// Measures the live data. If it cannot be read, returns the estimates from the
// metrics, so that the tree can still be shown.
LiveData LiveDataOf(const Cli& cli, DB& db, const ColumnFamily& family,
                    const Metrics& metrics) {
  const auto measure = [&]() -> absl::StatusOr<LiveData> {
    LISSOM_ASSIGN_OR_RETURN(
        ManifestState manifest,
        ReadManifestBesideWriter(*FileSystem::Posix(), cli.directory()));
    LISSOM_RETURN_IF_ERROR(KeepFamily(cli.family(), &manifest));
    return MeasureLiveData(
        db, family, *cli.order(),
        {*FileSystem::Posix(), cli.directory(), manifest.tables});
  };
  return measure().value_or(
      LiveData{.keys = metrics.estimated_keys,
               .bytes = metrics.estimated_live_bytes,
               .file_bytes = metrics.table_bytes + metrics.blob_file_bytes,
               .exact = false});
}

// "2,001 keys in 1 table of 19.0 KiB", and what of it is no longer needed.
std::string Summary(const Metrics& metrics, const LiveData& live) {
  if (metrics.tables == 0) return KeysText(live) + ", no tables yet\n";
  std::string text = absl::StrCat(KeysText(live), " in ", FilesText(metrics));
  constexpr double kWorthIt = 0.01;
  if (live.DeadShare() >= kWorthIt) {
    absl::StrAppend(&text, "; ", live.exact ? "" : "about ",
                    BytesText(live.file_bytes - live.bytes),
                    " of it deleted or overwritten data");
  }
  return text + "\n";
}

absl::Status Shape(Cli& cli) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  LISSOM_ASSIGN_OR_RETURN(const Metrics metrics, db->GetMetrics(family));
  NameOtherFamilies(cli, *db);
  const LiveData live = LiveDataOf(cli, *db, family, metrics);
  if (cli.json()) {
    cli.out().Write(ShapeJson(metrics, live));
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(std::string picture,
                          db->GetProperty(family, "lissom.shape"));
  // Remove the picture's last line, which has the estimates from the metrics.
  picture.resize(picture.rfind('\n', picture.size() - 2) + 1);
  cli.out().Write(picture);
  cli.out().Write(Summary(metrics, live));
  cli.out().Write(LevelsTable(metrics));
  cli.out().Write(absl::StrCat("entries in the WAL, not in tables yet: ",
                               WithCommas(metrics.memtable_entries), "\n"));
  return absl::OkStatus();
}

struct PropertyFlags {
  std::string name;
  bool list = false;
};

absl::Status Property(Cli& cli, const PropertyFlags& flags) {
  if (flags.list == !flags.name.empty()) {
    return UsageError("give either NAME or --list");
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  const std::string name = flags.list ? "lissom.properties" : flags.name;
  absl::StatusOr<std::string> text = PropertyOf(cli, *db, name);
  if (absl::IsInvalidArgument(text.status())) {
    const absl::string_view message = text.status().message();
    return UsageError({message.data(), message.size()});
  }
  LISSOM_RETURN_IF_ERROR(text.status());
  // All other properties are sums over the families.
  if (name.ends_with(".sstables")) NameOtherFamilies(cli, *db);
  if (cli.json()) {
    const absl::StatusOr<uint64_t> number =
        cli.one_family() ? db->GetIntProperty(*cli.FamilyIn(*db), name)
                         : db->GetIntProperty(name);
    cli.out().Write(number.ok() ? PropertyJson(name, *number)
                                : PropertyJson(name, *text));
    return absl::OkStatus();
  }
  if (text->empty() || text->back() != '\n') *text += '\n';
  cli.out().Write(*text);
  return absl::OkStatus();
}

}  // namespace

std::string LevelsTable(const Metrics& metrics) {
  Table table(
      {"level", "tables", "bytes", "keys and values", "target", "score"});
  uint64_t raw_bytes = 0;
  for (size_t level = 0; level < metrics.levels.size(); ++level) {
    const LevelMetrics& m = metrics.levels[level];
    raw_bytes += m.raw_bytes;
    // A target of 1 means none.
    if (m.tables == 0 && m.target_bytes <= 1) continue;
    table.AddRow({absl::StrCat(level), WithCommas(m.tables), BytesText(m.bytes),
                  BytesText(m.raw_bytes),
                  m.target_bytes <= 1 ? "" : BytesText(m.target_bytes),
                  absl::StrFormat("%.2f", m.score)});
  }
  table.AddLine();
  table.AddRow({"all", WithCommas(metrics.tables),
                BytesText(metrics.table_bytes + metrics.blob_file_bytes -
                          metrics.dead_blob_bytes),
                BytesText(raw_bytes), "", ""});
  return table.ToString();
}

std::string FilesText(const Metrics& metrics) {
  std::string text =
      absl::StrCat(WithCommas(metrics.tables),
                   metrics.tables == 1 ? " table of " : " tables of ",
                   BytesText(metrics.table_bytes));
  if (metrics.blob_files == 0) return text;
  return absl::StrCat(
      text, " and ", WithCommas(metrics.blob_files),
      metrics.blob_files == 1 ? " blob file of " : " blob files of ",
      BytesText(metrics.blob_file_bytes));
}

std::string FilesJson(const Metrics& metrics) {
  std::string json = absl::StrCat("\"tables\":", metrics.tables,
                                  ",\"table_bytes\":", metrics.table_bytes);
  if (metrics.blob_files == 0) return json;
  return absl::StrCat(json, ",\"blob_files\":", metrics.blob_files,
                      ",\"blob_file_bytes\":", metrics.blob_file_bytes);
}

void AddShape(Cli& cli) {
  cli.AddVerb({.name = "shape",
               .what = "Show the LSM tree: levels, tables, bytes, targets.",
               .family = true,
               .json = true},
              [&cli] { return Shape(cli); });
}

void AddProperty(Cli& cli) {
  auto flags = std::make_shared<PropertyFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "property",
       .what = "Print one property, by lissom's, RocksDB's or LevelDB's name.",
       .footer = "Counters start when this command opens the database. 'lissom "
                 "stats' shows those\nof the writer.",
       .family = true,
       .json = true},
      [&cli, flags] { return Property(cli, *flags); });
  verb.AddOption("NAME", flags->name,
                 "The property, for example lissom.stats.");
  verb.AddFlag("--list", flags->list, "List the names of all properties.");
}

}  // namespace lissom::tools
