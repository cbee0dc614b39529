// Locks on the machine's files: between threads and processes, and when others
// replace the file.
#include "util/os/posix_file_lock.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "tests/support/manual_clock.h"
#include "tests/util/os/posix_world.h"
#include "util/os/system/process.h"
#include "util/threads/sync_point.h"

namespace lissom::posix_file_lock_test {
namespace {

using PosixFileLockTest = PosixWorld;

bool IsLocked(const absl::Status& status) {
  return status.code() == absl::StatusCode::kFailedPrecondition &&
         DetailOf(status).has_value() &&
         DetailOf(status)->kind == ErrorKind::kLocked;
}

// A pipe on which one process waits for a word of another.
class Gate {
 public:
  Gate() { EXPECT_EQ(sys::Pipe(ends_), 0); }
  ~Gate() {
    ::close(ends_[0]);
    ::close(ends_[1]);
  }
  void Open(bool word = true) {
    const char c = word ? 'y' : 'n';
    EXPECT_EQ(::write(ends_[1], &c, 1), 1);
  }
  bool Wait() {
    char c = 0;
    EXPECT_EQ(::read(ends_[0], &c, 1), 1);
    return c == 'y';
  }

 private:
  int ends_[2];
};

#ifdef __linux__
// A file server takes leases on what it serves.
TEST_F(PosixFileLockTest, WaitsForWhoHasALease) {
  Write("LOCK", "");
  Gate leased;
  const pid_t holder = ::fork();
  if (holder == 0) {
    const int fd = ::open(Path("LOCK").c_str(), O_RDWR | O_CLOEXEC);
    leased.Open(::fcntl(fd, F_SETLEASE, F_WRLCK) == 0);
    ::pause();  // The signal that asks for the lease back ends the process.
    ::_exit(0);
  }
  const bool has_lease = leased.Wait();
  const absl::Status locked = fs_->LockFile(Path("LOCK")).status();
  ::kill(holder, SIGKILL);
  ::waitpid(holder, nullptr, 0);
  if (!has_lease) GTEST_SKIP() << "no leases here";
  EXPECT_OK(locked);
}
#endif

TEST_F(PosixFileLockTest, TellsWhetherAFileIsLockedWithoutChangingThat) {
  EXPECT_FALSE(fs_->MayBeLocked(Path("LOCK")));
  EXPECT_EQ(fs_->GetFileInfo(Path("LOCK"))->type, FileInfo::Type::kAbsent);
  auto lock = fs_->LockFile(Path("LOCK"));
  ASSERT_OK(lock);
  EXPECT_TRUE(fs_->MayBeLocked(Path("LOCK")));
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
  lock->reset();
  EXPECT_FALSE(fs_->MayBeLocked(Path("LOCK")));
}

TEST_F(PosixFileLockTest, LocksOnceInAProcess) {
  auto lock = fs_->LockFile(Path("LOCK"));
  ASSERT_OK(lock);
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
  // Another FileSystem, and refusing must not have undone the lock.
  EXPECT_TRUE(IsLocked(FileSystem::Posix()->LockFile(Path("LOCK")).status()));
  lock->reset();
  EXPECT_OK(fs_->LockFile(Path("LOCK")));
  EXPECT_EQ(fs_->GetFileInfo(Path("LOCK"))->type, FileInfo::Type::kFile);
}

TEST_F(PosixFileLockTest, TheErrorSaysWhetherThisProcessHasTheLock) {
  const auto names = [this](const char* file, const char* holder) {
    const absl::Status status = fs_->LockFile(Path(file)).status();
    return status.message().find(holder) != std::string::npos;
  };
  auto lock = *fs_->LockFile(Path("LOCK"));
  ASSERT_EQ(::link(Path("LOCK").c_str(), Path("hard").c_str()), 0);
  EXPECT_TRUE(names("LOCK", "in this process"));
  EXPECT_TRUE(names("hard", "in this process"));
  EXPECT_EQ(InChild([&] {
              const auto own = fs_->LockFile(Path("OTHER"));
              if (!names("OTHER", "in this process")) return 1;
              return names("LOCK", "in another process") ? 0 : 2;
            }),
            0);
}

TEST_F(PosixFileLockTest, LocksByAnyName) {
  ASSERT_EQ(::symlink(".", Path("here").c_str()), 0);
  auto lock = *fs_->LockFile(Path("LOCK"));
  ASSERT_EQ(::symlink("LOCK", Path("link").c_str()), 0);
  ASSERT_EQ(::link(Path("LOCK").c_str(), Path("hard").c_str()), 0);
  for (const char* name : {"here/LOCK", "here/./here/LOCK", "link", "hard"}) {
    EXPECT_TRUE(IsLocked(fs_->LockFile(Path(name)).status())) << name;
  }
}

// Reading and closing the file in this process would drop a classic POSIX lock.
TEST_F(PosixFileLockTest, ClosingAnotherDescriptorLeavesTheLock) {
  auto lock = *fs_->LockFile(Path("LOCK"));
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
  ASSERT_OK(fs_->OpenForRead(Path("LOCK"), kContext));
  EXPECT_EQ(InChild([&] {
              return IsLocked(fs_->LockFile(Path("LOCK")).status()) ? 0 : 1;
            }),
            0);
}

TEST_F(PosixFileLockTest, KeepsAnotherProcessOut) {
  Gate locked, tried;
  const pid_t holder = ::fork();
  if (holder == 0) {
    auto lock = fs_->LockFile(Path("LOCK"));
    locked.Open();
    tried.Wait();
    ::_exit(lock.ok() ? 0 : 1);  // The lock goes with the process.
  }
  locked.Wait();
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
  tried.Open();
  int status = 0;
  ASSERT_EQ(::waitpid(holder, &status, 0), holder);
  EXPECT_EQ(status, 0);
  EXPECT_OK(fs_->LockFile(Path("LOCK")));
}

TEST_F(PosixFileLockTest, AForkedChildIsRefusedAndLeavesTheLockAlone) {
  auto lock = *fs_->LockFile(Path("LOCK"));
  EXPECT_EQ(InChild([&] {
              if (!IsLocked(fs_->LockFile(Path("LOCK")).status())) return 1;
              lock.reset();  // The child's copy of the parent's lock.
              return IsLocked(fs_->LockFile(Path("LOCK")).status()) ? 0 : 2;
            }),
            0);
  // The lock is still held after the child has exited.
  EXPECT_EQ(InChild([&] {
              return IsLocked(fs_->LockFile(Path("LOCK")).status()) ? 0 : 1;
            }),
            0);
}

// Runs `owner` in a process that then dies as if killed, while `child`, which
// it forked, lives on. Returns whether the file can be locked meanwhile.
template <typename Owner>
bool CanLockBesideAChildOf(FileSystem& fs, const std::string& path,
                           Owner owner) {
  Gate forked, ended;
  const pid_t pid = ::fork();
  if (pid == 0) {
    owner([&] {
      if (::fork() != 0) return;
      forked.Open();
      ended.Wait();
      ::_exit(0);
    });
    ::_exit(0);  // Without destructors.
  }
  forked.Wait();
  EXPECT_EQ(::waitpid(pid, nullptr, 0), pid);
  const absl::Status locked = fs.LockFile(path).status();
  EXPECT_TRUE(locked.ok() || IsLocked(locked)) << locked;
  ended.Open();
  return locked.ok();
}

TEST_F(PosixFileLockTest, ALockGoesWithTheProcessThatTookIt) {
  EXPECT_TRUE(
      CanLockBesideAChildOf(*fs_, Path("LOCK"), [&](const auto& fork_child) {
        auto lock = *fs_->LockFile(Path("LOCK"));
        fork_child();
      }));
}

#ifdef LISSOM_CHECKS
TEST_F(PosixFileLockTest, AChildForkedWhileTheFileIsOpenedHoldsNoLock) {
  EXPECT_TRUE(
      CanLockBesideAChildOf(*fs_, Path("LOCK"), [&](const auto& fork_child) {
        bool forked = false;
        SyncPoints::Set("PosixFileLock:Opened", [&] {
          if (!std::exchange(forked, true)) fork_child();
        });
        auto lock = *fs_->LockFile(Path("LOCK"));
        ::_exit(0);
      }));
}
#endif

TEST_F(PosixFileLockTest, ALockKnowsWhenItsFileWasReplaced) {
  auto lock = *fs_->LockFile(Path("LOCK"));
  EXPECT_OK(lock->CheckInPlace());
  ASSERT_OK(fs_->RenameFile(Path("LOCK"), Path("old"), kContext));
  EXPECT_EQ(lock->CheckInPlace().code(), absl::StatusCode::kFailedPrecondition);
  Write("LOCK", "");
  EXPECT_EQ(lock->CheckInPlace().code(), absl::StatusCode::kFailedPrecondition);
  ASSERT_OK(fs_->RenameFile(Path("old"), Path("LOCK"), kContext));
  EXPECT_OK(lock->CheckInPlace());
}

// As cp does it, with and without the times of the original.
TEST_F(PosixFileLockTest, ALockKnowsWhenAnotherFileWasCopiedOverItsOwn) {
  (void)*fs_->LockFile(Path("LOCK"));
  const auto copied = std::filesystem::last_write_time(Path("LOCK"));
  auto lock = *fs_->LockFile(Path("LOCK"));
  EXPECT_OK(lock->CheckInPlace());
  std::filesystem::last_write_time(Path("LOCK"), copied);
  EXPECT_EQ(lock->CheckInPlace().code(), absl::StatusCode::kFailedPrecondition);

  lock.reset();
  lock = *fs_->LockFile(Path("LOCK"));
  EXPECT_OK(lock->CheckInPlace());
  std::filesystem::resize_file(Path("LOCK"), 0);  // cp begins so.
  EXPECT_EQ(lock->CheckInPlace().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(PosixFileLockTest, ALockSurvivesATouchButNotTheCopyAfterIt) {
  namespace fs = std::filesystem;
  const std::string path = Path("LOCK");
  // A file with bytes gets no reserved block, as on some file systems.
  for (const char* const bytes : {"", "1"}) {
    SCOPED_TRACE(bytes);
    fs::remove(path);
    Write("LOCK", bytes);
    const timespec past[2] = {{.tv_sec = 1000, .tv_nsec = 0},
                              {.tv_sec = 1000, .tv_nsec = 0}};
    ASSERT_EQ(::utimensat(AT_FDCWD, path.c_str(), past, 0), 0);
    const auto lock = *fs_->LockFile(path);
    struct stat info;
    ASSERT_EQ(::stat(path.c_str(), &info), 0);
    const bool has_block = *bytes == '\0' && info.st_blocks > 0;
    fs::copy_file(path, Path("copy"), fs::copy_options::overwrite_existing);
    ASSERT_EQ(::utimensat(AT_FDCWD, path.c_str(), nullptr, 0), 0);
    EXPECT_OK(lock->CheckInPlace());
    fs::permissions(path, fs::perms::group_read, fs::perm_options::add);
    EXPECT_OK(lock->CheckInPlace());
    ASSERT_EQ(::utimensat(AT_FDCWD, path.c_str(), past, 0), 0);
    EXPECT_EQ(lock->CheckInPlace().ok(), has_block);
    fs::copy_file(Path("copy"), path, fs::copy_options::overwrite_existing);
    if (!has_block)
      fs::last_write_time(path,
                          fs::last_write_time(path) + std::chrono::seconds(1));
    EXPECT_TRUE(IsFailedPrecondition(lock->CheckInPlace()));
  }
}

// As after a partition of NFS, where another host may get the lock.
TEST_F(PosixFileLockTest, ALockKnowsTheMarkOfAnotherHolder) {
  const auto lock = *fs_->LockFile(Path("LOCK"));
  std::filesystem::last_write_time(
      Path("LOCK"), std::filesystem::last_write_time(Path("LOCK")) +
                        std::chrono::seconds(60));
  EXPECT_TRUE(IsFailedPrecondition(lock->CheckInPlace()));
}

// A backup is made while the database is open, and put over it later.
TEST_F(PosixFileLockTest, ALockKnowsACopyThatWasMadeWhileItWasHeld) {
  const auto clock = std::make_shared<ManualClock>(absl::FromUnixSeconds(1e9));
  auto lock = *LockPosixFile(
      Path("LOCK"), {.directory = nullptr, .name = Path("LOCK")}, clock);
  for (int i = 0; i < 3; ++i) {
    const auto copied = std::filesystem::last_write_time(Path("LOCK"));
    clock->Advance(absl::Seconds(10));
    if (i == 1) clock->SetNow(absl::FromUnixSeconds(1e9));
    EXPECT_OK(lock->CheckInPlace());
    const auto marked = std::filesystem::last_write_time(Path("LOCK"));
    std::filesystem::last_write_time(Path("LOCK"), copied);
    EXPECT_EQ(lock->CheckInPlace().code(),
              absl::StatusCode::kFailedPrecondition);
    std::filesystem::last_write_time(Path("LOCK"), marked);
    EXPECT_OK(lock->CheckInPlace());
  }
}

TEST_F(PosixFileLockTest, AReplacedLockFileIsLockedAnew) {
  auto lock = *fs_->LockFile(Path("LOCK"));
  ASSERT_OK(fs_->RemoveFile(Path("LOCK"), kContext));
  auto second = fs_->LockFile(Path("LOCK"));  // A new file, not the old lock.
  ASSERT_OK(second);
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
  lock.reset();  // This must unlock only its own file.
  EXPECT_TRUE(IsLocked(fs_->LockFile(Path("LOCK")).status()));
}

// Other threads delete the file all the time. A lock that is taken between two
// deletions must be on the file that the path names.
TEST_F(PosixFileLockTest, LockersAndDeletersRace) {
  std::atomic<bool> stop = false;
  std::thread deleter([&] {
    while (!stop.load()) ::unlink(Path("LOCK").c_str());
  });
  for (int i = 0; i < 2000; ++i) {
    auto lock = fs_->LockFile(Path("LOCK"));
    EXPECT_TRUE(lock.ok() || IsLocked(lock.status())) << lock.status();
  }
  stop = true;
  deleter.join();
  auto lock = fs_->LockFile(Path("LOCK"));
  ASSERT_OK(lock);
  EXPECT_EQ(fs_->GetFileInfo(Path("LOCK"))->type, FileInfo::Type::kFile);
}

TEST_F(PosixFileLockTest, OneOfManyThreadsGetsTheLock) {
  for (int round = 0; round < 50; ++round) {
    std::atomic<int> got = 0;
    std::atomic<int> done = 0;
    std::vector<std::thread> threads;
    threads.reserve(4);
    for (int t = 0; t < 4; ++t) {
      threads.emplace_back([&] {
        auto lock = fs_->LockFile(Path("LOCK"));
        if (lock.ok()) ++got;
        ++done;
        while (done.load() < 4) std::this_thread::yield();
      });
    }
    for (std::thread& thread : threads) thread.join();
    EXPECT_EQ(got.load(), 1);
  }
}

}  // namespace
}  // namespace lissom::posix_file_lock_test
