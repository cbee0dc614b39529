// The defaults of the FileSystem interface.
#include "lissom/file_system.h"

namespace lissom {

void RandomAccessFile::ReadBatch(std::span<ReadRequest> requests,
                                 const IoContext& context) const {
  for (ReadRequest& request : requests) {
    absl::StatusOr<std::string_view> bytes =
        Read(request.offset, request.size, request.scratch, context);
    request.status = bytes.status();
    request.result = bytes.ok() ? *bytes : std::string_view();
  }
}

void RandomAccessFile::Prefetch(uint64_t, uint64_t, const IoContext&) const {}

void RandomAccessFile::AllowMapping() {}

bool RandomAccessFile::PreventHoles() { return false; }

void WritableFile::AllowMapping() {}

absl::Status WritableFile::Deallocate(uint64_t size, const IoContext& context) {
  const absl::Status trimmed = TrimToSize(context);
  return trimmed.ok() ? Allocate(size, context) : trimmed;
}

bool WritableFile::MayRepeatAppend() const { return false; }

bool WritableFile::MayAppendDuringSync() const { return false; }

void WritableFile::StartWriteBack() {}

void WritableFile::AllowDirectIo() {}

absl::Status FileLock::CheckInPlace() const { return absl::OkStatus(); }

absl::Status FileSystem::PunchHole(const std::string&, uint64_t, uint64_t,
                                   const IoContext&) {
  return absl::UnimplementedError("this file system cannot punch holes");
}

absl::StatusOr<std::unique_ptr<WritableFile>> FileSystem::OpenReserve(
    const std::string& path, const IoContext& context) {
  auto file = Create(path, context);
  if (file.ok() || !RemoveFile(path, context).ok()) return file;
  return Create(path, context);
}

bool FileSystem::MayBeLocked(const std::string&) { return true; }

}  // namespace lissom
