// DBOptions::file_mode for a program that sets a file_system of its own above
// that of the machine, or reads the mode from its configuration.
#ifndef LISSOM_FILE_MODE_H_
#define LISSOM_FILE_MODE_H_

#include <memory>
#include <optional>
#include <string_view>

#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

// Returns FileSystem::Posix(), but each file, link and directory that it makes
// has at least the permissions of `file_mode`. A wrong mode counts as 0600.
LISSOM_EXPORT std::shared_ptr<FileSystem> PosixWithMode(int file_mode);

// Reads octal digits, such as "644". Nullopt: they are no valid file_mode.
LISSOM_EXPORT std::optional<int> ParseFileMode(std::string_view text);

}  // namespace lissom

#endif  // LISSOM_FILE_MODE_H_
