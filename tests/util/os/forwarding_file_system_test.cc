#include "lissom/forwarding_file_system.h"

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "util/os/read_only_file_system.h"

namespace lissom::forwarding_file_system_test {
namespace {

using ::testing::ElementsAre;

const IoContext kIo = {};

class ForwardingFileSystemTest : public ::testing::Test {
 protected:
  ForwardingFileSystemTest() {
    EXPECT_OK(files_->CreateDirectory("/d"));
    EXPECT_OK(files_->SetBytes("/d/a", "bytes"));
  }

  std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
};

TEST_F(ForwardingFileSystemTest, PassesEveryCallOn) {
  ForwardingFileSystem front(files_);
  auto file = front.OpenForRead("/d/a", kIo);
  ASSERT_OK(file);
  std::string scratch(5, ' ');
  EXPECT_EQ(*(*file)->Read(0, 5, scratch.data(), kIo), "bytes");
  EXPECT_OK(front.Create("/d/b", kIo));
  EXPECT_OK(front.RenameFile("/d/b", "/d/c", kIo));
  EXPECT_THAT(*front.ListDirectory("/d"),
              testing::UnorderedElementsAre("a", "c"));
  EXPECT_EQ(front.GetFileInfo("/d/a")->size, 5u);
  EXPECT_OK(front.RemoveFile("/d/c", kIo));
  EXPECT_OK(front.CreateDirectory("/e"));
  EXPECT_OK(front.SyncDirectory("/e"));
  EXPECT_OK(front.RemoveDirectory("/e"));
  EXPECT_OK(front.LockFile("/d/LOCK"));
  EXPECT_OK(front.LinkFile("/d/a", "/d/link", kIo));
  EXPECT_THAT(files_->Files(), ElementsAre("/d/LOCK", "/d/a", "/d/link"));
}

TEST_F(ForwardingFileSystemTest, AReadOnlyOneRefusesEveryChange) {
  ReadOnlyFileSystem front(files_, "look, do not touch");
  const std::vector<absl::Status> refused = {
      front.Create("/d/b", kIo).status(),
      front.RemoveFile("/d/a", kIo),
      front.RenameFile("/d/a", "/d/b", kIo),
      front.CreateDirectory("/e"),
      front.RemoveDirectory("/d"),
      front.SyncDirectory("/d"),
      front.LockFile("/d/LOCK").status(),
      front.LinkFile("/d/a", "/d/b", kIo)};
  for (const absl::Status& status : refused) {
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
    EXPECT_THAT(std::string(status.message()),
                testing::EndsWith(": look, do not touch"));
  }
  EXPECT_THAT(files_->Files(), ElementsAre("/d/a"));
  EXPECT_OK(front.OpenForRead("/d/a", kIo));
  EXPECT_THAT(*front.ListDirectory("/d"), ElementsAre("a"));
  EXPECT_EQ(front.GetFileInfo("/d/a")->size, 5u);
}

TEST_F(ForwardingFileSystemTest, AFileIsReadThrough) {
  ForwardingRandomAccessFile file(*files_->OpenForRead("/d/a", kIo));
  std::string scratch(3, ' ');
  EXPECT_EQ(*file.Read(1, 3, scratch.data(), kIo), "yte");
  EXPECT_EQ(*file.Size(), 5u);
  ReadRequest request{.offset = 2,
                      .size = 3,
                      .scratch = scratch.data(),
                      .result = {},
                      .status = {}};
  file.ReadBatch(std::span(&request, 1), kIo);
  EXPECT_OK(request.status);
  EXPECT_EQ(request.result, "tes");
}

TEST_F(ForwardingFileSystemTest, AFileIsWrittenThrough) {
  ForwardingWritableFile file(*files_->Create("/d/b", kIo));
  const std::string_view bytes = "abc";
  EXPECT_OK(file.Allocate(100, kIo));
  EXPECT_OK(file.Append({&bytes, 1}, kIo));
  EXPECT_EQ(file.size(), 3u);
  EXPECT_EQ(files_->GetFileInfo("/d/b")->size, 100u);
  EXPECT_OK(file.TrimToSize(kIo));
  EXPECT_OK(file.Sync(kIo));
  EXPECT_OK(file.Close());
  EXPECT_EQ(*files_->GetBytes("/d/b"), "abc");
}

}  // namespace
}  // namespace lissom::forwarding_file_system_test
