// The machine's files: contents, errors, and that no descriptor stays.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "tests/support/this_system.h"
#include "tests/util/os/posix_world.h"

namespace {
std::atomic<int> advice_calls{0};
// Where the bytes end that the kernel would have read without a gap.
std::atomic<off_t> advised_end{0};
}  // namespace

// Takes the place of the C library's in this program. Advice has no effect that
// a test could miss.
extern "C" int posix_fadvise(int, off_t offset, off_t len,
                             int) LISSOM_LIBC_NOEXCEPT {
  if (offset == advised_end) advised_end += std::min<off_t>(len, 128 << 10);
  ++advice_calls;
  return 0;
}

namespace lissom::posix_file_system_test {
namespace {

using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

const IoContext kTable{.kind = IoContext::Kind::kTable};

using PosixFileSystemTest = PosixWorld;

// --- Files

TEST_F(PosixFileSystemTest, ReadsWhatWasAppended) {
  auto file = Create("f");
  const std::string_view pieces[] = {"one ", "", "two"};
  ASSERT_OK(file->Append(pieces, kContext));
  ASSERT_OK(file->Append({}, kContext));
  EXPECT_EQ(file->size(), 7u);
  auto reader = *fs_->OpenForRead(Path("f"), kTable);
  char scratch[16];
  EXPECT_EQ(*reader->Read(0, 16, scratch, kContext), "one two");
  EXPECT_EQ(*reader->Read(4, 2, scratch, kContext), "tw");
  EXPECT_EQ(*reader->Read(7, 2, scratch, kContext), "");
  EXPECT_EQ(*reader->Read(100, 2, scratch, kContext), "");
  EXPECT_EQ(*reader->Read(~0ull, 2, scratch, kContext), "");
  EXPECT_EQ(*reader->Size(), 7u);
  reader->Prefetch(0, 1 << 20, kContext);
  reader->Prefetch(~0ull, 5, kContext);
  ASSERT_OK(file->Sync(kContext));
  ASSERT_OK(file->Close());
  EXPECT_EQ(file->Close().code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Append(*file, "x").code(), absl::StatusCode::kInternal);
}

TEST_F(PosixFileSystemTest, MorePiecesThanOneCallTakes) {
  std::vector<std::string> strings;
  std::string expected;
  for (int i = 0; i < 5000; ++i) {
    strings.push_back(i % 7 == 0 ? "" : absl::StrCat(i, ","));
    expected += strings.back();
  }
  const std::vector<std::string_view> pieces(strings.begin(), strings.end());
  auto file = Create("f");
  ASSERT_OK(file->Append(pieces, kContext));
  ASSERT_OK(file->Append(pieces, kContext));
  EXPECT_EQ(file->size(), 2 * expected.size());
  EXPECT_EQ(Contents("f"), expected + expected);
}

TEST_F(PosixFileSystemTest, ServesABatchOfReads) {
  Write("f", "0123456789");
  auto reader = *fs_->OpenForRead(Path("f"), kTable);
  char scratch[2][4];
  ReadRequest requests[2];
  for (int i : {0, 1}) {
    requests[i].offset = i == 0 ? 8 : 2;
    requests[i].size = 4;
    requests[i].scratch = scratch[i];
  }
  reader->ReadBatch(requests, kContext);
  EXPECT_OK(requests[0].status);
  EXPECT_EQ(requests[0].result, "89");
  EXPECT_EQ(requests[1].result, "2345");
}

bool CanReadWithoutWaiting([[maybe_unused]] const std::string& path) {
#ifdef LISSOM_PORTABLE
  return false;
#else
  constexpr long kNoWait = 8;  // RWF_NOWAIT, which musl lacks.
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  char byte = 0;
  const iovec to = {.iov_base = &byte, .iov_len = 1};
  const bool can =
      ::syscall(SYS_preadv2, long{file}, &to, 1L, 0L, 0L, kNoWait) == 1;
  ::close(file);
  return can;
#endif
}

TEST_F(PosixFileSystemTest, GivesNoAdviceForWhatTheKernelHas) {
  // Not closed or synced, so the kernel does not drop the page meanwhile.
  const auto writer = Create("f");
  ASSERT_OK(Append(*writer, std::string(40, 'x')));
  if (!CanReadWithoutWaiting(Path("f"))) GTEST_SKIP() << "no RWF_NOWAIT";
  auto reader = *fs_->OpenForRead(Path("f"), kTable);
  // Reads a batch of single bytes, and then prefetches one.
  const auto advice_for = [&](size_t begin, size_t end) {
    std::string bytes(end, '-');
    std::vector<ReadRequest> requests(end - begin);
    for (size_t i = begin; i < end; ++i) {
      requests[i - begin].offset = i;
      requests[i - begin].size = 1;
      requests[i - begin].scratch = &bytes[i];
    }
    advice_calls = 0;
    reader->ReadBatch(requests, kContext);
    for (const ReadRequest& request : requests) {
      EXPECT_EQ(request.result, request.offset < 40 ? "x" : "");
    }
    reader->Prefetch(0, 1, kContext);
    return advice_calls.load();
  };
  EXPECT_EQ(advice_for(0, 4), 1);  // Too few reads to tell.
  EXPECT_EQ(advice_for(0, 40), 0);
  reader->Prefetch(0, 1 << 20, kContext);
  EXPECT_EQ(advice_calls, 8);
  // What is behind the end is not in the kernel's cache either.
  EXPECT_EQ(advice_for(38, 43), 3 + 1);
}

TEST_F(PosixFileSystemTest, PrefetchMakesTheKernelReadAllOfALargeRange) {
  if (!kIsLinux) GTEST_SKIP() << "needs posix_fadvise";
  const auto writer = Create("f");
  const auto reader = *fs_->OpenForRead(Path("f"), kTable);
  advised_end = 7;
  reader->Prefetch(7, 5'000'000, kContext);
  EXPECT_EQ(advised_end, 5'000'007);
}

TEST_F(PosixFileSystemTest, PrefetchAloneLearnsWhatTheKernelHas) {
  const auto writer = Create("f");
  ASSERT_OK(Append(*writer, std::string(1000, 'x')));
  if (!CanReadWithoutWaiting(Path("f"))) GTEST_SKIP() << "no RWF_NOWAIT";
  auto reader = *fs_->OpenForRead(Path("f"), kTable);
  const auto advice_for = [&](uint64_t begin, uint64_t end) {
    advice_calls = 0;
    for (uint64_t i = begin; i < end; ++i) reader->Prefetch(i, 1, kContext);
    return advice_calls.load();
  };
  EXPECT_EQ(advice_for(0, 30), 30);
  EXPECT_LT(advice_for(30, 100), 70);
  EXPECT_EQ(advice_for(100, 1000), 0);
  EXPECT_GT(advice_for(1000, 1100), 80);  // Behind the end, so not cached.
}

// A file-size limit is the one way here to make the kernel write only a part.
TEST_F(PosixFileSystemTest, AWriteCutShortGoesOnAndReportsTheError) {
  auto file = Create("f");
  ASSERT_OK(Append(*file, "1234"));
  rlimit before;
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit limit = {.rlim_cur = 10, .rlim_max = before.rlim_max};
  const auto old_handler = std::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &limit), 0);
  const std::string_view pieces[] = {"567", "89abcdef"};
  const absl::Status status = file->Append(pieces, kContext);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
  std::signal(SIGXFSZ, old_handler);
  EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(DetailOf(status)->error_number, EFBIG);
  EXPECT_EQ(DetailOf(status)->offset, 10u);
  EXPECT_EQ(DetailOf(status)->file, Path("f"));
  EXPECT_EQ(Contents("f"), "123456789a");
  EXPECT_EQ(file->size(), 4u);
  ASSERT_OK(file->TrimToSize(kContext));
  EXPECT_EQ(Contents("f"), "1234");
}

