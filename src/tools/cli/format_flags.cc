#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/tools/cli/transfer.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

absl::Status CheckDelimiter(const RecordFormat& format) {
  const char delimiter = format.delimiter.value_or(',');
  if (delimiter != '"' && delimiter != '\n' && delimiter != '\r' &&
      delimiter != '\0' && static_cast<unsigned char>(delimiter) < 0x80) {
    return absl::OkStatus();
  }
  return UsageError("--delimiter: give one ASCII character, or TAB");
}

// An option that would be without effect is a mistake of the user.
absl::Status CheckFits(const RecordFormat& format, Direction direction) {
  if (format.all_families &&
      (format.name != "jsonl" || !format.key_column.empty())) {
    return UsageError(
        "--all-families is for --format jsonl, without --key-column");
  }
  const bool loads = direction == Direction::kLoad;
  const bool loads_tsv = loads && format.name == "tsv";
  const bool names_others =
      !format.value_column.empty() || format.header_line.has_value();
  const bool has_columns = format.name == "csv" || loads_tsv;
  if (!format.key_column.empty() && !has_columns &&
      !(loads && format.name == "jsonl")) {
    return UsageError(
        "--key-column is for --format csv, and for loading tsv and jsonl");
  }
  if (names_others && !has_columns) {
    return UsageError(
        "--value-column and --header-line are for --format csv, and for "
        "loading tsv");
  }
  if (format.delimiter.has_value() && format.name != "csv") {
    return UsageError("--delimiter is for --format csv");
  }
  if (format.formulas == Formulas::kAsText && format.name != "csv" &&
      format.tsv_text == TsvText::kEscaped) {
    return UsageError(
        "--formulas-as-text is for --format csv, and tsv with --quotes or "
        "--plain");
  }
  if (format.tsv_text != TsvText::kEscaped && format.name != "tsv" &&
      !(loads && format.name == "csv")) {
    return UsageError(
        "--plain and --quotes are for --format tsv, and for loading csv");
  }
  if (format.pad_rows && !has_columns) {
    return UsageError("--pad-rows is for --format csv and tsv");
  }
  if (format.as_dump && !has_columns) {
    return UsageError("--as-dump is for --format csv and tsv");
  }
  if (!format.counted && format.name != "ldb" && !format.all_families) {
    return UsageError("--no-count is for --format ldb and --all-families");
  }
  return absl::OkStatus();
}

// Returns the format that the file's extension implies, or an empty string.
std::string FormatOfFile(const std::string& file, Direction direction) {
  const std::string lower = absl::AsciiStrToLower(file);
  std::string_view name = lower;
  // A compressed file is refused later for its content, with better advice.
  for (const std::string_view packed : {".gz", ".zst", ".xz", ".bz2", ".zip"}) {
    if (direction == Direction::kLoad && name.ends_with(packed))
      name.remove_suffix(packed.size());
  }
  if (name.ends_with(".csv")) return "csv";
  if (name.ends_with(".tsv")) return "tsv";
  return name.ends_with(".jsonl") || name.ends_with(".ndjson") ? "jsonl" : "";
}

absl::StatusOr<std::string> FormatOfFiles(const std::vector<std::string>& files,
                                          const RecordFormat& format,
                                          Direction direction) {
  std::string name;
  for (const std::string& file : files) {
    std::string its = FormatOfFile(file, direction);
    if (its.empty() && format.all_families) its = "jsonl";
    if (its.empty()) {
      return UsageError(
          "--format is required, unless FILE ends with .csv, .tsv or .jsonl");
    }
    if (!name.empty() && its != name) {
      return UsageError(absl::StrCat("the files are both ", name, " and ", its,
                                     "; load one format at a time"));
    }
    name = its;
  }
  return name;
}

Argument AddTsvText(Arguments verb, const std::string& flag, TsvText text,
                    RecordFormat& format, const std::string& help) {
  return verb.AddFlagCallback(
      flag, [&format, text] { format.tsv_text = text; }, help);
}

}  // namespace

