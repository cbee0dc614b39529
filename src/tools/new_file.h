// NewFile is an output file that appears complete or not at all. It is written
// under another name in the same directory, and Commit renames it. Without a
// Commit the destructor removes it. A device or a named pipe is written
// directly. A symbolic link is kept, and its target is written. A new file has
// the mode 0600, because it shows the data of a database. A file that replaces
// another gets its mode, and its owner if that is allowed.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_NEW_FILE_H_
#define LISSOM_SRC_TOOLS_NEW_FILE_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::tools {

class NewFile {
 public:
  // kAlreadyExists: the file exists, and `replace` is false. kInternal: a
  // system call failed. kInvalidArgument: `path` is empty.
  static absl::StatusOr<std::unique_ptr<NewFile>> Create(
      const std::string& path, bool replace);
  ~NewFile();
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  int fd() const { return fd_; }

  // Syncs the file, gives it its name, and makes the name durable.
  // kAlreadyExists: another process has created the file meanwhile. After an
  // error the file is not there, unless the message says so.
  absl::Status Commit();

 private:
  struct Names {
    std::string given;      // By the user: for messages.
    std::string target;     // `given`, symbolic links followed.
    std::string temporary;  // Empty: written directly.
  };
  NewFile(Names names, int fd, bool replace);

  const Names names_;
  const int fd_;
  const bool replace_;
  bool committed_ = false;
};

// Returns true if a file at `path` would be directly in `directory`. Symbolic
// links are followed.
bool WouldBeIn(const std::string& directory, const std::string& path);

// The ways to rename a file without replacing another, from the best one to the
// one that every file system supports.
enum class Naming {
  kRename,  // Atomic: RENAME_NOREPLACE.
  kLink,    // Atomic, but the file briefly has two names.
  kCheck,   // A file created between the check and the rename is lost.
};

// Renames with the method `best`, or with the next one that the file system
// supports. Returns zero or an errno. EEXIST: `to` exists, and is unchanged.
int RenameToNew(const std::string& from, const std::string& to,
                Naming best = Naming::kRename);

// Makes the name `path` durable. kInternal: a system call failed.
absl::Status SyncName(const std::string& path);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_NEW_FILE_H_
