// Power loss and kills after each file operation of the jobs that write or
// remove automatic blob files. The memtables of crash_test are too small to get
// such files.
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::automatic_blob::crash_test {
namespace {

class AutomaticBlobCrashTest : public AutomaticBlobTest {
 protected:
  // The state after a write, and the operations of the file system at which the
  // write had begun, had returned, and was known to be durable.
  struct State {
    Content content;
    size_t begun = 0;
    size_t acknowledged = 0;
    size_t durable = SIZE_MAX;
  };

  void SetUp() override {
    records_operations_ = true;
    CompactEagerly();
    Create();
    faults_->ResetCounters();
    first_operation_ = memory_->operation_count();
  }

  void WriteValues(int first, bool sync) {
    WriteBatch batch;
    for (int i = first; i < first + 6; ++i) {
      batch.Put(Key(i), NewValue(i, 16'000));
    }
    const size_t begun = memory_->operation_count();
    ASSERT_OK(db_->Write({.sync = sync}, batch));
    const size_t now = memory_->operation_count();
    states_.push_back({model_, begun, now, sync ? now : SIZE_MAX});
  }

  // Writes one batch for each element, of which only the second is synced, and
  // flushes them. Equal elements write the same keys.
  void WriteAndFlush(std::initializer_list<int> batches) {
    int count = 0;
    for (const int batch : batches) {
      WriteValues(6 * batch, /*sync=*/count == 1);
      ++count;
    }
    ASSERT_OK(db_->Flush());
    states_.back().durable = memory_->operation_count();
    ASSERT_OK(db_->WaitForIdle());
  }
  // Returns how many values were written into blob files that are not WALs.
  uint64_t CopiedValues() {
    return db_->GetMetrics().blob_bytes_written / 16'000;
  }

  // The second flush leaves the first file 75% dead, so it is collected.
  void FlushTwiceAndCollect() {
    WriteAndFlush({0, 1, 2, 3});
    WriteAndFlush({0, 1, 2});
    ASSERT_EQ(faults_->count(FileOp::kLink), 2u);
    ASSERT_EQ(AutomaticFiles(), 2u);
  }

  // The second flush copies its values and does not try to adopt its WAL,
  // because 20% of that WAL is overwritten. One more write stays in the WAL.
  void MakeBothKindsOfFile() {
    WriteAndFlush({0, 1, 2, 3});
    WriteAndFlush({4, 5, 6, 7, 4});
    ASSERT_EQ(faults_->count(FileOp::kLink), 1u);
    ASSERT_EQ(CopiedValues(), 24u);
    ASSERT_EQ(AutomaticFiles(), 2u);
    WriteValues(21, /*sync=*/true);  // It overwrites values of both files.
  }

  void CheckImage(const CrashReplayer& replayer, const CrashPolicy& policy) {
    const size_t at = replayer.position();
    SCOPED_TRACE(
        absl::StrCat("crash after operation ", at, ", ", ToString(policy)));
    Options options = options_;
    options.file_system = replayer.Image(policy);
    const absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db);
    const Content found = ContentOf(**db);
    const bool is_kill = policy.kind == CrashPolicy::Kind::kEverything;
    bool is_possible = false;
    for (const State& state : states_) {
      // No earlier state is possible if this one must have survived.
      if ((is_kill ? state.acknowledged : state.durable) <= at)
        is_possible = false;
      if (state.begun <= at && state.content == found) is_possible = true;
    }
    EXPECT_TRUE(is_possible);
    ExpectNoLeftovers(**db, *options.file_system);
    EXPECT_OK((*db)->VerifyChecksums());
  }

  // Closes the database, and checks a crash after each operation since SetUp.
  void CheckEveryCrash() {
    db_.reset();
    CrashReplayer replayer(*memory_);
    for (size_t at = first_operation_ + seed_ % ScaledStride();
         at <= memory_->operation_count() && !HasFailure();
         at += ScaledStride()) {
      replayer.AdvanceTo(at);
      CheckImage(replayer, CrashPolicy::SyncedOnly());
      CheckImage(replayer, CrashPolicy::Everything());
      for (uint64_t i = 0; i < Scaled(1); ++i) {
        CheckImage(replayer, CrashPolicy::RandomSubset(random_.Next()));
        CheckImage(replayer, CrashPolicy::Torn(random_.Next()));
      }
    }
  }

  size_t first_operation_ = 0;
  std::vector<State> states_ = std::vector<State>(1);
};

TEST_F(AutomaticBlobCrashTest, AnAdoptionAndACollectionSurviveEveryCrash) {
  ASSERT_NO_FATAL_FAILURE(FlushTwiceAndCollect());
  // Only the six values that the collection has moved were written twice.
  ASSERT_EQ(CopiedValues(), 6u);
  CheckEveryCrash();
}

TEST_F(AutomaticBlobCrashTest, CopiesAfterFailedLinksSurviveEveryCrash) {
  links_->link = [](const std::string&, const std::string&) {
    return absl::UnimplementedError("no hard links");
  };
  ASSERT_NO_FATAL_FAILURE(FlushTwiceAndCollect());
  ASSERT_EQ(CopiedValues(), 24u + 18 + 6);
  CheckEveryCrash();
}

TEST_F(AutomaticBlobCrashTest, ACopyAndAMergeByCompactRangeSurviveEveryCrash) {
  ASSERT_NO_FATAL_FAILURE(MakeBothKindsOfFile());
  const Names before = BlobFilesOf(*db_);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_GT(AutomaticFiles(), 0u);
  ASSERT_NE(BlobFilesOf(*db_), before);
  CheckEveryCrash();
}

TEST_F(AutomaticBlobCrashTest, ACopyAndAReturnToTablesSurviveEveryCrash) {
  ASSERT_NO_FATAL_FAILURE(MakeBothKindsOfFile());
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "0"}}));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_EQ(AutomaticFiles(), 0u);
  CheckEveryCrash();
}

}  // namespace
}  // namespace lissom::automatic_blob::crash_test
