// PinnedValue holds a value that was read from a database. A small value is
// copied. A large value stays in the memtable or the cached block where it was
// found, and PinnedValue pins that memory. Reuse one object for many reads.
//
// It is thread-compatible. The bytes stay valid until the object is reset,
// assigned to, reused or destroyed, even if the database is closed.
#ifndef LISSOM_PINNED_VALUE_H_
#define LISSOM_PINNED_VALUE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT PinnedValue {
 public:
  // Values up to this size are copied inline, larger ones are pinned.
  static constexpr size_t kInlineBytes = 256;

  PinnedValue() = default;  // Creates an empty value.
  ~PinnedValue() { Reset(); }
  // Moves the value from `other`, which is left empty. Views that `other`
  // returned become invalid.
  PinnedValue(PinnedValue&& other) noexcept { *this = std::move(other); }
  PinnedValue& operator=(PinnedValue&& other) noexcept;
  PinnedValue(const PinnedValue&) = delete;
  PinnedValue& operator=(const PinnedValue&) = delete;

  // Returns the bytes of the value, without copying them.
  std::string_view view() const { return view_; }
  // Returns a copy of the value.
  std::string ToString() const { return std::string(view_); }
  void Reset();  // Empties the value and releases any pinned memory.

  // For internal use: copies `value`, which is at most kInlineBytes long.
  void CopyInline(std::string_view value);
  // For internal use: refers to `value`, and calls release(owner) once when the
  // value is no longer needed.
  void Pin(std::string_view value, void* owner, void (*release)(void*));

 private:
  std::string_view view_;
  void* owner_ = nullptr;
  void (*release_)(void*) = nullptr;
  char inline_[kInlineBytes];
};

}  // namespace lissom

#endif  // LISSOM_PINNED_VALUE_H_
