// The locks of the POSIX file system are open-file-description locks
// (F_OFD_SETLK). Unlike classic POSIX locks they also exclude other openers in
// the same process, and they are not released when another descriptor of the
// file is closed. A forked child would share the locks with its parent. So the
// child closes its copies of the descriptors before anything else runs in it.
#ifndef LISSOM_UTIL_OS_POSIX_FILE_LOCK_H_
#define LISSOM_UTIL_OS_POSIX_FILE_LOCK_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "util/os/posix_descriptor.h"

namespace lissom {

// FileSystem::LockFile for the file `place`; `path` is for messages. The lock
// changes the modification time of the file, first when it is taken and then
// every few seconds in CheckInPlace, and it reserves a block that a truncation
// frees. So CheckInPlace recognises a copy that was put over the file, and
// tells that from a `touch`. If the file is locked, the error says whether this
// process holds the lock.
absl::StatusOr<std::unique_ptr<FileLock>> LockPosixFile(
    const std::string& path, const Place& place,
    const std::shared_ptr<Clock>& clock);

// FileSystem::MayBeLocked for the file `place`.
bool MayPosixFileBeLocked(const Place& place);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_FILE_LOCK_H_
