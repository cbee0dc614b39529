#include "db/files/guarded_files.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::guarded_files_test {
namespace {

const IoContext kIo = {};

// A lock whose file is replaced when a test says so.
class FakeLock final : public FileLock {
 public:
  explicit FakeLock(const bool& replaced) : replaced_(replaced) {}
  absl::Status CheckInPlace() const override {
    return replaced_ ? absl::FailedPreconditionError("replaced")
                     : absl::OkStatus();
  }

 private:
  const bool& replaced_;
};

class GuardedFilesTest : public ::testing::Test {
 protected:
  GuardedFilesTest() { EXPECT_OK(disk_->SetBytes("/a", "bytes")); }

  std::vector<absl::StatusCode> Changes() {
    return {guarded_.files->Create("/b", kIo).status().code(),
            guarded_.files->RenameFile("/b", "/c", kIo).code(),
            guarded_.files->LinkFile("/c", "/d", kIo).code(),
            guarded_.files->RemoveFile("/c", kIo).code(),
            guarded_.files->RemoveFile("/d", kIo).code()};
  }

  bool replaced_ = false;
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  GuardedDirectory guarded_ =
      GuardDirectory(disk_, std::make_unique<FakeLock>(replaced_));
};

TEST_F(GuardedFilesTest, ChangesFilesOnlyWhileTheLockIsInPlace) {
  EXPECT_THAT(Changes(), ::testing::Each(absl::StatusCode::kOk));
  replaced_ = true;
  EXPECT_EQ(guarded_.lock->CheckInPlace().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Changes(),
              ::testing::Each(absl::StatusCode::kFailedPrecondition));
  EXPECT_THAT(disk_->Files(), ::testing::ElementsAre("/a"));
  EXPECT_OK(guarded_.files->OpenForRead("/a", kIo));
}

TEST_F(GuardedFilesTest, WithoutTheLockTheDirectoryIsOnlyRead) {
  guarded_.lock.reset();
  EXPECT_THAT(Changes(), ::testing::Each(absl::StatusCode::kCancelled));
  EXPECT_OK(guarded_.files->OpenForRead("/a", kIo));
}

}  // namespace
}  // namespace lissom::guarded_files_test
