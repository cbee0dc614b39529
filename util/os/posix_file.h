// The files of the POSIX file system. `path` is for messages.
#ifndef LISSOM_UTIL_OS_POSIX_FILE_H_
#define LISSOM_UTIL_OS_POSIX_FILE_H_

#include <sys/stat.h>

#include <memory>
#include <string>

#include "lissom/file_system.h"
#include "util/os/posix_descriptor.h"

namespace lissom {

std::unique_ptr<RandomAccessFile> NewPosixReader(std::string path,
                                                 Descriptor file);
// Requires: the file is empty.
std::unique_ptr<WritableFile> NewPosixWriter(std::string path, Descriptor file);

// Does the file take at least so many bytes of the disk?
inline bool HasBlocksFor(const struct stat& info, off_t bytes) {
  return info.st_blocks >= bytes / 512;
}

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_FILE_H_
