// Rejoin brings back a server whose data its cluster can no longer use: the
// data are old, or the server was replaced or has left. It comes back as a new
// server, with a new directory. The old one is kept for HandOver:
//
//   DIRECTORY, of server 3   --> DIRECTORY.old-1
//   a new directory          --> DIRECTORY, which becomes that of server 4
//
// The option names the number of the server that is to come back, and each
// directory records which server it belongs to. So the option can stay at later
// starts: it has no effect on the directory of server 4.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_REJOIN_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_REJOIN_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/member/ask_others.h"
#include "src/distributed/member/member_options.h"

namespace lissom {

struct Rejoin {
  cluster::JoinOptions join;  // How the new server joins.
  // The directory of the new server. If the option names a symbolic link, this
  // is its target, so the new directory is on the same disk as the old one.
  std::string directory;
  std::string old_directory;  // The new name of the old directory.
};

// Renames the directory of server `options.rejoin`, if `ask` allows it. Returns
// nullopt if the directory belongs to another server and can be used as it is.
// kFailedPrecondition: the directory belongs to no server of a cluster, is in
// use, or cannot be renamed; no server is known that could take this one back;
// or the others need its data.
// kUnavailable: no other server answers.
// Others: those of DB::Open and of the file system. After an error either the
// directory still has its name, or the next start continues the rejoin.
absl::StatusOr<std::optional<Rejoin>> PutDirectoryAside(
    const MemberOptions& options,
    const std::function<absl::Status(const ReplaceQuestion&)>& ask =
        [](const ReplaceQuestion& question) { return AskOthers(question); });

// Notes durably that the old directory `path` needs a hand-over, in a file with
// this suffix. PutDirectoryAside does so before the directory gets that name.
inline constexpr char kPendingSuffix[] = ".pending";
absl::Status MarkPending(FileSystem& files, const std::string& path);

// Returns each path DIRECTORY.old-N for which there is a file of that name with
// `suffix` added.
absl::StatusOr<std::vector<std::string>> FindOldWithFile(
    FileSystem& files, const std::string& directory, std::string_view suffix);

// Syncs the directory that contains `path`.
absl::Status SyncParent(FileSystem& files, const std::string& path);

// Returns null if there is no database. `open` is either DB::Open, which makes
// sure that the directory is not in use, or DB::OpenReadOnly.
absl::StatusOr<std::unique_ptr<DB>> OpenExisting(const MemberOptions& options,
                                                 const std::string& directory,
                                                 decltype(&DB::Open) open);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_REJOIN_H_
