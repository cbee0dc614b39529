#include "db/open/options_io.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "db/filename.h"
#include "db/open/beside_writer.h"
#include "db/open/paths.h"
#include "db/options/saved_text.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/os/descriptor_retries.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

constexpr std::string_view kAdditionsLine =
    "# New column families may follow.\n";
constexpr std::string_view kAdditionEnd = "# Checksum of this family: ";

std::string EndOfAddition(std::string_view section) {
  return absl::StrCat(ToAbsl(kAdditionEnd),
                      absl::Hex(Hash64(section), absl::kZeroPad16), "\n");
}

absl::Status DamagedOptionsError(
    const std::string& directory,
    const char* what = "is corrupt, or was not written by lissom") {
  const std::string path = OptionsFileName(directory);
  return WithDetail(
      absl::DataLossError(absl::StrCat(path, ": ", what,
                                       "; remove it, and open the database "
                                       "once with all options set explicitly")),
      {.kind = ErrorKind::kCorruption, .file = path});
}

std::string ChecksumLine(std::string_view text) {
  return absl::StrCat("# The XXH3-64 of the options. Checksum: ",
                      absl::Hex(Hash64(text), absl::kZeroPad16), "\n");
}

// Releases 0.4.0 to 0.7.0 began the line with other words.
bool IsChecksumOf(std::string_view line, std::string_view text) {
  return absl::StrReplaceAll(ToAbsl(line),
                             {{"But use_saved_options does apply it",
                               "The XXH3-64 of the options"}}) ==
         ChecksumLine(text);
}

// Either half is enough, so that corruption does not make it a comment.
bool IsChecksumLine(std::string_view line) {
  return line.starts_with("# The XXH3-64") ||
         line.starts_with("# But use_saved_options") ||
         line.find(". Checksum: ") != line.npos;
}

// Returns a line without its comment, its end, and the blanks around it.
std::string_view ContentOfLine(std::string_view line) {
  constexpr std::string_view kBlanks = " \t\r\n";
  line = WithoutComment(line);
  line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
  return line.substr(0, line.find_last_not_of(kBlanks) + 1);
}

// Appends a line as Options::ToText has written it. False: it has no content.
bool AppendContent(std::string_view line, std::string& text) {
  const std::string_view content = ContentOfLine(line);
  if (content.empty()) return false;
  absl::StrAppend(&text, content.starts_with('[') ? "\n" : "", ToAbsl(content),
                  "\n");
  return true;
}

// Returns the text that was saved, without the comments and empty lines that a
// user has added to `body`, the file below its heading. Nullopt: it is damaged.
// The checksum also covers `last_line`, which follows `body`.
std::optional<std::string> SavedTextIn(std::string_view body,
                                       std::string_view last_line) {
  std::string_view below_first = body;
  if (const std::string_view first = TakeLine(below_first);
      IsChecksumOf(first, below_first)) {
    return std::string(below_first);
  }
  std::string text;
  std::string_view checksum_line;
  while (!body.empty()) {
    const std::string_view line = TakeLine(body);
    if (text.empty() && IsChecksumLine(line)) checksum_line = line;
    // A line without an end may be cut short.
    if (AppendContent(line, text) && !line.ends_with('\n')) return std::nullopt;
  }
  const bool is_whole =
      checksum_line.empty()
          ? text.find("min_blob_size ") != text.npos
          : IsChecksumOf(checksum_line, text + std::string(last_line));
  if (!is_whole) return std::nullopt;
  return text;
}

// The same with the sections of its additions, as far as these are valid.
std::optional<std::string> WholeTextIn(std::string_view body) {
  const size_t found = body.find(kAdditionsLine);
  if (found == body.npos) return SavedTextIn(body, "");
  std::optional<std::string> text =
      SavedTextIn(body.substr(0, found), kAdditionsLine);
  body.remove_prefix(found + kAdditionsLine.size());
  std::string section;
  while (text.has_value() && !body.empty()) {
    const std::string_view line = TakeLine(body);
    AppendContent(line, section);
    if (!line.starts_with(kAdditionEnd)) continue;
    if (line != EndOfAddition(section)) break;
    *text += std::exchange(section, "");
  }
  return text;
}

