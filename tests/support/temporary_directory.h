// A real directory for a test, which ends with its object.
#ifndef LISSOM_TESTS_SUPPORT_TEMPORARY_DIRECTORY_H_
#define LISSOM_TESTS_SUPPORT_TEMPORARY_DIRECTORY_H_

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace lissom {

class TemporaryDirectory {
 public:
  explicit TemporaryDirectory(const std::string& name)
      : path_(absl::StrCat(testing::TempDir(), "/", name, "_", getpid())) {
    std::filesystem::create_directories(path_);
  }
  ~TemporaryDirectory() { std::filesystem::remove_all(path_); }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const std::string& path() const { return path_; }

  // Creates or replaces a file in it, and returns its path.
  std::string Write(const std::string& name, const std::string& bytes) const {
    std::string path = absl::StrCat(path_, "/", name);
    std::ofstream(path, std::ios::binary) << bytes;
    return path;
  }

 private:
  const std::string path_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_TEMPORARY_DIRECTORY_H_
