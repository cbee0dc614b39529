// The calls on memory, threads and processes that differ between Linux and
// macOS. They are inline and keep no state, so the bindings can use them, too.
#ifndef LISSOM_UTIL_OS_SYSTEM_PROCESS_H_
#define LISSOM_UTIL_OS_SYSTEM_PROCESS_H_

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif
#ifdef __APPLE__
#include <sys/sysctl.h>
#else
#include <sys/prctl.h>
#include <sys/syscall.h>
#endif

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>

namespace lissom::sys {

// Asks for huge pages, if the system has any.
inline void AdviseHugePages(void* memory, size_t bytes);
// Gives pages back to the system. They stay mapped, with any content.
inline void DiscardPages(void* memory, size_t bytes);
// Makes later threads share the arenas of malloc. Only glibc has such arenas.
inline void SetMaxMallocArenas([[maybe_unused]] int arenas) {
#ifdef __GLIBC__
  // It takes a lock once malloc has been used.
  ::mallopt(M_ARENA_MAX, arenas);  // NOLINT(concurrency-mt-unsafe)
#endif
}

// False: the kernel gives no random bytes. Requires: size <= 256.
inline bool GetRandomBytes(void* to, size_t size);
// How many processors the process may use: those of its affinity mask, which
// also has the limits of a cpuset. At least 1.
inline int ProcessorCount();
// The current soft limit of a resource such as RLIMIT_AS. UINT64_MAX: none.
inline uint64_t SoftLimit(decltype(RLIMIT_AS) resource) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0) return UINT64_MAX;
  return limit.rlim_cur == RLIM_INFINITY ? UINT64_MAX : limit.rlim_cur;
}
// A limit on a process's descriptors that holds whatever RLIMIT_NOFILE says.
inline uint64_t MaxDescriptors();

// Requires: at most 15 characters.
inline void NameThisThread(const char* name);
// Is this the thread with which the process began?
inline bool IsMainThread();
// Timed waits for such a condition variable do not depend on the wall clock.
inline void InitCondition(pthread_cond_t* cv) {
  pthread_condattr_t attributes;
  ::pthread_condattr_init(&attributes);
#ifndef __APPLE__
  ::pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
#endif
  ::pthread_cond_init(cv, &attributes);
  ::pthread_condattr_destroy(&attributes);
}
inline void WaitFor(pthread_cond_t* cv, pthread_mutex_t* mu, timespec time) {
#ifdef __APPLE__
  ::pthread_cond_timedwait_relative_np(cv, mu, &time);
#else
  timespec end = {};
  ::clock_gettime(CLOCK_MONOTONIC, &end);
  end.tv_sec += time.tv_sec + (end.tv_nsec + time.tv_nsec) / 1'000'000'000;
  end.tv_nsec = (end.tv_nsec + time.tv_nsec) % 1'000'000'000;
  ::pthread_cond_timedwait(cv, mu, &end);
#endif
}

// The CPU affinity and the priority of the thread that constructs it, which a
// new thread inherits from the one that starts it.
class Scheduling {
 public:
  Scheduling();

  // Without privileges, a thread cannot raise its priority to this one.
  bool IsAboveThisThread() const;
  // Gives them to the calling thread, as far as the system allows.
  void Apply() const;

#ifndef __APPLE__
 private:
  cpu_set_t cpus_ = {};
  sched_param parameters_ = {};
  int policy_ = ::sched_getscheduler(0);
  int nice_ = ::getpriority(PRIO_PROCESS, 0);
#endif
};

// pipe, with descriptors that exec closes.
inline int Pipe(int ends[2]);
// Has Linux kill this process when the thread ends that forked it. macOS has no
// such call.
inline void EndWithParent();

#ifdef __APPLE__

inline void AdviseHugePages(void*, size_t) {}

inline void DiscardPages(void* memory, size_t bytes) {
  ::madvise(memory, bytes, MADV_FREE);  // Its MADV_DONTNEED keeps the content.
}

inline bool GetRandomBytes(void* to, size_t size) {
  return ::getentropy(to, size) == 0;
}

inline int ProcessorCount() {
  return static_cast<int>(std::max(::sysconf(_SC_NPROCESSORS_ONLN), 1L));
}

inline uint64_t MaxDescriptors() {
  int max = 0;
  size_t size = sizeof max;
  return ::sysctlbyname("kern.maxfilesperproc", &max, &size, nullptr, 0) == 0
             ? static_cast<uint64_t>(max)
             : UINT64_MAX;
}

inline void NameThisThread(const char* name) { ::pthread_setname_np(name); }

inline bool IsMainThread() { return ::pthread_main_np() != 0; }

inline Scheduling::Scheduling() = default;
inline bool Scheduling::IsAboveThisThread() const { return false; }
inline void Scheduling::Apply() const {}

inline int Pipe(int ends[2]) {
  if (::pipe(ends) < 0) return -1;
  ::fcntl(ends[0], F_SETFD, FD_CLOEXEC);
  ::fcntl(ends[1], F_SETFD, FD_CLOEXEC);
  return 0;
}

inline void EndWithParent() {}

#else

inline void AdviseHugePages(void* memory, size_t bytes) {
  ::madvise(memory, bytes, MADV_HUGEPAGE);
}

inline void DiscardPages(void* memory, size_t bytes) {
  ::madvise(memory, bytes, MADV_DONTNEED);
}

inline bool GetRandomBytes(void* to, size_t size) {
  return ::getrandom(to, size, 0) == static_cast<ssize_t>(size);
}

inline int ProcessorCount() {
  cpu_set_t set;
  // The calling thread may be bound to one of them, so ask for the main thread.
  if (::sched_getaffinity(::getpid(), sizeof set, &set) == 0) {
    return CPU_COUNT(&set);
  }
  return errno == EINVAL ? CPU_SETSIZE : 1;
}

inline uint64_t MaxDescriptors() { return UINT64_MAX; }

inline void NameThisThread(const char* name) {
  ::pthread_setname_np(::pthread_self(), name);
}

// glibc has gettid only since 2.30.
inline bool IsMainThread() { return ::syscall(SYS_gettid) == ::getpid(); }

inline Scheduling::Scheduling() {
  ::sched_getaffinity(0, sizeof cpus_, &cpus_);
  ::sched_getparam(0, &parameters_);
}

inline bool Scheduling::IsAboveThisThread() const {
  const Scheduling now;
  return now.nice_ > nice_ ||
         (now.policy_ == SCHED_IDLE && policy_ != SCHED_IDLE);
}

// It sets only what differs, because a sandbox may forbid these calls.
inline void Scheduling::Apply() const {
  const Scheduling now;
  if (!CPU_EQUAL(&now.cpus_, &cpus_)) {
    ::sched_setaffinity(0, sizeof cpus_, &cpus_);
  }
  if (now.policy_ != policy_) ::sched_setscheduler(0, policy_, &parameters_);
  if (now.nice_ != nice_) ::setpriority(PRIO_PROCESS, 0, nice_);
}

inline int Pipe(int ends[2]) { return ::pipe2(ends, O_CLOEXEC); }

inline void EndWithParent() { ::prctl(PR_SET_PDEATHSIG, SIGKILL); }

#endif

}  // namespace lissom::sys

#endif  // LISSOM_UTIL_OS_SYSTEM_PROCESS_H_
