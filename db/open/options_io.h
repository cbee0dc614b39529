// Reads and writes the file OPTIONS:
//
//   kOptionsHeading
//   a comment with the XXH3-64 of the text; version 0.3 did not write it
//   the text, from Options::ToText
//
// While many column families are created, the text ends with a comment that
// announces *additions*. Each is the section of a family, and then a comment
// with its checksum.
//
// A user may add comments and empty lines below the heading.
#ifndef LISSOM_DB_OPEN_OPTIONS_IO_H_
#define LISSOM_DB_OPEN_OPTIONS_IO_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/options/saved_options.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom {

std::string OptionsFileBytes(std::string_view text);

// Replaces the file in one step. Does not sync the directory.
absl::Status WriteSavedText(FileSystem& files, const std::string& directory,
                            std::string_view text);

// The same, but returns the open file, for AddSavedSection.
absl::StatusOr<std::unique_ptr<WritableFile>> BeginSavedText(
    FileSystem& files, const std::string& directory, std::string_view text);
// Makes an addition durable. After an error no other one may follow.
absl::Status AddSavedSection(WritableFile& file, std::string_view section);

// Returns the text, which is empty if there is no file. kDataLoss: the file is
// damaged, or is not lissom's.
absl::StatusOr<std::string> ReadSavedText(FileSystem& files,
                                          const std::string& directory);
absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory);

// Returns `options`, with SavedOptions::ApplyTo if they have use_saved_options.
// For callers that do not replace the file, and so need no lock.
absl::StatusOr<Options> WithSavedOptions(Options options,
                                         const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPTIONS_IO_H_