void AddFormat(Arguments verb, RecordFormat& format) {
  verb.AddOptionCallback(
          "-f,--format",
          [&format](const std::string& name) {
            format.name = name;
            if (NewRecordWriter({.name = name}) != nullptr)
              return absl::OkStatus();
            return absl::InvalidArgumentError(absl::StrCat(
                "'", Escape(name), "' is not one of ", kFormatNames));
          },
          absl::StrCat(
              "One of ", kFormatNames,
              " (default: from the extension of FILE: .csv, .tsv, .jsonl)."))
      .ValueName("NAME");
  verb.AddFlag("--all-families", format.all_families,
               "The whole database, as jsonl in which each record names its "
               "column family.");
  verb.AddOptionCallback(
          "--key-field",
          [&format](const std::string& names) {
            format.key_fields = absl::StrSplit(names, ',');
            return absl::OkStatus();
          },
          "deb822: the field that is the key (default: Package); with several, "
          "A,B, their values are joined by '/'.")
      .ValueName("FIELD");
  const Argument quotes = AddTsvText(
      verb, "--quotes", TsvText::kQuoted, format,
      "tsv, and loading csv: fields may be in double quotes, as spreadsheets "
      "write them; a backslash is text.");
  AddTsvText(verb, "--plain", TsvText::kPlain, format,
             "tsv, and loading csv: backslashes and quotes are text.")
      .Excludes(quotes);
  verb.AddOptionCallback(
          "--delimiter",
          [&format](const std::string& text) {
            const bool tab = text == "TAB" || text == "tab" || text == "\\t";
            format.delimiter = tab                ? '\t'
                               : text.size() == 1 ? text.front()
                                                  : '\0';
            return absl::OkStatus();
          },
          "csv: the field delimiter, one character or TAB (load: by default "
          "the comma, semicolon or TAB of the header).")
      .ValueName("CHAR");
  verb.AddOption(
          "--key-column", format.key_column,
          "csv, tsv: the column that is the key, by name or number (default: "
          "'key', or the first); with several, A,B, load joins their values by "
          "'/'. jsonl: load stores any object under this member.")
      .ValueName("COLUMN");
  verb.AddOption("--value-column", format.value_column,
                 "csv, tsv: the column that is the value (default: 'value' "
                 "unless --key-column is given, or the "
                 "other column, or a JSON object of all but the key).")
      .ValueName("COLUMN");
}

void AddReading(Arguments verb, RecordFormat& format, std::string& encoding) {
  AddNumber(
      verb, "--header-line", format.header_line,
      "csv, tsv: the line with the names of the columns; 0: there is none.");
  verb.AddFlag("--as-dump", format.as_dump,
               "csv, tsv: the input is the output of scan, or a dump of lissom "
               "0.8.0 or earlier.");
  verb.AddFlag(
      "--pad-rows", format.pad_rows,
      "csv, tsv: read the fields that a row lacks at its end as empty.");
  verb.AddFlagCallback(
      "--no-count", [&format] { format.counted = false; },
      "ldb, --all-families: accept input that does not end with a record "
      "count, such as the output of 'ldb scan'.");
  verb.AddOption("--encoding", encoding,
                 "Encoding of files without a byte-order mark, as 'iconv -l' "
                 "lists them (default: UTF-8); bytes: take them as they are.")
      .ValueName("NAME");
}

absl::Status ChooseFormat(const Cli& cli, Direction direction,
                          const std::vector<std::string>& files,
                          RecordFormat* format) {
  if (format->all_families && cli.one_family()) {
    return UsageError("--all-families cannot be combined with --family");
  }
  if (format->name.empty()) {
    LISSOM_ASSIGN_OR_RETURN(format->name,
                            FormatOfFiles(files, *format, direction));
  }
  for (const std::string& field : format->key_fields) {
    if (field.empty() || field.find_first_of(": \t\n#") != std::string::npos) {
      return UsageError(absl::StrCat("--key-field: '", Escape(field),
                                     "' is not the name of a field"));
    }
  }
  LISSOM_RETURN_IF_ERROR(CheckFits(*format, direction));
  return CheckDelimiter(*format);
}

}  // namespace lissom::tools
