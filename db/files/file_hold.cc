#include "db/files/file_hold.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "db/filename.h"
#include "util/guarded.h"

namespace lissom {

void FileHold::Begin() {
  MutexLock lock(mu_);
  ++holds_;
  while (removals_ > 0 && holds_ > 0) is_quiet_.Wait(mu_);
}

void FileHold::End(bool ends_all) {
  MutexLock lock(mu_);
  holds_ = ends_all ? 0 : std::max(holds_ - 1, 0);
  is_quiet_.SignalAll();
  // A new hold may begin during each removal.
  while (holds_ == 0 && !held_.empty()) RemoveIfHeld(held_.begin()->first);
}

bool FileHold::is_held() const {
  MutexLock lock(mu_);
  return holds_ > 0;
}

uint64_t FileHold::data_bytes() const {
  MutexLock lock(mu_);
  return data_bytes_;
}

// Temporary files are not held: one of them is removed to free disk space. Nor
// are the program's own, such as "1.sst": after an ingestion has moved it, that
// name would still lead to a table of the database. Such a file may even be
// named like a table, but only it is removed with the priority kForeground.
absl::Status FileHold::RemoveFile(const std::string& path,
                                  const IoContext& context) {
  const std::optional<ParsedFileName> name =
      path.starts_with(prefix_)
          ? ParseFileName(std::string_view(path).substr(prefix_.size()))
          : std::nullopt;
  const auto is = [&](FileType type) {
    return name.has_value() && name->type == type;
  };
  const bool is_moved = context.kind == IoContext::Kind::kTable &&
                        context.priority == IoContext::Priority::kForeground;
  const bool has_data =
      !is_moved && (is(FileType::kTable) || is(FileType::kBlob));
  if (!has_data && !is(FileType::kWal) && !is(FileType::kManifest) &&
      !is(FileType::kSyncedEdit)) {
    return base().RemoveFile(path, context);
  }
  MutexLock lock(mu_);
  uint64_t bytes = 0;
  if (holds_ > 0 && has_data) {
    const MutexUnlock unlock(mu_);
    bytes = base().GetFileInfo(path).value_or(FileInfo{}).size;
  }
  if (holds_ == 0) return RemoveNow(path, context);
  if (held_.emplace(path, bytes).second) data_bytes_ += bytes;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<WritableFile>> FileHold::Create(
    const std::string& path, const IoContext& context) {
  {
    MutexLock lock(mu_);
    RemoveIfHeld(path);
  }
  return base().Create(path, context);
}

absl::Status FileHold::LinkFile(const std::string& from, const std::string& to,
                                const IoContext& context) {
  {
    MutexLock lock(mu_);
    RemoveIfHeld(to);
  }
  return base().LinkFile(from, to, context);
}

void FileHold::RemoveIfHeld(const std::string& path) {
  const auto file = held_.extract(path);
  if (file.empty()) return;
  data_bytes_ -= file.mapped();
  RemoveNow(file.key(), {}).IgnoreError();  // The next Open tries again.
}

absl::Status FileHold::RemoveNow(const std::string& path,
                                 const IoContext& context) {
  absl::Status status;
  ++removals_;
  {
    const MutexUnlock unlock(mu_);
    status = Guarded([&] { return base().RemoveFile(path, context); });
  }
  if (--removals_ == 0) is_quiet_.SignalAll();
  return status;
}

}  // namespace lissom
