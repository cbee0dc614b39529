#include "db/open/options_io.h"

#include <cstdint>
#include <memory>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/options_heading.h"
#include "db/open/paths.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status DamagedOptionsError(const std::string& directory) {
  const std::string path = OptionsFileName(directory);
  return WithDetail(absl::DataLossError(absl::StrCat(
                        path,
                        ": is damaged, or was not written by lissom; remove "
                        "it, and give all options once")),
                    {.kind = ErrorKind::kCorruption, .file = path});
}

}  // namespace

std::string OptionsFileBytes(std::string_view text) {
  return absl::StrCat(
      kOptionsHeading, "# But use_saved_options does apply it. Checksum: ",
      absl::Hex(Hash64(text), absl::kZeroPad16), "\n", ToAbsl(text));
}

absl::Status WriteSavedText(FileSystem& files, const std::string& directory,
                            std::string_view text) {
  const std::string temp = OptionsTempFileName(directory);
  absl::Status status = Guarded([&]() -> absl::Status {
    const std::string bytes = OptionsFileBytes(text);
    const std::string_view piece = bytes;
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file,
                            files.Create(temp, {}));
    LISSOM_RETURN_IF_ERROR(file->Append({&piece, 1}, {}));
    LISSOM_RETURN_IF_ERROR(file->Sync({}));
    LISSOM_RETURN_IF_ERROR(file->Close());
    return files.RenameFile(temp, OptionsFileName(directory), {});
  });
  // If this fails, too, the next attempt or the next Open removes the file.
  if (!status.ok()) files.RemoveFile(temp, {}).IgnoreError();
  return status;
}

absl::StatusOr<std::string> ReadSavedText(FileSystem& files,
                                          const std::string& directory) {
  constexpr uint64_t kMaxBytes = uint64_t{256} << 20;
  const std::string path = OptionsFileName(directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return std::string();
  if (info.type != FileInfo::Type::kFile || info.size > kMaxBytes) {
    return DamagedOptionsError(directory);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  // A writer may have replaced the file meanwhile.
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string scratch(size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  const std::string_view heading = kOptionsHeading;
  if (!bytes.starts_with(heading) || !bytes.ends_with('\n') ||
      bytes.find("\nmin_blob_size ") == bytes.npos) {
    return DamagedOptionsError(directory);
  }
  std::string_view text = bytes.substr(heading.size());
  if (text.starts_with('#')) {
    text.remove_prefix(text.find('\n') + 1);
    if (bytes != OptionsFileBytes(text)) return DamagedOptionsError(directory);
  }
  return std::string(text);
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
  const std::shared_ptr<FileSystem> files = options.file_system == nullptr
                                                ? FileSystem::Posix()
                                                : options.file_system;
  LISSOM_ASSIGN_OR_RETURN(const SavedOptions saved,
                          ReadSavedOptions(*files, path));
  LISSOM_RETURN_IF_ERROR(saved.ApplyTo(options));
  return options;
}

}  // namespace lissom
