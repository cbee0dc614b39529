// FileMapping is a read-only mapping of a whole file that does not change.
//
// A load cannot return an error. If the kernel cannot provide the page, the
// process gets SIGBUS.
// Threads: thread-safe after Map.
#ifndef LISSOM_UTIL_OS_POSIX_MAPPING_H_
#define LISSOM_UTIL_OS_POSIX_MAPPING_H_

#include <cstdint>
#include <string_view>

namespace lissom {

class FileMapping {
 public:
  // Linux allows a process 65,530 mappings, and malloc needs some of them.
  static constexpr int kMaxOfProcess = 16384;

  FileMapping() = default;
  FileMapping(const FileMapping&) = delete;
  FileMapping& operator=(const FileMapping&) = delete;
  ~FileMapping();

  // If that fails, or the process has too many, nothing is mapped. Requires:
  // nothing is mapped yet, and the file has this size.
  void Map(int fd, uint64_t size);

  std::string_view bytes() const { return bytes_; }

 private:
  std::string_view bytes_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_MAPPING_H_
