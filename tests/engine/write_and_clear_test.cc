// DB::WriteAndClear and commits, which free a large batch while it is inserted.
#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/transaction.h"
#include "tests/db/backup/db_on_disk.h"
#include "util/threads/sync_point.h"

namespace lissom::write_and_clear_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

enum class Also : uint8_t { kNothing, kFamily, kRangeDelete };
class WriteAndClearTest : public testing::TestWithParam<Also> {};

TEST_P(WriteAndClearTest, WritesAllAndReleasesWhatNothingReadsAgain) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  const Options options = OptionsOn(disk);
  const auto db = Create(options);
  const ColumnFamily other = Must(db->CreateColumnFamily(options, "other"));
  WriteBatch batch;
  Content content;
  if (GetParam() == Also::kRangeDelete) batch.DeleteRange("0", "9");
  for (int i = 0; i < 4000; ++i) {
    const std::string value = std::string(5000, 'v') + Key(i);
    if (GetParam() == Also::kFamily && i % 900 == 0) {
      batch.Put(other, Key(i), content[{"other", Key(i)}] = value);
    } else {
      batch.Put(Key(i), content[{"default", Key(i)}] = value);
    }
  }
  const std::string_view memory = batch.data();  // Clear keeps it.
  Must(db->WriteAndClear({}, batch));
  EXPECT_EQ(batch.Count(), 0u);
  EXPECT_EQ(memory.substr(10 << 20, 1 << 20).find('v') == memory.npos,
            GetParam() != Also::kRangeDelete);
  EXPECT_TRUE(ContentOf(*db) == content);
  EXPECT_TRUE(
      ContentAt(OptionsOn(disk->CrashImageNow(CrashPolicy::Everything())),
                "/db") == content);

  batch.Put("key", "value");
  EXPECT_EQ(
      db->WriteAndClear({.sync = true, .disable_wal = true}, batch).code(),
      absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(batch.Count(), 0u);
}

INSTANTIATE_TEST_SUITE_P(, WriteAndClearTest,
                         testing::Values(Also::kNothing, Also::kFamily,
                                         Also::kRangeDelete));

class LargeCommitTest : public testing::Test {
 protected:
  LargeCommitTest() {
    for (int i = 0; i < 4000; ++i) {
      Must(transaction_->Put(Key(i), content_[{"default", Key(i)}] =
                                         std::string(5000, 'v') + Key(i)));
    }
    Must(transaction_->Get({}, Key(1), &value_));
  }
  ~LargeCommitTest() override { SyncPoints::ClearAll(); }

  const std::unique_ptr<DB> db_ =
      Create(OptionsOn(std::make_shared<MemoryFileSystem>()));
  const std::unique_ptr<Transaction> transaction_ =
      db_->BeginTransaction({.read_latest = true});
  Content content_;
  std::string value_;
};

TEST_F(LargeCommitTest, KeepsItsChangesIfItIsRefusedAndReleasesThemOtherwise) {
  int releases = 0;
  SyncPoints::Set("InsertBatch:ReleasesPages", [&] { ++releases; });
  EXPECT_EQ(
      transaction_->CommitAndFree({.sync = true, .disable_wal = true}).code(),
      absl::StatusCode::kInvalidArgument);
  Must(transaction_->Get({}, Key(7), &value_));
  EXPECT_TRUE(value_.ends_with(Key(7)));
  Must(transaction_->CommitAndFree({}));
  EXPECT_EQ(releases, 4);
  EXPECT_TRUE(ContentOf(*db_) == content_);
}

TEST_F(LargeCommitTest, CommitReleasesNothingThatItMustKeepAfterAFailure) {
  int releases = 0;
  SyncPoints::Set("InsertBatch:ReleasesPages", [&] { ++releases; });
  Must(transaction_->Commit({}));
  EXPECT_EQ(releases, 0);
  const auto plain = db_->BeginTransaction();
  for (const auto& [key, value] : content_) Must(plain->Put(key.second, value));
  Must(plain->Commit({}));
  EXPECT_EQ(releases, 4);
  EXPECT_TRUE(ContentOf(*db_) == content_);
}

TEST_F(LargeCommitTest, NeverUsesABatchThatWasReleasedInPart) {
  int releases = 0;
  SyncPoints::Set("InsertBatch:ReleasesPages", [&] {
    if (++releases == 3) throw std::bad_alloc();
  });
  const absl::Status failure = transaction_->CommitAndFree({});
  ASSERT_EQ(failure.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(transaction_->Get({}, Key(7), &value_), failure);
  EXPECT_EQ(transaction_->CommitAndFree({}), failure);
  Must(transaction_->Rollback());
  EXPECT_TRUE(ContentOf(*db_).empty());
}

}  // namespace
}  // namespace lissom::write_and_clear_test
