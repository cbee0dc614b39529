// The calls of Linux and the portable path keep the same promises.
#include "util/os/system/files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/util/os/posix_world.h"
#include "util/os/posix_descriptor.h"

namespace lissom::files_test {
namespace {

constexpr off_t kMiB = 1 << 20;
int syncs = 0;
int next_sync_error = 0;

class SystemFiles : public PosixWorld {
 protected:
  Descriptor NewFile(const std::string& bytes) {
    ::unlink(Path("f").c_str());
    Write("f", bytes);
    return Descriptor(::open(Path("f").c_str(), O_RDWR | O_CLOEXEC));
  }
  static off_t DiskBytes(const Descriptor& file) {
    struct stat info = {};
    EXPECT_EQ(::fstat(file.get(), &info), 0);
    return info.st_blocks * 512;
  }
};

TEST_F(SystemFiles, ReservedBytesTakeTheirSpaceOnceUntilTheFileIsCut) {
  const Descriptor file = NewFile("ab");
  if (sys::file::Reserve(file.get(), 3) < 0 && errno == EOPNOTSUPP) {
    GTEST_SKIP() << "this file system cannot reserve space";
  }
  for (const off_t size : {4 * kMiB, 6 * kMiB + 1}) {
    ASSERT_EQ(sys::file::Reserve(file.get(), size), 0);
    EXPECT_GE(DiskBytes(file), size);
    EXPECT_LT(DiskBytes(file), size + 2 * kMiB);
  }
  ASSERT_EQ(sys::file::Reserve(file.get(), 5), 0);
  EXPECT_TRUE(Contents("f") == "ab" + std::string(6 * kMiB - 1, '\0'));
  ASSERT_EQ(::ftruncate(file.get(), 0), 0);
  EXPECT_LT(DiskBytes(file), kMiB);
}

TEST_F(SystemFiles, AHoleOfAnyRangeIsZerosAndChangesNothingElse) {
  constexpr off_t kSize = kMiB + 77;
  const std::pair<off_t, off_t> holes[] = {
      {kSize, 1},   {0, 5},     {4090, 12},      {4096, 8192},
      {1, 900'000}, {0, kSize}, {kMiB - 9, 9999}};
  for (const auto& [offset, size] : holes) {
    SCOPED_TRACE(testing::Message() << size << " bytes at " << offset);
    std::string expected(kSize, 'x');
    const Descriptor file = NewFile(expected);
    const int result = sys::file::PunchHole(file.get(), offset, size);
    if (result < 0 && errno == EOPNOTSUPP) {
      GTEST_SKIP() << "this file system has no holes";
    }
    ASSERT_EQ(result, 0);
    expected.replace(offset, size, size, '\0').resize(kSize);
    EXPECT_TRUE(Contents("f") == expected);
    EXPECT_LT(DiskBytes(file), kSize - size + kMiB / 4);
  }
}

TEST_F(SystemFiles, AWriteIsNoLongerThanTheSystemAccepts) {
  const Descriptor file = NewFile("");
  char bytes[] = "abc";
  const iovec pieces[] = {{bytes, 3}, {bytes, 2}, {bytes, 1}};
  EXPECT_EQ(sys::WriteAt<2>(file.get(), pieces, 3, 0), 2);
  EXPECT_EQ(sys::WriteAt<4>(file.get(), pieces, 3, 2), 3);
  EXPECT_EQ(sys::WriteAt<5>(file.get(), pieces, 3, 5), 5);
  EXPECT_EQ(sys::WriteAt(file.get(), pieces, 3, 10), 6);
  EXPECT_EQ(Contents("f"), "ababcabcababcaba");
}

TEST_F(SystemFiles, RenameToNewReplacesNothing) {
  Write("a", "1");
  Write("b", "2");
  const std::string from = Path("a");
  const std::string taken = Path("b");
  ASSERT_EQ(sys::file::RenameToNew(from.c_str(), taken.c_str()), -1);
  const int error = errno;
  EXPECT_EQ(Contents("b"), "2");
  if (error == EOPNOTSUPP) GTEST_SKIP() << "this system lacks the call";
  EXPECT_EQ(error, EEXIST);
  EXPECT_EQ(sys::file::RenameToNew(from.c_str(), Path("c").c_str()), 0);
  EXPECT_EQ(Contents("c"), "1");
}

#ifdef __APPLE__
TEST_F(SystemFiles, SyncsOfFilesAndDirectoriesDoNotUseFsync) {
  syncs = 0;
  EXPECT_OK(Create("f")->Sync(kContext));
  EXPECT_OK(fs_->SyncFile(Path("f"), kContext));
  EXPECT_OK(fs_->SyncDirectory(directory_));
  EXPECT_EQ(syncs, 0);
}
#else
TEST_F(SystemFiles, AFailedSyncIsNotRepeated) {
  const Descriptor file = NewFile("x");
  for (const int error : {EIO, ENOSPC, EDQUOT, EINTR}) {
    syncs = 0;
    next_sync_error = error;
    EXPECT_EQ(sys::file::Sync(file.get()), -1);
    EXPECT_EQ(errno, error);
    EXPECT_EQ(syncs, 1);
  }
}

#ifdef LISSOM_PORTABLE
TEST_F(SystemFiles, WithoutAFullSyncThePlainOneIsUsed) {
  const auto file = Create("f");
  for (const int error : {EOPNOTSUPP, EINVAL}) {
    syncs = 0;
    next_sync_error = error;
    EXPECT_OK(file->Sync(kContext));
    EXPECT_EQ(syncs, 2);
  }
}
#endif
#endif

}  // namespace
}  // namespace lissom::files_test

// Takes the place of the C library's function in this program.
extern "C" [[gnu::visibility("default")]] int fsync(int) {
  ++lissom::files_test::syncs;
  errno = std::exchange(lissom::files_test::next_sync_error, 0);
  return errno == 0 ? 0 : -1;
}
