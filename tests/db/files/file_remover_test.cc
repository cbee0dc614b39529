// Which files FileRemover removes, and how it tries again if a file could not
// be removed.
#include "db/files/file_remover.h"

#include <atomic>
#include <cerrno>
#include <memory>
#include <new>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/filename.h"
#include "db/files/new_log.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/thread_scheduler.h"

namespace lissom::file_remover_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class Recorder final : public EventListener {
 public:
  void OnTableDeleted(const TableEvent& event) override {
    events.push_back(event);
  }
  std::vector<TableEvent> events;
};

class FileRemoverTest : public ::testing::Test {
 protected:
  FileRemoverTest() {
    const auto log = CreateLog(source_, *versions_, 0, 1000);
    EXPECT_OK(log);
    EXPECT_OK(RegisterLog(*versions_, **log, 0));
    logs_ = std::make_unique<LogSet>(LogSetDeps{.source = source_,
                                                .versions = *versions_,
                                                .write_buffer_size = 1000},
                                     **log);
    first_log_ = WalFileName(kDirectory, (*log)->header().number);
    remover_ = std::make_unique<FileRemover>(
        FileRemoverDeps{.source = source_,
                        .versions = *versions_,
                        .logs = *logs_,
                        .events = events_,
                        .log = info_log_,
                        .on_error =
                            [this](const absl::Status& error) {
                              if (has_no_memory_) throw std::bad_alloc();
                              errors_.push_back(error);
                            },
                        .space_for_logs = [](uint64_t) { return UINT64_MAX; }});
  }
  ~FileRemoverTest() override { events_.Close(); }

  bool Exists(const std::string& path) const {
    return disk_->GetBytes(path).ok();
  }
  // Adds a table with a file, and removes it from the current version.
  void ReplaceTable() {
    ASSERT_OK(disk_->SetBytes(table_, "bytes"));
    ASSERT_OK(versions_->Apply(Adding(1, "100[a-b]")));
    held_ = versions_->current();
    ASSERT_OK(versions_->Apply(Removing(1, 100)));
  }
  // Fails to remove a table and the first log.
  void FailToRemove() {
    ReplaceTable();
    held_.reset();
    ReplaceLog();
    files_->Arm({.op = FileOp::kRemove, .sticky = true, .error_number = EIO});
    EXPECT_TRUE(remover_->RemoveTables());
    remover_->RemoveLogsAndManifests();
    files_->DisarmAll();
    ASSERT_TRUE(Exists(table_));
    ASSERT_TRUE(Exists(first_log_));
  }
  // Makes the first log obsolete.
  void ReplaceLog() {
    const auto next = logs_->CreateRegistered(0);
    ASSERT_OK(next);
    VersionEdit edit;
    edit.min_log_number = (*next)->header().number;
    ASSERT_OK(versions_->Apply(edit));
  }

  const std::shared_ptr<MemoryFileSystem> disk_ = NewFileSystem();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  const TableSource source_ = *DepsOn(files_).source;
  const std::unique_ptr<VersionSet> versions_ =
      CreateNew(files_, /*roll_bytes=*/1);
  std::unique_ptr<LogSet> logs_;

  SimulatedExecutor executor_{1};
  ManualClock clock_;
  NullLogger info_log_;
  const std::shared_ptr<Recorder> listener_ = std::make_shared<Recorder>();
  EventQueue events_{EventQueueDeps{.executor = executor_,
                                    .clock = clock_,
                                    .log = std::make_shared<NullLogger>(),
                                    .listeners = {listener_}}};

  const std::string table_ = TableFileName(kDirectory, 100);
  std::string first_log_;
  std::shared_ptr<const Version> held_;  // Uses the replaced table.
  std::vector<absl::Status> errors_;
  bool has_no_memory_ = false;
  std::unique_ptr<FileRemover> remover_;
};

TEST_F(FileRemoverTest, RemovesATableWhenNobodyUsesItAnyMore) {
  ReplaceTable();
  EXPECT_FALSE(remover_->RemoveTables());
  EXPECT_TRUE(Exists(table_));
  held_.reset();
  EXPECT_TRUE(remover_->RemoveTables());
  EXPECT_FALSE(Exists(table_));
  EXPECT_FALSE(remover_->RemoveTables());
  EXPECT_THAT(errors_, IsEmpty());
  events_.Close();
  ASSERT_THAT(listener_->events, SizeIs(1));
  EXPECT_EQ(listener_->events[0].number, 100u);
  EXPECT_EQ(listener_->events[0].path, table_);
  EXPECT_EQ(listener_->events[0].family, "default");
}

TEST_F(FileRemoverTest, RemovesReplacedLogsAndManifests) {
  remover_->RemoveLogsAndManifests();
  EXPECT_TRUE(Exists(first_log_));
  ReplaceLog();
  const uint64_t manifest = versions_->manifest_number();
  while (versions_->manifest_number() == manifest) {  // Until it is replaced.
    ASSERT_OK(versions_->Apply(VersionEdit()));
  }
  remover_->RemoveLogsAndManifests();
  EXPECT_FALSE(Exists(first_log_));
  EXPECT_EQ(logs_->count(), 1u);
  EXPECT_FALSE(Exists(ManifestFileName(kDirectory, manifest)));
  EXPECT_TRUE(
      Exists(ManifestFileName(kDirectory, versions_->manifest_number())));
}

