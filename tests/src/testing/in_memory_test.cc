#include "lissom/testing/in_memory.h"

#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/expect_ok.h"

namespace lissom::in_memory_test {
namespace {

TEST(InMemoryFileSystem, HoldsADatabaseAtAnyPath) {
  for (const char* path :
       {"db", "data/db", "/var/lib/app/db", "/var//app/db/"}) {
    Options options;
    options.create_if_missing = true;
    options.file_system = NewInMemoryFileSystem();
    auto db = DB::Open(options, path);
    ASSERT_OK(db) << path;
    ASSERT_OK((*db)->Put({}, "key", "value"));
    ASSERT_OK((*db)->Flush());
    ASSERT_OK((*db)->CreateCheckpoint({}, "/checkpoint"));
    ASSERT_OK((*db)->Close());

    options.create_if_missing = false;
    for (const char* existing : {path, "/checkpoint"}) {
      const auto reopened = DB::Open(options, existing);
      ASSERT_OK(reopened) << existing;
      EXPECT_EQ((*reopened)->Get("key").value_or(""), "value");
    }
    EXPECT_OK(DB::Destroy(options, path));
  }
}

TEST(InMemoryFileSystem, FreesTheMemoryOfRemovedFiles) {
  const size_t before = AllocatedBytes();
  if (before == 0) GTEST_SKIP() << "the heap cannot be measured";
  const std::shared_ptr<FileSystem> files = NewInMemoryFileSystem();
  const std::string bytes(size_t{1} << 20, 'x');
  const std::string_view piece = bytes;
  for (const char* directory : {"", "/", "/a/b/"}) {
    for (int i = 0; i < 10; ++i) {
      const std::string path = directory + std::to_string(i);
      const auto file = files->Create(path, {});
      ASSERT_OK(file);
      ASSERT_OK((*file)->Append({&piece, 1}, {}));
      ASSERT_OK((*file)->Close());
      ASSERT_OK(files->RemoveFile(path, {}));
    }
    EXPECT_LT(AllocatedBytes(), before + 2 * bytes.size()) << directory;
  }
}

}  // namespace
}  // namespace lissom::in_memory_test
