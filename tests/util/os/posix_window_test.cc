// FileWindow alone. db/wal/mapped_log_test has the files that use one.
#include "util/os/posix_window.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <string>

#include "gtest/gtest.h"
#include "tests/support/this_system.h"
#include "tests/util/os/posix_world.h"
#include "util/os/posix_descriptor.h"

namespace lissom::posix_window_test {
namespace {

constexpr uint64_t kBytes = FileWindow::kBytes;

class FileWindowTest : public PosixWorld {
 protected:
  // Creates the file "f", which is full of dots, and opens it.
  Descriptor NewFile(uint64_t size, int mode = O_RDWR) {
    expected_.assign(size, '.');
    Write("f", expected_);
    return Descriptor(::open(Path("f").c_str(), mode | O_CLOEXEC));
  }
  void Store(FileWindow& window, uint64_t offset, size_t size) {
    const std::string bytes =
        std::string("abcdefghijklmnopqrstuvwxyz").substr(0, size);
    window.Store(offset, bytes);
    expected_.replace(offset, size, bytes);
  }
  int Mappings() const {
    const std::string name = directory_.substr(directory_.rfind('/')) + "/f";
    std::ifstream maps("/proc/self/maps");
    int count = 0;
    for (std::string line; std::getline(maps, line);) {
      if (line.ends_with(name)) ++count;
    }
    return count;
  }

  std::string expected_;
};

TEST_F(FileWindowTest, AStoreOfAnyLengthIsInTheFileAtOnceAndAlone) {
  const Descriptor file = NewFile(1000);
  FileWindow window;
  window.Map(file.get(), 1000);
  ASSERT_EQ(window.end(), 1000u);
  for (size_t size = 0; size <= 26; ++size) Store(window, 33 * size, size);
  EXPECT_EQ(Contents("f"), expected_);
}

TEST_F(FileWindowTest, BeginsAtAMultipleOfItsSizeAndReplacesThePreviousOne) {
  if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  const Descriptor file = NewFile(2 * kBytes + 20);
  FileWindow window;
  for (const uint64_t begin : {uint64_t{0}, kBytes, 2 * kBytes}) {
    const uint64_t end = begin + (begin < 2 * kBytes ? kBytes : 20);
    window.Map(file.get(), end);
    ASSERT_EQ(window.end(), end);
    EXPECT_EQ(Mappings(), 1);
    Store(window, begin, 9);
    Store(window, end - 9, 9);
  }
  window.Unmap();
  EXPECT_EQ(window.end(), 0u);
  EXPECT_EQ(Mappings(), 0);
  EXPECT_TRUE(Contents("f") == expected_);
}

TEST_F(FileWindowTest, NothingIsMappedAfterAFailureOrAfterItsEnd) {
  if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  const Descriptor read_only = NewFile(100, O_RDONLY);
  const Descriptor file(::open(Path("f").c_str(), O_RDWR | O_CLOEXEC));
  {
    FileWindow window;
    window.Map(file.get(), 100);
    window.Map(read_only.get(), 100);
    EXPECT_EQ(window.end(), 0u);
    EXPECT_EQ(Mappings(), 0);
    window.Map(file.get(), 100);
    EXPECT_EQ(Mappings(), 1);
  }
  EXPECT_EQ(Mappings(), 0);
}

#ifdef LISSOM_PORTABLE
TEST_F(FileWindowTest, IsNeverSafeOnThePortablePath) {
  EXPECT_FALSE(FileWindow::IsSafeFor(NewFile(100).get()));
}
#else
// A store would raise SIGBUS.
TEST_F(FileWindowTest, PagesThatTheKernelCannotProvideAreNotMapped) {
  constexpr int kPopulateWrite = 23;
  if (::madvise(nullptr, 0, kPopulateWrite) != 0) {
    GTEST_SKIP() << "no MADV_POPULATE_WRITE";
  }
  const Descriptor file = NewFile(100);
  FileWindow window;
  window.Map(file.get(), 2 * kBytes);
  EXPECT_EQ(window.end(), 0u);
  EXPECT_EQ(Mappings(), 0);
}

TEST_F(FileWindowTest, IsSafeOnlyForKnownFileSystems) {
  const Descriptor in_tmpfs(::memfd_create("f", MFD_CLOEXEC));
  // Not a file of /proc/self: qemu-user replaces some by copies in memory.
  const Descriptor in_proc(::open("/proc/version", O_RDONLY | O_CLOEXEC));
  ASSERT_GE(in_proc.get(), 0);
  EXPECT_TRUE(FileWindow::IsSafeFor(in_tmpfs.get()));
  EXPECT_FALSE(FileWindow::IsSafeFor(in_proc.get()));
  EXPECT_FALSE(FileWindow::IsSafeFor(-1));
}
#endif

}  // namespace
}  // namespace lissom::posix_window_test
