// For tests of what happens after a fork. To start another program, use
// src/tools/child_process.h.
#ifndef LISSOM_TESTS_SUPPORT_IN_CHILD_H_
#define LISSOM_TESTS_SUPPORT_IN_CHILD_H_

#include <sys/wait.h>
#include <unistd.h>

#include "gtest/gtest.h"

namespace lissom {

// Runs `child` in a forked process. Returns its result; -1 if a signal ends it,
// or if it hangs for a minute.
template <typename Child>
int InChild(Child child) {
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::alarm(60);
    ::_exit(child());
  }
  int status = 0;
  EXPECT_EQ(::waitpid(pid, &status, 0), pid);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_IN_CHILD_H_
