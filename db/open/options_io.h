// Reads the saved settings of a database, and reads and writes the file
// OPTIONS. That file is a copy of the options, for people and for a repair
// without the manifest. Releases up to 0.7.0 kept the settings only there.
//
//   the heading (db/options/saved_text.h)
//   a comment with the XXH3-64 of the text; release 0.3.0 did not write it
//   the text, from Options::ToText
//
// In a file of those releases, the text may end with a comment that announces
// *additions*. Each is the section of a column family, and then a comment with
// its checksum.
//
// A user may add comments and empty lines below the heading.
#ifndef LISSOM_DB_OPEN_OPTIONS_IO_H_
#define LISSOM_DB_OPEN_OPTIONS_IO_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/options/saved_options.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom {

// Is there something called OPTIONS in the directory that does not begin with
// the heading? It may be a user's file, so Open and Destroy leave it alone. A
// file that was cut short or filled with zeros counts as lissom's.
absl::StatusOr<bool> HasForeignOptionsFile(FileSystem& files,
                                           const std::string& directory);

std::string OptionsFileBytes(std::string_view text);

// Replaces the file in one step. Does not sync the directory.
absl::Status WriteSavedText(FileSystem& files, const std::string& directory,
                            std::string_view text);

// Returns the text, which is empty if there is no file. kDataLoss: the file is
// corrupt, or is not lissom's.
absl::StatusOr<std::string> ReadSavedText(FileSystem& files,
                                          const std::string& directory);

// Returns the settings in the manifest. Only if it lacks those of a column
// family, this reads the file too, and can fail like ReadSavedText.
absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory,
                                              const ManifestState& manifest);
// Reads the manifest first. If that is missing or corrupt, only the file
// counts.
absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory);

// Returns `options`, with SavedOptions::ApplyTo if they have use_saved_options.
// For callers that do not change the settings, and so need no lock.
absl::StatusOr<Options> WithSavedOptions(Options options,
                                         const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPTIONS_IO_H_
