// Also tests backup_part.h.
#include "src/distributed/cluster/backup/backup_writer.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/backup/backup_part.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::backup_writer_test {
namespace {

using ::testing::HasSubstr;
using Kind = BackupMessage::Kind;
using Step = BackupMessage::Step;

constexpr char kPart[] = "/backups/monday/server-2";

class BackupWriterTest : public testing::Test {
 protected:
  BackupWriterTest() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    db_ = *DB::Open(options_, "/db");
    Store(*BeginBackup(map_, "monday", 7));
    Restart();
  }

  void Store(Map map) {
    map_ = std::move(map);
    EXPECT_OK(StorePlace(*db_, {.map = std::make_shared<Map>(map_)}));
  }
  void Restart() {
    writer_.emplace(
        BackupWriter::Parts{.db = *db_,
                            .files = files_,
                            .directory = "/backups",
                            .log = std::make_shared<NullLogger>(),
                            .run = [this](std::function<void()> task) {
                              task_ = std::move(task);
                            }});
  }
  BackupMessage Ask(Step step) {
    const BackupMessage request = {
        .id = map_.backup_id, .step = step, .parts = {1, 2, 3}};
    return writer_->Answer(request, map_, 2).value_or(request);
  }
  // Returns the error of the step.
  std::string Do(Step step) {
    EXPECT_TRUE(Ask(step).kind == Kind::kWorking);
    EXPECT_TRUE(Ask(step).kind == Kind::kWorking);
    task_();
    const BackupMessage answer = Ask(step);
    EXPECT_EQ(answer.kind == Kind::kDone, answer.error.empty());
    return answer.error;
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  Options options_;
  std::unique_ptr<DB> db_;
  Map map_ = CreatedMap(3);
  std::function<void()> task_;
  std::optional<BackupWriter> writer_;
};

TEST_F(BackupWriterTest, APartHasItsNameOnlyWhenItIsWhole) {
  ASSERT_EQ(Do(Step::kPause), "");
  ASSERT_EQ(Do(Step::kWrite), "");
  ASSERT_OK(db_->Close());
  const PartLabel label = {.name = "monday",
                           .id = 7,
                           .cluster = 77,
                           .server = 2,
                           .parts = {1, 2, 3}};
  CrashReplayer replayer(*files_);
  for (size_t n = 0; n <= files_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    const auto image = replayer.Image(CrashPolicy::Torn(n));
    if (image->GetFileInfo(kPart)->type == FileInfo::Type::kAbsent) {
      EXPECT_LT(n, files_->operation_count());
      continue;
    }
    EXPECT_TRUE(*ReadLabel(*image, kPart) == label) << n;
    options_.file_system = image;
    EXPECT_OK(DB::OpenReadOnly(options_, kPart)) << n;
  }
  EXPECT_EQ(CheckIsNoPart(*files_, kPart).code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(CheckIsNoPart(*files_, "/b/server-2.unfinished/").code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_OK(CheckIsNoPart(*files_, "/db"));
}

TEST_F(BackupWriterTest, KeepsItsPartAfterARestartButOverwritesNoOther) {
  ASSERT_EQ(Do(Step::kPause), "");
  ASSERT_EQ(Do(Step::kWrite), "");
  Restart();
  EXPECT_EQ(Do(Step::kWrite), "");
  Store(*BeginBackup(EndBackup(map_, 7), "monday", 8));
  EXPECT_THAT(Do(Step::kPause), HasSubstr("never overwritten"));
  EXPECT_THAT(Do(Step::kWrite), HasSubstr("never overwritten"));
  EXPECT_EQ(Do(Step::kDiscard), "");
  EXPECT_EQ(ReadLabel(*files_, kPart)->value().id, 7u);
}

TEST_F(BackupWriterTest, AFailedBackupLeavesItsNameFree) {
  ASSERT_EQ(Do(Step::kPause), "");
  ASSERT_EQ(Do(Step::kWrite), "");
  ASSERT_EQ(Do(Step::kDiscard), "");
  EXPECT_THAT(*files_->ListDirectory("/backups"), testing::IsEmpty());
}

TEST_F(BackupWriterTest, ReplacesWhatACrashHasLeftUnfinished) {
  ASSERT_EQ(Do(Step::kPause), "");
  ASSERT_EQ(Do(Step::kWrite), "");
  ASSERT_OK(files_->RenameFile(kPart, std::string(kPart) + ".unfinished", {}));
  Store(*BeginBackup(EndBackup(map_, 7), "monday", 8));
  EXPECT_EQ(Do(Step::kPause), "");
  EXPECT_EQ(Do(Step::kWrite), "");
  EXPECT_THAT(*files_->ListDirectory("/backups/monday"),
              testing::ElementsAre("server-2"));
}

TEST_F(BackupWriterTest, APartAfterThePauseDoesNotCount) {
  ASSERT_EQ(Do(Step::kPause), "");
  Ask(Step::kWrite);
  Store(EndBackup(map_, 7));
  EXPECT_FALSE(writer_->Answer({.id = 7}, map_, 2).has_value());
  Store(*BeginBackup(map_, "tuesday", 8));
  EXPECT_THAT(Ask(Step::kPause).error, HasSubstr("still busy"));
  task_();
  EXPECT_TRUE(files_->GetFileInfo(kPart)->type == FileInfo::Type::kAbsent);
}

TEST(BackupPart, EveryChangeOfALabelIsNoticed) {
  const std::string text = EncodeLabel(
      {.name = "monday", .id = 7, .cluster = 77, .server = 2, .parts = {1, 2}});
  EXPECT_THAT(text, testing::StartsWith("backup monday\nid 7\ncluster 77\n"
                                        "server 2\nparts 1 2\ncomplete "));
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(DecodeLabel(changed).has_value()) << changed;
    EXPECT_FALSE(DecodeLabel(text.substr(0, i)).has_value()) << i;
  }
}

}  // namespace
}  // namespace lissom::cluster::backup_writer_test
