// An open after a clean close, which needs fewer syncs than others.
#include <cerrno>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::open_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class CleanOpenTest : public testing::Test {
 protected:
  CleanOpenTest() {
    const auto db = Create(options_);
    PutKeys(*db, 0, 10, "value");
    content_ = ContentOf(*db);
  }
  void OpenAndClose() const { Must(Must(DB::Open(options_, "/db"))->Close()); }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  Content content_;
};

TEST_F(CleanOpenTest, ASessionWithoutAWriteTakesSixSyncs) {
  using Kind = MemoryOperation::Kind;
  OpenAndClose();  // It replays the log.
  const size_t first = disk_->operation_count();
  OpenAndClose();
  int syncs = 0;
  for (size_t i = first; i < disk_->operation_count(); ++i) {
    const Kind kind = disk_->operation(i).kind;
    syncs += kind == Kind::kSync || kind == Kind::kSyncDirectory ||
                     kind == Kind::kSyncFile
                 ? 1
                 : 0;
  }
  EXPECT_EQ(syncs, 6);
}

TEST_F(CleanOpenTest, SurvivesAPowerCutAfterEachOperation) {
  const size_t first = disk_->operation_count();
  OpenAndClose();
  OpenAndClose();
  for (size_t i = first; i <= disk_->operation_count(); ++i) {
    for (const CrashPolicy& cut : PowerCuts(i)) {
      const Options options = OptionsOn(disk_->CrashImage(i, cut));
      ASSERT_EQ(ContentOf(*Must(DB::OpenReadOnly(options, "/db"))), content_);
      ASSERT_EQ(ContentAt(options, "/db"), content_) << i << ToString(cut);
    }
  }
}

TEST_F(CleanOpenTest, TheFirstSyncedWriteIsDurableAndItsLogIsMissed) {
  const auto db = Must(DB::Open(options_, "/db"));
  Must(db->Put({.sync = true}, "new", content_[{"default", "new"}] = "1"));
  const auto image = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_EQ(ContentAt(OptionsOn(image->Clone()), "/db"), content_);
  Must(image->RemoveFile(FilesWith(*image, ".log").back(), {}));
  EXPECT_TRUE(absl::IsDataLoss(DB::Open(OptionsOn(image), "/db").status()));
}

TEST_F(CleanOpenTest, AFailureLeavesNoLog) {
  const auto before = FilesWith(*disk_, ".log");
  for (const char* const file : {".log", "MANIFEST"}) {
    const auto faults = std::make_shared<FaultInjectionFileSystem>(disk_);
    faults->Arm(
        {.op = FileOp::kSync, .path_contains = file, .error_number = EIO});
    EXPECT_EQ(DB::Open(OptionsOn(faults), "/db").status().code(),
              absl::StatusCode::kInternal);
    EXPECT_EQ(FilesWith(*disk_, ".log"), before);
  }
}

}  // namespace
}  // namespace lissom::open_test
