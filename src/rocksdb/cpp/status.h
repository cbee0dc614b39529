// The result of a call, and the helpers with which the other headers call the
// C API.
#pragma once

#include <rocksdb/lissom/calls.h>
#include <rocksdb/lissom/object_calls.h>
#include <rocksdb/lissom/slice.h>

namespace ROCKSDB_NAMESPACE {

class Status {
 public:
  // The enums, and for each code functions such as NotFound and IsNotFound.
#include <rocksdb/lissom/Status.inc>

  Status() = default;
  Status(Code code, SubCode subcode, Severity severity, const Slice& text)
      : Status(code, subcode, text, Slice()) {
    severity_ = severity;
  }
  static Status OK() { return {}; }
  bool ok() const { return code_ == kOk; }

  Code code() const { return code_; }
  SubCode subcode() const { return subcode_; }
  // It is kNoError in every status of the library.
  Severity severity() const { return severity_; }
  // Returns the message without the words for the codes, or null.
  const char* getState() const { return state_ ? state_->c_str() : nullptr; }
  void PermitUncheckedError() const {}
  void MustCheck() const {}
  Status& UpdateIfOk(const Status& other) {
    return ok() ? *this = other : *this;
  }
  bool operator==(const Status& other) const { return code_ == other.code_; }
  bool operator!=(const Status& other) const { return code_ != other.code_; }

  std::string ToString() const {
    if (ok()) return "OK";
    std::string text = std::string(kCodeWords[code_]) + ": ";
    text += kSubCodeWords[subcode_];
    if (state_ == nullptr) return text;
    return text + (subcode_ == kNone ? "" : ": ") + *state_;
  }

  // Reads an error of the C API, which has the form of ToString.
  static Status LissomFromText(const char* given) {
    std::string_view rest = given;
    const auto code = static_cast<Code>(TakeWords(kCodeWords, rest));
    const auto subcode = static_cast<SubCode>(TakeWords(kSubCodeWords, rest));
    if (code == kOk) return IOError(given);
    return rest.empty() ? Status(code, subcode)
                        : Status(code, subcode, rest, Slice());
  }

 private:
  Status(Code code, SubCode subcode) : code_(code), subcode_(subcode) {}
  Status(Code code, SubCode subcode, const Slice& text, const Slice& more)
      : code_(code),
        subcode_(subcode),
        state_(std::make_shared<const std::string>(
            text.ToString() + (more.empty() ? "" : ": ") + more.ToString())) {}

  // If `rest` begins with one of `words`, removes it and the following colon,
  // and returns its index. Otherwise returns 0.
  template <size_t kCount>
  static size_t TakeWords(const std::string_view (&words)[kCount],
                          std::string_view& rest) {
    const std::string_view first = rest.substr(0, rest.find(": "));
    const auto* const found = std::find(words, words + kCount, first);
    if (first.empty() || found == words + kCount) return 0;
    rest.remove_prefix(std::min(rest.size(), first.size() + 2));
    return static_cast<size_t>(found - words);
  }

  Code code_ = kOk;
  SubCode subcode_ = kNone;
  Severity severity_ = kNoError;
  std::shared_ptr<const std::string> state_;
};

class IOStatus : public Status {
 public:
  IOStatus() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): the factories return a Status.
  IOStatus(Status status) : Status(std::move(status)) {}
};

// This namespace is private to the headers.
namespace lissom_c {

[[gnu::cold, gnu::noinline]] inline Status TakeError(char* error) {
  const std::unique_ptr<char, void (*)(void*)> owner(error, rocksdb_free);
  return Status::LissomFromText(error);
}
inline Status StatusOf(char* error) {
  return error == nullptr ? Status() : TakeError(error);
}
// The status of a read that has returned no value.
inline Status Missing(char* error) {
  return error == nullptr ? Status::NotFound() : TakeError(error);
}

// Calls a C function whose last argument receives its error.
template <typename Function, typename... Arguments>
Status Call(Function function, Arguments... arguments) {
  char* error = nullptr;
  function(arguments..., &error);
  return StatusOf(error);
}

// The C API creates null if there is no memory. This throws instead.
template <typename Handle>
Handle* Created(Handle* handle) {
#ifdef __cpp_exceptions
  if (handle == nullptr) throw std::bad_alloc();
#endif
  if (handle == nullptr) std::abort();
  return handle;
}

// Selects the constructor that takes over a handle of the C API.
struct Adopt {};

template <typename Handle>
using Owner = std::unique_ptr<Handle, void (*)(Handle*)>;

template <typename Handle>
Owner<Handle> Own(Handle* handle, void (*destroy)(Handle*)) {
  return {Created(handle), destroy};
}

// Runs a program's callback, and returns `failed` if it throws, because an
// exception must not unwind through the C API.
template <typename Result, typename Callback>
Result Guarded([[maybe_unused]] Result failed, Callback callback) noexcept {
#ifdef __cpp_exceptions
  try {
    return callback();
  } catch (...) {
    return failed;
  }
#else
  return callback();
#endif
}

// In the C API a null pointer means that there is no such bound.
inline rocksdb_slice_t BoundOf(const Slice* key) {
  if (key == nullptr) return {nullptr, 0};
  return {key->empty() ? "" : key->data(), key->size()};
}

// Calls a C function that returns a pinned value, and passes that to `value`.
template <typename Function, typename... Arguments>
Status Pin(PinnableSlice* value, Function function, Arguments... arguments) {
  value->Reset();
  char* error = nullptr;
  rocksdb_pinnableslice_t* const pinned = function(arguments..., &error);
  if (pinned == nullptr) return Missing(error);
  const auto release = [](void* its, void*) {
    rocksdb_pinnableslice_destroy(static_cast<rocksdb_pinnableslice_t*>(its));
  };
  Slice bytes;
  bytes.data_ = rocksdb_pinnableslice_value(pinned, &bytes.size_);
  value->PinSlice(bytes, release, pinned, nullptr);
  return Status::OK();
}

// Takes over a text from malloc. Without a size it ends with a zero byte.
inline std::string TakeText(char* text, const size_t* size = nullptr) {
  const std::unique_ptr<char, void (*)(void*)> owner(Created(text),
                                                     rocksdb_free);
  return size == nullptr ? std::string(text) : std::string(text, *size);
}

// Takes over a result of `count` texts.
inline std::vector<std::string> TakeTexts(char** texts, size_t count) {
  const auto destroy = [count](char** all) {
    rocksdb_list_column_families_destroy(all, count);
  };
  const std::unique_ptr<char*, decltype(destroy)> owner(texts, destroy);
  return {texts, texts + count};
}

}  // namespace lissom_c
}  // namespace ROCKSDB_NAMESPACE