// The signal ends a process by default.
TEST_F(PosixFileSystemTest, AFileSizeLimitIsAnErrorAndNoSignal) {
  rlimit before;
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit limit = {.rlim_cur = 10, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &limit), 0);
  auto file = Create("f");
  const absl::Status allocated = file->Allocate(1 << 20, kContext);
  const absl::Status written = Append(*file, "0123456789");
  const absl::Status refused = Append(*file, "a");
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
  EXPECT_OK(allocated);
  EXPECT_OK(written);
  EXPECT_EQ(refused.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(DetailOf(refused)->error_number, EFBIG);
  EXPECT_OK(Append(*file, "a"));  // The limit is gone.
  EXPECT_EQ(Contents("f"), "0123456789a");
}

TEST_F(PosixFileSystemTest, CreateNeverFollowsALink) {
  ASSERT_EQ(::symlink("elsewhere", Path("link").c_str()), 0);
  EXPECT_EQ(fs_->Create(Path("link"), kContext).status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(fs_->GetFileInfo(Path("elsewhere"))->type, FileInfo::Type::kAbsent);
}

TEST_F(PosixFileSystemTest, AllocatedRoomIsZerosUntilTrimmed) {
  auto file = Create("f");
  ASSERT_OK(Append(*file, "ab"));
  ASSERT_OK(file->Allocate(10000, kContext));
  ASSERT_OK(file->Allocate(5, kContext));  // Never shrinks.
  ASSERT_OK(file->Allocate(0, kContext));
  ASSERT_OK(Append(*file, "c"));
  EXPECT_EQ(Contents("f").substr(0, 3), "abc");
  // The file system here may not have fallocate: then nothing happened.
  EXPECT_THAT(Contents("f").size(), ::testing::AnyOf(3u, 10000u));
  ASSERT_OK(file->TrimToSize(kContext));
  EXPECT_EQ(Contents("f"), "abc");
}

TEST_F(PosixFileSystemTest, AReserveKeepsOnlySpaceThatIsReallyItsOwn) {
  const auto size_after_open = [&] {
    EXPECT_OK(fs_->OpenReserve(Path("r"), kContext));
    return fs_->GetFileInfo(Path("r")).value().size;
  };
  Write("r", std::string(10000, 'r'));
  EXPECT_EQ(size_after_open(), 10000u);
  ASSERT_OK(fs_->OpenReserve(Path("r"), kContext)
                .value()
                ->Deallocate(5000, kContext));
  ASSERT_OK(fs_->LinkFile(Path("r"), Path("copy"), kContext));
  EXPECT_EQ(size_after_open(), 0u);
  EXPECT_EQ(Contents("copy").size(), 5000u);
  ASSERT_EQ(::truncate(Path("r").c_str(), 1 << 20), 0);
  EXPECT_EQ(size_after_open(), 0u) << "it was only a hole";
}

TEST_F(PosixFileSystemTest, FilesAndDirectoriesArePrivate) {
  const mode_t old_mask = ::umask(0);
  Write("f", "x");
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  ASSERT_OK(fs_->LockFile(Path("LOCK")));
  ::umask(old_mask);
  struct stat info;
  ASSERT_EQ(::stat(Path("f").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0600u);
  ASSERT_EQ(::stat(Path("d").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0700u);
  ASSERT_EQ(::stat(Path("LOCK").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0600u);
}

TEST_F(PosixFileSystemTest, DescriptorsAreClosedOnExec) {
  Write("f", "x");
  auto writer = Create("w");
  auto reader = *fs_->OpenForRead(Path("f"), kContext);
  auto lock = *fs_->LockFile(Path("LOCK"));
  int found = 0;
  for (int fd : OpenDescriptors()) {
    if (descriptors_.contains(fd)) continue;
    EXPECT_TRUE(::fcntl(fd, F_GETFD) & FD_CLOEXEC) << fd;
    ++found;
  }
  EXPECT_EQ(found, 3);
}

TEST_F(PosixFileSystemTest, OpenFilesOutliveTheirNameAndTheSystem) {
  auto file = Create("f");
  auto reader = *fs_->OpenForRead(Path("f"), kContext);
  ASSERT_OK(fs_->RemoveFile(Path("f"), kContext));
  fs_.reset();
  ASSERT_OK(Append(*file, "still"));
  char scratch[8];
  EXPECT_EQ(*reader->Read(0, 8, scratch, kContext), "still");
}

TEST_F(PosixFileSystemTest, NeverTakesTheDescriptorsThatOthersPrintTo) {
  Write("f", "x");
  EXPECT_EQ(InChild([&] {
              for (int fd : {0, 1, 2}) ::close(fd);
              auto directory = fs_->OpenDirectory(directory_);
              auto reader = fs_->OpenForRead(Path("f"), kContext);
              auto file = fs_->Create(Path("g"), kContext);
              auto lock = fs_->LockFile(Path("LOCK"));
              if (!directory.ok() || !reader.ok() || !file.ok() || !lock.ok()) {
                return 1;
              }
              for (int fd : {0, 1, 2}) {
                if (::fcntl(fd, F_GETFD) != -1) return 2;
              }
              return 0;
            }),
            0);
}

// --- Names

TEST_F(PosixFileSystemTest, RenameReplacesItsTarget) {
  Write("a", "new");
  Write("b", "old");
  ASSERT_OK(fs_->RenameFile(Path("a"), Path("b"), kContext));
  EXPECT_EQ(Contents("b"), "new");
  EXPECT_THAT(*fs_->ListDirectory(directory_), UnorderedElementsAre("b"));
  EXPECT_OK(fs_->SyncDirectory(directory_));
}

TEST_F(PosixFileSystemTest, ALinkIsAnotherNameOfTheSameFile) {
  auto file = Create("a");
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  ASSERT_OK(fs_->LinkFile(Path("a"), Path("d/b"), kContext));
  ASSERT_OK(Append(*file, "later"));
  EXPECT_EQ(Contents("d/b"), "later");
  ASSERT_OK(fs_->RemoveFile(Path("a"), kContext));
  EXPECT_EQ(Contents("d/b"), "later");
}

TEST_F(PosixFileSystemTest, ALinkReplacesNothing) {
  Write("a", "1");
  Write("b", "2");
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  ASSERT_EQ(::symlink("nowhere", Path("dangling").c_str()), 0);
  for (const char* name : {"a", "b", "d", "dangling"}) {
    const absl::Status status = fs_->LinkFile(Path("a"), Path(name), kContext);
    EXPECT_TRUE(absl::IsAlreadyExists(status)) << status;
    EXPECT_EQ(DetailOf(status)->file, Path(name));
  }
  EXPECT_EQ(Contents("b"), "2");
}

TEST_F(PosixFileSystemTest, ALinkOfASymbolicLinkIsOneOfItsFile) {
  Write("f", "bytes");
  ASSERT_EQ(::symlink("f", Path("symbolic").c_str()), 0);
  ASSERT_OK(fs_->LinkFile(Path("symbolic"), Path("hard"), kContext));
  ASSERT_OK(fs_->RemoveFile(Path("f"), kContext));
  EXPECT_EQ(Contents("hard"), "bytes");
}

TEST_F(PosixFileSystemTest, ListsAndRemovesDirectories) {
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  Write("d/f", "x");
  EXPECT_THAT(*fs_->ListDirectory(Path("d")), UnorderedElementsAre("f"));
  EXPECT_EQ(fs_->RemoveDirectory(Path("d")).code(),
            absl::StatusCode::kInternal);
  ASSERT_OK(fs_->RemoveFile(Path("d/f"), kContext));
  EXPECT_THAT(*fs_->ListDirectory(Path("d")), IsEmpty());
  ASSERT_OK(fs_->RemoveDirectory(Path("d")));
}

TEST_F(PosixFileSystemTest, FileInfoFollowsLinksAndKnowsAbsence) {
  using Type = FileInfo::Type;
  Write("f", "12345");
  ASSERT_EQ(::symlink("f", Path("link").c_str()), 0);
  ASSERT_EQ(::symlink("nowhere", Path("dangling").c_str()), 0);
  ASSERT_EQ(::symlink("loop", Path("loop").c_str()), 0);
  ASSERT_EQ(::mkfifo(Path("fifo").c_str(), 0600), 0);
  EXPECT_EQ(fs_->GetFileInfo(Path("f"))->type, Type::kFile);
  EXPECT_EQ(fs_->GetFileInfo(Path("link"))->size, 5u);
  EXPECT_EQ(fs_->GetFileInfo(Path("dangling"))->type, Type::kAbsent);
  EXPECT_EQ(fs_->GetFileInfo(Path("no"))->type, Type::kAbsent);
  EXPECT_EQ(fs_->GetFileInfo(Path("f/below"))->type, Type::kAbsent);
  EXPECT_EQ(fs_->GetFileInfo(directory_)->type, Type::kDirectory);
  EXPECT_EQ(fs_->GetFileInfo(Path("fifo"))->type, Type::kOther);
  EXPECT_EQ(fs_->GetFileInfo(Path("loop")).status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST_F(PosixFileSystemTest, KnowsTheFreeBytesOfItsDisk) {
  EXPECT_GT(fs_->FreeBytes(directory_).value_or(0), 0u);
  EXPECT_FALSE(fs_->FreeBytes(Path("absent/file")).has_value());
}

TEST_F(PosixFileSystemTest, ErrorsAreThoseOfTheContract) {
  const absl::Status missing = fs_->OpenForRead(Path("no"), kContext).status();
  EXPECT_TRUE(IsDataLoss(missing)) << missing;
  EXPECT_EQ(DetailOf(missing)->kind, ErrorKind::kMissingFile);
  EXPECT_EQ(DetailOf(missing)->file, Path("no"));
  EXPECT_TRUE(IsDataLoss(fs_->Create(Path("no/f"), kContext).status()));
  EXPECT_TRUE(IsDataLoss(fs_->RemoveFile(Path("no"), kContext)));
  EXPECT_TRUE(IsDataLoss(fs_->RenameFile(Path("no"), Path("x"), kContext)));
  EXPECT_TRUE(IsDataLoss(fs_->LinkFile(Path("no"), Path("x"), kContext)));
  EXPECT_TRUE(IsDataLoss(fs_->ListDirectory(Path("no")).status()));
  EXPECT_TRUE(IsDataLoss(fs_->CreateDirectory(Path("no/d"))));
  EXPECT_TRUE(IsDataLoss(fs_->RemoveDirectory(Path("no"))));
  EXPECT_TRUE(IsDataLoss(fs_->SyncDirectory(Path("no"))));
  EXPECT_TRUE(IsDataLoss(fs_->LockFile(Path("no/LOCK")).status()));
  Write("f", "x");
  EXPECT_EQ(fs_->Create(Path("f"), kContext).status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(Contents("f"), "x");
  EXPECT_EQ(fs_->CreateDirectory(Path("f")).code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(fs_->SyncDirectory(Path("f")).code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(fs_->ListDirectory(Path("f")).status().code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(fs_->RemoveDirectory(Path("f")).code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(fs_->OpenForRead("", kContext).status().code(),
            absl::StatusCode::kDataLoss);
}

TEST_F(PosixFileSystemTest, WhatIsNoFileIsAnErrorAndNeverHangs) {
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  ASSERT_EQ(::mkfifo(Path("fifo").c_str(), 0600), 0);
  for (const std::string name : {"d", "fifo"}) {
    EXPECT_TRUE(IsDataLoss(fs_->OpenForRead(Path(name), kContext).status()));
    EXPECT_EQ(fs_->LockFile(Path(name)).status().code(),
              name == "d" ? absl::StatusCode::kInternal
                          : absl::StatusCode::kDataLoss);
    EXPECT_EQ(fs_->Create(Path(name), kContext).status().code(),
              absl::StatusCode::kAlreadyExists);
  }
  EXPECT_EQ(fs_->RemoveFile(Path("d"), kContext).code(),
            kIsLinux ? absl::StatusCode::kInternal
                     : absl::StatusCode::kPermissionDenied);
}

// Linux has no fsync for directories of /proc.
TEST_F(PosixFileSystemTest, ADirectoryThatHasNoFsyncIsSyncedWithItsDisk) {
  if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  const int fd = ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  ASSERT_EQ(::fsync(fd), -1);
  ASSERT_EQ(errno, EINVAL);
  ::close(fd);
  const absl::Status synced = fs_->SyncDirectory("/proc");
  EXPECT_OK(synced);
}

TEST_F(PosixFileSystemTest, RunningOutOfDescriptorsIsResourceExhausted) {
  Write("f", "x");
  rlimit before;
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit limit = {.rlim_cur = 0, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
  const absl::Status errors[] = {fs_->OpenForRead(Path("f"), kContext).status(),
                                 fs_->Create(Path("g"), kContext).status(),
                                 fs_->ListDirectory(directory_).status(),
                                 fs_->SyncDirectory(directory_),
                                 fs_->LockFile(Path("LOCK")).status()};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  for (const absl::Status& error : errors) {
    EXPECT_EQ(error.code(), absl::StatusCode::kResourceExhausted) << error;
    EXPECT_EQ(DetailOf(error)->kind, ErrorKind::kNoResources);
  }
}

// --- An opened directory

TEST_F(PosixFileSystemTest, AnOpenedDirectoryIsItselfWhateverItsPathLeadsTo) {
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  const std::shared_ptr<FileSystem> opened =
      *fs_->OpenDirectory(Path("d") + "/");
  ASSERT_OK(fs_->RenameFile(Path("d"), Path("moved"), kContext));
  ASSERT_OK(fs_->CreateDirectory(Path("d")));
  Write("d/other", "x");

  auto file = *opened->Create(Path("d/a"), kContext);
  ASSERT_OK(Append(*file, "12"));
  EXPECT_EQ(Contents("moved/a"), "12");
  ASSERT_OK(opened->RenameFile(Path("d/a"), Path("d//b"), kContext));
  EXPECT_OK(opened->OpenForRead(Path("d/b"), kContext));
  EXPECT_EQ(opened->GetFileInfo(Path("d/b"))->size, 2u);
  ASSERT_OK(opened->LinkFile(Path("d/b"), Path("outside"), kContext));
  EXPECT_EQ(Contents("outside"), "12");
  EXPECT_THAT(*opened->ListDirectory(Path("d")), UnorderedElementsAre("b"));
  EXPECT_OK(opened->SyncDirectory(Path("d")));
  EXPECT_TRUE(opened->FreeBytes(Path("d")).has_value());
  ASSERT_OK(opened->LockFile(Path("d/LOCK")));
  EXPECT_EQ(opened->RemoveFile(Path("d/other"), kContext).code(),
            absl::StatusCode::kDataLoss);
  ASSERT_OK(opened->RemoveFile(Path("d/b"), kContext));
  EXPECT_THAT(*fs_->ListDirectory(Path("moved")), UnorderedElementsAre("LOCK"));
  EXPECT_THAT(*fs_->ListDirectory(Path("d")), UnorderedElementsAre("other"));
  // Other paths are what they were.
  EXPECT_EQ(opened->GetFileInfo(Path("moved/LOCK"))->type,
            FileInfo::Type::kFile);
  EXPECT_EQ(opened->GetFileInfo(Path("d2"))->type, FileInfo::Type::kAbsent);
}

TEST_F(PosixFileSystemTest, AnOpenedDirectoryStaysWhenTheWorkingOneChanges) {
  const std::string before = std::filesystem::current_path();
  std::filesystem::current_path(directory_);
  ASSERT_OK(fs_->CreateDirectory("d"));
  const std::shared_ptr<FileSystem> opened = *fs_->OpenDirectory("d");
  std::filesystem::current_path(before);
  ASSERT_OK(opened->Create("d/f", kContext));
  EXPECT_EQ(fs_->GetFileInfo(Path("d/f"))->type, FileInfo::Type::kFile);
}

TEST_F(PosixFileSystemTest, OpeningWhatIsNoDirectoryFails) {
  Write("f", "x");
  EXPECT_TRUE(IsDataLoss(fs_->OpenDirectory(Path("no")).status()));
  EXPECT_EQ(fs_->OpenDirectory(Path("f")).status().code(),
            absl::StatusCode::kDataLoss);
}

}  // namespace
}  // namespace lissom::posix_file_system_test
