// More tables overlap at one key than the process may open files.
#include <sys/resource.h>

#include <memory>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "lissom/repair.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/counting_file_system.h"

namespace lissom::reopened_file_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class FewDescriptors : public testing::Test {
 protected:
  static constexpr int kDescriptors = 128;

  FewDescriptors() {
    EXPECT_EQ(getrlimit(RLIMIT_NOFILE, &before_), 0);
    const rlimit few = {.rlim_cur = kDescriptors, .rlim_max = before_.rlim_max};
    EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
    files_->SetLimit(kDescriptors);
    db_ = Create(options_);
    for (int i = 0; i < kDescriptors + 22; ++i) {
      for (const std::string& key : {Key(i), Key(1000 + i)}) {
        Must(db_->Put({}, key, key));
        content_[{"default", key}] = key;
      }
      Must(db_->Flush());
    }
    EXPECT_GT(FilesWith(*disk_, ".sst").size(), size_t{kDescriptors});
  }
  ~FewDescriptors() override {
    EXPECT_EQ(files_->refusals(), 0);
    EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before_), 0);
  }

  rlimit before_ = {};
  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<CountingFileSystem> files_ =
      std::make_shared<CountingFileSystem>(disk_);
  const Options options_ = OptionsOn(files_);
  std::unique_ptr<DB> db_;
  Content content_;
};

TEST_F(FewDescriptors, AreEnoughForAScanAndACompaction) {
  EXPECT_EQ(ContentOf(*db_), content_);
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(ContentOf(*db_), content_);
}

TEST_F(FewDescriptors, AreEnoughForAReadOnlyScan) {
  db_.reset();
  EXPECT_EQ(ContentOf(*Must(DB::OpenReadOnly(options_, "/db"))), content_);
}

TEST_F(FewDescriptors, AreEnoughForARepairWithoutTheManifest) {
  db_.reset();
  Must(disk_->RemoveFile(FilesWith(*disk_, "MANIFEST")[0], {}));
  Must(DB::Repair(options_, "/db"));
  EXPECT_EQ(ContentAt(options_, "/db"), content_);
}

}  // namespace
}  // namespace lissom::reopened_file_test
