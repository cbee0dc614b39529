// The verb "backup", whose first argument says what it does.
#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/backup.h"
#include "src/tools/cli/state.h"
#include "src/tools/inspect/beside_writer.h"
#include "src/tools/inspect/dump.h"
#include "src/tools/signals.h"
#include "src/tools/text.h"
#include "util/json_line.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

struct BackupFlags {
  std::string action;
  std::string backups;
  std::optional<std::string> directory;
  std::optional<uint64_t> id;
  std::optional<uint64_t> keep;
  bool quick = false;
};

absl::Status CheckBackupFlags(const BackupFlags& flags, bool json) {
  const std::string& action = flags.action;
  const auto is = [&action](std::initializer_list<const char*> names) {
    return std::find(names.begin(), names.end(), action) != names.end();
  };
  if (!is({"create", "list", "verify", "restore", "delete", "purge"})) {
    return UsageError(absl::StrCat(
        "ACTION: '", ToReadable(action, 64),
        "' is not one of create, list, verify, restore, delete, purge"));
  }
  const struct {
    const char* name;
    bool is_given, is_allowed, is_needed;
  } arguments[] = {
      {"DIR", flags.directory.has_value(), is({"create", "restore"}), true},
      {"--id", flags.id.has_value(), is({"verify", "restore", "delete"}),
       action == "delete"},
      {"--keep", flags.keep.has_value(), action == "purge", true},
      {"--quick", flags.quick, action == "create", false},
      {"--json", json, is({"create", "list"}), false}};
  for (const auto& argument : arguments) {
    if (argument.is_given && !argument.is_allowed) {
      return UsageError(absl::StrCat(action, " takes no ", argument.name));
    }
    if (!argument.is_given && argument.is_allowed && argument.is_needed) {
      return UsageError(absl::StrCat(action, " needs ", argument.name));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<BackupEngine>> OpenBackups(
    const Cli& cli, const BackupFlags& flags) {
  absl::StatusOr<std::unique_ptr<BackupEngine>> engine =
      BackupEngine::Open({.create_if_missing = flags.action == "create",
                          .verify_shared_tables = !flags.quick,
                          .should_stop = [] { return Signals::Caught() != 0; },
                          .file_mode = cli.DbOptions().file_mode},
                         flags.backups);
  // The advice for a missing database does not fit.
  if (!IsNoDatabase(engine.status())) return engine;
  return absl::FailedPreconditionError(engine.status().message());
}

bool HasSeveralDatabases(const std::vector<BackupInfo>& backups) {
  std::set<std::pair<std::string, std::string>> databases;
  for (const BackupInfo& info : backups) {
    if (info.status.ok())
      databases.emplace(info.database_id, info.database_path);
  }
  return databases.size() > 1;
}

void PrintBackup(Cli& cli, const BackupInfo& info, bool names_database) {
  const std::string time =
      absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", info.time, absl::UTCTimeZone());
  if (cli.json()) {
    JsonLine line;
    line.Add("id", info.id).Add("damaged", !info.status.ok());
    if (info.status.ok()) {
      line.Add("time", time)
          .Add("last_sequence", info.last_sequence)
          .Add("tables", info.tables)
          .Add("bytes", info.bytes)
          .Add("copied_bytes", info.copied_bytes);
      if (info.blob_files != 0) line.Add("blob_files", info.blob_files);
      if (names_database) {
        line.Add("database_id", info.database_id)
            .Add("database_path", PrintableText(info.database_path));
      }
    }
    cli.out().Write(std::move(line).Finish() + "\n");
  } else if (!info.status.ok()) {
    cli.out().Write(absl::StrCat(info.id, "\tdamaged\n"));
  } else {
    cli.out().Write(absl::StrCat(
        info.id, "\t", time, "\tsequence ", info.last_sequence, "\t",
        Counted(info.tables, "table"),
        info.blob_files == 0 ? ""
                             : " and " + Counted(info.blob_files, "blob file"),
        " of ", BytesText(info.bytes), "\t", BytesText(info.copied_bytes),
        " copied",
        names_database ? absl::StrCat("\tdatabase ", info.database_id, "\t",
                                      PrintableText(info.database_path))
                       : "",
        "\n"));
  }
}

absl::Status CreateOneBackup(Cli& cli, const BackupFlags& flags) {
  return RetryUnavailable([&]() -> absl::Status {
    cli.SetDirectory(flags.directory.value_or(""));
    // The database is opened first, so that a wrong DIR creates nothing.
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<BackupEngine> engine,
                            OpenBackups(cli, flags));
    LISSOM_ASSIGN_OR_RETURN(const BackupInfo info, engine->CreateBackup(*db));
    PrintBackup(cli, info, /*names_database=*/false);
    return absl::OkStatus();
  });
}

// Goes on after a damaged backup, so that the user learns which ones are good.
absl::Status VerifyBackups(Cli& cli, const BackupEngine& engine,
                           const std::vector<BackupInfo>& backups) {
  absl::Status damage;
  for (const BackupInfo& info : backups) {
    const absl::Status status = engine.VerifyBackup(info.id);
    if (!IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
    damage.Update(status);
    cli.out().Write(absl::StrCat(
        info.id, "\t",
        status.ok() ? "no damage" : "damaged: " + MessageOf(status), "\n"));
  }
  return damage.ok() ? damage : cli.Shown(damage);
}

absl::Status RunBackup(Cli& cli, const BackupFlags& flags) {
  LISSOM_RETURN_IF_ERROR(CheckBackupFlags(flags, cli.json()));
  const Signals signals;
  if (flags.action == "create") return CreateOneBackup(cli, flags);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<BackupEngine> engine,
                          OpenBackups(cli, flags));
  if (flags.keep.has_value()) return engine->PurgeOldBackups(*flags.keep);
  std::vector<BackupInfo> backups = {{.id = flags.id.value_or(0)}};
  if (!flags.id.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(backups, engine->ListBackups());
  }
  if (flags.action == "list") {
    const bool names_databases = HasSeveralDatabases(backups);
    absl::Status damage;
    for (const BackupInfo& info : backups) {
      PrintBackup(cli, info, names_databases);
      damage.Update(info.status);
    }
    return damage;
  }
  if (backups.empty()) {
    return absl::FailedPreconditionError(flags.backups + ": no backups there");
  }
  if (flags.action == "verify") return VerifyBackups(cli, *engine, backups);
  if (flags.action == "delete") return engine->DeleteBackup(backups.back().id);
  const absl::StatusOr<uint64_t> id =
      flags.id.has_value() ? *flags.id : engine->NewestBackup();
  if (absl::IsFailedPrecondition(id.status())) {
    return WithAdvice(id.status(), "give --id");
  }
  LISSOM_RETURN_IF_ERROR(id.status());
  return engine->RestoreBackup(*id, flags.directory.value_or(""));
}

}  // namespace

void AddBackup(Cli& cli) {
  auto flags = std::make_shared<BackupFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "backup",
       .what = "Create, list, verify, restore and delete backups.",
       .footer =
           "  create BACKUPS DIR     Copies the tables that are new. Another "
           "process may\n                         have DIR open.\n"
           "  list BACKUPS           Oldest first.\n"
           "  verify BACKUPS         Reads all backups; exit code 4 if one is "
           "corrupt.\n"
           "  restore BACKUPS DIR    The newest one. DIR must not exist, or be "
           "empty.\n"
           "  delete BACKUPS --id N\n"
           "  purge BACKUPS --keep N",
       .database = false,
       .json = true,
       .makes_files = true},
      [&cli, flags] { return RunBackup(cli, *flags); });
  verb.AddOption("ACTION", flags->action,
                 "create, list, verify, restore, delete or purge.")
      .Required();
  verb.AddOption("BACKUPS", flags->backups, "The directory of the backups.")
      .Required();
  verb.AddOption("DIR", flags->directory, "The database's directory.");
  AddNumber(verb, "--id", flags->id,
            "The backup to verify, restore or delete.");
  AddNumber(verb, "--keep", flags->keep,
            "How many backups of each database a purge keeps.");
  verb.AddFlag("--quick", flags->quick,
               "Do not read the tables that a new backup shares with others.");
}

}  // namespace lissom::tools
