// ReadOnlyFileSystem passes reads on to another file system. Every call that
// would change a file returns kFailedPrecondition with the message "PATH: WHY".
//
// Thread-safe if the other file system is.
#ifndef LISSOM_UTIL_OS_READ_ONLY_FILE_SYSTEM_H_
#define LISSOM_UTIL_OS_READ_ONLY_FILE_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/forwarding_file_system.h"
#include "lissom/status.h"

namespace lissom {

class ReadOnlyFileSystem : public ForwardingFileSystem {
 public:
  // `why` must outlive this object.
  ReadOnlyFileSystem(std::shared_ptr<FileSystem> base, std::string_view why)
      : ForwardingFileSystem(std::move(base)), why_(why) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path,
                                                       const IoContext&) final {
    return Refused(path);
  }
  absl::Status RemoveFile(const std::string& path, const IoContext&) final {
    return Refused(path);
  }
  absl::Status RenameFile(const std::string& from, const std::string&,
                          const IoContext&) final {
    return Refused(from);
  }
  absl::Status CreateDirectory(const std::string& path) final {
    return Refused(path);
  }
  absl::Status RemoveDirectory(const std::string& path) final {
    return Refused(path);
  }
  absl::Status SyncDirectory(const std::string& path) final {
    return Refused(path);
  }
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) final {
    return Refused(path);
  }
  absl::Status LinkFile(const std::string&, const std::string& to,
                        const IoContext&) final {
    return Refused(to);
  }
  absl::Status PunchHole(const std::string& path, uint64_t, uint64_t,
                         const IoContext&) final {
    return Refused(path);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext&) final {
    return Refused(path);
  }

 private:
  absl::Status Refused(const std::string& path) const {
    return WithDetail(
        absl::FailedPreconditionError(path + ": " + std::string(why_)),
        {.kind = ErrorKind::kReadOnly});
  }

  const std::string_view why_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_READ_ONLY_FILE_SYSTEM_H_
