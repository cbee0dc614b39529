// Punches holes into files, unless a reader may need the bytes.
//
// A reader keeps a file after its name was removed, so the number of names does
// not show it. Instead it takes a shared lock on one byte, which the name that
// it has opened chooses. A hole needs an exclusive lock on all other bytes. The
// locks belong to the descriptors, so they also work within one process.
#ifndef LISSOM_UTIL_OS_POSIX_HOLES_H_
#define LISSOM_UTIL_OS_POSIX_HOLES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "util/os/posix_descriptor.h"

namespace lissom {

// See RandomAccessFile::PreventHoles. `file` was opened as `path`.
bool PreventHolesIn(const Descriptor& file, const std::string& path);

// See FileSystem::PunchHole. `file` was opened as `path`, for writing.
absl::Status PunchHoleIn(const Descriptor& file, const std::string& path,
                         uint64_t offset, uint64_t size);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_HOLES_H_
