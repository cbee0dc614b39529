// A Script is the text of a Lua script, with the name that clients know it by.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace lissom::scripts {

inline constexpr size_t kMaxScriptBytes = size_t{1} << 20;

struct Script {
  std::string sha = {};   // Of the whole text, in 40 lower-case digits.
  std::string code = {};  // The text without a first line that begins "#!".
  bool has_shebang = false;
  bool no_writes = false;  // The first line has this flag.
};

// kInvalidArgument: the text is too large, or its first line is wrong. The
// message is the error for the client. The code is not checked.
absl::StatusOr<std::shared_ptr<const Script>> ParseScript(
    std::string_view text);

std::string Sha1Hex(std::string_view bytes);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_H_
