#include "src/tools/cli/server_directory.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/open/beside_writer.h"
#include "lissom/file_system.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr char kChangedKey[] = "schanged";

bool IsOfServer(DB& db) {
  // The value is checked, too: a list of words may have the same keys.
  const std::string value = db.Get("sdirectory").value_or("");
  Decoder decoder(value);
  uint64_t number = 0;
  const bool is_directory =
      value.starts_with("written by a later version") ||
      (decoder.ReadVarint64(&number) && decoder.rest().empty());
  return is_directory && (db.Get("snumbers").ok() || db.Get("smap").ok());
}

// Returns null if the database does not open, or is not that of a server.
std::unique_ptr<DB> OpenIfOfServer(const Options& options,
                                   const std::string& directory) {
  absl::StatusOr<std::unique_ptr<DB>> db = DB::OpenReadOnly(options, directory);
  return db.ok() && IsOfServer(**db) ? *std::move(db) : nullptr;
}

}  // namespace

absl::Status PrepareChange(DB& db, const std::string& directory, bool force) {
  if (!IsOfServer(db)) return absl::OkStatus();
  if (force) return db.Put({.sync = true}, kChangedKey, "");
  return absl::FailedPreconditionError(absl::StrCat(
      directory,
      ": this is the directory of a lissomd, which does not start after a "
      "change; write through the server, or give --force"));
}

absl::Status CheckRepairIsNeeded(const Options& options,
                                 const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> torn_ends =
      VerifyLogs(FileSystem::Posix(), directory);
  if (!torn_ends.ok() || torn_ends->empty()) return absl::OkStatus();
  const std::unique_ptr<DB> db = OpenIfOfServer(options, directory);
  if (db == nullptr || !db->VerifyChecksums().ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      directory,
      ": this is the directory of a lissomd, and has only the incomplete end "
      "that a crash leaves. The server starts with it as it is, but not after "
      "a repair. If you doubt the disk, start it with --rejoin, or give "
      "--force"));
}

absl::Status MarkAsRepaired(const Options& options,
                            const std::string& directory) {
  if (OpenIfOfServer(options, directory) == nullptr) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::Open(options, directory));
  LISSOM_RETURN_IF_ERROR(db->Put({.sync = true}, kChangedKey, "repair"));
  return db->Close();
}

void AddForceForServers(Arguments verb, bool& force) {
  verb.AddFlag("--force", force,
               "Write even if DIR is the directory of a lissomd.");
}

}  // namespace lissom::tools
