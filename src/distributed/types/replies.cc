#include "src/distributed/types/replies.h"

#include <cerrno>
#include <charconv>
#include <clocale>
#include <cmath>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/net/resp/integer.h"
#include "util/strings.h"

namespace lissom::commands {
namespace {

constexpr size_t kMaxFloatBytes = 5 * size_t{1024};

// A program that embeds a server may have a locale with a decimal comma.
locale_t PlainLocale() {
  static auto* const kLocale = newlocale(LC_ALL_MASK, "C", nullptr);
  return kLocale;
}

template <typename Number>
std::optional<Number> ParseFloat(std::string_view text,
                                 Number (*parse)(const char*, char**,
                                                 locale_t)) {
  if (text.empty() || text.size() >= kMaxFloatBytes ||
      absl::ascii_isspace(static_cast<unsigned char>(text[0]))) {
    return std::nullopt;
  }
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const Number number = parse(terminated.c_str(), &end, PlainLocale());
  const bool out_of_range =
      errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != terminated.c_str() + terminated.size() || out_of_range ||
      std::isnan(number)) {
    return std::nullopt;
  }
  return number;
}

}  // namespace

bool IsWord(std::string_view argument, std::string_view word) {
  return absl::EqualsIgnoreCase(ToAbsl(argument), ToAbsl(word));
}

bool CheckType(Key& key, ValueType type, Writer& out) {
  if (!key.exists() || key.type() == type) return true;
  out.Error(kWrongType);
  return false;
}

bool CheckValueSize(uint64_t bytes, Writer& out) {
  if (bytes <= cluster::kMaxValueBytes) return true;
  out.Error(absl::StrCat("ERR the value would have ", bytes,
                         " bytes, and at most ", cluster::kMaxValueBytes,
                         " are allowed"));
  return false;
}

void WriteWrongArity(std::string_view name, Writer& out) {
  out.Error(absl::StrCat("ERR wrong number of arguments for '",
                         absl::AsciiStrToLower(ToAbsl(name)), "' command"));
}

void WriteInvalidExpiry(std::string_view name, Writer& out) {
  out.Error(absl::StrCat("ERR invalid expire time in '",
                         absl::AsciiStrToLower(ToAbsl(name)), "' command"));
}

std::optional<int64_t> ReadInteger(std::string_view argument, Writer& out,
                                   std::string_view error) {
  const std::optional<int64_t> number = resp::ParseInteger(argument);
  if (!number.has_value()) out.Error(error);
  return number;
}

std::optional<double> ParseDouble(std::string_view text) {
  return ParseFloat<double>(text, strtod_l);
}

std::optional<long double> ParseLongDouble(std::string_view text) {
  return ParseFloat<long double>(text, strtold_l);
}

std::optional<LenientDouble> ParseLenientDouble(std::string_view text) {
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const double value = strtod_l(terminated.c_str(), &end, PlainLocale());
  if (*end != '\0' || std::isnan(value)) return std::nullopt;
  return LenientDouble{value, errno == ERANGE};
}

std::string FormatLongDouble(long double number) {
  std::string text(kMaxFloatBytes, '\0');  // The largest has 4,933 digits.
  const std::to_chars_result result =
      std::to_chars(text.data(), text.data() + text.size(), number,
                    std::chars_format::fixed, 17);
  std::string_view digits(text.data(),
                          static_cast<size_t>(result.ptr - text.data()));
  if (std::isfinite(number))
    digits = digits.substr(0, digits.find_last_not_of('0') + 1);
  if (digits.ends_with('.')) digits.remove_suffix(1);
  return std::string(digits == "-0" ? "0" : digits);
}

std::string_view NameOf(ValueType type) {
  constexpr std::string_view kNames[] = {"string", "list", "set", "zset",
                                         "hash"};
  return kNames[static_cast<size_t>(type)];
}

}  // namespace lissom::commands
