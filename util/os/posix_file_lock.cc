#include "util/os/posix_file_lock.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "util/error.h"
#include "util/os/system/files.h"
#include "util/status_macros.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// The maximum number of attempts to lock a file that others keep deleting.
constexpr int kAttempts = 100;

// A descriptor that forked children must close. Slots are never freed, and no
// mutex protects them: a mutex that another thread holds during a fork would
// stay locked in the child.
struct Slot {
  static constexpr int kFree = -1;
  // In a forked child: the descriptor is closed, but its FileLock still exists.
  static constexpr int kGivenUp = -2;
  std::atomic<int> fd{kFree};
  // The file, if `fd` holds its lock. They only serve an error message.
  std::atomic<bool> holds_lock{false};
  std::atomic<dev_t> device{0};
  std::atomic<ino_t> inode{0};
  Slot* next = nullptr;
};
constinit std::atomic<Slot*> slots{nullptr};

// A fork may copy a descriptor before it is in its slot. These counters show
// whether there was a fork.
constinit std::atomic<uint32_t> forks_begun{0};
constinit std::atomic<uint32_t> forks_done{0};

// Runs in a forked child, so it does only what a signal handler may do.
void GiveUpInChild() {
  forks_done.store(forks_begun.load());
  for (Slot* slot = slots.load(); slot != nullptr; slot = slot->next) {
    const int fd = slot->fd.load();
    if (fd < 0) continue;
    ::close(fd);
    slot->holds_lock.store(false);
    slot->fd.store(Slot::kGivenUp);
  }
}

void NoteForkBegun() { ++forks_begun; }
void NoteForkDone() { ++forks_done; }

Slot& TakeSlot(int fd) {
  for (Slot* slot = slots.load(); slot != nullptr; slot = slot->next) {
    int free = Slot::kFree;
    if (slot->fd.compare_exchange_strong(free, fd)) return *slot;
  }
  auto* slot = new Slot;
  slot->fd = fd;
  slot->next = slots.load();
  while (!slots.compare_exchange_weak(slot->next, slot)) {
  }
  return *slot;
}

bool ThisProcessHolds(const struct stat& file) {
  for (Slot* slot = slots.load(); slot != nullptr; slot = slot->next) {
    if (slot->holds_lock.load() && slot->device.load() == file.st_dev &&
        slot->inode.load() == file.st_ino) {
      return true;
    }
  }
  return false;
}

