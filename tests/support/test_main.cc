// The main function of every test program. It adds two flags to GoogleTest's,
// which ctest passes (tests/declare.cmake):
//
//   --file=NAME.cc  Run only the tests of this file. It must have some.
//   --no_threads    Fail as soon as a thread is started. A build with
//                   sanitizers does not check this.
#include <dlfcn.h>
#include <pthread.h>

#include <cstdio>
#include <cstdlib>
#include <set>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "tests/support/this_system.h"
#include "util/threads/starter_switch.h"

namespace {

bool g_threads_allowed = true;  // Written before the first test begins.

// Adds the tests of all other files to those that GoogleTest's filter leaves
// out. Returns false after it has printed why the file's tests cannot run.
bool SelectTestsOf(const std::string& file) {
  std::set<std::string> selected;
  std::set<std::string> others;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const bool wanted = std::string_view(test.file()).ends_with("/" + file);
      (wanted ? selected : others)
          .insert(std::string(suite.name()) + "." + test.name());
    }
  }
  if (selected.empty()) {
    std::fprintf(stderr, "This program has no test of %s.\n", file.c_str());
    return false;
  }
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  for (const std::string& name : others) {
    if (selected.contains(name)) {
      std::fprintf(stderr, "Two files have a test %s.\n", name.c_str());
      return false;
    }
    filter.append(":").append(name);
  }
  GTEST_FLAG_SET(filter, filter);
  return true;
}

}  // namespace

#ifndef LISSOM_SANITIZED  // A sanitizer has a pthread_create of its own.
// Takes the place of the C library's function, also for std::thread.
extern "C" [[gnu::visibility("default")]] int pthread_create(
    pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*),
    void* argument) LISSOM_LIBC_NOEXCEPT {
  if (!g_threads_allowed) {
    std::fputs(
        "This test starts a thread. Add THREADS to its line in CMakeLists.txt, "
        "so that it runs under the thread sanitizer.\n",
        stderr);
    std::_Exit(EXIT_FAILURE);
  }
  const auto create = reinterpret_cast<decltype(&pthread_create)>(
      dlsym(RTLD_NEXT, "pthread_create"));
  return create(thread, attributes, run, argument);
}
#endif

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  constexpr std::string_view kFile = "--file=";
  for (int i = 1; i < argc; ++i) {
    const std::string_view flag = argv[i];
    if (flag == "--no_threads") {
      g_threads_allowed = false;
      lissom::pools_have_starters = false;
    } else if (flag.starts_with(kFile) &&
               !SelectTestsOf(std::string(flag.substr(kFile.size())))) {
      return EXIT_FAILURE;
    }
  }
  return RUN_ALL_TESTS();
}
