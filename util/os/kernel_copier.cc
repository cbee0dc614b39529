#include "util/os/kernel_copier.h"

#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include "util/guarded.h"
#include "util/os/file_limit.h"
#include "util/os/posix_descriptor.h"
#include "util/os/system/files.h"
#include "util/threads/while_used.h"

namespace lissom {

struct KernelCopier::SharedFile {
  static constexpr size_t kBytes = kSlots * kMaxBytes;
  ~SharedFile() {
    if (memory != MAP_FAILED) ::munmap(memory, kBytes);
  }

  const Descriptor file{sys::mapping::CreateMemoryFile()};
  // The file is only as long as the slots that have been used.
  void* const memory = ::mmap(nullptr, kBytes, PROT_READ | PROT_WRITE,
                              MAP_SHARED, file.get(), 0);
  std::atomic<uint64_t> taken{0};  // One bit for each slot.
};

bool KernelCopier::Open() noexcept {
  static constinit StaticWhileUsed<SharedFile> of_process;
  std::shared_ptr<SharedFile> shared;
  Quietly([&] {
    shared = of_process.it.Get([] { return std::make_shared<SharedFile>(); });
  });
  if (shared == nullptr || shared->memory == MAP_FAILED) return false;
  uint64_t taken = shared->taken;
  do {
    if (taken == UINT64_MAX) return false;
  } while (!shared->taken.compare_exchange_weak(taken, taken | (taken + 1)));
  const size_t end =
      static_cast<size_t>(std::countr_one(taken) + 1) * kMaxBytes;
  file_ = std::move(shared);
  fd_ = file_->file.get();
  offset_ = static_cast<off_t>(end - kMaxBytes);
  slot_ = static_cast<char*>(file_->memory) + offset_;
  // Once its pages exist, a store into the slot cannot raise SIGBUS. A failed
  // fallocate could take back the pages of other slots, so this writes them.
  static constexpr char kZeros[kMaxBytes] = {};
  if (end > ProcessFileSizeLimit() ||
      ::pwrite(fd_, kZeros, kMaxBytes, offset_) != ssize_t{kMaxBytes}) {
    Close();
  }
  return file_ != nullptr;
}

bool KernelCopier::Copy(std::string_view bytes, char* to) {
  std::memcpy(slot_, bytes.data(), bytes.size());
  return sys::mapping::ReadMemoryFile(fd_, to, bytes.size(), offset_) ==
         static_cast<ssize_t>(bytes.size());
}

void KernelCopier::Close() {
  if (file_ == nullptr) return;
  file_->taken ^= uint64_t{1} << (static_cast<size_t>(offset_) / kMaxBytes);
  file_.reset();
}

}  // namespace lissom
