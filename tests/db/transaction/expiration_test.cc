// TransactionOptions::expiration: others take the locks of one that hangs.
#include <memory>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/transaction.h"
#include "tests/db/ingest/ingest_world.h"
#include "util/threads/sync_point.h"

namespace lissom::expiration_test {
namespace {

class Expiration : public testing::Test, protected IngestWorld {
 protected:
  Expiration() { EXPECT_OK(hanging_->Put("k", "hanging")); }
  ~Expiration() override { SyncPoints::ClearAll(); }

  const absl::Duration start_ = clock->Monotonic();
  const std::unique_ptr<Transaction> hanging_ = db->BeginTransaction(
      {.read_latest = true, .expiration = absl::Seconds(5)});
};

TEST_F(Expiration, TheLocksHoldUntilThen) {
  EXPECT_TRUE(absl::IsDeadlineExceeded(db->BeginTransaction()->Put("k", "")));
  EXPECT_OK(hanging_->Commit());
}

TEST_F(Expiration, AWaiterGetsTheLockAtThatTime) {
  const auto waiter = db->BeginTransaction({.lock_timeout = absl::Hours(1)});
  ASSERT_OK(waiter->Put("k", "waiter"));
  EXPECT_EQ(clock->Monotonic() - start_, absl::Seconds(5));
  EXPECT_TRUE(absl::IsDeadlineExceeded(hanging_->Commit()));
  EXPECT_OK(hanging_->Rollback());
  EXPECT_EQ(db->Put({.no_slowdown = true}, "k", "").code(),
            absl::StatusCode::kUnavailable);
  EXPECT_OK(waiter->Commit());
  EXPECT_EQ(State(), "k=waiter |");
}

TEST_F(Expiration, LaterWritesAndIngestionsDoNotWait) {
  clock->Advance(absl::Seconds(5));
  EXPECT_OK(db->Put({.no_slowdown = true}, "k", "put"));
  EXPECT_OK(hanging_->Put("l", "hanging"));
  Add("l=file");
  EXPECT_TRUE(absl::IsDeadlineExceeded(hanging_->Commit()));
  EXPECT_EQ(State(), "k=put l=file |");
}

TEST_F(Expiration, ACommitThatHasBegunKeepsItsLocks) {
  SyncPoints::Set("Transaction:Checked", [&] {
    clock->Advance(absl::Minutes(1));
    EXPECT_EQ(db->Put({.no_slowdown = true}, "k", "put").code(),
              absl::StatusCode::kUnavailable);
  });
  EXPECT_OK(hanging_->Commit());
}

TEST_F(Expiration, ItStillHoldsAfterAFailedCommit) {
  EXPECT_EQ(hanging_->Commit({.sync = true, .disable_wal = true}).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_OK(db->Put({}, "k", "put"));
}

}  // namespace
}  // namespace lissom::expiration_test
