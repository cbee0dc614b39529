// Options::ToText and Options::FromText. The text has the options of the
// database and its default family, and then a section for each other family
// with those in which it differs:
//
//   block_size = 4 KiB     # A comment.
//   [family "logs"]
//   block_size = 32 KiB
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "db/options/family_options.h"
#include "db/options/option_field.h"
#include "db/options/option_values.h"
#include "db/options/saved_text.h"
#include "lissom/options.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

void AddOptionLine(const OptionField& field, const std::string& value,
                   std::string* text) {
  absl::StrAppend(text, ToAbsl(field.name), " = ", value, "\n");
}

// Removes the first line, which ends with LF, CR LF or CR, and returns it
// without its comment and its blanks.
std::string_view TakeOptionLine(std::string_view& text) {
  std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : text.empty() ? 0 : 1);
  line = WithoutBlanks(WithoutComment(line));
  return line.starts_with(';') ? std::string_view() : line;
}

// Applies the lines of a text to a copy of the base options.
class OptionsReader {
 public:
  explicit OptionsReader(const Options& base)
      : base_(base), result_(base), fields_(FieldsOfDatabase(result_)) {}

  absl::Status ReadLine(std::string_view line) {
    if (line.empty()) return absl::OkStatus();
    if (line.front() == '[') return BeginSection(line);
    const size_t equals = line.find('=');
    if (equals == std::string_view::npos) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(line), "' is not NAME = VALUE"));
    }
    const std::string_view name = WithoutBlanks(line.substr(0, equals));
    const std::string_view value = WithoutBlanks(line.substr(equals + 1));
    LISSOM_ASSIGN_OR_RETURN(const size_t index, FindOption(fields_, name));
    if (objects_ == &base_) top_lines_[name] = value;
    return fields_[index].Set(value, {.family = *objects_, .database = base_});
  }

  Options Finish() && { return std::move(result_); }

 private:
  absl::Status BeginSection(std::string_view line) {
    constexpr std::string_view kWord = "family";
    std::optional<std::string> name;
    if (line.ends_with(']')) {
      const std::string_view inside =
          WithoutBlanks(line.substr(1, line.size() - 2));
      if (inside.starts_with(kWord) &&
          inside.find_first_of(" \t\"") == kWord.size()) {
        name = ParseNameValue(WithoutBlanks(inside.substr(kWord.size())));
      }
    }
    if (!name.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(line), "' is not [family \"NAME\"]"));
    }
    LISSOM_RETURN_IF_ERROR(CheckFamilyName(*name));
    const auto in_base = base_.column_families.find(*name);
    const bool is_new = in_base == base_.column_families.end();
    objects_ = is_new ? &no_objects_ : &in_base->second;
    const ColumnFamilyOptions& top = result_;
    fields_ = FieldsOfFamily(
        result_.column_families.try_emplace(*name, top).first->second);
    if (is_new || !begun_.insert(*name).second) return absl::OkStatus();
    // The section has only what differs from the lines before all sections.
    for (const OptionField& field : fields_) {
      const auto found = top_lines_.find(field.name);
      if (found == top_lines_.end()) continue;
      LISSOM_RETURN_IF_ERROR(
          field.Set(found->second, {.family = base_, .database = base_}));
    }
    return absl::OkStatus();
  }

  const Options& base_;
  const ColumnFamilyOptions no_objects_ = {};
  Options result_;
  // What the next line may set, and where its objects come from.
  std::vector<OptionField> fields_;
  const ColumnFamilyOptions* objects_ = &base_;
  std::map<std::string_view, std::string_view> top_lines_;  // By name.
  std::set<std::string> begun_;  // The families of `base_` that had a section.
};

absl::StatusOr<Options> ReadOptionsText(std::string_view text,
                                        const Options& base) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return absl::InvalidArgumentError(
        "options, line 1: the text is UTF-16; save it as UTF-8");
  }
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) {
    text.remove_prefix(kByteOrderMark.size());
  }
  // Only the first line is compared, because a copy may have other line ends.
  const std::string_view heading = kOldOptionsHeading;
  std::string of_file;
  if (text.starts_with(heading.substr(0, heading.find('\n')))) {
    of_file = FromOldText(text);
    text = of_file;
  }
  OptionsReader reader(base);
  for (size_t number = 1; !text.empty(); ++number) {
    const absl::Status status = reader.ReadLine(TakeOptionLine(text));
    if (status.ok()) continue;
    const std::string place = absl::StrCat("options, line ", number, ": ");
    absl::Status placed =
        Reworded(status, absl::StrCat(place, status.message()));
    // Python leaves the place out, because its users give keywords.
    placed.SetPayload("lissom/options/place", absl::Cord(place));
    return placed;
  }
  Options options = std::move(reader).Finish();
  LISSOM_RETURN_IF_ERROR(options.Validate());
  return options;
}

}  // namespace

std::string Options::ToText() const {
  Options copy;  // Fields refer to a struct that they may change.
  static_cast<DBOptions&>(copy) = static_cast<const DBOptions&>(*this);
  ColumnFamilyOptions& family = copy;
  family = static_cast<const ColumnFamilyOptions&>(*this);
  std::string text;
  for (const OptionField& field : FieldsOfDatabase(copy)) {
    if (field.is_saved()) AddOptionLine(field, field.Text(), &text);
  }
  const std::vector<OptionField> fields = FieldsOfFamily(family);
  std::vector<std::string> top;
  top.reserve(fields.size());
  for (const OptionField& field : fields) top.push_back(field.Text());
  for (const auto& [name, its] : column_families) {
    absl::StrAppend(&text, "\n[family ", NameValueText(name), "]\n");
    family = its;
    // Two factories have the same text, but one must not stand for the other.
    const bool has_own_filter =
        its.compaction_filter_factory != compaction_filter_factory;
    const OptionField::Address filter = &family.compaction_filter_factory;
    for (size_t i = 0; i < fields.size(); ++i) {
      const std::string value = fields[i].Text();
      if (value != top[i] ||
          (has_own_filter && fields[i].address.index() == filter.index())) {
        AddOptionLine(fields[i], value, &text);
      }
    }
  }
  return text;
}

absl::StatusOr<Options> Options::FromText(std::string_view text,
                                          const Options& base) {
  return Guarded([&] { return ReadOptionsText(text, base); });
}

absl::StatusOr<Options> Options::FromText(std::string_view text) {
  return Guarded([&] { return ReadOptionsText(text, Options()); });
}

}  // namespace lissom
