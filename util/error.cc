#include "util/error.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <system_error>

#include "absl/base/config.h"
#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The URL names the header that explains the payload. The payload is text,
// because absl::Status::ToString prints payloads. It leaves out the fields that
// have their default value.
constexpr char kPayloadUrl[] = "lissom/status.h#ErrorDetail";
// Few errors have the other fields, and names may have any bytes. So each has a
// payload of its own, which is absent if the field is empty.
constexpr char kKeyUrl[] = "lissom/status.h#ErrorDetail::key";
constexpr char kStallCauseUrl[] = "lissom/status.h#ErrorDetail::stall_cause";
constexpr char kFamilyUrl[] = "lissom/status.h#ErrorDetail::family";
constexpr char kStoredNameUrl[] = "lissom/status.h#ErrorDetail::stored_name";

// The Cord copies `text`. The constructor that moves a string has another
// symbol since clang 18 than in an Abseil that GCC has built, and would not
// link.
void SetText(absl::Status& status, const char* url, const std::string& text) {
  if (text.empty()) {
    status.ErasePayload(url);
  } else {
    status.SetPayload(url, absl::Cord(text));
  }
}

std::string GetText(const absl::Status& status, const char* url) {
  const absl::optional<absl::Cord> cord = status.GetPayload(url);
  return cord.has_value() ? std::string(*cord) : std::string();
}

// The names of the values of ErrorKind and Severity in the payload.
constexpr auto kKindNames = std::to_array<std::string_view>(
    {"other",           "io",           "corruption",     "missing_file",
     "no_space",        "no_resources", "permission",     "locked",
     "callback",        "stalled",      "no_database",    "foreign_files",
     "comparator",      "forked",       "merge_operator", "conflict",
     "deadlock",        "read_only",    "dropped_family", "family_exists",
     "database_exists", "no_backup",    "lock_timeout",   "key_too_long",
     "own_table"});
constexpr auto kSeverityNames =
    std::to_array<std::string_view>({"call", "job", "writes"});

// A value without a name is written as its number.
template <typename Enum>
std::string NameIn(std::span<const std::string_view> names, Enum value) {
  const auto number = static_cast<size_t>(value);
  return number < names.size() ? std::string(names[number])
                               : absl::StrCat(number);
}

template <typename Enum>
Enum ValueIn(std::span<const std::string_view> names, absl::string_view name) {
  int number = 0;
  if (absl::SimpleAtoi(name, &number)) return static_cast<Enum>(number);
  const auto found = std::ranges::find(names, ToStd(name));
  return found == names.end() ? Enum{}
                              : static_cast<Enum>(found - names.begin());
}

// If `text` begins with `label`, removes it and the word after it, and returns
// that word. Otherwise returns an empty view.
absl::string_view TakeField(absl::string_view& text, absl::string_view label) {
  if (!absl::ConsumePrefix(&text, label)) return {};
  const absl::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(word.size());
  return word;
}

struct Mapping {
  absl::StatusCode code;
  ErrorKind kind;
};

Mapping MapErrno(int error_number) {
  switch (error_number) {
    case ENOENT:
    case ENOTDIR:
      return {absl::StatusCode::kDataLoss, ErrorKind::kMissingFile};
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return {absl::StatusCode::kResourceExhausted, ErrorKind::kNoSpace};
    case EMFILE:
    case ENFILE:
    case ENOMEM:
      return {absl::StatusCode::kResourceExhausted, ErrorKind::kNoResources};
    case EROFS:
    case EACCES:
    case EPERM:
      return {absl::StatusCode::kPermissionDenied, ErrorKind::kPermission};
    case EEXIST:
      return {absl::StatusCode::kAlreadyExists, ErrorKind::kOther};
    case ENAMETOOLONG:
    case ELOOP:
      return {absl::StatusCode::kInvalidArgument, ErrorKind::kOther};
    default:
      return {absl::StatusCode::kInternal, ErrorKind::kIo};
  }
}

