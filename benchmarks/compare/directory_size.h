// The size of a database's directory, at one moment and at its peak.
#ifndef LISSOM_BENCHMARKS_COMPARE_DIRECTORY_SIZE_H_
#define LISSOM_BENCHMARKS_COMPARE_DIRECTORY_SIZE_H_

#include <cstdint>
#include <string>
#include <thread>

namespace lissom::bench {

struct DirectorySize {
  uint64_t file_bytes = 0;  // The lengths of all files, also in subdirectories.
  // The part of them that is in tables and automatic blob files.
  uint64_t table_bytes = 0;
  // What du shows: with the space that is allocated behind the ends of files.
  uint64_t allocated_bytes = 0;
};

// Files that go while they are counted are left out, and a file with several
// names counts once. A missing directory has the size 0.
DirectorySize SizeOfDirectory(const std::string& path);

// Measures a directory now, and then every 10 milliseconds in its own thread.
// Thread-compatible.
class DirectoryWatcher {
 public:
  explicit DirectoryWatcher(std::string path);
  DirectoryWatcher(const DirectoryWatcher&) = delete;
  DirectoryWatcher& operator=(const DirectoryWatcher&) = delete;

  // Measures a last time, and returns the maximum of each member.
  DirectorySize Stop();

 private:
  void Look();

  const std::string path_;
  DirectorySize peak_;  // Only thread_ uses it while that runs.
  std::jthread thread_;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_DIRECTORY_SIZE_H_
