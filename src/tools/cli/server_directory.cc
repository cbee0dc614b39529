#include "src/tools/cli/server_directory.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "util/coding.h"

namespace lissom::tools {

absl::Status PrepareChange(DB& db, const std::string& directory, bool force) {
  // The value is checked, too: a list of words may have the same keys.
  const std::string value = db.Get("sdirectory").value_or("");
  Decoder decoder(value);
  uint64_t number = 0;
  const bool is_directory =
      value.starts_with("written by a later version") ||
      (decoder.ReadVarint64(&number) && decoder.rest().empty());
  if (!is_directory || !(db.Get("snumbers").ok() || db.Get("smap").ok())) {
    return absl::OkStatus();
  }
  if (force) return db.Put({.sync = true}, "schanged", "");
  return absl::FailedPreconditionError(absl::StrCat(
      directory,
      ": this is the directory of a lissomd, which does not start after a "
      "change; write through the server, or give --force"));
}

void AddForceForServers(Arguments verb, bool& force) {
  verb.AddFlag("--force", force,
               "Write even if DIR is the directory of a lissomd.");
}

}  // namespace lissom::tools