// Returns the detail of `s`. If it is missing or says kOther, the kind follows
// from the status code.
ErrorDetail KnownDetail(const absl::Status& s) {
  ErrorDetail detail = DetailOf(s).value_or(ErrorDetail{});
  if (detail.kind == ErrorKind::kOther && absl::IsResourceExhausted(s)) {
    detail.kind = ErrorKind::kNoResources;
  }
  return detail;
}

}  // namespace

absl::Status WithDetail(absl::Status status, const ErrorDetail& detail) {
  const std::string message = PrintableText(ToStd(status.message()));
  if (message != ToStd(status.message())) status = Reworded(status, message);
  std::string fields = "kind=" + NameIn(kKindNames, detail.kind);
  if (detail.severity != Severity::kCall) {
    absl::StrAppend(&fields,
                    " severity=", NameIn(kSeverityNames, detail.severity));
  }
  if (detail.error_number != 0) {
    absl::StrAppend(&fields, " errno=", detail.error_number);
  }
  if (detail.offset != ErrorDetail::kNoOffset) {
    absl::StrAppend(&fields, " offset=", detail.offset);
  }
  if (!detail.file.empty()) absl::StrAppend(&fields, " file=", detail.file);
  SetText(status, kPayloadUrl, fields);
  SetText(status, kKeyUrl, detail.key);
  SetText(status, kStallCauseUrl,
          detail.stall_cause.has_value()
              ? absl::StrCat(static_cast<int>(*detail.stall_cause))
              : "");
  SetText(status, kFamilyUrl, detail.family);
  SetText(status, kStoredNameUrl, detail.stored_name);
  return status;
}

std::optional<ErrorDetail> DetailOf(const absl::Status& s) {
  const std::string payload = GetText(s, kPayloadUrl);
  absl::string_view rest = payload;
  const absl::string_view kind = TakeField(rest, "kind=");
  if (kind.empty()) return std::nullopt;  // Not written by WithDetail.
  ErrorDetail detail;
  detail.kind = ValueIn<ErrorKind>(kKindNames, kind);
  detail.severity =
      ValueIn<Severity>(kSeverityNames, TakeField(rest, " severity="));
  if (int number = 0; absl::SimpleAtoi(TakeField(rest, " errno="), &number)) {
    detail.error_number = number;
  }
  if (uint64_t offset = 0;
      absl::SimpleAtoi(TakeField(rest, " offset="), &offset)) {
    detail.offset = offset;
  }
  if (!rest.empty() && !absl::ConsumePrefix(&rest, " file="))
    return std::nullopt;
  detail.file = std::string(rest);
  detail.key = GetText(s, kKeyUrl);
  if (int cause = 0; absl::SimpleAtoi(GetText(s, kStallCauseUrl), &cause)) {
    detail.stall_cause = static_cast<StallCause>(cause);
  }
  detail.family = GetText(s, kFamilyUrl);
  detail.stored_name = GetText(s, kStoredNameUrl);
  return detail;
}

ErrorKind KindOf(const absl::Status& s) {
  return DetailOf(s).value_or(ErrorDetail{}).kind;
}

absl::Status Reworded(const absl::Status& status, std::string_view message) {
  absl::Status changed(status.code(), ToAbsl(message));
  status.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) {
    changed.SetPayload(url, payload);
  });
  return changed;
}

absl::Status KeyTooLongError() {
  return WithDetail(absl::InvalidArgumentError("the key is larger than 8 MiB"),
                    {.kind = ErrorKind::kKeyTooLong});
}

bool IsMissingFile(const absl::Status& s) {
  return KindOf(s) == ErrorKind::kMissingFile;
}

bool IsLinkImpossible(const absl::Status& s) {
  if (absl::IsUnimplemented(s)) return true;
  const int error = DetailOf(s).value_or(ErrorDetail{}).error_number;
  switch (error) {
    case EXDEV:
    case EMLINK:
    case EPERM:   // Also if the file system has no links (vfat).
    case EACCES:  // The same on Android.
    case ENOSYS:
    case EOPNOTSUPP:
      return true;
    default:
      return error == ENOTSUP;  // Only on Linux it equals EOPNOTSUPP.
  }
}

