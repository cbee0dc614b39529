#include "src/rocksdb/errors.h"

#include <cstdlib>
#include <cstring>
#include <exception>
#include <memory>
#include <new>

#include "absl/strings/str_cat.h"
#include "db/bindings.h"
#include "lissom/status.h"
#include "src/rocksdb/environment.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kNoMemory = "IO error: out of memory";

// Bindings decide by these words what kind of error it is.
const char* WordsFor(absl::StatusCode code, const ErrorDetail& detail) {
  switch (code) {
    case absl::StatusCode::kNotFound:
      return "NotFound";
    case absl::StatusCode::kDataLoss:
      return "Corruption";
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kAlreadyExists:
      return "Invalid argument";
    case absl::StatusCode::kAborted:
      return "Resource busy";
    case absl::StatusCode::kDeadlineExceeded:
      return "Operation timed out";
    case absl::StatusCode::kUnavailable:
      return "Result incomplete";
    case absl::StatusCode::kUnimplemented:
      return "Not implemented";
    case absl::StatusCode::kCancelled:
      return "Shutdown in progress";
    default:
      // A callback in C cannot throw, so it is a merge that has failed.
      return detail.kind == ErrorKind::kCallback ? kFailedMerge : "IO error";
  }
}

// Some errors have another code in RocksDB, or words that programs look for.
std::string BeginningFor(const absl::Status& status) {
  const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail());
  std::string words = WordsFor(status.code(), detail);
  switch (detail.kind) {
    case ErrorKind::kReadOnly:
      return "Not implemented: Not supported operation in read only mode";
    case ErrorKind::kDroppedFamily:
      return "Invalid argument: Invalid column family specified";
    case ErrorKind::kNoBackup:
      return "NotFound: Backup not found";
    case ErrorKind::kFamilyExists:
      return words + ": Column family already exists";
    case ErrorKind::kDatabaseExists:
      return words + ": The database exists (error_if_exists is true)";
    case ErrorKind::kLockTimeout:
      return words + ": Timeout waiting to lock key";
    case ErrorKind::kLocked:
      return words + ": While lock file: " + detail.file +
             ": Resource temporarily unavailable";
    case ErrorKind::kNoSpace:
      return words + ": No space left on device";
    case ErrorKind::kStalled:
      return words + ": Write stall";
    case ErrorKind::kDeadlock:
      return words + ": Deadlock";
    case ErrorKind::kComparator:
      return words + ": The comparator does not match existing comparator";
    default:
      return words;
  }
}

// The result lives as long as the exception that is being handled.
const char* TextOfException() noexcept {
  try {
    throw;
  } catch (const Error& error) {
    return error.what();
  } catch (const std::bad_alloc&) {
    return kNoMemory;
  } catch (const std::length_error&) {
    return kNoMemory;
  } catch (...) {
    return "IO error: a callback has thrown an exception";
  }
}

}  // namespace

std::string TextOf(const absl::Status& status) {
  std::string text = absl::StrCat(BeginningFor(status), ": ", status.message());
  if (bindings::IsLostDirectory(status)) {
    absl::StrAppend(
        &text, ". If a test removes the directory of an open database, set ",
        kRemovalVariable, "=1");
  }
  return text;
}

bool HasKind(const absl::Status& status, ErrorKind kind) {
  return DetailOf(status).value_or(ErrorDetail()).kind == kind;
}

void Throw(const absl::Status& status) { throw Error(TextOf(status)); }

void Refuse(std::string_view what) {
  throw Error(std::string("Not implemented: ").append(what));
}

void Reject(std::string_view what) {
  throw Error(std::string("Invalid argument: ").append(what));
}

void RefuseWithTimestamps(std::string_view what) {
  Refuse(std::string(what) + " in a column family with timestamps");
}

void ReportException(char** errptr) noexcept {
  if (errptr == nullptr) return;
  char* text = strdup(TextOfException());
  if (text == nullptr) text = strdup(kNoMemory);
  // Null would tell the program that the call has succeeded.
  if (text == nullptr) std::abort();
  std::free(*errptr);
  *errptr = text;
}

char* CopyText(std::string_view text) {
  char* const copy = static_cast<char*>(Allocate(text.size() + 1));
  copy[text.copy(copy, text.size())] = '\0';
  return copy;
}

char** CopyTexts(const std::vector<std::string>& texts, size_t* count) {
  std::vector<std::unique_ptr<char, void (*)(void*)>> copies;
  copies.reserve(texts.size());
  for (const std::string& text : texts)
    copies.emplace_back(CopyText(text), Free);
  return ReleaseAll(copies, count);
}

void Free(void* memory) { std::free(memory); }

void Mark::SetToException() noexcept {
  if (std::exchange(is_set_, true)) return;
  try {
    text_ = TextOfException();
  } catch (const std::bad_alloc&) {
    text_.clear();
  }
}

void Mark::SetToRefusal(std::string_view what) noexcept try {
  Refuse(what);
} catch (...) {
  SetToException();
}

void Mark::Throw() const { throw Error(text_.empty() ? kNoMemory : text_); }

}  // namespace lissom::rocksdb_c
