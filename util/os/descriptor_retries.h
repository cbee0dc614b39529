// A layer over a file system. If a call finds no free descriptor, the layer
// closes idle tables of any database (descriptor_allowance.h), and repeats it.
// If there is none to close, it waits for about a second at most, because other
// threads soon close the files that they are reading or writing.
//
// A user's file system may hold a lock that the destructors of its files need.
// So the engine puts this layer over it, and FileSystem::Posix(), which it may
// call, has none. PosixWithMode has one. Only the outermost layer acts.
//
// Threads: thread-safe.
#ifndef LISSOM_UTIL_OS_DESCRIPTOR_RETRIES_H_
#define LISSOM_UTIL_OS_DESCRIPTOR_RETRIES_H_

#include <memory>

#include "absl/status/status.h"
#include "lissom/file_system.h"

namespace lissom {

// Is it EMFILE or ENFILE?
bool FoundNoDescriptor(const absl::Status& status);

std::shared_ptr<FileSystem> WithDescriptorRetries(
    std::shared_ptr<FileSystem> base);

// Returns the file system below `layer`. Requires: `layer` is from
// WithDescriptorRetries, or from its OpenDirectory.
FileSystem& WithoutDescriptorRetries(FileSystem& layer);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_DESCRIPTOR_RETRIES_H_
