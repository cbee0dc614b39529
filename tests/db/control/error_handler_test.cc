#include "db/control/error_handler.h"

#include <cerrno>
#include <vector>

#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"
#include "util/error.h"

namespace lissom::error_handler_test {
namespace {

using ::testing::ElementsAre;

class ErrorHandlerTest : public ::testing::Test {
 protected:
  ErrorHandlerTest() {
    db_.hooks.on_latched = [this](const absl::Status& why) {
      errors_.OnLatched(why);
    };
    db_.hooks.on_restart = [this](SequenceNumber last) {
      restarts_.push_back(last);
    };
    EXPECT_OK(db_.Put("a", "1"));
  }

  // Makes a write fail with this error, so that later ones are refused.
  void FailAWrite(int error_number) {
    db_.files->Arm({.op = FileOp::kAppend,
                    .kind = IoContext::Kind::kWal,
                    .error_number = error_number});
    EXPECT_EQ(db_.Put("failed", "1").code(),
              ErrnoError(error_number, "", "").code());
    db_.RunTasks();
  }
  bool Refuses() const { return !db_.writes->latched().ok(); }

  DbParts db_;
  std::vector<SequenceNumber> restarts_;
  ErrorHandler errors_{db_.deps};
};

TEST_F(ErrorHandlerTest, ResumeContinuesInNewFiles) {
  const uint64_t log = db_.writes->log_number();
  const uint64_t manifest = db_.versions.manifest_number();
  FailAWrite(EPERM);
  db_.Advance(absl::Hours(1));
  ASSERT_TRUE(Refuses()) << "this failure does not pass by itself";
  EXPECT_OK(errors_.Resume());
  EXPECT_THAT(restarts_, ElementsAre(db_.writes->last_sequence()));
  EXPECT_GT(db_.versions.min_log_number(), log);
  EXPECT_NE(db_.versions.manifest_number(), manifest);
  EXPECT_OK(db_.Put("b", "2"));
  EXPECT_EQ(db_.Get("a"), "1");
  EXPECT_EQ(db_.Get("failed"), "none");
  db_.RunTasks();
  ASSERT_EQ(db_.recorded->resumes.size(), 1u);
  EXPECT_FALSE(db_.recorded->resumes[0].automatic);
  EXPECT_EQ(db_.recorded->resumes[0].refused, absl::Hours(1));
}

TEST_F(ErrorHandlerTest, EachFailedAttemptDoublesTheDelay) {
  FailAWrite(EIO);
  const uint64_t fault = db_.files->Arm(
      {.op = FileOp::kCreate, .kind = IoContext::Kind::kWal, .sticky = true});
  std::vector<int> attempts;  // In which seconds.
  for (int second = 1; second < 15; ++second) {
    db_.Advance(absl::Seconds(1));
    if (db_.files->hits(fault) > attempts.size()) attempts.push_back(second);
  }
  EXPECT_THAT(attempts, ElementsAre(1, 3, 7));
  EXPECT_EQ(db_.CountFiles(".sst"), 0u) << "failed attempts leave no tables";
  db_.files->DisarmAll();
  db_.Advance(absl::Seconds(1));
  EXPECT_FALSE(Refuses());
  // The next failure begins with one second again.
  FailAWrite(EIO);
  db_.Advance(absl::Seconds(1));
  EXPECT_FALSE(Refuses());
}

TEST_F(ErrorHandlerTest, AnAttemptCancelsRunningJobsAndComesBackLater) {
  db_.hooks.pin_tables = [this] {  // The job of the flush calls it.
    FailAWrite(EIO);
    db_.Advance(absl::Seconds(1));
  };
  ASSERT_OK(db_.Seal());
  db_.RunTasks();
  EXPECT_TRUE(Refuses());
  EXPECT_TRUE(db_.state.stopping());
  db_.hooks.pin_tables = [] {};
  db_.Advance(absl::Milliseconds(10));
  EXPECT_FALSE(Refuses());
  EXPECT_FALSE(db_.state.stopping());
}

TEST_F(ErrorHandlerTest, DamageIsNotResumed) {
  db_.writes->Latch(WithDetail(absl::DataLossError("a bad block"),
                               {.kind = ErrorKind::kCorruption}));
  EXPECT_TRUE(absl::IsFailedPrecondition(errors_.Resume()));
  EXPECT_TRUE(restarts_.empty());
  EXPECT_EQ(db_.executor->timers(), 0u);
}

TEST_F(ErrorHandlerTest, OnlyALostLockIsAReasonToRefuseWrites) {
  const absl::Status error = absl::FailedPreconditionError("it was replaced");
  errors_.LatchIfRefused(WithDetail(error, {.file = TableFileName("/db", 7)}));
  EXPECT_FALSE(Refuses());
  errors_.LatchIfRefused(WithDetail(error, {.file = LockFileName("/db")}));
  EXPECT_TRUE(Refuses());
}

}  // namespace
}  // namespace lissom::error_handler_test
