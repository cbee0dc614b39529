// PageBuffer holds bytes that are read or written in one piece. A large buffer
// has a mapping of its own, which goes back to the system as soon as it is
// freed. If malloc allocated it, the memory would stay with the process, and
// malloc would raise the size from which it uses mappings.
// Thread-compatible.
#ifndef LISSOM_UTIL_MEMORY_PAGE_BUFFER_H_
#define LISSOM_UTIL_MEMORY_PAGE_BUFFER_H_

#include <cstddef>

namespace lissom {

class PageBuffer {
 public:
  // Buffers of this size and larger ones have their own mapping.
  static constexpr size_t kMappedBytes = size_t{512} << 10;

  PageBuffer() = default;
  ~PageBuffer() { Release(); }
  PageBuffer(const PageBuffer&) = delete;
  PageBuffer& operator=(const PageBuffer&) = delete;

  // Sets the size. If the buffer has to grow, its memory moves and the content
  // is lost. Throws std::bad_alloc if there is no memory; the buffer is then
  // empty.
  void Resize(size_t size);
  // Sets the size to 0, but keeps the memory.
  void Clear() { size_ = 0; }

  char* data() { return data_; }
  const char* data() const { return data_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

 private:
  void Release();

  char* data_ = nullptr;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_PAGE_BUFFER_H_
