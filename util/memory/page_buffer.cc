#include "util/memory/page_buffer.h"

#include <utility>

#include "util/memory/mapping.h"

namespace lissom {

void PageBuffer::Resize(size_t size) {
  if (size > capacity_) {
    Release();
    data_ = size < kMappedBytes ? new char[size]
                                : MapOrAllocate(size, /*huge=*/false);
    capacity_ = size;
  }
  size_ = size;
}

void PageBuffer::Release() {
  size_ = 0;
  char* const data = std::exchange(data_, nullptr);
  const size_t capacity = std::exchange(capacity_, 0);
  if (capacity >= kMappedBytes) {
    UnmapOrFree(data, capacity);
  } else {
    delete[] data;
  }
}

}  // namespace lissom
