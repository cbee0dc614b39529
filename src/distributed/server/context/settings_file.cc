#include "src/distributed/server/context/settings_file.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/text/encodings.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

absl::StatusOr<std::string> ReadSmallFile(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
      std::fopen(path.c_str(), "re"), std::fclose);
  std::string bytes(kMaxSettingsBytes + 1, '\0');
  if (file != nullptr) {
    bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file.get()));
  }
  if (file == nullptr || std::ferror(file.get()) != 0) {
    const std::string why = std::generic_category().message(errno);
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", path, ": ", why));
  }
  if (bytes.size() > kMaxSettingsBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is larger than ", BytesText(kMaxSettingsBytes)));
  }
  return bytes;
}

}  // namespace

absl::Status SettingsLine::Error(std::string_view problem) const {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", ToAbsl(problem)));
}

absl::StatusOr<std::vector<SettingsLine>> ReadSettings(
    const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::string bytes, ReadSmallFile(path));
  if (bytes.find('\0') != std::string::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is UTF-16, or is not text. Save it as UTF-8"));
  }
  const std::string text = absl::StrReplaceAll(
      absl::StripPrefix(bytes, "\xEF\xBB\xBF"), {{"\r\n", "\n"}, {"\r", "\n"}});
  std::vector<SettingsLine> lines;
  size_t number = 0;
  for (const absl::string_view whole : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view line = absl::StripAsciiWhitespace(whole);
    if (line.empty() || line[0] == '#') continue;
    lines.push_back({.place = absl::StrCat(path, ", line ", number),
                     .text = std::string(line)});
    if (!IsUtf8(lines.back().text)) {
      return lines.back().Error("this is not UTF-8. Save the file as UTF-8");
    }
  }
  return lines;
}

}  // namespace lissom::server
