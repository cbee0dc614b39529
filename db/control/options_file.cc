#include "db/control/options_file.h"

#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/filename.h"
#include "db/open/options_heading.h"
#include "db/open/options_io.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr size_t kFewFamilies = 16;

}  // namespace

void OptionsFile::Start() {
  {
    MutexLock lock(deps_.mu);
    NoteChange();
  }
  Save(When::kNow);
}

void OptionsFile::AwaitIdle() {
  const auto is_idle = [this] {
    deps_.mu.AssertHeld();
    return !is_saving_;
  };
  while (!is_idle()) deps_.state.Await(is_idle);
}

void OptionsFile::Close() {
  Quietly([this] {
    MutexLock lock(deps_.mu);
    AwaitIdle();
  });
  Save(When::kAtClose);
}

absl::Status OptionsFile::SaveNow() {
  {
    MutexLock lock(deps_.mu);
    AwaitIdle();
    if (deps_.state.closing()) return ClosedError();
    is_saving_ = true;
    unsaved_ = 0;
  }
  absl::Status status = FinishSave();
  SetTimer();
  return status;
}

void OptionsFile::Save(When when) {
  bool is_due;
  {
    MutexLock lock(deps_.mu);
    if (is_saving_ || (unsaved_ == 0 && !has_failed_) ||
        (deps_.state.closing() && when != When::kAtClose)) {
      return;
    }
    is_due =
        when != When::kSoon || deps_.families.others().size() <= kFewFamilies;
    is_saving_ = is_due;
    if (is_due) unsaved_ = 0;
  }
  if (is_due) FinishSave().IgnoreError();  // It is in the log.
  SetTimer();
}

absl::Status OptionsFile::FinishSave() {
  absl::Status status = Guarded([this]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(Write(options_().ToText()));
    return deps_.options.use_saved_options ? files_.SyncDirectory(deps_.path)
                                           : absl::OkStatus();
  });
  Quietly([&] {
    if (status.ok()) return;
    deps_.options.info_log->Log(
        LogLevel::kWarning,
        absl::StrCat("could not save the options: ", PlainText(status)));
  });
  MutexLock lock(deps_.mu);
  has_failed_ = !status.ok();
  is_saving_ = false;
  deps_.state.SignalAll();
  return status;
}

void OptionsFile::SetTimer() {
  {
    MutexLock lock(deps_.mu);
    if (unsaved_ == 0 || std::exchange(has_timer_, true)) return;
  }
  const auto end_timer = [this] {
    MutexLock lock(deps_.mu);
    has_timer_ = false;
  };
  bool is_set = false;
  Quietly([&] {
    is_set = deps_.state.CallLater(absl::Seconds(1), Executor::Priority::kLow,
                                   [this, end_timer] {
                                     end_timer();
                                     Save(When::kNow);
                                   });
  });
  if (!is_set) end_timer();
}

absl::Status OptionsFile::Write(const std::string& text) {
  if (FileHas(OptionsFileBytes(text))) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const bool is_foreign,
                          HasForeignOptionsFile(files_, deps_.path));
  if (is_foreign) {
    return absl::AlreadyExistsError(
        "OPTIONS was not written by lissom, or is damaged; remove or rename "
        "it");
  }
  return WriteSavedText(files_, deps_.path, text);
}

// Most opens have the same options as the one before, and need no sync.
bool OptionsFile::FileHas(const std::string& text) {
  const std::string path = OptionsFileName(deps_.path);
  const absl::StatusOr<FileInfo> info = files_.GetFileInfo(path);
  if (!info.ok() || info->type != FileInfo::Type::kFile ||
      info->size != text.size()) {
    return false;
  }
  const auto file = files_.OpenForRead(path, {});
  if (!file.ok()) return false;
  std::string scratch(text.size(), '\0');
  const absl::StatusOr<std::string_view> bytes =
      (*file)->Read(0, scratch.size(), scratch.data(), {});
  return bytes.ok() && *bytes == text;
}

}  // namespace lissom
