#include "util/os/system/libraries.h"

#include <dlfcn.h>

#include <string>

#include "gtest/gtest.h"

namespace lissom::libraries_test {
namespace {

TEST(Libraries, HaveTheirVersionInTheirName) {
  EXPECT_EQ(sys::LibraryVersion(sys::LibraryName("z", ".1.3")), "1.3");
  EXPECT_EQ(sys::LibraryVersion("/a.so.2/libz.so.1.3"), "1.3");
  EXPECT_EQ(sys::LibraryVersion("/2.0/libz.1.3.dylib"), "1.3");
  EXPECT_EQ(sys::LibraryVersion("/2.0/libz.so"), "");
  EXPECT_EQ(sys::LibraryVersion("/2.0/libz.dylib"), "");
}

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
