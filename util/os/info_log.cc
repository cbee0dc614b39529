#include "util/os/info_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr IoContext kContext = {.kind = IoContext::Kind::kInfoLog};
constexpr size_t kMaxLineBytes = 4096;
constexpr size_t kMaxOpeningBytes = size_t{64} << 10;

// Like Escape, but does not escape backslashes: messages may contain escapes
// already, and JSON in a line must stay valid.
std::string AsOneLine(std::string_view line) {
  return absl::StrReplaceAll(Escape(line, kMaxLineBytes), {{"\\x5c", "\\"}});
}

std::string LogLineOf(absl::Time time, LogLevel level,
                      std::string_view message) {
  // In the order of LogLevel.
  constexpr const char* kLetters[] = {" I ", " W ", " E "};
  return absl::StrCat(
      absl::FormatTime("%E4Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone()),
      kLetters[static_cast<size_t>(level)], AsOneLine(message), "\n");
}

}  // namespace

std::string OlderLogName(const std::string& path, int age) {
  if (age <= 1) return age == 0 ? path : path + ".old";
  // Names such as LOG.2 or LOG.old.2 may be those of logrotate or RocksDB.
  return absl::StrCat(path, ".lissom-", absl::Dec(age, absl::kZeroPad6));
}

absl::Status MoveLogsOn(FileSystem& files, const std::string& path,
                        int max_files) {
  int count = 0;  // Up to the first free name.
  for (;; ++count) {
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                            files.GetFileInfo(OlderLogName(path, count)));
    if (info.type == FileInfo::Type::kAbsent) break;
  }
  // A removal comes first, because a rename may need space.
  for (int age = count - 1; age >= 0; --age) {
    const std::string name = OlderLogName(path, age);
    if (age + 1 >= max_files) {
      // If it stays, it is replaced, or the next step fails.
      files.RemoveFile(name, kContext).IgnoreError();
    } else {
      LISSOM_RETURN_IF_ERROR(
          files.RenameFile(name, OlderLogName(path, age + 1), kContext));
    }
  }
  return absl::OkStatus();
}

absl::Status InfoLog::Open() {
  MutexLock lock(mu_);
  return BeginFile();
}

void InfoLog::Log(LogLevel level, std::string_view line) {
  const absl::Time now = clock_->Now();
  const std::string text = LogLineOf(now, level, line);
  MutexLock lock(mu_);
  if (is_closed_) return;
  if (is_opening_) {
    if (opening_.size() < kMaxOpeningBytes) opening_ += text;
    Append(text);
    opening_bytes_ = file_->size();
    return;
  }
  if (level < limits_.level) return;
  // Even with a tiny limit, half of a file is for new lines.
  const uint64_t max_bytes =
      limits_.file_bytes == 0
          ? UINT64_MAX
          : std::max(limits_.file_bytes, 2 * opening_bytes_);
  if (file_ == nullptr || file_->size() >= max_bytes) {
    lacks_opening_ = true;
    if (!BeginFile().ok()) return;
  }
  if (lacks_opening_) {
    if (!Append(opening_ + LogLineOf(now, LogLevel::kInfo, kLogContinues)))
      return;
    lacks_opening_ = false;
    opening_bytes_ = file_->size();
  }
  Append(text);
}

void InfoLog::EndOpening() {
  MutexLock lock(mu_);
  is_opening_ = false;
}

void InfoLog::Close() {
  MutexLock lock(mu_);
  is_closed_ = true;
  file_.reset();
}

absl::Status InfoLog::BeginFile() {
  file_.reset();  // First, because the process may have no other descriptor.
  is_torn_ = false;
  LISSOM_RETURN_IF_ERROR(MoveLogsOn(*files_, path_, limits_.files));
  LISSOM_ASSIGN_OR_RETURN(file_, files_->Create(path_, kContext));
  return absl::OkStatus();
}

// Errors are not reported: on a full disk, more messages would make it worse.
bool InfoLog::Append(std::string_view text) {
  const std::string_view pieces[] = {is_torn_ ? "\n" : "", text};
  is_torn_ = !file_->Append(pieces, kContext).ok();
  return !is_torn_;
}

}  // namespace lissom
