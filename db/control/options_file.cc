#include "db/control/options_file.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/filename.h"
#include "db/open/options_heading.h"
#include "db/open/options_io.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

constexpr size_t kFewFamilies = 16;

absl::Status CheckMayReplace(FileSystem& files, const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const bool is_foreign,
                          HasForeignOptionsFile(files, directory));
  if (!is_foreign) return absl::OkStatus();
  return absl::AlreadyExistsError(
      "OPTIONS was not written by lissom, or is corrupt; remove or rename it");
}

}  // namespace

void OptionsFile::Close() {
  {
    MutexLock lock(deps_.mu);
    if (is_saving_)
      deps_.state.Await([this]() LISSOM_DB_LOCKED { return !is_saving_; });
  }
  Save(When::kAtClose);
}

absl::Status OptionsFile::SaveFamily(absl::FunctionRef<Options()> alone) {
  bool appends;
  bool are_many;
  {
    MutexLock lock(deps_.mu);
    if (is_saving_)
      deps_.state.Await([this]() LISSOM_DB_LOCKED { return !is_saving_; });
    if (deps_.state.closing()) return ClosedError();
    appends = has_grown_ = is_open_ && unsaved_ == 0;
    are_many = deps_.families.others().size() > kFewFamilies;
    is_saving_ = true;
    unsaved_ = 0;
  }
  return FinishSave([&] {
    if (appends && Append(alone())) return absl::OkStatus();
    return Replace(/*stays_open=*/are_many && !appends, /*is_durable=*/true);
  });
}

void OptionsFile::Save(When when) {
  {
    MutexLock lock(deps_.mu);
    if (is_saving_ || (unsaved_ == 0 && !has_failed_ && !is_open_) ||
        (deps_.state.closing() && when != When::kAtClose)) {
      return;
    }
    if (when == When::kSoon && deps_.families.others().size() > kFewFamilies)
      return SetTimer();
    is_saving_ = true;
    unsaved_ = 0;
  }
  const auto replace = [this] {
    return Replace(/*stays_open=*/false, deps_.options.use_saved_options);
  };
  FinishSave(replace).IgnoreError();  // It is in the log.
}

absl::Status OptionsFile::FinishSave(absl::FunctionRef<absl::Status()> write) {
  absl::Status status = Guarded(write);
  if (!status.ok()) {
    file_.reset();
    LogQuietly(*deps_.options.info_log, LogLevel::kWarning,
               "could not save the options: ", status);
  }
  MutexLock lock(deps_.mu);
  has_failed_ = !status.ok();
  is_open_ = file_ != nullptr;
  is_saving_ = false;
  deps_.state.SignalAll();
  SetTimer();
  return status;
}

void OptionsFile::SetTimer() {
  if ((unsaved_ == 0 && !is_open_) || has_timer_) return;
  has_timer_ = deps_.state.CallLater(absl::Seconds(1), Executor::Priority::kLow,
                                     [this] { OnTimer(); });
}

void OptionsFile::OnTimer() {
  {
    MutexLock lock(deps_.mu);
    has_timer_ = false;
    if (std::exchange(has_grown_, false) && is_open_ && unsaved_ == 0)
      return SetTimer();
  }
  Save(When::kNow);
}

bool OptionsFile::Append(const Options& alone) {
  bool has_changed;  // A section has only what differs from the default family.
  {
    MutexLock lock(deps_.mu);
    has_changed = unsaved_ != 0;
  }
  const std::string text = alone.ToText();
  // A user may edit the file, or put a copy in its place. An addition would
  // then overwrite a part of it, or go to a file without a name.
  const auto is_as_written = [this] {
    const auto info = files_.GetFileInfo(OptionsFileName(deps_.path));
    return info.ok() && info->size == file_->size();
  };
  return !has_changed && is_as_written() &&
         AddSavedSection(*file_, text.substr(text.find("\n["))).ok() &&
         is_as_written();
}

absl::Status OptionsFile::Replace(bool stays_open, bool is_durable) {
  if (const auto file = std::move(file_))
    file->Close().IgnoreError();  // It is replaced.
  const Options options = options_();
  const std::string text = options.ToText();
  if (!FileHas(OptionsFileBytes(text))) {
    LISSOM_RETURN_IF_ERROR(CheckMayReplace(files_, deps_.path));
    // A user's file system may be unable to rename an open file.
    if (stays_open)
      file_ = BeginSavedText(files_, deps_.path, text).value_or(nullptr);
    if (file_ == nullptr)
      LISSOM_RETURN_IF_ERROR(WriteSavedText(files_, deps_.path, text));
    // The next open needs the file to notice a forgotten expire_after.
    if (options.expire_after != absl::ZeroDuration()) is_durable = true;
  }
  return is_durable ? files_.SyncDirectory(deps_.path) : absl::OkStatus();
}

// Most opens have the same options as the one before, and need no sync.
bool OptionsFile::FileHas(const std::string& text) {
  const std::string path = OptionsFileName(deps_.path);
  const absl::StatusOr<FileInfo> info = files_.GetFileInfo(path);
  if (!info.ok() || info->type != FileInfo::Type::kFile ||
      info->size != text.size()) {
    return false;
  }
  const absl::StatusOr<std::string> bytes = ReadWholeFile(files_, path);
  return bytes.ok() && *bytes == text;
}

}  // namespace lissom
