// Writing a checkpoint out of finished tables: links and copies, wrong paths,
// and an end in the middle. tests/engine/checkpoint_test.cc has the checkpoints
// of open databases, with power cuts and failing files.
#include "db/backup/checkpoint.h"

#include <cerrno>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/file_origin.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/error.h"

namespace lissom::checkpoint_test {
namespace {

using absl::StatusCode;
using ::testing::HasSubstr;

class CheckpointTest : public testing::Test {
 protected:
  CheckpointTest() {
    const std::unique_ptr<DB> db = Open("/db");
    for (const char* key : {"a", "b"}) {
      EXPECT_OK(db->Put({}, key, std::string(5000, *key)));
      EXPECT_OK(db->Flush());
    }
    EXPECT_OK(db->Close());
    state_ = *ReadManifest(*memory_, "/db");
    EXPECT_FALSE(state_.tables.empty());
    files_->ResetCounters();
  }

  std::unique_ptr<DB> Open(const std::string& path) {
    Options options;
    options.create_if_missing = path == "/db";
    options.file_system = files_;
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    auto db = DB::Open(options, path);
    EXPECT_OK(db);
    return *std::move(db);
  }

  FrozenDb Frozen(bool cancelled = false) {
    FrozenDb db = {.file_system = files_,
                   .directory = "/db",
                   .state = state_,
                   .may_go_on = [cancelled] {
                     return cancelled ? ClosedError() : absl::OkStatus();
                   }};
    for (const DataFile& data : DataFilesOf(state_.tables)) {
      db.files.push_back({data, data.PathIn("/db")});
    }
    return db;
  }
  absl::Status Write(bool cancelled = false) {
    return WriteCheckpoint(Frozen(cancelled), files_, "/copy");
  }
  FileInfo::Type TypeOf(const std::string& path) {
    return memory_->GetFileInfo(path)->type;
  }
  std::string TableBytes(const std::string& directory) {
    return *memory_->GetBytes(
        TableFileName(directory, state_.tables[0].table.number));
  }
  void ExpectContents(DB& db) {
    EXPECT_EQ(db.Get("a").value_or("?"), std::string(5000, 'a'));
    EXPECT_EQ(db.Get("b").value_or("?"), std::string(5000, 'b'));
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  ManifestState state_;
};

TEST_F(CheckpointTest, IsADatabaseOfItsOwnWithTheSameTables) {
  ASSERT_OK(Write());
  EXPECT_EQ(files_->count(FileOp::kLink), state_.tables.size());
  EXPECT_EQ(files_->bytes_appended(IoContext::Kind::kTable), 0u);
  const auto copy = ReadManifest(*memory_, "/copy");
  ASSERT_OK(copy);
  EXPECT_EQ(copy->tables, state_.tables);
  EXPECT_EQ(copy->comparator, state_.comparator);
  EXPECT_NE(copy->database_id, state_.database_id);
  EXPECT_EQ(copy->database_id, NewIdFor(state_.database_id, copy->database_id));
  EXPECT_EQ(copy->last_sequence, state_.flushed_sequence);
  EXPECT_TRUE(copy->logs.empty());
  ExpectContents(*Open("/copy"));
}

TEST_F(CheckpointTest, HasCopiesOfTablesThatCannotBeLinked) {
  files_->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  ASSERT_OK(Write());
  EXPECT_GT(files_->bytes_appended(IoContext::Kind::kTable), 0u);
  EXPECT_EQ(TableBytes("/copy"), TableBytes("/db"));
  const auto image = memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  const std::string path =
      TableFileName("/copy", state_.tables[0].table.number);
  EXPECT_EQ(image->GetBytes(path).value_or("?"), TableBytes("/db"));
  ExpectContents(*Open("/copy"));
}

TEST_F(CheckpointTest, ATableThatIsTooShortIsNotCopied) {
  const std::string path = TableFileName("/db", state_.tables[0].table.number);
  ASSERT_OK(memory_->Truncate(path, 100));
  files_->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  const absl::Status status = Write();
  EXPECT_TRUE(IsDataLoss(status)) << status;
  EXPECT_EQ(DetailOf(status)->file, path);
  EXPECT_EQ(DetailOf(status)->offset, 100u);
  EXPECT_EQ(TypeOf("/copy"), FileInfo::Type::kAbsent);
}

TEST_F(CheckpointTest, ACorruptTableIsNotCopied) {
  const std::string path = TableFileName("/db", state_.tables[0].table.number);
  ASSERT_OK(memory_->FlipBit(path, 80));
  files_->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  const absl::Status status = Write();
  ASSERT_TRUE(IsDataLoss(status)) << status;
  EXPECT_EQ(DetailOf(status)->file, path);
  EXPECT_EQ(TypeOf("/copy"), FileInfo::Type::kAbsent);
}

TEST_F(CheckpointTest, CancelledItLeavesWhatWasThereBefore) {
  EXPECT_TRUE(absl::IsCancelled(Write(/*cancelled=*/true)));
  EXPECT_EQ(TypeOf("/copy"), FileInfo::Type::kAbsent);
  ASSERT_OK(memory_->CreateDirectory("/copy"));
  EXPECT_TRUE(absl::IsCancelled(Write(/*cancelled=*/true)));
  EXPECT_EQ(TypeOf("/copy"), FileInfo::Type::kDirectory);
  EXPECT_TRUE(memory_->ListDirectory("/copy")->empty());
  EXPECT_OK(Write());
}

// Notes which directory was opened by the file system that syncs "/".
class OpeningFiles final : public ForwardingFileSystem {
 public:
  OpeningFiles(std::shared_ptr<FileSystem> base, std::string opened,
               std::vector<std::string>& notes)
      : ForwardingFileSystem(base),
        base_(std::move(base)),
        opened_(std::move(opened)),
        notes_(notes) {}

  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    return std::make_shared<OpeningFiles>(base_, path, notes_);
  }
  absl::Status SyncDirectory(const std::string& path) override {
    if (path == "/") notes_.push_back(opened_);
    return ForwardingFileSystem::SyncDirectory(path);
  }

