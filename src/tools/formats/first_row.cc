#include "src/tools/formats/first_row.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/text.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using Table = std::vector<std::vector<std::string_view>>;

std::string_view Trimmed(std::string_view cell) {
  const size_t begin = cell.find_first_not_of(" \"");
  if (begin == std::string_view::npos) return "";
  return cell.substr(begin, cell.find_last_not_of(" \"") + 1 - begin);
}

// Splits the text after the first row, and leaves out empty rows. Unless the
// table has only one column, it also leaves out lines without a TAB, which are
// broken or continue a quoted field.
Table RowsOf(std::string_view text, size_t columns) {
  Table rows;
  for (const absl::string_view line : absl::StrSplit(
           ToAbsl(text.substr(0, kLookaheadBytes)), absl::ByAnyChar("\r\n"))) {
    if (line.find_first_not_of(" \t") == absl::string_view::npos) continue;
    if (columns > 1 && !absl::StrContains(line, '\t')) continue;
    std::vector<std::string_view>& row = rows.emplace_back();
    for (const absl::string_view cell : absl::StrSplit(line, '\t')) {
      row.push_back(ToStd(cell));
    }
  }
  return rows;
}

bool HasTwoColumns(Cells row) {
  return row.size() >= 2 &&
         std::ranges::all_of(row.subspan(2), &std::string_view::empty);
}

// Returns true if the rows have two columns, and their keys continue an order
// that begins with `first_key`.
bool IsSorted(std::string_view first_key, const Table& rows) {
  std::vector<std::string> keys = {std::string(first_key)};
  for (const Cells row : rows) {
    if (!HasTwoColumns(row)) return false;
    const std::string_view key = row[0];
    keys.push_back(FromEscaped(key).value_or(std::string(key)));
  }
  if (std::ranges::adjacent_find(keys, std::greater_equal()) == keys.end()) {
    return true;
  }
  // The reverse order is rare, and a few rows are often in it by chance.
  return keys.size() > 3 &&
         std::ranges::adjacent_find(keys, std::less_equal()) == keys.end();
}

bool IsCommonColumnName(std::string_view cell) {
  static constexpr std::string_view kNames[] = {
      "address", "age",      "amount",   "author",   "category",    "city",
      "code",    "col",      "column",   "comment",  "content",     "count",
      "country", "customer", "data",     "date",     "description", "email",
      "field",   "file",     "filename", "hash",     "id",          "index",
      "item",    "key",      "keys",     "kind",     "label",       "name",
      "number",  "path",     "price",    "product",  "quantity",    "score",
      "size",    "sku",      "source",   "status",   "target",      "term",
      "text",    "time",     "title",    "token",    "total",       "type",
      "url",     "user",     "username", "uuid",     "val",         "value",
      "values",  "word",     "year",     "timestamp"};
  // In "user_id" and "First name", the last word decides.
  const std::string_view word = cell.substr(cell.find_last_of(" _#") + 1);
  return std::ranges::any_of(kNames, [word](std::string_view name) {
    return absl::EqualsIgnoreCase(ToAbsl(word), ToAbsl(name));
  });
}

// Returns true for text that a person may have chosen as the name of a column.
bool MayBeName(std::string_view cell) {
  constexpr size_t kMaxBytes = 64;
  constexpr int kMaxDigits = 4;  // Identifiers and hashes have more.
  if (cell.empty() || cell.size() > kMaxBytes || !IsText(cell)) return false;
  const auto first = static_cast<uint8_t>(cell.front());
  return (absl::ascii_isalpha(first) || first >= 0x80 || first == '#' ||
          first == '_') &&
         cell.find_first_of("@=\\") == std::string_view::npos &&
         cell.find("://") == std::string_view::npos &&
         (cell.find(' ') != std::string_view::npos ||
          std::ranges::count_if(cell, absl::ascii_isdigit) <= kMaxDigits);
}

// A spreadsheet writes a title into the first column, and leaves the others
// empty. Unlike a name, a title may be any text of several words.
bool MayBeTitle(Cells row) {
  constexpr size_t kMaxBytes = 256;
  return row[0].size() <= kMaxBytes && IsText(row[0]) &&
         Trimmed(row[0]).find(' ') != std::string_view::npos &&
         std::ranges::all_of(row.subspan(1), &std::string_view::empty);
}

bool HasOnlyNames(Cells row) {
  return MayBeTitle(row) || std::ranges::all_of(row, [](std::string_view cell) {
           return cell.empty() || MayBeName(Trimmed(cell));
         });
}

