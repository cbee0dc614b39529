#include "src/tools/formats/first_row.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Replaces each run of digits with one zero.
std::string WithoutNumbers(std::string_view cell) {
  std::string text;
  for (const char c : cell) {
    if (!absl::ascii_isdigit(c)) {
      text += c;
    } else if (!text.ends_with('0')) {
      text += '0';
    }
  }
  text.erase(text.find_last_not_of(" \"") + 1);
  text.erase(0, text.find_first_not_of(" \""));
  return text;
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

std::string_view DumpHeader(TsvText text) {
  if (text == TsvText::kEscaped) return "key (escaped)\tvalue (escaped)";
  if (text == TsvText::kPlain) return "key (plain)\tvalue (plain)";
  return "\"key\"\tvalue";
}

std::optional<TsvText> DumpWithHeader(std::string_view line) {
  for (const TsvText text :
       {TsvText::kEscaped, TsvText::kQuoted, TsvText::kPlain}) {
    if (line == DumpHeader(text)) return text;
  }
  return std::nullopt;
}

bool IsNumbered(Cells row) {
  const auto is_number = [](std::string_view cell) {
    return cell.find_first_not_of("0123456789 ") == std::string_view::npos;
  };
  return !std::ranges::all_of(row, is_number) &&
         std::ranges::any_of(row[0], absl::ascii_isdigit);
}

bool DifferOnlyInNumbers(std::string_view a, std::string_view b) {
  return WithoutNumbers(a) == WithoutNumbers(b);
}

}  // namespace lissom::tools
