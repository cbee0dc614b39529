#include "db/files/spare_files.h"

#include <memory>

#include "absl/status/status.h"
#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::spare_files_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class FakeLock final : public FileLock {
 public:
  explicit FakeLock(const absl::Status& answer) : answer_(answer) {}
  absl::Status CheckInPlace() const override { return answer_; }

 private:
  const absl::Status& answer_;
};

class SpareFilesTest : public ::testing::Test {
 protected:
  SpareFilesTest() {
    EXPECT_OK(disk_->CreateDirectory("/db"));
    EXPECT_OK(files_.Create("/db/old", {}));
  }

  absl::Status in_place_;
  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<MemoryFileSystem> spare_ =
      std::make_shared<MemoryFileSystem>();
  const GuardedDirectory guarded_ = WithSpareFiles(
      GuardDirectory(disk_, std::make_unique<FakeLock>(in_place_)), "/db",
      spare_);
  FileSystem& files_ = *guarded_.files;
};

TEST_F(SpareFilesTest, ALostDirectoryStaysUntouched) {
  in_place_ =
      WithDetail(absl::FailedPreconditionError("replaced"),
                 {.kind = ErrorKind::kOther, .file = LockFileName("/db")});
  EXPECT_OK(guarded_.lock->CheckInPlace());
  EXPECT_OK(files_.Create("/db/a", {}));
  EXPECT_OK(files_.RenameFile("/db/a", "/db/b", {}));
  EXPECT_OK(files_.OpenForRead("/db/b", {}));
  EXPECT_EQ(files_.GetFileInfo("/db/b").value().type, FileInfo::Type::kFile);
  EXPECT_TRUE(IsLostDirectory(files_.Create("/db2", {}).status()));
  EXPECT_THAT(spare_->Files(), ElementsAre("/b"));
  EXPECT_OK(files_.RemoveFile("/db/b", {}));
  EXPECT_OK(files_.RemoveFile("/db/old", {}));
  EXPECT_THAT(spare_->Files(), IsEmpty());
  EXPECT_THAT(disk_->Files(), ElementsAre("/db/old"));
}

TEST_F(SpareFilesTest, OtherErrorsAreNotHidden) {
  in_place_ = absl::FailedPreconditionError("something else");
  EXPECT_EQ(guarded_.lock->CheckInPlace().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(files_.Create("/db/a", {}).status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(files_.RemoveFile("/db/old", {}).code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(spare_->Files(), IsEmpty());
}

}  // namespace
}  // namespace lissom::spare_files_test