// Returns true if two cells belong to one series, as "user:1" and "user:2" do.
bool AreAlike(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return false;
  if (a.size() == 1 && b.size() == 1) {
    return absl::ascii_isalpha(a[0]) == absl::ascii_isalpha(b[0]);
  }
  constexpr std::string_view kStemEnds = "0123456789:/";
  const size_t stem = a.find_first_of(kStemEnds);
  return stem == b.find_first_of(kStemEnds) &&
         a.substr(0, stem) == b.substr(0, stem);
}

// Returns true if `cell` differs from `below` as the name of a column, or the
// empty cell next to a title, typically differs from the data.
bool StandsOut(std::string_view cell, std::string_view below) {
  if (cell.empty() || below.empty()) return !below.empty();
  return MayBeName(cell) &&
         (!MayBeName(below) || (absl::ascii_isupper(cell.front()) &&
                                absl::ascii_islower(below.front())));
}

// How a cell of the first row relates to the cells below it.
struct ColumnEvidence {
  bool has_alike = false;
  bool stands_out = false;  // It stands out from all of them.
};

ColumnEvidence CompareInColumn(Cells first, const Table& rows, size_t column) {
  // Among many rows, one would resemble the header by chance.
  constexpr size_t kMaxRows = 10;
  const std::string_view cell = Trimmed(first[column]);
  ColumnEvidence evidence = {.stands_out = !rows.empty()};
  for (size_t i = 0; i < std::min(rows.size(), kMaxRows); ++i) {
    if (std::ranges::equal(rows[i], first)) continue;  // A repeated header.
    const std::string_view below =
        column < rows[i].size() ? Trimmed(rows[i][column]) : "";
    if (AreAlike(cell, below)) evidence.has_alike = true;
    if (!StandsOut(cell, below)) evidence.stands_out = false;
  }
  return evidence;
}

}  // namespace

std::optional<KeyAndValue> FindKeyAndValue(Cells row) {
  const auto find = [row](absl::string_view name) -> std::optional<size_t> {
    const auto matches = [name](std::string_view cell) {
      return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(ToAbsl(cell)),
                                    name);
    };
    if (std::ranges::count_if(row, matches) != 1) return std::nullopt;
    return std::ranges::find_if(row, matches) - row.begin();
  };
  const std::optional<size_t> key = find("key");
  const std::optional<size_t> value = find("value");
  if (!key.has_value() || !value.has_value()) return std::nullopt;
  return KeyAndValue{.key = *key, .value = *value};
}

bool MayBeHeader(Cells row) {
  if (std::ranges::all_of(row, &std::string_view::empty)) return false;
  return HasOnlyNames(row) || IsCommonColumnName(Trimmed(row[0]));
}

FirstRow JudgeFirstRow(Cells row, std::string_view following, bool ends) {
  if (!MayBeHeader(row)) return FirstRow::kRecord;
  const auto is_common = [](std::string_view cell) {
    return IsCommonColumnName(Trimmed(cell));
  };
  const Table rows = RowsOf(following, row.size());
  if (rows.empty() && ends) {
    return std::ranges::all_of(row, is_common) ? FirstRow::kAmbiguous
                                               : FirstRow::kRecord;
  }
  const bool sorted = HasTwoColumns(row) && IsSorted(row[0], rows);
  // Only a dump is both sorted and has escapes for bytes.
  if (sorted &&
      (!HasOnlyNames(row) || following.substr(0, kLookaheadBytes).find("\\x") !=
                                 std::string_view::npos)) {
    return FirstRow::kRecord;
  }
  bool suspect = !sorted || std::ranges::any_of(row, is_common);
  for (size_t column = 0; column < row.size(); ++column) {
    const ColumnEvidence evidence = CompareInColumn(row, rows, column);
    if (evidence.has_alike && MayBeName(Trimmed(row[column])) &&
        !std::ranges::all_of(row, is_common)) {
      return FirstRow::kRecord;
    }
    suspect = suspect || evidence.stands_out;
  }
  return suspect ? FirstRow::kAmbiguous : FirstRow::kProbablyRecord;
}

bool MayFollowKey(std::string_view key, std::string_view following) {
  return IsSorted(key, RowsOf(following, 2));
}

bool BeginsWithRecord(std::string_view following) {
  if (following.find_first_of("\t\n") == 0) return false;
  const Table rows = RowsOf(following, 2);
  return rows.empty() || !FindKeyAndValue(rows[0]);
}

}  // namespace lissom::tools
