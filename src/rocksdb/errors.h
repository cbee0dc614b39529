// How errors and results reach a C program: as text and bytes from malloc.
//
// Unlike the rest of lissom, this folder passes errors as exceptions. Every
// exported function must catch them anyway, so its generated code does that for
// all, and the hundreds of small functions here return plain values.
//
// A function with an argument `errptr` stores the text of an error there. Any
// other sets the Mark of its object, so that the next use of the object fails.
#ifndef LISSOM_SRC_ROCKSDB_ERRORS_H_
#define LISSOM_SRC_ROCKSDB_ERRORS_H_

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <new>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/status.h"

namespace lissom::rocksdb_c {

// Its text begins with RocksDB's words for the kind of error, and a colon.
struct Error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr const char* kFailedMerge = "Corruption: Merge operator failed";

// Returns the text of an Error for a status that is not OK.
std::string TextOf(const absl::Status& status);

bool HasKind(const absl::Status& status, ErrorKind kind);

[[noreturn]] void Throw(const absl::Status& status);
// Throw "Not implemented: " or "Invalid argument: " with `what`.
[[noreturn]] void Refuse(std::string_view what);
[[noreturn]] void Reject(std::string_view what);
// Refuses `what` because the column family has timestamps.
[[noreturn]] void RefuseWithTimestamps(std::string_view what);

inline void Check(const absl::Status& status) {
  if (!status.ok()) [[unlikely]] {
    Throw(status);
  }
}
template <typename Value>
Value Check(absl::StatusOr<Value> result) {
  Check(result.status());
  return *std::move(result);
}

// Replaces *errptr by the text of the exception that is being handled.
void ReportException(char** errptr) noexcept;

// Returns memory that the program frees.
inline void* Allocate(size_t size) {
  void* const memory = std::malloc(size);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

// Return a copy that the program frees. It is never null, even without bytes.
inline char* Copy(std::string_view bytes, size_t* size) {
  char* const copy = static_cast<char*>(Allocate(bytes.size() + 1));
  *size = bytes.size();
  if (bytes.empty()) return copy;
  return static_cast<char*>(std::memcpy(copy, bytes.data(), bytes.size()));
}
char* CopyText(std::string_view text);  // With a zero at its end.

// Hands objects to the program, in an array that it frees.
template <typename Owner>
auto* ReleaseAll(std::vector<Owner>& owners, size_t* count) {
  using Pointer = typename Owner::pointer;
  auto* const array =
      static_cast<Pointer*>(Allocate((owners.size() + 1) * sizeof(void*)));
  for (size_t i = 0; i < owners.size(); ++i) array[i] = owners[i].release();
  *count = owners.size();
  return array;
}

// Returns an array of copies, for rocksdb_list_column_families_destroy.
char** CopyTexts(const std::vector<std::string>& texts, size_t* count);

// Keeps the first error of calls that cannot return one.
class Mark {
 public:
  bool is_set() const { return is_set_; }
  void SetToException() noexcept;
  void SetToRefusal(std::string_view what) noexcept;  // See Refuse.
  // Throws the error if there is one.
  void Check() const {
    if (is_set_) [[unlikely]] {
      Throw();
    }
  }

 private:
  [[noreturn]] void Throw() const;

  bool is_set_ = false;
  std::string text_;  // Empty: there was no memory.
};

template <typename Handle>
void MarkIfPossible([[maybe_unused]] Handle* handle) noexcept {
  if constexpr (requires { handle->mark.SetToException(); }) {
    handle->mark.SetToException();
  }
}

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_ERRORS_H_
