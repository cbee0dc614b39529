#include "db/options/option_values.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "db/version/version.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr std::string_view kUnitLetters = "KMGTP";
constexpr size_t kCompressionLevels = Version::kLevels;

std::optional<Compression> ParseOneCompression(const std::string& text) {
  const std::vector<std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 2));
  const std::string kind =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(parts[0]));
  if (kind == "none" && parts.size() == 1) return Compression::None();
  if (kind == "auto" && parts.size() == 1) return Compression::Auto();
  if (kind == "frames" && parts.size() == 1) return Compression::Frames();
  int level = 0;
  if (kind != "zstd" ||
      (parts.size() > 1 && !absl::SimpleAtoi(parts[1], &level))) {
    return std::nullopt;
  }
  const std::optional<uint64_t> dictionary =
      ParseSizeValue(parts.size() > 2 ? WithoutBlanks(parts[2]) : "0");
  if (!dictionary.has_value()) return std::nullopt;
  return Compression::Zstd(level, *dictionary);
}

}  // namespace

std::string_view WithoutBlanks(std::string_view text) {
  return ToStd(absl::StripAsciiWhitespace(ToAbsl(text)));
}

std::string SizeValueText(uint64_t bytes) {
  size_t steps = 0;
  for (; bytes != 0 && bytes % 1024 == 0 && steps < kUnitLetters.size();
       ++steps) {
    bytes /= 1024;
  }
  if (steps == 0) return absl::StrCat(bytes);
  return absl::StrCat(bytes, " ", ToAbsl(kUnitLetters.substr(steps - 1, 1)),
                      "iB");
}

std::optional<uint64_t> ParseSizeValue(std::string_view text) {
  const std::string_view digits =
      text.substr(0, text.find_first_not_of("0123456789."));
  const uint64_t unit = BytesOfUnit(WithoutBlanks(text.substr(digits.size())));
  if (unit == 0) return std::nullopt;
  if (uint64_t count = 0; absl::SimpleAtoi(ToAbsl(digits), &count)) {
    if (count > UINT64_MAX / unit) return std::nullopt;
    return count * unit;
  }
  const std::optional<double> count = ParseNumberValue(digits);
  if (!count.has_value() || unit == 1) return std::nullopt;
  const double bytes = *count * static_cast<double>(unit);
  if (bytes >= 0x1p64) return std::nullopt;
  return static_cast<uint64_t>(bytes);
}

std::string NumberValueText(double number) {
  std::string text = absl::StrCat(number);  // Six digits.
  if (ParseNumberValue(text) == number) return text;
  return absl::StrFormat("%.17g", number);
}

std::optional<double> ParseNumberValue(std::string_view text) {
  double number = 0;
  if (!absl::SimpleAtod(ToAbsl(text), &number)) return std::nullopt;
  return number;
}

std::optional<absl::Duration> ParseDurationValue(std::string_view text) {
  if (int64_t seconds = 0; absl::SimpleAtoi(ToAbsl(text), &seconds)) {
    return absl::Seconds(seconds);
  }
  std::string compact(text);
  std::erase(compact, ' ');
  absl::Duration time;
  if (!absl::ParseDuration(compact, &time)) return std::nullopt;
  return time;
}

std::string CompressionValueText(const std::vector<Compression>& levels) {
  std::string text;
  for (size_t n = 0; n < std::min(levels.size(), kCompressionLevels); ++n) {
    const Compression level = levels[n];
    if (n != 0) text += ", ";
    if (!level.enabled()) {
      text += "none";
      continue;
    }
    if (level.automatic()) {
      text += level.packs_values() ? "auto" : "frames";
      continue;
    }
    absl::StrAppend(&text, "zstd:", level.level());
    if (level.dictionary_bytes() == 0) continue;
    absl::StrAppend(&text, ":", SizeValueText(level.dictionary_bytes()));
  }
  return text;
}

std::optional<std::vector<Compression>> ParseCompressionValue(
    std::string_view text) {
  std::vector<Compression> levels;
  for (const auto part : absl::StrSplit(std::string(text), ',')) {
    const auto level = ParseOneCompression(std::string(part));
    if (!level.has_value() || levels.size() == kCompressionLevels) {
      return std::nullopt;
    }
    levels.push_back(*level);
  }
  return levels;
}

std::string NameValueText(std::string_view name) {
  const std::string text = Escape(name, name.size());
  return '"' + absl::StrReplaceAll(text, {{"\"", "\\x22"}}) + '"';
}

std::optional<std::string> ParseNameValue(std::string_view text) {
  if (text.empty()) return std::nullopt;
  if (text.front() != '"') return std::string(text);
  if (text.find('"', 1) != text.size() - 1) return std::nullopt;
  text = text.substr(1, text.size() - 2);
  std::string name;
  while (!text.empty()) {
    if (text.front() != '\\') {
      name += text.front();
      text.remove_prefix(1);
      continue;
    }
    const std::optional<char> byte =
        text.starts_with("\\x") ? HexByte(text.substr(2)) : std::nullopt;
    if (!byte.has_value()) return std::nullopt;
    name += *byte;
    text.remove_prefix(4);
  }
  return name;
}

}  // namespace lissom
