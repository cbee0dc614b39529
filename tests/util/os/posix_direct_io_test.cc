// WritableFile::AllowDirectIo on the machine's files.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "tests/support/expect_ok.h"
#include "tests/util/os/posix_world.h"
#include "util/error.h"
#include "util/os/posix_descriptor.h"
#include "util/os/system/files.h"
#include "util/random.h"

namespace {

// What the pwrite of this program has seen, and how it fails.
struct Device {
  int direct_writes = 0;
  int cached_writes = 0;
  int first_failure = 0;  // The number of a direct write. 0: none fails.
  int error = 0;          // Of that write. 0: it writes only one page.
  bool is_full = false;   // Writes through the cache fail too, after that one.
} device;

bool IsDirect([[maybe_unused]] int fd) {
#ifdef O_DIRECT
  return (::fcntl(fd, F_GETFL) & O_DIRECT) != 0;
#else
  return false;
#endif
}

}  // namespace

// Takes the place of the C library's in this program.
extern "C" ssize_t pwrite(int fd, const void* buf, size_t n, off_t offset) {
  const bool is_direct = IsDirect(fd);
  ++(is_direct ? device.direct_writes : device.cached_writes);
  if (is_direct ? device.direct_writes == device.first_failure
                : device.is_full) {
    errno = device.error;
    if (device.error != 0) return -1;
    n = 4096;
  }
  const iovec piece = {.iov_base = const_cast<void*>(buf), .iov_len = n};
  return ::pwritev(fd, &piece, 1, offset);
}

namespace lissom::posix_direct_io_test {
namespace {

constexpr size_t kBuffer = WritableFile::kDirectIoBufferBytes;

class PosixDirectIo : public PosixWorld {
 protected:
  void TearDown() override {
    file_.reset();
    PosixWorld::TearDown();
  }

  bool HasDirectIo() {
    const Descriptor probe(
        ::open(Path("probe").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    return sys::mapping::OverwritesInPlace(probe.get()) &&
           sys::file::SetDirectIo(probe.get(), true) == 0;
  }

  void Start(const Device& with = {}) {
    device = with;
    expected_.clear();
    std::filesystem::remove(Path("f"));
    file_ = Create("f");
    file_->AllowDirectIo();
  }

  // Appends new bytes, in two pieces if `split` is not 0.
  absl::Status Add(size_t size, size_t split = 0) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(1 + random_.Uniform(255));
    const std::string_view all = bytes;
    const std::string_view pieces[] = {all.substr(0, split), all.substr(split)};
    absl::Status status =
        split == 0 ? Append(*file_, all) : file_->Append(pieces, kContext);
    if (status.ok()) expected_ += bytes;
    EXPECT_EQ(file_->size(), expected_.size());
    return status;
  }

  void ExpectExactFile() {
    EXPECT_EQ(std::filesystem::file_size(Path("f")), expected_.size());
    EXPECT_TRUE(Contents("f") == expected_);
  }

  Random random_{1};
  std::unique_ptr<WritableFile> file_;
  std::string expected_;
};

TEST_F(PosixDirectIo, AppendsOfAnySizeAreVisibleAtOnceAndSyncCutsThePadding) {
  Start();
  for (const size_t size :
       {size_t{0}, size_t{1}, size_t{4095}, size_t{4096}, kBuffer, size_t{4097},
        kBuffer - 1, kBuffer + 5000}) {
    ASSERT_OK(Add(size, size / 3));
    ASSERT_TRUE(Contents("f").starts_with(expected_)) << size;
  }
  ASSERT_OK(file_->Sync(kContext));
  ExpectExactFile();
  ASSERT_OK(Add(10));
  ASSERT_OK(file_->Close());
  ExpectExactFile();
  EXPECT_EQ(HasDirectIo() ? device.cached_writes : device.direct_writes, 0);
}

TEST_F(PosixDirectIo, SyncKeepsTheSpaceThatWasAllocated) {
  Start();
  ASSERT_OK(file_->Allocate(100'000, kContext));
  const auto allocated = std::filesystem::file_size(Path("f"));
  ASSERT_OK(Add(5000));
  ASSERT_OK(file_->Sync(kContext));
  EXPECT_GE(std::filesystem::file_size(Path("f")), allocated);
  ASSERT_OK(file_->TrimToSize(kContext));
  ExpectExactFile();
}

TEST_F(PosixDirectIo, CachedWritesTakeOverIfADirectWriteIsRejected) {
  if (!HasDirectIo()) GTEST_SKIP() << "no direct I/O in this directory";
  for (const int error : {EINVAL, ENOSPC}) {
    // The second append needs the second and the third write.
    for (const int write : {1, 2, 3}) {
      Start({.first_failure = write, .error = error});
      for (const size_t size : {size_t{5000}, kBuffer, size_t{7}}) {
        ASSERT_OK(Add(size));
      }
      ASSERT_OK(file_->Sync(kContext));
      ExpectExactFile();
      EXPECT_EQ(device.direct_writes, write);
    }
  }
}

TEST_F(PosixDirectIo, AShortWriteIsContinued) {
  Start({.first_failure = 1});
  ASSERT_OK(Add(20'000));
  ASSERT_OK(file_->Close());
  ExpectExactFile();
}

TEST_F(PosixDirectIo, AnAppendThatFindsTheDiskFullCanBeRepeated) {
  if (!HasDirectIo()) GTEST_SKIP() << "no direct I/O in this directory";
  for (const int write : {2, 3}) {
    Start({.first_failure = write, .error = ENOSPC, .is_full = true});
    ASSERT_TRUE(file_->MayRepeatAppend());
    ASSERT_OK(Add(5000));
    EXPECT_EQ(KindOf(Add(kBuffer)), ErrorKind::kNoSpace);
    device.is_full = false;
    ASSERT_OK(Add(kBuffer));
    ASSERT_OK(file_->Sync(kContext));
    ExpectExactFile();
  }
}

// The failed write may have destroyed the end of the previous append.
TEST_F(PosixDirectIo, AnIoErrorIsReported) {
  if (!HasDirectIo()) GTEST_SKIP() << "no direct I/O in this directory";
  Start({.first_failure = 2, .error = EIO});
  ASSERT_OK(Add(5000));
  EXPECT_EQ(DetailOf(Add(5000)).value_or(ErrorDetail()).error_number, EIO);
  EXPECT_EQ(device.cached_writes, 0);
}

TEST_F(PosixDirectIo, ThePaddingDoesNotCountAgainstTheLimitOfFileSizes) {
  rlimit before = {};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit low = {.rlim_cur = 10'000, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &low), 0);
  Start();
  const absl::Status fits = Add(10'000);
  const absl::Status exceeds = Add(1);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
  EXPECT_OK(fits);
  EXPECT_EQ(KindOf(exceeds), ErrorKind::kNoSpace);
  ASSERT_OK(file_->Close());
  ExpectExactFile();
}

}  // namespace
}  // namespace lissom::posix_direct_io_test
