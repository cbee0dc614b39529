#include "util/os/system/libraries.h"

#include <dlfcn.h>

#include <string>

#include "gtest/gtest.h"

namespace lissom::libraries_test {
namespace {

TEST(Libraries, TheLoaderSaysWhichOneIsAbsent) {
  const std::string name = sys::LibraryName("lissom-absent");
  ASSERT_EQ(::dlopen(name.c_str(), RTLD_NOW), nullptr);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread.
  const std::string error = ::dlerror();
  EXPECT_TRUE(sys::SaysLibraryIsAbsent(error, name)) << error;
  EXPECT_FALSE(sys::SaysLibraryIsAbsent(error, sys::LibraryName("z"))) << error;
}

}  // namespace
}  // namespace lissom::libraries_test
