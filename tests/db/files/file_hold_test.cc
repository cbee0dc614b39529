#include "db/files/file_hold.h"

#include <memory>
#include <string>

#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::file_hold_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class FileHoldTest : public ::testing::Test {
 protected:
  FileHoldTest() { EXPECT_OK(disk_->CreateDirectory("/db")); }

  void WriteAndRemove(const std::string& path) {
    ASSERT_OK(disk_->SetBytes(path, "bytes"));
    ASSERT_OK(hold_.RemoveFile(path, {}));
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  FileHold hold_{disk_, "/db"};
  const std::string table_ = TableFileName("/db", 1);
  const std::string blobs_ = BlobFileName("/db", 2);
};

TEST_F(FileHoldTest, FilesStayUntilTheLastHoldEnds) {
  hold_.End(/*ends_all=*/false);  // It does not count against a later hold.
  hold_.Begin();
  hold_.Begin();
  for (const std::string& path : {table_, table_, blobs_, WalFileName("/db", 3),
                                  ManifestFileName("/db", 4)}) {
    WriteAndRemove(path);
  }
  hold_.End(/*ends_all=*/false);
  EXPECT_THAT(disk_->Files(), SizeIs(4));
  EXPECT_EQ(hold_.data_bytes(), 10u);
  hold_.End(/*ends_all=*/false);
  EXPECT_THAT(disk_->Files(), IsEmpty());
  EXPECT_EQ(hold_.data_bytes(), 0u);
}

TEST_F(FileHoldTest, AllHoldsCanEndAtOnce) {
  hold_.Begin();
  hold_.Begin();
  WriteAndRemove(table_);
  hold_.End(/*ends_all=*/true);
  EXPECT_FALSE(hold_.is_held());
  WriteAndRemove(blobs_);
  EXPECT_THAT(disk_->Files(), IsEmpty());
}

TEST_F(FileHoldTest, HoldsOnlyTheFilesOfItsDatabase) {
  ASSERT_OK(disk_->CreateDirectory("/db2"));
  hold_.Begin();
  WriteAndRemove("/db/1.sst");
  WriteAndRemove(TableFileName("/db2", 1));
  EXPECT_THAT(disk_->Files(), IsEmpty());
}

TEST_F(FileHoldTest, ANewFileWithAHeldNameOutlivesTheHold) {
  hold_.Begin();
  WriteAndRemove(table_);
  WriteAndRemove(blobs_);
  ASSERT_OK(hold_.Create(table_, {}));
  ASSERT_OK(hold_.LinkFile(table_, blobs_, {}));
  EXPECT_EQ(hold_.data_bytes(), 0u);
  hold_.End(/*ends_all=*/false);
  EXPECT_THAT(disk_->Files(), SizeIs(2));
}

}  // namespace
}  // namespace lissom::file_hold_test