bool IsTransient(const absl::Status& s) {
  const ErrorDetail detail = KnownDetail(s);
  if (detail.severity == Severity::kWrites) return false;
  switch (detail.kind) {
    case ErrorKind::kNoSpace:
    case ErrorKind::kNoResources:
    case ErrorKind::kStalled:
      return true;
    case ErrorKind::kIo:
      return detail.error_number == EINTR || detail.error_number == EAGAIN ||
             detail.error_number == ETIMEDOUT || detail.error_number == EIO;
    default:
      return false;
  }
}

absl::Status ErrnoError(int error_number, std::string_view what,
                        std::string_view file, uint64_t offset) {
  const Mapping mapping = MapErrno(error_number);
  std::string message = absl::StrCat(ToAbsl(file), ": ", ToAbsl(what));
  if (offset != ErrorDetail::kNoOffset)
    absl::StrAppend(&message, " at ", offset);
  absl::StrAppend(&message, ": ",
                  std::generic_category().message(error_number));
  return WithDetail(absl::Status(mapping.code, message),
                    {.kind = mapping.kind,
                     .error_number = error_number,
                     .file = std::string(file),
                     .offset = offset});
}

absl::Status CorruptionError(std::string_view file, uint64_t offset,
                             std::string_view what) {
  return WithDetail(
      absl::DataLossError(absl::StrCat(ToAbsl(file), ": ", ToAbsl(what),
                                       " at offset ", offset)),
      {.kind = ErrorKind::kCorruption,
       .file = std::string(file),
       .offset = offset});
}

absl::Status MissingFileError(std::string_view file, std::string_view what) {
  return WithDetail(
      absl::DataLossError(absl::StrCat(ToAbsl(file), ": ", ToAbsl(what))),
      {.kind = ErrorKind::kMissingFile,
       .file = std::string(file),
       .offset = 0});
}

absl::Status PathError(ErrorKind kind, std::string_view path,
                       std::string_view what) {
  return WithDetail(absl::InvalidArgumentError(
                        absl::StrCat(ToAbsl(path), ": ", ToAbsl(what))),
                    {.kind = kind, .file = std::string(path)});
}

absl::Status LatchedError(const absl::Status& cause) {
  ErrorDetail detail = KnownDetail(cause);
  detail.severity = Severity::kWrites;
  return WithDetail(absl::FailedPreconditionError(absl::StrCat(
                        "writes are rejected because of an earlier failure, "
                        "until you call Resume or reopen the database: ",
                        PlainText(cause))),
                    detail);
}

absl::Status ClosedError() {
  return FailedRead(absl::CancelledError("the database was closed"));
}

constinit thread_local uint64_t failed_reads_of_thread = 0;

absl::Status FailedRead(absl::Status error) {
  if (absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error))
    return error;
  if (!absl::IsInvalidArgument(error)) ++failed_reads_of_thread;
  return error;
}

std::string PlainText(const absl::Status& status) {
  return status.ToString(absl::StatusToStringMode::kWithNoExtraData);
}

std::string LogText(const absl::Status& status) {
  if (GetText(status, kKeyUrl).empty()) return PlainText(status);
  return absl::StrCat(absl::StatusCodeToString(status.code()),
                      ": a merge operator or a compaction filter has failed; "
                      "its message is not logged, because it names a key");
}

absl::Status CopyForThread(const absl::Status& status) {
#ifdef ABSL_HAVE_THREAD_SANITIZER
  absl::Status copy(status.code(), std::string(status.message()));
  status.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) {
    const std::string bytes(payload);
    copy.SetPayload(url, absl::Cord(bytes));
  });
  return copy;
#else
  return status;
#endif
}

}  // namespace lissom
