// The file system of the machine, with the permissions that the user asks for.
#ifndef LISSOM_UTIL_OS_POSIX_FILE_SYSTEM_H_
#define LISSOM_UTIL_OS_POSIX_FILE_SYSTEM_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lissom/file_system.h"

namespace lissom {

// See DBOptions::file_mode.
constexpr bool IsFileMode(int mode) { return (mode & ~0066) == 0600; }
inline constexpr const char* kFileModeRule =
    "an octal mode from 600 to 666, such as 644";

// Reads octal digits, such as "644". Nullopt: they are no valid file_mode.
std::optional<int> ParseFileMode(std::string_view text);

// Returns FileSystem::Posix(), but each file, link and directory that it makes
// has at least the permissions of `file_mode`. A wrong mode counts as 0600.
std::shared_ptr<FileSystem> PosixWithMode(int file_mode);

// The file system that DBOptions or BackupOptions ask for.
template <typename AnyOptions>
std::shared_ptr<FileSystem> FileSystemFor(const AnyOptions& options) {
  return options.file_system != nullptr ? options.file_system
                                        : PosixWithMode(options.file_mode);
}

// Returns one spelling for all the paths that lead to a directory. A path of
// the user's own file system may be unknown to the machine, and then stays.
std::string ResolvedPosixPath(const std::string& path);

// Closes the directory that `posix` has opened, if any, as soon as no call and
// no lock uses it. Later calls go by their paths. Thread-safe. Requires:
// `posix` is from PosixWithMode, or from its OpenDirectory.
void ClosePosixDirectory(FileSystem& posix);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_FILE_SYSTEM_H_
