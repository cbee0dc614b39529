// PosixWorld gives a test a real directory, and removes it afterwards. It also
// checks that the test has closed every descriptor that it opened.
#ifndef LISSOM_TESTS_UTIL_OS_POSIX_WORLD_H_
#define LISSOM_TESTS_UTIL_OS_POSIX_WORLD_H_

#include <fcntl.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/this_system.h"

namespace lissom {

inline std::set<int> OpenDescriptors() {
  std::set<int> descriptors;
  for (const auto& entry :
       std::filesystem::directory_iterator(kDescriptorDirectory)) {
    descriptors.insert(std::stoi(entry.path().filename()));
  }
  // That of the iterator is closed by now.
  std::erase_if(descriptors, [](int fd) { return ::fcntl(fd, F_GETFD) < 0; });
  return descriptors;
}

class PosixWorld : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = ::testing::TempDir() + "lissom_posix_XXXXXX";
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    directory_ = name;
    descriptors_ = OpenDescriptors();
  }
  void TearDown() override {
    EXPECT_EQ(OpenDescriptors(), descriptors_);
    std::error_code error;
    std::filesystem::remove_all(directory_, error);
  }

  static absl::Status Append(WritableFile& file, std::string_view bytes) {
    return file.Append({&bytes, 1}, kContext);
  }
  std::string Path(const std::string& name) const {
    return directory_ + "/" + name;
  }
  std::unique_ptr<WritableFile> Create(const std::string& name) {
    auto file = fs_->Create(Path(name), kContext);
    EXPECT_OK(file);
    return std::move(file).value();
  }
  void Write(const std::string& name, std::string_view bytes) {
    auto file = Create(name);
    ASSERT_OK(Append(*file, bytes));
    ASSERT_OK(file->Close());
  }
  std::string Contents(const std::string& name) const {
    std::ostringstream bytes;
    bytes << std::ifstream(Path(name), std::ios::binary).rdbuf();
    return std::move(bytes).str();
  }

  static constexpr IoContext kContext{};
  std::shared_ptr<FileSystem> fs_ = FileSystem::Posix();
  std::string directory_;
  std::set<int> descriptors_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_UTIL_OS_POSIX_WORLD_H_
