#include "src/tools/cli/import_verb.h"

#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/options/option_values.h"
#include "src/text/encodings.h"
#include "src/tools/import/import.h"
#include "src/tools/import/merge_rule.h"
#include "src/tools/signals.h"
#include "src/tools/terminal.h"
#include "src/tools/text.h"
#include "util/json_line.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Sorted keys need no larger memtables, and nothing is read twice.
constexpr size_t kImportMemoryBudget = size_t{128} << 20;
constexpr size_t kImportWriteBufferSize = size_t{16} << 20;

struct ImportFlags {
  ImportRequest request;
  std::vector<std::string> operators;
  std::vector<std::string> ttls;
};

// Parses "NAME" or "FAMILY=NAME". Both parts may contain '=' themselves.
absl::Status AddSourceOperator(const std::string& text,
                               ImportRequest* request) {
  if (auto found = FindSourceOperator(text)) {
    request->other_operator = std::move(found);
    return absl::OkStatus();
  }
  for (size_t at = text.find('='); at != text.npos;
       at = text.find('=', at + 1)) {
    if (auto found = FindSourceOperator(text.substr(at + 1))) {
      request->operators[text.substr(0, at)] = std::move(found);
      return absl::OkStatus();
    }
  }
  return UsageError(absl::StrCat(
      "--operator: '", ToReadable(text),
      "' is not one of uint64add, max, put, bytesxor, stringappend:DELIMITER"));
}

// Parses "TTL" or "FAMILY=TTL".
absl::Status AddSourceTtl(const std::string& text, ImportRequest* request) {
  if (request->ttl != TtlChoice::kStrip) {
    return UsageError("--ttl needs --strip-ttl");
  }
  const size_t at = text.rfind('=');
  const std::string value = at == text.npos ? text : text.substr(at + 1);
  const absl::Duration ttl =
      value == "never"
          ? absl::InfiniteDuration()
          : ParseDurationValue(value).value_or(absl::ZeroDuration());
  if (ttl <= absl::ZeroDuration()) {
    return UsageError("--ttl: give a duration such as 90s or 24h, or never");
  }
  if (at == text.npos) {
    request->other_ttl = ttl;
  } else {
    request->ttls[text.substr(0, at)] = ttl;
  }
  return absl::OkStatus();
}

const char* OrderOfImported(const ImportedFamily& family) {
  if (family.has_timestamps) {
    return family.reversed ? "reverse-bytewise.u64ts" : "bytewise.u64ts";
  }
  return family.reversed ? "reverse-bytewise" : "bytewise";
}

std::string ImportedTable(const std::vector<ImportedFamily>& families) {
  Table table(
      {"column family", "keys read", "keys stored", "order", "merge operator"});
  for (const ImportedFamily& family : families) {
    table.AddRow({ToReadable(family.name), WithCommas(family.source_keys),
                  WithCommas(family.target_keys), OrderOfImported(family),
                  family.merge_operator});
  }
  return table.ToString();
}

std::string ImportedJson(const std::vector<ImportedFamily>& families) {
  std::string text;
  for (const ImportedFamily& family : families) {
    JsonLine line;
    if (IsUtf8(family.name)) {
      line.Add("name", family.name);
    } else {
      line.Add("name_hex", ToBareHex(family.name));
    }
    line.Add("keys_read", family.source_keys)
        .Add("keys_stored", family.target_keys)
        .Add("keys_merged", family.merged_keys)
        .Add("order", OrderOfImported(family))
        .Add("merge_operator", family.merge_operator);
    absl::StrAppend(&text, text.empty() ? "[\n  " : ",\n  ",
                    std::move(line).Finish());
  }
  return text + "\n]\n";
}

