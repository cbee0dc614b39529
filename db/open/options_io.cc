#include "db/open/options_io.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/paths.h"
#include "db/options/saved_text.h"
#include "db/version/manifest.h"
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

// The checksum lines of all releases end like this.
std::string ChecksumEnd(std::string_view text) {
  return absl::StrCat(
      "it. Checksum: ", absl::Hex(Hash64(text), absl::kZeroPad16), "\n");
}

// Either half of an old line is enough, so that corruption does not turn it
// into a comment.
bool IsChecksumLine(std::string_view line) {
  return line.starts_with("# But use_saved_options") ||
         line.find("it. Checksum: ") != line.npos;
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
      first.ends_with(ChecksumEnd(below_first))) {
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
          : checksum_line.ends_with(ChecksumEnd(text + std::string(last_line)));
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

absl::Status AppendDurably(WritableFile& file, std::string_view bytes) {
  LISSOM_RETURN_IF_ERROR(file.Append({&bytes, 1}, {}));
  return file.Sync({});
}

absl::StatusOr<std::unique_ptr<WritableFile>> ReplaceOptionsFile(
    FileSystem& files, const std::string& directory, std::string_view text,
    bool stays_open) {
  const std::string temp = OptionsTempFileName(directory);
  auto result = Guarded([&]() -> absl::StatusOr<std::unique_ptr<WritableFile>> {
    const std::string bytes = OptionsFileBytes(text);
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                            files.Create(temp, {}));
    LISSOM_RETURN_IF_ERROR(AppendDurably(*file, bytes));
    if (!stays_open) LISSOM_RETURN_IF_ERROR(file->Close());
    LISSOM_RETURN_IF_ERROR(
        files.RenameFile(temp, OptionsFileName(directory), {}));
    return file;
  });
  // If this fails, too, the next attempt or the next Open removes the file.
  if (!result.ok()) files.RemoveFile(temp, {}).IgnoreError();
  return result;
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

// An addition is durable before its family is created. So the manifest tells
// damage from one that was never synced.
bool LacksFamily(FileSystem& files, const std::string& directory,
                 std::string_view text) {
  const absl::StatusOr<SavedOptions> saved = SavedOptions::Parse(text);
  if (!saved.ok()) return true;
  const absl::StatusOr<ManifestState> manifest = ReadManifest(files, directory);
  // One with a single edit may be of a repair that has revived a dropped
  // family.
  if (!manifest.ok() || manifest->manifest_edits == 1) return false;
  return std::ranges::any_of(manifest->families, [&](const auto& family) {
    return family.id != 0 && !saved->Has(family.name);
  });
}

}  // namespace

std::string OptionsFileBytes(std::string_view text) {
  return absl::StrCat(ToAbsl(kOptionsHeading), "# Do not edit ",
                      ChecksumEnd(text), ToAbsl(text));
}

absl::Status WriteSavedText(FileSystem& files, const std::string& directory,
                            std::string_view text) {
  return ReplaceOptionsFile(files, directory, text, /*stays_open=*/false)
      .status();
}

absl::StatusOr<std::unique_ptr<WritableFile>> BeginSavedText(
    FileSystem& files, const std::string& directory, std::string_view text) {
  return ReplaceOptionsFile(files, directory,
                            std::string(text).append(kAdditionsLine),
                            /*stays_open=*/true);
}

absl::Status AddSavedSection(WritableFile& file, std::string_view section) {
  return AppendDurably(file,
                       std::string(section) + "\n" + EndOfAddition(section));
}

absl::StatusOr<std::string> ReadSavedText(FileSystem& files,
                                          const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::string all,
                          ReadOptionsFile(files, directory));
  if (all.empty()) return std::string();
  const std::string_view bytes = all;
  const bool is_old = bytes.starts_with(kOldOptionsHeading);
  const std::string_view heading =
      is_old ? kOldOptionsHeading : kOptionsHeading;
  if (!bytes.starts_with(heading)) return DamagedOptionsError(directory);
  std::optional<std::string> text = WholeTextIn(bytes.substr(heading.size()));
  if (!text.has_value()) return DamagedOptionsError(directory);
  if (is_old) text = FromOldText(*text);
  if (bytes.find(kAdditionsLine) == bytes.npos) return *std::move(text);
  // A writer may have added the family meanwhile.
  if (LacksFamily(files, directory, *text) &&
      ReadOptionsFile(files, directory).value_or(all) == all)
    return DamagedOptionsError(directory);
  return *std::move(text);
}

absl::StatusOr<SavedOptions> ReadSavedOptions(FileSystem& files,
                                              const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::string text,
                          ReadSavedText(files, directory));
  absl::StatusOr<SavedOptions> saved = SavedOptions::Parse(text);
  if (!saved.ok()) return DamagedOptionsError(directory);
  return saved;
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
