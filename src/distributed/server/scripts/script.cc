#include "src/distributed/server/scripts/script.h"

#include <openssl/sha.h>

#include <algorithm>
#include <new>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::scripts {
namespace {

// Removes the text up to `separator` from `rest`, and returns it.
std::string_view TakeUpTo(char separator, std::string_view* rest) {
  const std::string_view word = rest->substr(0, rest->find(separator));
  rest->remove_prefix(std::min(word.size() + 1, rest->size()));
  return word;
}

absl::Status ShebangError(const char* what, std::string_view word) {
  return absl::InvalidArgumentError(
      absl::StrCat("ERR ", what, ": ", ToAbsl(word.substr(0, 128))));
}

// Redis's other flags are about states that this server does not have.
absl::Status ParseShebang(std::string_view line, Script* script) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (const std::string_view engine = TakeUpTo(' ', &line); engine != "#!lua") {
    return ShebangError("Unexpected engine in script shebang", engine);
  }
  while (!line.empty()) {
    std::string_view option = TakeUpTo(' ', &line);
    if (option.empty()) continue;
    if (!option.starts_with("flags=")) {
      return ShebangError("Unknown lua shebang option", option);
    }
    for (TakeUpTo('=', &option); !option.empty();) {
      const std::string_view flag = TakeUpTo(',', &option);
      if (flag == "no-writes") {
        script->no_writes = true;
      } else if (flag != "allow-oom" && flag != "allow-stale" &&
                 flag != "no-cluster" && flag != "allow-cross-slot-keys") {
        return ShebangError("Unexpected flag in script shebang", flag);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Script>> ParseScript(
    std::string_view text) {
  if (text.size() > kMaxScriptBytes) {
    return absl::InvalidArgumentError("ERR a script may have at most 1 MiB");
  }
  Script script = {.sha = Sha1Hex(text), .has_shebang = text.starts_with("#!")};
  if (script.has_shebang) {
    const size_t end = text.find('\n');
    if (end == std::string_view::npos) {
      return absl::InvalidArgumentError("ERR Invalid script shebang");
    }
    LISSOM_RETURN_IF_ERROR(ParseShebang(text.substr(0, end), &script));
    text.remove_prefix(end);  // The line break stays, for the line numbers.
  }
  script.code = text;
  return std::make_shared<const Script>(std::move(script));
}

std::string Sha1Hex(std::string_view bytes) {
  unsigned char digest[SHA_DIGEST_LENGTH];
  if (SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
           digest) == nullptr) {
    throw std::bad_alloc();
  }
  return absl::BytesToHexString(
      {reinterpret_cast<const char*>(digest), sizeof digest});
}

}  // namespace lissom::scripts
