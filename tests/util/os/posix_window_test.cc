// FileWindow alone. db/wal/mapped_log_test has the files that use one.
#include "util/os/posix_window.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "tests/util/os/posix_world.h"
#include "util/os/posix_descriptor.h"
#include "util/os/system/files.h"
#include "util/random.h"

namespace lissom::posix_window_test {
namespace {

#ifdef LISSOM_PORTABLE
TEST(FileWindowSafety, IsNeverSafeOnThePortablePath) {
  const Descriptor directory(::open(".", O_RDONLY | O_CLOEXEC));
  EXPECT_FALSE(FileWindow::IsSafeFor(directory.get()));
}
#else
constexpr uint64_t kKiB = 1024;
constexpr uint64_t kFileBytes = 2048 * kKiB;

class FileWindowTest : public PosixWorld {
 protected:
  void SetUp() override {
    PosixWorld::SetUp();
    // The dots show which bytes a window has touched.
    Write("f", std::string(kFileBytes, '.'));
    Reopen(O_RDWR);
    if (!FileWindow::IsSafeFor(file_.get())) {
      GTEST_SKIP() << "files in " << directory_ << " are not mapped";
    }
  }
  void TearDown() override {
    window_.reset();
    EXPECT_EQ(Mappings(), 0);
    file_.Close();
    PosixWorld::TearDown();
  }
  void Reopen(int mode) {
    file_ = Descriptor(::open(Path("f").c_str(), mode | O_CLOEXEC));
    window_.emplace(file_.get());
  }

  // Does what the owner of a window does. Returns whether the window took it.
  bool AppendRecord(size_t size, uint64_t reserved = kFileBytes) {
    const std::string record(size, static_cast<char>('a' + ++records_ % 26));
    const bool taken = window_->Append(appended_.size(), record, reserved);
    if (!taken) {
      EXPECT_EQ(::pwrite(file_.get(), record.data(), size,
                         static_cast<off_t>(appended_.size())),
                static_cast<ssize_t>(size));
    }
    appended_ += record;
    return taken;
  }
  // Returns how many bytes were appended before the window took a record.
  uint64_t AppendUntilTaken() {
    uint64_t bytes = 0;
    while (bytes < 1024 * kKiB && !AppendRecord(kKiB)) bytes += kKiB;
    return bytes;
  }
  // Checks the records, and returns how many zeros follow them.
  uint64_t ZerosAhead() const {
    const std::string bytes = Contents("f");
    EXPECT_TRUE(bytes.starts_with(appended_));
    const size_t end = bytes.find_first_not_of('\0', appended_.size());
    EXPECT_TRUE(bytes.ends_with(std::string(kFileBytes - end, '.')));
    return end - appended_.size();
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

  Descriptor file_{-1};
  std::optional<FileWindow> window_;
  std::string appended_;
  int records_ = 0;
};

TEST_F(FileWindowTest, ARecordOfAnyLengthIsInTheFileAtOnceAndAlone) {
  EXPECT_EQ(AppendUntilTaken(), 0u);
  for (size_t size = 1; size <= 26; ++size) ASSERT_TRUE(AppendRecord(size));
  EXPECT_LE(ZerosAhead(), 64 * kKiB);
  Random random(TestSeed());
  while (appended_.size() < kFileBytes / 2) {
    ASSERT_TRUE(
        AppendRecord(1 + random.Uniform(random.OneIn(2) ? 16'384 : 99)));
  }
  ASSERT_TRUE(AppendRecord(FileWindow::kMaxRecordBytes));
  EXPECT_LE(ZerosAhead(), 128 * kKiB);
  EXPECT_EQ(Mappings(), 1);
  window_->Close();
  EXPECT_EQ(Mappings(), 0);
}

TEST_F(FileWindowTest, APauseAndALargeRecordBeginANewRun) {
  AppendUntilTaken();
  window_->Pause();
  EXPECT_FALSE(AppendRecord(1));
  EXPECT_EQ(Mappings(), 0);
  EXPECT_EQ(AppendUntilTaken(), FileWindow::kRunBytes);
  EXPECT_FALSE(AppendRecord(FileWindow::kMaxRecordBytes + 1));
  EXPECT_EQ(AppendUntilTaken(), FileWindow::kRunBytes);
  EXPECT_LE(ZerosAhead(), 64 * kKiB);
}

// The worst case is a program that syncs just after a window was mapped.
TEST_F(FileWindowTest, TheZerosAheadAreAtMostAQuarterOfALongRun) {
  while (appended_.size() < 256 * kKiB) AppendRecord(kKiB);
  while (appended_.size() < 1536 * kKiB) {
    ASSERT_TRUE(AppendRecord(1));
    ASSERT_LE(ZerosAhead(), appended_.size() / 4);
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(AppendRecord(13'107));
  }
}

TEST_F(FileWindowTest, CoversOnlyReservedSpace) {
  const uint64_t reserved = 300 * kKiB + 5;
  while (appended_.size() < 299 * kKiB) AppendRecord(kKiB, reserved);
  EXPECT_TRUE(AppendRecord(kKiB, reserved));
  EXPECT_EQ(ZerosAhead(), 5u);
  EXPECT_FALSE(AppendRecord(6, reserved));
  EXPECT_EQ(ZerosAhead(), 0u);
  EXPECT_EQ(Mappings(), 0);
}

TEST_F(FileWindowTest, AfterAFailureTheOwnerWritesTheRecords) {
  Reopen(O_WRONLY);  // It cannot be mapped.
  EXPECT_EQ(AppendUntilTaken(), 1024 * kKiB);
  EXPECT_EQ(Mappings(), 0);
  EXPECT_TRUE(Contents("f").starts_with(appended_));
}

TEST(FileWindowSafety, PagesThatTheKernelCannotProvideAreNotPrepared) {
  constexpr int kPopulateWrite = 23;
  if (::madvise(nullptr, 0, kPopulateWrite) != 0) {
    GTEST_SKIP() << "no MADV_POPULATE_WRITE";
  }
  const Descriptor empty(::memfd_create("f", MFD_CLOEXEC));
  void* const page =
      ::mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, empty.get(), 0);
  ASSERT_NE(page, MAP_FAILED);
  EXPECT_FALSE(sys::mapping::PrepareForStores(page, 1));
  ::munmap(page, 1);
}

TEST(FileWindowSafety, IsSafeOnlyForKnownFileSystems) {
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