absl::Status RunImport(Cli& cli, const ImportFlags& flags) {
  ImportRequest request = flags.request;
  if (request.target.empty() || request.source.empty()) {
    return UsageError("the name of a directory is empty");
  }
  for (const std::string& text : flags.operators) {
    LISSOM_RETURN_IF_ERROR(AddSourceOperator(text, &request));
  }
  for (const std::string& text : flags.ttls) {
    LISSOM_RETURN_IF_ERROR(AddSourceTtl(text, &request));
  }
  request.options = cli.DbOptions();
  request.options.memory_budget = kImportMemoryBudget;
  request.options.write_buffer_size = kImportWriteBufferSize;
  const Signals signals;
  Progress progress("import", 0, stderr);
  progress.SetText([&progress] {
    return WithCommas(progress.done()) + " entries copied or checked";
  });
  request.note = [&](const std::string& note) {
    progress.Erase();
    cli.Warn(note);
  };
  request.step = [&] {
    progress.Add();
    return signals.Check();
  };
  LISSOM_ASSIGN_OR_RETURN(const std::vector<ImportedFamily> families,
                          Import(request));
  progress.Erase();
  for (const ImportedFamily& family : families) {
    if (family.expired_keys == 0) continue;
    cli.Warn(absl::StrCat("column family ", ToReadable(family.name),
                          ": keys that had expired, and were left out: ",
                          WithCommas(family.expired_keys)));
  }
  cli.out().Write(cli.json() ? ImportedJson(families)
                             : ImportedTable(families));
  return absl::OkStatus();
}

}  // namespace

void AddImport(Cli& cli) {
  auto flags = std::make_shared<ImportFlags>();
  ImportRequest& request = flags->request;
  Arguments verb = cli.AddVerb(
      {.name = "import",
       .what = "Copy a RocksDB or LevelDB database into a new lissom database.",
       .footer = "All column families are copied, read back and compared. "
                 "SOURCE is not changed,\nand must not be in use. DIR becomes "
                 "a database only if every step succeeds.",
       .database = false,
       .json = true,
       .tables = true},
      [&cli, flags] { return RunImport(cli, *flags); });
  verb.AddOption("DIR,--db", request.target,
                 "The new directory. It must not exist, or be empty.")
      .Required();
  verb.AddOption("SOURCE", request.source,
                 "The directory of the RocksDB or LevelDB database.")
      .Required();
  verb.AddOption("--library", request.library,
                 "The librocksdb.so or libleveldb.so that reads SOURCE "
                 "(default: the system's).")
      .ValueName("PATH");
  verb.AddOption("--wal-dir", request.wal_directory,
                 "Where the WAL is, if not in SOURCE (default: as its OPTIONS "
                 "file says).")
      .ValueName("PATH");
  verb.AddOption("--operator", flags->operators,
                 "The merge operator of all column families of SOURCE, or of "
                 "one: uint64add, max, put, bytesxor or stringappend:DELIMITER "
                 "(default: as its OPTIONS file says).")
      .ValueName("[FAMILY=]NAME");
  const Argument strip = verb.AddFlagCallback(
      "--strip-ttl", [&request] { request.ttl = TtlChoice::kStrip; },
      "SOURCE has a TTL: turn the timestamp of each value into its expiry "
      "time. Needs --ttl.");
  verb.AddOption("--ttl", flags->ttls,
                 "The TTL of all column families of SOURCE, or of one: a "
                 "duration such as 24h, or never.")
      .ValueName("[FAMILY=]TTL");
  const Argument keep =
      verb.AddFlagCallback(
              "--keep-ttl", [&request] { request.ttl = TtlChoice::kKeep; },
              "SOURCE has a TTL: keep the 4-byte timestamp in each value. Keys "
              "will not expire.")
          .Excludes(strip);
  verb.AddFlagCallback(
          "--no-ttl", [&request] { request.ttl = TtlChoice::kNone; },
          "SOURCE has no TTL, whatever its OPTIONS file or its values suggest.")
      .Excludes(strip)
      .Excludes(keep);
  verb.AddFlag("--drop-prepared", request.drop_prepared,
               "Roll back the transactions that are prepared, but not "
               "committed.");
  verb.AddFlag("--drop-columns", request.drop_columns,
               "Of a key with wide columns, keep only the default column.");
}

}  // namespace lissom::tools
