// Which logs LogSet creates, and when; what a failure means; which files are
// obsolete.
#include "db/files/log_set.h"

#include <atomic>
#include <cerrno>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "db/filename.h"
#include "db/files/new_log.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"

namespace lissom::log_set_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr IoContext::Kind kWal = IoContext::Kind::kWal;
constexpr size_t kBufferBytes = size_t{64} << 10;

class LogSetTest : public ::testing::Test {
 protected:
  LogSetTest() {
    const auto first = CreateLog(source_, *versions_, 0, kBufferBytes);
    EXPECT_OK(first);
    EXPECT_OK(RegisterLog(*versions_, **first, 0));
    first_ = (*first)->header().number;
    logs_ =
        std::make_unique<LogSet>(LogSetDeps{.source = source_,
                                            .versions = *versions_,
                                            .write_buffer_size = kBufferBytes},
                                 **first);
  }

  bool Exists(uint64_t number) const {
    return disk_->GetBytes(WalFileName(kDirectory, number)).ok();
  }
  // Does the manifest name the log?
  bool IsRegistered(uint64_t number) const {
    const auto state = ReadManifest(*disk_, kDirectory);
    EXPECT_OK(state);
    for (const VersionEdit::LogCreated& log : state->logs) {
      if (log.number == number) return true;
    }
    return false;
  }

  const std::shared_ptr<MemoryFileSystem> disk_ = NewFileSystem();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  const TableSource source_ = *DepsOn(files_).source;
  const std::unique_ptr<VersionSet> versions_ = CreateNew(files_);
  const std::atomic<SequenceNumber> visible_{9};
  uint64_t first_ = 0;
  std::unique_ptr<LogSet> logs_;
};

TEST_F(LogSetTest, CreatesTheNextLogOnlyIfItIsWanted) {
  EXPECT_FALSE(logs_->next_is_wanted());
  EXPECT_OK(logs_->CreateNext(visible_));
  EXPECT_EQ(logs_->TakeNext(), nullptr);

  logs_->WantNext(7);
  EXPECT_TRUE(logs_->next_is_wanted());
  EXPECT_OK(logs_->CreateNext(visible_));
  EXPECT_FALSE(logs_->next_is_wanted()) << "one is enough";
  const std::unique_ptr<LogWriter> next = logs_->TakeNext();
  ASSERT_NE(next, nullptr);
  EXPECT_EQ(next->header().base_sequence, 7u);
  EXPECT_TRUE(IsRegistered(next->header().number));
  EXPECT_EQ(logs_->TakeNext(), nullptr);
  EXPECT_EQ(logs_->count(), 2u);
}

TEST_F(LogSetTest, AWriterThatIsFasterCreatesItsOwn) {
  logs_->WantNext(7);
  logs_->CancelNext();
  files_->ResetCounters();
  EXPECT_OK(logs_->CreateNext(visible_));
  EXPECT_EQ(files_->count(FileOp::kCreate), 0u);
  const auto log = logs_->CreateRegistered(8);
  ASSERT_OK(log);
  EXPECT_EQ((*log)->header().base_sequence, 8u);
  EXPECT_TRUE(IsRegistered((*log)->header().number));
}

TEST_F(LogSetTest, ALackOfSpaceIsNoFailure) {
  for (const FileOp op : {FileOp::kCreate, FileOp::kAppend, FileOp::kSync}) {
    SCOPED_TRACE(ToString(op));
    const uint64_t fault =
        files_->Arm({.op = op, .kind = kWal, .error_number = ENOSPC});
    logs_->WantNext(7);
    EXPECT_OK(logs_->CreateNext(visible_));
    EXPECT_EQ(files_->hits(fault), 1u);
    EXPECT_EQ(logs_->TakeNext(), nullptr);
    EXPECT_EQ(logs_->count(), 1u);
  }
}

TEST_F(LogSetTest, AnyOtherFailureIsReturned) {
  const struct {
    FileOp op;
    IoContext::Kind kind;
    int error_number = EIO;
    absl::StatusCode code = absl::StatusCode::kInternal;
  } rows[] = {{FileOp::kCreate, kWal},
              {FileOp::kSync, kWal},
              {FileOp::kSyncDirectory, IoContext::Kind::kDirectory},
              // A later sync would not repair this one.
              {FileOp::kSyncDirectory, IoContext::Kind::kDirectory, ENOSPC,
               absl::StatusCode::kResourceExhausted},
              // The last row: the VersionSet accepts no edit after it.
              {FileOp::kSync, IoContext::Kind::kManifest}};
  for (const auto& row : rows) {
    SCOPED_TRACE(ToString(row.op));
    files_->Arm(
        {.op = row.op, .kind = row.kind, .error_number = row.error_number});
    logs_->WantNext(7);
    EXPECT_EQ(logs_->CreateNext(visible_).code(), row.code);
    EXPECT_EQ(logs_->TakeNext(), nullptr);
  }
}

TEST_F(LogSetTest, KnowsTheFilesUntilTheyAreObsolete) {
  const auto second = logs_->Create(3);
  ASSERT_OK(second);
  const uint64_t number = (*second)->header().number;
  EXPECT_FALSE(IsRegistered(number));
  EXPECT_EQ(logs_->count(), 2u);
  EXPECT_THAT(logs_->TakeBelow(first_), IsEmpty());
  EXPECT_THAT(logs_->TakeBelow(number), ElementsAre(first_));
  EXPECT_THAT(logs_->TakeBelow(number), IsEmpty());
  EXPECT_TRUE(Exists(first_)) << "the caller removes it";

  EXPECT_TRUE(Exists(number));
  logs_->Discard(number);
  EXPECT_FALSE(Exists(number));
  EXPECT_EQ(logs_->count(), 0u);
}

TEST_F(LogSetTest, KeepsALogWhoseFileCannotBeRemoved) {
  const auto log = logs_->Create(3);
  ASSERT_OK(log);
  const uint64_t number = (*log)->header().number;
  files_->Arm({.op = FileOp::kRemove});
  logs_->Discard(number);
  EXPECT_THAT(logs_->TakeBelow(number + 1), ElementsAre(first_, number));
}

}  // namespace
}  // namespace lissom::log_set_test
