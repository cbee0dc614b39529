#include "src/tools/import/recorded_options.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

std::string UnescapeOption(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '\\' && i + 1 < text.size()) {
      c = text[++i];
      if (c == 'n') c = '\n';
      if (c == 'r') c = '\r';
    }
    result.push_back(c);
  }
  return result;
}

// If *text begins with `before` and ends with `after`, removes both.
bool Unwrap(std::string_view* text, std::string_view before,
            std::string_view after = "") {
  if (!text->starts_with(before) ||
      !text->substr(before.size()).ends_with(after)) {
    return false;
  }
  text->remove_prefix(before.size());
  text->remove_suffix(after.size());
  return true;
}

// DBWithTTL wraps the compaction filter and the merge operator of its user.
bool IsTtlWrapper(std::string_view value) {
  Unwrap(&value, "{id=");
  return value.starts_with("TtlCompactionFilter") ||
         value.starts_with("TtlMergeOperator") || value == "Delete By TTL" ||
         value == "Merge By TTL";
}

std::string RecordedOperator(std::string_view value) {
  Unwrap(&value, "{id=TtlMergeOperator;user_operator=", ";}");
  if (Unwrap(&value, "{id=StringAppendOperator;delimiter=", ";}") ||
      Unwrap(&value, "{id=StringAppendTESTOperator;delimiter=", ";}")) {
    return "stringappend:" + UnescapeOption(value);
  }
  return UnescapeOption(value);
}

// Parses a text such as "7.8.3".
RocksDbVersion ParseRocksDbVersion(std::string_view text) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(ToAbsl(text), '.');
  RocksDbVersion version;
  return absl::SimpleAtoi(parts.first, &version.first) &&
                 absl::SimpleAtoi(parts.second, &version.second)
             ? version
             : RocksDbVersion();
}

}  // namespace

void RecordedOptions::Add(std::string_view text) {
  const bool newest = !present;
  present = true;
  std::string family;
  // A last line without its end may have been cut, so it is left out.
  for (size_t end = 0; (end = text.find('\n')) != text.npos;
       text.remove_prefix(end + 1)) {
    std::string_view line = text.substr(0, end);
    if (line.ends_with('\r')) line.remove_suffix(1);
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (Unwrap(&line, "[CFOptions \"", "\"]")) {
      family = UnescapeOption(line);
    } else if (Unwrap(&line, "merge_operator=")) {
      ttl = ttl || IsTtlWrapper(line);
      const std::string name = RecordedOperator(line);
      if (name == "nullptr") continue;
      std::vector<std::string>& names = merge_operators[family];
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    } else if (Unwrap(&line, "compaction_filter=") ||
               Unwrap(&line, "compaction_filter_factory=")) {
      ttl = ttl || IsTtlWrapper(line);
    } else if (line == "allow_2pc=true") {
      two_phase_commit = true;
    } else if (Unwrap(&line, "rocksdb_version=")) {
      version = std::max(version, ParseRocksDbVersion(line));
    } else if (line.starts_with("pebble_version=")) {
      pebble = true;
    } else if (newest && Unwrap(&line, "wal_dir=")) {
      wal_directory = UnescapeOption(line);
    } else if (newest && Unwrap(&line, "table_factory=") &&
               line.find("BlockBasedTable") == line.npos) {
      other_table_format = line;
    }
  }
}

}  // namespace lissom::tools
