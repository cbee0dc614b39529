// Slices, which refer to bytes that they do not own.
#pragma once

#include <rocksdb/lissom/basics.h>

namespace ROCKSDB_NAMESPACE {

using SequenceNumber = uint64_t;

// Slices that stand for their concatenation.
struct SliceParts {
  SliceParts() = default;
  SliceParts(const Slice* slices, int count)
      : parts(slices), num_parts(count) {}
  const Slice* parts = nullptr;
  int num_parts = 0;
};

class Slice {
 public:
  Slice() = default;
  Slice(const char* bytes, size_t count) : data_(bytes), size_(count) {}
  // NOLINTBEGIN(google-explicit-constructor): programs pass strings as slices.
  Slice(const std::string& text) : Slice(text.data(), text.size()) {}
  Slice(std::string_view text) : Slice(text.data(), text.size()) {}
  Slice(const char* text) : Slice(text, text ? std::strlen(text) : 0) {}
  // NOLINTEND(google-explicit-constructor)
  // Appends the parts to `buffer`, and refers to all of it.
  Slice(const SliceParts& pieces, std::string* buffer) {
    for (int i = 0; i < pieces.num_parts; ++i) {
      buffer->append(pieces.parts[i].ToStringView());
    }
    *this = *buffer;
  }

  const char* data() const { return data_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  char operator[](size_t index) const { return data_[index]; }
  void clear() { *this = Slice(); }
  void remove_prefix(size_t count) { *this = {data_ + count, size_ - count}; }
  void remove_suffix(size_t count) { size_ -= count; }

  std::string_view ToStringView() const { return {data_, size_}; }
  std::string ToString(bool hex = false) const {
    if (!hex) return std::string(ToStringView());
    std::string text;
    for (const char c : ToStringView()) {
      text += kDigits[static_cast<unsigned char>(c) / 16U];
      text += kDigits[static_cast<unsigned char>(c) % 16U];
    }
    return text;
  }
  // Returns false unless the slice consists of pairs of hexadecimal digits.
  bool DecodeHex(std::string* result) const {
    if (result == nullptr || size_ % 2 != 0) return false;
    result->clear();
    for (size_t i = 0, byte = 0; i < size_; ++i) {
      const size_t digit = kDigits.find(data_[i]);
      if (digit == std::string_view::npos) return false;
      byte = byte % 16 * 16 + (digit < 16 ? digit : digit - 6);
      if (i % 2 == 1) *result += static_cast<char>(byte);
    }
    return true;
  }

  int compare(const Slice& other) const {
    return ToStringView().compare(other.ToStringView());
  }
  bool starts_with(const Slice& part) const {
    return size_ >= part.size_ && part.compare({data_, part.size_}) == 0;
  }
  bool ends_with(const Slice& part) const {
    return size_ >= part.size_ &&
           part.compare({data_ + size_ - part.size_, part.size_}) == 0;
  }
  // Returns the length of the common prefix.
  size_t difference_offset(const Slice& other) const {
    const size_t limit = std::min(size_, other.size_);
    size_t offset = 0;
    while (offset < limit && data_[offset] == other.data_[offset]) ++offset;
    return offset;
  }

  const char* data_ = "";  // Both are public in RocksDB.
  size_t size_ = 0;

 private:
  static constexpr std::string_view kDigits = "0123456789ABCDEFabcdef";
};

inline bool operator==(const Slice& a, const Slice& b) {
  return a.ToStringView() == b.ToStringView();
}
inline bool operator!=(const Slice& a, const Slice& b) { return !(a == b); }

// A slice that keeps its bytes alive until it is reset or destroyed, even after
// the database is closed.
class PinnableSlice : public Slice {
 public:
  using CleanupFunction = void (*)(void*, void*);

  PinnableSlice() = default;
  // PinSelf then copies into `buffer`.
  explicit PinnableSlice(std::string* buffer) : buffer_(buffer) {}
  PinnableSlice(PinnableSlice&& other) noexcept : Slice() {
    *this = std::move(other);
  }
  PinnableSlice& operator=(PinnableSlice&& other) noexcept {
    if (this == &other) return *this;
    Reset();
    const bool is_in_own = !other.IsPinned() && other.buffer_ == nullptr;
    own_.swap(other.own_);
    data_ = is_in_own ? own_.data() : other.data_;
    size_ = other.size_;
    buffer_ = std::exchange(other.buffer_, nullptr);
    pin_ = std::exchange(other.pin_, {});
    other.clear();
    return *this;
  }
  ~PinnableSlice() { Reset(); }

  // Refers to `bytes`, and calls `release` with both arguments at the end.
  void PinSlice(const Slice& bytes, CleanupFunction release, void* first,
                void* second) {
    Reset();
    Slice::operator=(bytes);
    pin_ = {release, first, second};
  }
  void PinSelf(const Slice& bytes) {
    GetSelf()->assign(bytes.ToStringView());
    PinSelf();
  }
  void PinSelf() {
    Reset();
    Slice::operator=(*GetSelf());
  }
  std::string* GetSelf() { return buffer_ != nullptr ? buffer_ : &own_; }
  bool IsPinned() const { return pin_.release != nullptr; }
  void remove_prefix(size_t count) {
    if (IsPinned()) return Slice::remove_prefix(count);
    GetSelf()->erase(0, count);
    PinSelf();
  }
  void remove_suffix(size_t count) {
    Slice::remove_suffix(count);
    if (!IsPinned()) GetSelf()->resize(size_);
  }
  void Reset() {
    if (IsPinned()) pin_.release(pin_.first, pin_.second);
    pin_ = {};
    clear();
  }

 private:
  struct Pin {
    CleanupFunction release;
    void* first;
    void* second;
  };

  Pin pin_ = {};
  std::string own_;
  std::string* buffer_ = nullptr;  // Null: `own_`.
};

}  // namespace ROCKSDB_NAMESPACE