// Empty: there is no file.
absl::StatusOr<std::string> ReadOptionsFile(FileSystem& files,
                                            const std::string& directory) {
  constexpr uint64_t kMaxBytes = uint64_t{256} << 20;
  const std::string path = OptionsFileName(directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return std::string();
  if (info.type != FileInfo::Type::kFile || info.size > kMaxBytes) {
    return DamagedOptionsError(directory);
  }
  // A writer may have replaced the file meanwhile, so its size may differ.
  LISSOM_ASSIGN_OR_RETURN(std::string bytes, ReadWholeFile(files, path));
  if (bytes.empty()) return DamagedOptionsError(directory, "is empty");
  return bytes;
}

// Returns the text in `bytes`, which come from ReadOptionsFile.
absl::StatusOr<std::string> TextOfOptionsFile(std::string_view bytes,
                                              const std::string& directory) {
  if (bytes.empty()) return std::string();
  const bool is_old = bytes.starts_with(kOldOptionsHeading);
  const std::string_view heading =
      is_old ? kOldOptionsHeading : kOptionsHeading;
  if (!bytes.starts_with(heading)) return DamagedOptionsError(directory);
  std::optional<std::string> text = WholeTextIn(bytes.substr(heading.size()));
  if (!text.has_value()) return DamagedOptionsError(directory);
  return is_old ? FromOldText(*text) : *std::move(text);
}

// An addition was durable before its family was created. So the manifest tells
// a corrupt one from one that was never synced. A manifest with a single edit
// may be of a repair that has revived a dropped family.
bool LacksAddition(const SavedOptions& saved, const ManifestState& manifest) {
  return manifest.manifest_edits > 1 &&
         std::ranges::any_of(manifest.families, [&](const auto& family) {
           return family.id != 0 && !saved.Has(family.name);
         });
}

bool HasAllSettings(const ManifestState& manifest) {
  return !manifest.families.empty() && manifest.families.front().id == 0 &&
         std::ranges::all_of(manifest.families, [](const auto& family) {
           return family.settings.has_value();
         });
}

}  // namespace

absl::StatusOr<bool> HasForeignOptionsFile(FileSystem& files,
                                           const std::string& directory) {
  const std::string path = OptionsFileName(directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kFile) {
    return info.type != FileInfo::Type::kAbsent;
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  std::array<char, 48> scratch{};
  LISSOM_ASSIGN_OR_RETURN(const std::string_view start,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  return !kOptionsHeading.starts_with(start) &&
         start.find_first_not_of('\0') != std::string_view::npos;
}

std::string OptionsFileBytes(std::string_view text) {
  return absl::StrCat(ToAbsl(kOptionsHeading), ChecksumLine(text),
                      ToAbsl(text));
}

absl::Status WriteSavedText(FileSystem& files, const std::string& directory,
                            std::string_view text) {
  const std::string temp = OptionsTempFileName(directory);
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(WriteWholeFile(files, temp, OptionsFileBytes(text)));
    return files.RenameFile(temp, OptionsFileName(directory), {});
  });
  // If this fails, too, the next attempt or the next Open removes the file.
  if (!status.ok()) files.RemoveFile(temp, {}).IgnoreError();
  return status;
}

absl::StatusOr<std::string> ReadSavedText(FileSystem& files,
                                          const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::string bytes,
                          ReadOptionsFile(files, directory));
  return TextOfOptionsFile(bytes, directory);
}

absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory,
                                              const ManifestState& manifest) {
  std::string bytes;
  if (!HasAllSettings(manifest)) {
    LISSOM_ASSIGN_OR_RETURN(bytes, ReadOptionsFile(files, directory));
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string text,
                          TextOfOptionsFile(bytes, directory));
  absl::StatusOr<SavedOptions> saved = SavedOptions::Parse(text);
  if (!saved.ok() || (bytes.find(kAdditionsLine) != bytes.npos &&
                      LacksAddition(*saved, manifest))) {
    return DamagedOptionsError(directory);
  }
  saved->Adopt(manifest);
  return saved;
}

absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory) {
  ManifestState manifest;
  const absl::Status status = RetryBesideWriter([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(manifest, ReadManifest(files, directory));
    return absl::OkStatus();
  });
  if (!absl::IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
  return ReadSavedOptions(files, directory, manifest);
}

absl::StatusOr<Options> WithSavedOptions(Options options,
                                         const std::string& directory) {
  if (!options.use_saved_options) return options;
  const std::string path = WithoutTrailingSlashes(directory);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  const std::shared_ptr<FileSystem> files = WithDescriptorRetries(
      options.file_system == nullptr ? FileSystem::Posix()
                                     : options.file_system);
  LISSOM_ASSIGN_OR_RETURN(const SavedOptions saved,
                          ReadSavedOptions(*files, path));
  LISSOM_RETURN_IF_ERROR(saved.ApplyTo(options));
  return options;
}

}  // namespace lissom
