#include "src/distributed/cluster/map/backup_pause.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {

absl::Status CheckBackupName(std::string_view name) {
  constexpr size_t kMaxBytes = 64;
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c));
  };
  const auto is_allowed = [&](char c) {
    return is_plain(c) || c == '-' || c == '_' || c == '.';
  };
  if (!name.empty() && name.size() <= kMaxBytes && is_plain(name[0]) &&
      std::all_of(name.begin(), name.end(), is_allowed)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", Escape(name), "\" is not the name of a backup. A name has up to ",
      kMaxBytes,
      " letters, digits, dashes, underscores and dots, and begins with a "
      "letter or a digit"));
}

absl::StatusOr<Map> BeginBackup(const Map& map, const std::string& name,
                                uint64_t id) {
  LISSOM_RETURN_IF_ERROR(CheckBackupName(name));
  if (!map.backup.empty() && map.backup_id != id) {
    return absl::FailedPreconditionError(
        absl::StrCat("the backup ", map.backup, " is being made"));
  }
  Map next = map;
  next.backup = name;
  next.backup_id = id;
  return next;
}

Map EndBackup(const Map& map, uint64_t id) {
  Map next = map;
  if (map.backup_id == id) {
    next.backup.clear();
    next.backup_id = 0;
  }
  return next;
}

absl::Status CheckBackupPause(const Map& from, const Map& to) {
  if (from.backup.empty()) return absl::OkStatus();
  const bool has_new_server = std::any_of(
      to.servers.begin(), to.servers.end(), [&](const Server& server) {
        return server.state != Server::State::kGone &&
               from.Find(server.number) == nullptr;
      });
  if (!has_new_server && to.swept == from.swept) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "no server joins and no sweep ends while a backup is being made");
}

}  // namespace lissom::cluster