TEST_F(FileRemoverTest, TriesAgainToRemoveAFileAndCountsItUntilThen) {
  FailToRemove();
  EXPECT_GE(errors_.size(), 2u);
  EXPECT_GE(
      remover_->unremoved_bytes(),
      disk_->GetBytes(table_)->size() + disk_->GetBytes(first_log_)->size());
  EXPECT_EQ(remover_->last_error(), errors_.back());
  EXPECT_TRUE(remover_->RemoveTables());
  EXPECT_FALSE(Exists(table_));
  EXPECT_FALSE(Exists(first_log_));
  EXPECT_EQ(remover_->unremoved_bytes(), 0u);
  EXPECT_FALSE(remover_->RemoveTables());
  events_.Close();
  ASSERT_THAT(listener_->events, SizeIs(1));
  EXPECT_EQ(listener_->events[0].status.code(), absl::StatusCode::kInternal);
}

TEST_F(FileRemoverTest, AFileThatStaysDoesNotKeepTheOthers) {
  FailToRemove();
  files_->Arm({.op = FileOp::kRemove, .path_contains = table_, .sticky = true});
  EXPECT_FALSE(remover_->RemoveTables()) << "it ends with this table";
  EXPECT_TRUE(remover_->RemoveTables()) << "it begins with the others";
  EXPECT_FALSE(Exists(first_log_));
  EXPECT_EQ(remover_->unremoved_bytes(), disk_->GetBytes(table_)->size());
}

#ifdef LISSOM_CHECKS
// Notes that its thread has to wait for a lock.
class LockNotes final : public ThreadScheduler {
 public:
  void Reach(const char*) override {}
  void Block(const void*) override {
    waits.store(true);
    std::this_thread::yield();
  }
  void Unblock(const void*) override {}

  std::atomic<bool> waits{false};
};

// Otherwise a put could be refused for lack of the space that is being freed.
TEST_F(FileRemoverTest,
       AFileThatAnotherThreadIsRemovingDoesNotCountAfterwards) {
  ASSERT_OK(disk_->SetBytes(table_, "bytes"));
  remover_->NoteUnremoved(table_);
  LockNotes notes;
  std::atomic<bool> done{false};
  uint64_t counted = 0;
  std::thread other;
  files_->Arm({.op = FileOp::kRemove,
               .effect = Fault::Effect::kShortRead,  // The call goes well.
               .on_hit = [&](const std::string&) {
                 other = std::thread([&] {
                   ThreadScheduler::current = &notes;
                   remover_->RemoveTables();
                   counted = remover_->unremoved_bytes();
                   done.store(true);
                 });
                 while (!notes.waits.load() && !done.load()) {
                   std::this_thread::yield();
                 }
               }});
  EXPECT_TRUE(remover_->RemoveTables());
  ASSERT_TRUE(other.joinable());
  other.join();
  EXPECT_EQ(counted, 0u);
}
#endif  // LISSOM_CHECKS

TEST_F(FileRemoverTest, AFileThatIsGoneDoesNotCount) {
  ReplaceTable();
  held_.reset();
  files_->Arm({.op = FileOp::kRemove, .effect = Fault::Effect::kDone});
  EXPECT_TRUE(remover_->RemoveTables());
  EXPECT_EQ(remover_->unremoved_bytes(), 0u);

  ASSERT_OK(disk_->SetBytes(table_, "bytes"));
  remover_->NoteUnremoved(table_);
  EXPECT_EQ(remover_->unremoved_bytes(), 5u);
  ASSERT_OK(disk_->RemoveFile(table_, IoContext{}));
  remover_->RemoveTables();
  EXPECT_EQ(remover_->unremoved_bytes(), 0u);
}

TEST_F(FileRemoverTest, TriesAgainHoweverManyFilesThereAre) {
  constexpr uint64_t kFiles = 1500;
  for (uint64_t i = 0; i < kFiles; ++i) {
    const std::string path = TableFileName(kDirectory, 1000 + i);
    ASSERT_OK(disk_->SetBytes(path, "x"));
    remover_->NoteUnremoved(path);
  }
  EXPECT_EQ(remover_->unremoved_bytes(), kFiles);
  EXPECT_TRUE(remover_->RemoveTables());
  EXPECT_EQ(remover_->unremoved_bytes(), 0u);
}

TEST_F(FileRemoverTest, AnExceptionDoesNotKeepTheOtherFiles) {
  ReplaceLog();
  const std::string second_log =
      WalFileName(kDirectory, versions_->min_log_number());
  ReplaceLog();
  files_->Arm(
      {.op = FileOp::kRemove,
       .path_contains = first_log_,
       .on_hit = [](const std::string&) { throw std::runtime_error("boom"); }});
  remover_->RemoveLogsAndManifests();
  EXPECT_THAT(errors_, SizeIs(1));
  EXPECT_TRUE(Exists(first_log_));
  EXPECT_FALSE(Exists(second_log));
}

TEST_F(FileRemoverTest, ALackOfMemoryDoesNotKeepTheOtherFiles) {
  ReplaceLog();
  const std::string second_log =
      WalFileName(kDirectory, versions_->min_log_number());
  ReplaceLog();
  ReplaceTable();
  const std::string second_table = TableFileName(kDirectory, 200);
  ASSERT_OK(disk_->SetBytes(second_table, "bytes"));
  ASSERT_OK(versions_->Apply(Adding(1, "200[a-b]")));
  ASSERT_OK(versions_->Apply(Removing(1, 200)));
  held_.reset();
  for (const std::string& path : {first_log_, table_}) {
    files_->Arm({.op = FileOp::kRemove, .path_contains = path});
  }
  has_no_memory_ = true;
  EXPECT_TRUE(remover_->RemoveTables());
  remover_->RemoveLogsAndManifests();
  EXPECT_TRUE(Exists(table_));
  EXPECT_FALSE(Exists(second_table));
  EXPECT_TRUE(Exists(first_log_));
  EXPECT_FALSE(Exists(second_log));
}

}  // namespace
}  // namespace lissom::file_remover_test
