// PinnedValue holds a value that was read from a database. It copies a small
// value. A large one is not copied: it stays in the memtable or the cached
// block where it was found, and PinnedValue keeps that in memory. Reuse one
// object for many reads.
//
// Thread-compatible. The bytes stay valid until the object is reset, assigned,
// reused or destroyed, even if the database is closed.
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

  PinnedValue() = default;  // Makes an empty value.
  ~PinnedValue() { Reset(); }
  // Takes the value of `other`, which is then empty. Its views are not valid
  // any more.
  PinnedValue(PinnedValue&& other) noexcept { *this = std::move(other); }
  PinnedValue& operator=(PinnedValue&& other) noexcept;
  PinnedValue(const PinnedValue&) = delete;
  PinnedValue& operator=(const PinnedValue&) = delete;

  // Returns the bytes of the value, without copying them.
  std::string_view view() const { return view_; }
  // Returns a copy of the value.
  std::string ToString() const { return std::string(view_); }
  void Reset();  // Makes it empty and releases the memory that it has pinned.

  // For the engine: copies `value`, which has at most kInlineBytes.
  void CopyInline(std::string_view value);
  // For the engine: refers to `value`, and calls release(owner) once at the
  // end.
  void Pin(std::string_view value, void* owner, void (*release)(void*));

 private:
  std::string_view view_;
  void* owner_ = nullptr;
  void (*release_)(void*) = nullptr;
  char inline_[kInlineBytes];
};

}  // namespace lissom

#endif  // LISSOM_PINNED_VALUE_H_
