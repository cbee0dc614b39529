#include "src/tools/formats/columns.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/text/encodings.h"
#include "src/tools/formats/record_formats.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Returns the columns that have this name or, if there are none, the columns
// that have it in another case.
std::vector<size_t> ColumnsCalled(const std::vector<std::string>& names,
                                  const std::string& name) {
  const absl::string_view wanted = absl::StripAsciiWhitespace(name);
  std::vector<size_t> exact;
  std::vector<size_t> similar;
  for (size_t i = 0; i < names.size(); ++i) {
    if (names[i] == wanted) exact.push_back(i);
    if (absl::EqualsIgnoreCase(names[i], wanted)) similar.push_back(i);
  }
  return exact.empty() ? similar : exact;
}

// For a message.
std::string ListOfNames(const std::vector<std::string>& names) {
  constexpr size_t kMaxNames = 50;
  std::string list;
  for (size_t i = 0; i < std::min(names.size(), kMaxNames); ++i) {
    absl::StrAppend(&list, i == 0 ? "" : ", ", Quoted(names[i]));
  }
  if (names.size() <= kMaxNames) return list;
  return absl::StrCat(list, " and ", names.size() - kMaxNames, " more");
}

}  // namespace

absl::StatusOr<Columns> Columns::Choose(const RecordFormat& format, Cells first,
                                        bool is_header) {
  Columns columns;
  std::vector<std::string>& names = columns.names_;
  names.clear();
  for (const std::string_view cell : first) {
    names.push_back(is_header
                        ? std::string(absl::StripAsciiWhitespace(ToAbsl(cell)))
                        : absl::StrCat(names.size() + 1));
  }
  // Sheets often end with columns that have no name. They may contain anything
  // if --value-column names the column that is wanted.
  size_t named = names.size();
  while (named > 1 && names[named - 1].empty()) --named;
  columns.named_ = named;
  if (format.value_column.empty()) names.resize(named);
  if (named == 1 && first.size() > 1 && !format.header_line.has_value() &&
      ColumnsCalled(names, format.key_column).empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "only the first of ", first.size(), " columns has a name, ",
        Quoted(names[0]),
        ": if it is a title, '--header-line N' says where the header is"));
  }
  columns.value_.reset();
  if (const auto found = FindKeyAndValue(first); found && is_header) {
    columns.UseKeyAndValue(format, *found);
  }
  if (!format.key_column.empty()) {
    LISSOM_RETURN_IF_ERROR(columns.ChooseKey(format.key_column));
  }
  if (!format.value_column.empty()) {
    LISSOM_ASSIGN_OR_RETURN(
        columns.value_,
        columns.ColumnOf("--value-column", format.value_column));
    if (format.key_column.empty()) {
      const std::vector<size_t> key = ColumnsCalled(columns.names_, "key");
      if (key.size() == 1) columns.key_ = key;
      if (columns.InKey(*columns.value_)) {
        return absl::InvalidArgumentError(
            "--value-column names the column of the key: give --key-column "
            "too");
      }
    }
  } else if (columns.Others() == 1) {
    size_t other = 0;
    while (columns.InKey(other)) ++other;
    columns.value_ = other;
  }
  if (!columns.value_.has_value()) LISSOM_RETURN_IF_ERROR(columns.CheckNames());
  return columns;
}

void Columns::UseKeyAndValue(const RecordFormat& format, KeyAndValue found) {
  const bool has_options =
      !format.key_column.empty() || !format.value_column.empty();
  if (named_ == 2 || !has_options) key_ = {found.key};
  if (has_options) return;
  value_ = found.value;
  std::vector<std::string> others;
  for (size_t i = 0; i < named_; ++i) {
    if (i != found.key && i != found.value) others.push_back(names_[i]);
  }
  left_out_ = ListOfNames(others);
}

bool Columns::InKey(size_t column) const {
  return std::ranges::find(key_, column) != key_.end();
}

size_t Columns::Others() const {
  size_t count = 0;
  for (size_t i = 0; i < names_.size(); ++i) count += InKey(i) ? 0 : 1;
  return count;
}

absl::Status Columns::ChooseKey(const std::string& option) {
  std::vector<std::string> parts = {option};
  if (ColumnsCalled(names_, option).empty())
    parts = absl::StrSplit(option, ',');
  key_.clear();
  for (const std::string& part : parts) {
    LISSOM_ASSIGN_OR_RETURN(key_.emplace_back(),
                            ColumnOf("--key-column", part));
  }
  return absl::OkStatus();
}

// Finds a column by its name or, if none has it, by its number.
absl::StatusOr<size_t> Columns::ColumnOf(const char* option,
                                         const std::string& name) {
  uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const auto parsed = std::from_chars(name.data(), end, number);
  const bool is_number = parsed.ec == std::errc() && parsed.ptr == end &&
                         number > 0 && number <= names_.size();
  const std::vector<size_t> found = ColumnsCalled(names_, name);
  if (found.size() > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat(option, ": two columns are called ", Quoted(name),
                     ": give the column's number instead, counting from 1"));
  }
  if (found.size() == 1) return found.front();
  if (is_number) return static_cast<size_t>(number - 1);
  return absl::InvalidArgumentError(
      absl::StrCat(option, ": there is no column ", Quoted(name), "; there ",
                   names_.size() == 1 ? "is " : "are ", ListOfNames(names_)));
}

// Can an object have a member for each column?
absl::Status Columns::CheckNames() const {
  std::map<std::string_view, size_t> seen;
  for (size_t i = 0; i < names_.size(); ++i) {
    const std::string& name = names_[i];
    if (InKey(i) || name.empty()) continue;
    if (!IsUtf8(name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(name),
          ", the name of a column, is not UTF-8: --encoding names the encoding "
          "of the file, for example WINDOWS-1252"));
    }
    if (const auto [first, is_new] = seen.emplace(name, i); !is_new) {
      return absl::InvalidArgumentError(absl::StrCat(
          "columns ", first->second + 1, " and ", i + 1, " are both called ",
          Quoted(name),
          ", so the value cannot be an object of all: --value-column takes one "
          "column"));
    }
  }
  return absl::OkStatus();
}

bool Columns::HasKey(const Row& row) const {
  return std::ranges::any_of(key_, [&row](size_t column) {
    return !row[column].text.empty() || row[column].quoted;
  });
}

absl::Status Columns::MakeRecord(Row& row, Record* record) const {
  record->key.clear();
  for (size_t i = 0; i < key_.size(); ++i) {
    if (i > 0) record->key += '/';
    record->key += row[key_[i]].text;
  }
  record->value.clear();
  if (value_.has_value()) {
    row.SwapText(*value_, &record->value);
    return absl::OkStatus();
  }
  return Others() > 0 ? AppendObject(row, &record->value) : absl::OkStatus();
}

absl::Status Columns::AppendObject(const Row& row, std::string* json) const {
  *json += '{';
  for (size_t i = 0; i < names_.size(); ++i) {
    if (InKey(i)) continue;
    const std::string& name = names_[i];
    const std::string& text = row[i].text;
    if (name.empty()) {
      if (text.empty()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("there is ", Quoted(text), " in column ", i + 1,
                       ", which has no name for an object: --value-column "
                       "takes one column"));
    }
    if (!IsUtf8(text)) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(text),
          " is not UTF-8, as an object must be: --encoding names the encoding "
          "of the file, for example WINDOWS-1252"));
    }
    if (json->size() > 1) *json += ',';
    AppendJsonString(name, json);
    *json += ':';
    AppendJsonString(text, json);
  }
  *json += '}';
  return absl::OkStatus();
}

}  // namespace lissom::tools