bool IsSameTime(const timespec& a, const timespec& b) {
  return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

// fstatat, with a result that is not from a cache. NFS keeps attributes for up
// to a minute, and does not tell the holder of a lock that it has lost it. The
// only sign is the mark of the next holder. Returns 0 or an errno.
int StatAfresh(const Place& place, struct stat* info) {
  return sys::file::StatAfresh(place.at(), place.name.c_str(), info) < 0 ? errno
                                                                         : 0;
}

// Reserves a block after the end of an empty file. A program that copies over
// the file truncates it, which frees the block. Returns the file's blocks, or 0
// if the file system has reserved none.
blkcnt_t ReserveBlock(int fd) {
  struct stat before;
  struct stat after;
  const bool has_grown = ::ftruncate(fd, 0) == 0 && ::fstat(fd, &before) == 0 &&
                         sys::file::ReserveBlock(fd) == 0 &&
                         ::fstat(fd, &after) == 0 &&
                         after.st_blocks > before.st_blocks;
  return has_grown ? after.st_blocks : 0;
}

// May Mark have set this time?
bool IsMark(const timespec& time) {
  return time.tv_sec % 2 == 0 && time.tv_nsec == 0;
}

// Changes the modification time of the file, so that the file differs from its
// copies. The new time is an even number of seconds, because every file system
// can store that. A process that may write the file but does not own it can
// only set the current time.
void Mark(int fd, time_t now, const timespec& before) {
  time_t next = now / 2 * 2;
  if (next == before.tv_sec && before.tv_nsec == 0) next += 2;
  const struct timespec times[2] = {{.tv_sec = 0, .tv_nsec = UTIME_OMIT},
                                    {.tv_sec = next, .tv_nsec = 0}};
  if (::futimens(fd, times) < 0) (void)::futimens(fd, nullptr);
}

// 0 or an errno.
int SetOfdLock(int fd, short type) {
  struct flock lock = {};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;  // The whole file.
  const int result =
      RetryInterrupted([&] { return ::fcntl(fd, F_OFD_SETLK, &lock); });
  return result < 0 ? errno : 0;
}

absl::Status LockedError(const std::string& path, bool by_this_process) {
  return WithDetail(absl::FailedPreconditionError(absl::StrCat(
                        path, ": the database is already open in ",
                        by_this_process ? "this process; close it there first"
                                        : "another process")),
                    {.kind = ErrorKind::kLocked, .file = path});
}

class PosixFileLock final : public FileLock {
 public:
  PosixFileLock(std::string path, Place place, Descriptor file,
                std::shared_ptr<Clock> clock)
      : path_(std::move(path)),
        place_(std::move(place)),
        clock_(std::move(clock)),
        slot_(TakeSlot(file.get())) {
    file.Release();
  }

  ~PosixFileLock() override {
    slot_.holds_lock.store(false);
    const int fd = slot_.fd.exchange(Slot::kFree);
    if (fd < 0) return;  // The lock belongs to the parent.
    // Closing the descriptor would not be enough: a process that is being
    // spawned may have a copy of it.
    (void)SetOfdLock(fd, F_UNLCK);
    ::close(fd);
  }

  // Locks the file. Returns false if its path no longer leads to it.
  absl::StatusOr<bool> Acquire() {
    const int fd = slot_.fd.load();
    struct stat info;
    if (::fstat(fd, &info) < 0) return ErrnoError(errno, "stat", path_);
    if (!S_ISREG(info.st_mode)) {
      return CorruptionError(path_, 0, "not a regular file");
    }
    const int error = SetOfdLock(fd, F_WRLCK);
    if (error == EAGAIN || error == EACCES) {
      return LockedError(path_, ThisProcessHolds(info));
    }
    if (error != 0) return ErrnoError(error, "lock", path_);
    slot_.device.store(info.st_dev);
    slot_.inode.store(info.st_ino);
    slot_.holds_lock.store(true);
    MutexLock lock(mu_);
    seen_ = info;
    if (info.st_size == 0) reserved_blocks_ = ReserveBlock(fd);
    MarkAnew();
    return NameError() == 0;
  }

  absl::Status CheckInPlace() const override {
    int error;
    {
      MutexLock lock(mu_);
      error = NameError();
      // The file must also differ from copies made since then, such as backups.
      if (error == 0 && clock_->Monotonic() - marked_at_ >= kMarkEvery) {
        MarkAnew();
        if (NameError() == ENOENT) error = ENOENT;
      }
    }
    if (error == 0) return absl::OkStatus();
    if (error != ENOENT) return ErrnoError(error, "stat", path_);
    return WithDetail(absl::FailedPreconditionError(absl::StrCat(
                          path_,
                          ": was removed or replaced while the database was "
                          "open; the files that are there now are not this "
                          "database's, so they are not modified")),
                      {.file = path_});
  }

 private:
  // Longer than two seconds, the step in which Mark sets the time.
  static constexpr absl::Duration kMarkEvery = absl::Seconds(3);

  // Marks the file with a new time. The next call of NameError reads it.
  void MarkAnew() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Mark(slot_.fd.load(), absl::ToTimeT(clock_->Now()), sys::ModifyTime(seen_));
    is_marked_ = true;
    marked_at_ = clock_->Monotonic();
  }

  // Returns 0 or an errno. ENOENT: the path does not lead to the file any more,
  // or another file was copied over it.
  int NameError() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    struct stat now;
    if (const int error = StatAfresh(place_, &now); error != 0) return error;
    const bool is_marked = std::exchange(is_marked_, false);
    if (now.st_dev != seen_.st_dev || now.st_ino != seen_.st_ino ||
        (!is_marked && WasRewritten(now))) {
      return ENOENT;
    }
    seen_ = now;
    return 0;
  }

  // Has more happened to the file than a `touch` or a change of its attributes?
  bool WasRewritten(const struct stat& now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const timespec modified = sys::ModifyTime(now);
    const bool is_cut = now.st_blocks < reserved_blocks_;
    if (IsSameTime(modified, sys::ModifyTime(seen_))) {
      return is_cut &&
             !IsSameTime(sys::ChangeTime(now), sys::ChangeTime(seen_));
    }
    const bool has_one_time = IsSameTime(modified, sys::AccessTime(now));
    // Without the block only the times tell. `touch` sets all three to the
    // present. Writing sets only two, and a copy's times are not the present.
    if (reserved_blocks_ == 0) {
      return !has_one_time || !IsSameTime(modified, sys::ChangeTime(now));
    }
    // Another mark is that of a copy, or of another holder.
    return is_cut || (IsMark(modified) && !has_one_time);
  }

  const std::string path_;
  const Place place_;
  const std::shared_ptr<Clock> clock_;
  Slot& slot_;
  mutable Mutex mu_;  // No other lock is taken while it is held.
  mutable struct stat seen_ ABSL_GUARDED_BY(mu_) = {};  // At the last check.
  blkcnt_t reserved_blocks_ ABSL_GUARDED_BY(mu_) = 0;   // See ReserveBlock.
  // Mark has changed the modification time since NameError last read it.
  mutable bool is_marked_ ABSL_GUARDED_BY(mu_) = false;
  mutable absl::Duration marked_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileLock>> LockPosixFile(
    const std::string& path, const Place& place,
    const std::shared_ptr<Clock>& clock) {
  WatchForks<GiveUpInChild, NoteForkBegun, NoteForkDone>();
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const uint32_t forks = forks_done.load();
    Descriptor file = Open(place, O_RDWR | O_CREAT | O_NONBLOCK);
    if (!file.open()) return ErrnoError(errno, "open", path);
    LISSOM_SYNC_POINT("PosixFileLock:Opened");
    auto lock =
        std::make_unique<PosixFileLock>(path, place, std::move(file), clock);
    // If there was a fork meanwhile, the child may have a copy of the
    // descriptor that it does not know of: open the file again. If one fork is
    // still going on after many attempts, it copied the descriptors long ago,
    // and this one is not among them.
    if (forks_begun.load() != forks && attempt < kAttempts / 2) {
      ::sched_yield();
      continue;
    }
    LISSOM_ASSIGN_OR_RETURN(const bool held, lock->Acquire());
    if (held) return lock;
  }
  return LockedError(path, /*by_this_process=*/false);
}

bool MayPosixFileBeLocked(const Place& place) {
  const Descriptor file = Open(place, O_RDONLY | O_NONBLOCK);
  if (!file.open()) return errno != ENOENT;
  struct flock lock = {};
  lock.l_type = F_RDLCK;
  lock.l_whence = SEEK_SET;  // The whole file.
  return ::fcntl(file.get(), F_OFD_GETLK, &lock) < 0 || lock.l_type != F_UNLCK;
}

}  // namespace lissom
