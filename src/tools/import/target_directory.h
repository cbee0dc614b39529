// TargetDirectory is where an import makes a database that appears whole or not
// at all:
//
//   DIR/unfinished-import/db --Commit--> DIR, with CURRENT last
//
// Until then DIR has no CURRENT and is not empty, so lissom neither opens nor
// creates a database there, even after a crash. Since all happens within DIR,
// that may be a mount point, or be in a directory that the user cannot write.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_IMPORT_TARGET_DIRECTORY_H_
#define LISSOM_SRC_TOOLS_IMPORT_TARGET_DIRECTORY_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace lissom::tools {

class TargetDirectory {
 public:
  explicit TargetDirectory(std::string path) : path_(std::move(path)) {}
  // Without a Commit, it removes all that was made.
  ~TargetDirectory();
  TargetDirectory(const TargetDirectory&) = delete;
  TargetDirectory& operator=(const TargetDirectory&) = delete;

  // kAlreadyExists: the path exists, and is not an empty directory.
  absl::Status Create(int file_mode);

  // Two paths that do not exist yet: for the database, and for other files.
  std::string database() const;
  std::string scratch() const;

  // Moves the database into place, durably. Requires: it is closed.
  absl::Status Commit();

 private:
  std::string Unfinished() const;
  absl::Status CheckEmpty() const;
  absl::Status Move(const std::string& name);

  const std::string path_;
  // What the destructor removes.
  bool made_path_ = false;
  bool made_unfinished_ = false;
  std::vector<std::string> moved_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_TARGET_DIRECTORY_H_