 private:
  const std::shared_ptr<FileSystem> base_;
  const std::string opened_;
  std::vector<std::string>& notes_;
};

// The source may be on another disk.
TEST_F(CheckpointTest, ItsNameIsSyncedOnItsOwnDisk) {
  std::vector<std::string> notes;
  const GuardedDirectory source =
      GuardDirectory(std::make_shared<OpeningFiles>(memory_, "/db", notes),
                     *memory_->LockFile("/db/LOCK"));
  ASSERT_OK(WriteCheckpoint(Frozen(), source.files, "/copy"));
  EXPECT_THAT(notes, ::testing::ElementsAre("/copy"));
}

// Release 0.5.0 knows only that line, and would repair the directory without
// it.
TEST_F(CheckpointTest, AKillLeavesAllTablesOrALineThatSaysUnfinished) {
  const size_t begin = memory_->operation_count();
  files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kCurrent});
  // It also removes the files again.
  ASSERT_EQ(Write().code(), StatusCode::kInternal);
  CrashReplayer replayer(*memory_);
  size_t partial = 0;
  for (size_t n = begin; n <= memory_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    const auto image = replayer.Image(CrashPolicy::Everything());
    size_t tables = 0;
    for (const VersionEdit::NewTable& added : state_.tables) {
      if (image->GetBytes(TableFileName("/copy", added.table.number)).ok())
        ++tables;
    }
    if (tables == 0 || tables == state_.tables.size()) continue;
    ++partial;
    EXPECT_TRUE(IsUnfinishedCheckpoint(*image, "/copy")) << n;
  }
  EXPECT_GE(partial, 2u);
}

// CURRENT names the manifest already when closing it fails.
TEST_F(CheckpointTest, WhatCannotBeRemovedIsAnUnfinishedCheckpoint) {
  files_->Arm(
      {.op = FileOp::kClose, .kind = IoContext::Kind::kCurrent, .skip = 1});
  files_->Arm({.op = FileOp::kRemove, .path_contains = ".sst", .sticky = true});
  EXPECT_TRUE(absl::IsInternal(Write()));
  EXPECT_TRUE(IsUnfinishedCheckpoint(*memory_, "/copy"));
}

TEST_F(CheckpointTest, ADirectoryThatIsInUseIsLeftAlone) {
  ASSERT_OK(memory_->CreateDirectory("/copy"));
  const auto lock = memory_->LockFile("/copy/LOCK");
  ASSERT_OK(lock);
  EXPECT_TRUE(absl::IsFailedPrecondition(Write()));
  EXPECT_EQ(TypeOf("/copy/LOCK"), FileInfo::Type::kFile);
}

TEST_F(CheckpointTest, SaysWhatIsWrongWithAPath) {
  ASSERT_OK(memory_->SetBytes("/file", "x"));
  ASSERT_OK(memory_->CreateDirectory("/full"));
  ASSERT_OK(memory_->SetBytes("/full/letter.txt", "dear"));
  ASSERT_OK(memory_->CreateDirectory("/empty"));
  ASSERT_OK(memory_->CreateDirectory("/empty/lost+found"));
  ASSERT_OK(memory_->SetBytes("/empty/LOCK", ""));
  ASSERT_OK(memory_->SetBytes("/empty/CURRENT.000009.tmp", "rest"));
  ASSERT_OK(memory_->CreateDirectory("/cut"));
  ASSERT_OK(MarkUnfinishedCheckpoint(*memory_, "/cut"));
  const struct {
    std::string path;
    StatusCode code;
    const char* message;
  } rows[] = {
      {"/new", StatusCode::kOk, ""},
      {"/empty", StatusCode::kOk, ""},
      {"", StatusCode::kInvalidArgument, "the path is empty"},
      {std::string("/a\0b", 4), StatusCode::kInvalidArgument, "NUL"},
      {"/db/000999.sst", StatusCode::kInvalidArgument, "a database's file"},
      {"LOCK", StatusCode::kInvalidArgument, "a database's file"},
      {"/file", StatusCode::kAlreadyExists, "not a directory"},
      {"/full", StatusCode::kAlreadyExists, "not empty"},
      {"/db", StatusCode::kAlreadyExists, "not empty"},
      {"/cut", StatusCode::kAlreadyExists, "an unfinished checkpoint"},
  };
  for (const auto& row : rows) {
    const absl::Status status = CheckCheckpointPath(*memory_, row.path);
    EXPECT_EQ(status.code(), row.code) << row.path << ": " << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(row.message));
  }
}

}  // namespace
}  // namespace lissom::checkpoint_test
