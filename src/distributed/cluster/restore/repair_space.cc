#include "src/distributed/cluster/restore/repair_space.h"

#include "absl/strings/str_cat.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::cluster {

// Errors are ignored: a server does not mind what is left.
RepairSpace::~RepairSpace() {
  Quietly([this] {
    if (has_created_root_) RemoveTree(Root());
    // This fails if the restore has filled it.
    if (has_created_target_) base().RemoveDirectory(target_).IgnoreError();
  });
}

void RepairSpace::RemoveTree(const std::string& path) {
  std::vector<std::string> directories = {path};
  for (size_t i = 0; i < directories.size(); ++i) {
    const absl::StatusOr<std::vector<std::string>> names =
        base().ListDirectory(directories[i]);
    if (!names.ok()) continue;
    for (const std::string& name : *names) {
      std::string inner = absl::StrCat(directories[i], "/", name);
      if (base().RemoveFile(inner, {}).ok()) continue;
      directories.push_back(std::move(inner));
    }
  }
  for (; !directories.empty(); directories.pop_back()) {
    base().RemoveDirectory(directories.back()).IgnoreError();
  }
}

absl::Status RepairSpace::CreateRoot() {
  LISSOM_ASSIGN_OR_RETURN(FileInfo info, base().GetFileInfo(target_));
  if (info.type == FileInfo::Type::kAbsent) {
    LISSOM_RETURN_IF_ERROR(base().CreateDirectory(target_));
    has_created_target_ = true;
  }
  LISSOM_ASSIGN_OR_RETURN(info, base().GetFileInfo(Root()));
  if (info.type != FileInfo::Type::kAbsent) {
    return absl::FailedPreconditionError(
        absl::StrCat(target_, " is not an empty directory: name a new one"));
  }
  LISSOM_RETURN_IF_ERROR(base().CreateDirectory(Root()));
  has_created_root_ = true;
  return absl::OkStatus();
}

absl::StatusOr<std::string> RepairSpace::Borrow(const std::string& source) {
  if (!has_created_root_) LISSOM_RETURN_IF_ERROR(CreateRoot());
  std::string directory = absl::StrCat(Root(), "/source-", ++sources_);
  LISSOM_RETURN_IF_ERROR(base().CreateDirectory(directory));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          base().ListDirectory(source));
  for (const std::string& name : names) {
    std::string file = absl::StrCat(source, "/", name);
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, base().GetFileInfo(file));
    if (info.type != FileInfo::Type::kFile || name == "LOCK") continue;
    SetBorrowed(absl::StrCat(directory, "/", name), std::move(file));
  }
  return directory;
}

std::optional<std::string> RepairSpace::FindBorrowed(const std::string& path) {
  MutexLock lock(mu_);
  const auto found = borrowed_.find(path);
  if (found == borrowed_.end()) return std::nullopt;
  return found->second;
}

void RepairSpace::SetBorrowed(const std::string& path,
                              std::optional<std::string> file) {
  MutexLock lock(mu_);
  if (file.has_value()) {
    borrowed_[path] = *std::move(file);
  } else {
    borrowed_.erase(path);
  }
}

// --- FileSystem --------------------------------------------------------------

absl::StatusOr<std::unique_ptr<RandomAccessFile>> RepairSpace::OpenForRead(
    const std::string& path, const IoContext& context) {
  return base().OpenForRead(FindBorrowed(path).value_or(path), context);
}

absl::StatusOr<FileInfo> RepairSpace::GetFileInfo(const std::string& path) {
  return base().GetFileInfo(FindBorrowed(path).value_or(path));
}

absl::StatusOr<std::vector<std::string>> RepairSpace::ListDirectory(
    const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          base().ListDirectory(path));
  const std::string prefix = path + "/";
  MutexLock lock(mu_);
  for (auto it = borrowed_.lower_bound(prefix);
       it != borrowed_.end() && it->first.starts_with(prefix); ++it) {
    if (it->first.find('/', prefix.size()) != std::string::npos) continue;
    names.push_back(it->first.substr(prefix.size()));
  }
  return names;
}

absl::Status RepairSpace::RemoveFile(const std::string& path,
                                     const IoContext& context) {
  if (!FindBorrowed(path).has_value()) return base().RemoveFile(path, context);
  SetBorrowed(path, std::nullopt);
  return absl::OkStatus();
}

absl::Status RepairSpace::RenameFile(const std::string& from,
                                     const std::string& to,
                                     const IoContext& context) {
  std::optional<std::string> file = FindBorrowed(from);
  if (file.has_value()) {
    base().RemoveFile(to, context).IgnoreError();  // There may be none.
  } else {
    LISSOM_RETURN_IF_ERROR(base().RenameFile(from, to, context));
  }
  SetBorrowed(from, std::nullopt);
  SetBorrowed(to, std::move(file));
  return absl::OkStatus();
}

absl::Status RepairSpace::LinkFile(const std::string& from,
                                   const std::string& to,
                                   const IoContext& context) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, GetFileInfo(to));
  if (info.type != FileInfo::Type::kAbsent) {
    return absl::AlreadyExistsError(to + ": exists");
  }
  std::optional<std::string> file = FindBorrowed(from);
  if (!file.has_value()) return base().LinkFile(from, to, context);
  SetBorrowed(to, std::move(file));
  return absl::OkStatus();
}

}  // namespace lissom::cluster
