#include "benchmarks/compare/directory_size.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>
#include <stop_token>
#include <system_error>
#include <utility>

namespace lissom::bench {

DirectorySize SizeOfDirectory(const std::string& path) {
  DirectorySize size;
  std::set<ino_t> seen;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(path, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator();
       entry.increment(error)) {
    struct stat file = {};
    if (stat(entry->path().c_str(), &file) != 0 || !S_ISREG(file.st_mode)) {
      continue;
    }
    const auto bytes = static_cast<uint64_t>(file.st_size);
    if (entry->path().extension() == ".sst") size.table_bytes += bytes;
    // A WAL that a flush adopts has two names for a moment.
    if (!seen.insert(file.st_ino).second && file.st_nlink > 1) continue;
    size.file_bytes += bytes;
    size.allocated_bytes += static_cast<uint64_t>(file.st_blocks) * 512;
  }
  return size;
}

DirectoryWatcher::DirectoryWatcher(std::string path)
    : path_(std::move(path)),
      peak_(SizeOfDirectory(path_)),
      thread_([this](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
          std::this_thread::sleep_for(std::chrono::milliseconds(10));
          Look();
        }
      }) {}

DirectorySize DirectoryWatcher::Stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
  Look();
  return peak_;
}

void DirectoryWatcher::Look() {
  const DirectorySize now = SizeOfDirectory(path_);
  peak_.file_bytes = std::max(peak_.file_bytes, now.file_bytes);
  peak_.table_bytes = std::max(peak_.table_bytes, now.table_bytes);
  peak_.allocated_bytes = std::max(peak_.allocated_bytes, now.allocated_bytes);
}

}  // namespace lissom::bench
