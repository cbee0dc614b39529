// A library for LD_PRELOAD that gives a process a wrong clock or slow reads.
// Each setting is the target of a symbolic link, which a test can replace
// atomically while the process runs:
//
//   $LISSOM_FAULTS.clock   The seconds by which the wall clock is ahead.
//   $LISSOM_FAULTS.reads   The milliseconds that each read of a file takes.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Returns 0 if there is no such link.
static long Setting(const char* name) {
  char path[PATH_MAX];
  char number[32] = "";
  const int error = errno;
  snprintf(path, sizeof(path), "%s.%s", getenv("LISSOM_FAULTS"), name);
  const ssize_t size = readlink(path, number, sizeof(number) - 1);
  errno = error;
  return size < 0 ? 0 : strtol(number, NULL, 10);
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  if (syscall(SYS_clock_gettime, clock, time) != 0) return -1;
  if (clock == CLOCK_REALTIME) time->tv_sec += Setting("clock");
  return 0;
}

ssize_t pread(int file, void* to, size_t size, off_t offset) {
  const long delay_ms = Setting("reads");
  if (delay_ms > 0) usleep((useconds_t)delay_ms * 1000);
  return syscall(SYS_pread64, file, to, size, offset);
}
