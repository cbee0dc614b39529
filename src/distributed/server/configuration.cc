#include "src/distributed/server/configuration.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "src/distributed/server/context/settings_file.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// The value of `option`, or what follows it. nullopt: it was not given.
std::optional<std::string> FindOption(const std::vector<std::string>& arguments,
                                      const std::string& option) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == option) {
      return i + 1 < arguments.size() ? arguments[i + 1] : "";
    }
    if (arguments[i].starts_with(option + "=")) {
      return arguments[i].substr(option.size() + 1);
    }
  }
  return std::nullopt;
}

struct Setting {
  std::string option;  // With its dashes.
  std::string value;
};

absl::StatusOr<Setting> ParseSetting(const SettingsLine& line) {
  absl::string_view rest = absl::StripPrefix(line.text, "--");
  const size_t end = std::min(rest.find_first_of(" \t="), rest.size());
  Setting setting = {.option = absl::StrCat("--", rest.substr(0, end)),
                     .value = ""};
  std::replace(setting.option.begin(), setting.option.end(), '_', '-');
  rest = absl::StripLeadingAsciiWhitespace(rest.substr(end));
  rest = absl::StripLeadingAsciiWhitespace(absl::StripPrefix(rest, "="));
  if (rest.empty() || rest[0] == '#') return setting;
  if (rest[0] != '"' && rest[0] != '\'') {
    rest = rest.substr(0, std::min(rest.find(" #"), rest.find("\t#")));
    setting.value = std::string(absl::StripTrailingAsciiWhitespace(rest));
    return setting;
  }
  const size_t quote = rest.find(rest[0], 1);
  if (quote == absl::string_view::npos) {
    return line.Error("the closing quote is missing");
  }
  setting.value = std::string(rest.substr(1, quote - 1));
  rest = absl::StripLeadingAsciiWhitespace(rest.substr(quote + 1));
  if (rest.empty() || rest[0] == '#') return setting;
  return line.Error("there is text after the closing quote");
}

// The argument that the setting stands for. Empty: it is a flag that is off.
absl::StatusOr<std::string> ArgumentOf(tools::Arguments app,
                                       const SettingsLine& line,
                                       const Setting& setting) {
  const std::string name = Escape(setting.option.substr(2));
  if (!app.Has(setting.option) || setting.option == "--config" ||
      setting.option == "--help") {
    return line.Error(absl::StrCat("there is no option \"", name, "\""));
  }
  if (app.NeedsValue(setting.option)) {
    if (setting.value.empty()) return line.Error(name + " has no value");
    return absl::StrCat(setting.option, "=", setting.value);
  }
  bool is_on = true;
  if (!setting.value.empty() && !absl::SimpleAtob(setting.value, &is_on)) {
    return line.Error(name + " must be yes or no");
  }
  return is_on ? setting.option : "";
}

}  // namespace

absl::Status AddConfiguration(tools::Arguments app,
                              std::vector<std::string>* arguments) {
  const std::string path = FindOption(*arguments, "--config").value_or("");
  // The parser of the arguments complains about a missing value.
  if (path.empty() || path.starts_with("--")) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::vector<SettingsLine> lines,
                          ReadSettings(path));
  std::set<std::string> seen;
  std::vector<std::string> more;
  for (const SettingsLine& line : lines) {
    LISSOM_ASSIGN_OR_RETURN(const Setting setting, ParseSetting(line));
    LISSOM_ASSIGN_OR_RETURN(const std::string argument,
                            ArgumentOf(app, line, setting));
    if (!seen.insert(setting.option).second) {
      return line.Error("an earlier line has the same option");
    }
    if (!argument.empty() && !FindOption(*arguments, setting.option)) {
      more.push_back(argument);
    }
  }
  arguments->insert(arguments->begin(), more.begin(), more.end());
  return absl::OkStatus();
}

}  // namespace lissom::server
