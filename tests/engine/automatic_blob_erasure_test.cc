// An erasure empties only the blob files whose remains may belong to its keys.
// promises_test checks with random programs that it misses none.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"

namespace lissom::automatic_blob::erasure_test {
namespace {

class AutomaticBlobErasureTest : public AutomaticBlobTest {
 protected:
  static constexpr int kFiles = 12;

  AutomaticBlobErasureTest() {
    clock_->Advance(absl::Hours(1));  // A table from the time 0 has no age.
    UseSmallTables();
  }

  // Each adopted WAL has the next 100 keys. It also has many versions of a
  // small value before all keys, and of one after them.
  void LoadRisingKeys() {
    Create();
    for (int file = 0; file < kFiles; ++file) {
      for (int i = 0; i < kKeys; ++i) {
        Put(file * kKeys + i, 1);
        if (i % 10 == 0) Put(i % 20 == 0 ? -1 : kFiles * kKeys, 1, 40);
      }
      ASSERT_EQ(Flush(), kAdopted);
      Settle();
    }
    ASSERT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
  }

  // Returns the value that the key had.
  std::string Deleted(int number) {
    std::string value = model_.at(Key(number));
    Delete(number);
    return value;
  }

  // Returns how many of the blob files `before` are gone.
  size_t Emptied(Names before) {
    for (const std::string& name : BlobFilesOf(*db_)) before.erase(name);
    return before.size();
  }

  void Pass(absl::Duration time) {
    clock_->Advance(time);
    RunJobs();
    ASSERT_OK(db_->WaitForIdle());
  }
};

TEST_F(AutomaticBlobErasureTest, ACallEmptiesOnlyTheFilesOfItsRange) {
  LoadRisingKeys();
  for (const bool is_thorough : {false, true}) {
    Reopen();
    const Names before = BlobFilesOf(*db_);
    const CompactRangeOptions options = {.rewrite_last_level = is_thorough};
    ASSERT_OK(db_->CompactRange(options, "a", "b"));
    ASSERT_OK(db_->CompactRange(options, Key(50), Key(150)));
    EXPECT_EQ(Emptied(before), 0u);
    const int key = is_thorough ? 710 : 310;
    const std::string value = Deleted(key);
    ASSERT_OK(db_->CompactRange(options, Key(key), Key(key)));
    EXPECT_FALSE(IsOnDisk(value));
    EXPECT_TRUE(!is_thorough || !IsOnDisk(Key(key)));
    EXPECT_EQ(Emptied(before), 1u);
  }
  Put(0);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobErasureTest, ACallErasesAllVersionsOfASmallValue) {
  LoadRisingKeys();
  Reopen();
  Delete(-1);
  ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, Key(-1), Key(-1)));
  EXPECT_FALSE(IsOnDisk(Key(-1)));
  ExpectIntact();
}

// The value was dropped long before the call, and no table has its key.
TEST_F(AutomaticBlobErasureTest, CopiesAndRepairsFindOldRemains) {
  for (const std::string how : {"reopen", "checkpoint", "follower", "repair"}) {
    SCOPED_TRACE(how);
    CompactEagerly();
    LoadRisingKeys();
    std::unique_ptr<DB> follower = DB::OpenReadOnly(options_, "/db").value();
    const std::string value = Deleted(310);
    for (const int key : {311, 399}) {
      Settle();
      ASSERT_OK(follower->CatchUp());
      Delete(key);
    }
    ASSERT_OK(db_->CompactRange({}, "a", "b"));
    Settle();
    ASSERT_OK(follower->CatchUp());
    std::string path = "/copy";
    if (how == "checkpoint" || how == "follower") {
      ASSERT_OK(
          (how == "follower" ? follower : db_)->CreateCheckpoint({}, path));
    } else {
      path = "/db";
    }
    follower.reset();
    db_.reset();
    if (path != "/db") ASSERT_OK(DB::Destroy(options_, "/db"));
    if (how == "repair") {
      ASSERT_OK(memory_->SetBytes("/db/CURRENT", "corrupt"));
      ASSERT_OK(DB::Repair(options_, path));
    }
    db_ = DB::Open(options_, path).value();
    ASSERT_TRUE(IsOnDisk(value));
    ASSERT_OK(db_->CompactRange({}, Key(310), Key(310)));
    EXPECT_FALSE(IsOnDisk(value));
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

// After the Open, only the remains of the blob file have the key.
TEST_F(AutomaticBlobErasureTest, TheKeysOfRemainsLeaveTheManifest) {
  CompactEagerly();
  LoadInterleaved(4);
  Delete(7);
  Settle();
  Reopen();
  ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, Key(7), Key(7)));
  EXPECT_FALSE(IsOnDisk(Key(7)));
}

// The scans merge the first table, which leaves copies in the adopted WALs.
TEST_F(AutomaticBlobErasureTest, TheOldCopyOfAMergedValueIsErasedToo) {
  for (const bool is_by_call : {true, false}) {
    LoadInterleaved(20, 1250);
    for (int scan = 0; db_->GetMetrics().blob_bytes_written == 0; ++scan) {
      ASSERT_LT(scan, 1000);
      const std::string end = Key(300);
      ContentOf(*db_, {.fill_cache = false, .iterate_upper_bound = end});
      RunJobs();
    }
    ASSERT_GT(AutomaticFiles(), 20u);
    const std::string value = Deleted(7);
    Settle();
    if (is_by_call) {
      ASSERT_OK(db_->CompactRange({}, Key(7), Key(7)));
    } else {
      Pass(absl::Hours(31 * 24));
    }
    EXPECT_FALSE(IsOnDisk(value)) << is_by_call;
  }
}

TEST_F(AutomaticBlobErasureTest, AnOldDeleteEmptiesOnlyTheFileOfItsKey) {
  LoadRisingKeys();
  const Names before = BlobFilesOf(*db_);
  const std::string value = Deleted(310);
  Put(-1, 1, 40);
  Settle();
  Pass(absl::Hours(31 * 24));
  EXPECT_FALSE(IsOnDisk(value));
  EXPECT_EQ(Emptied(before), 1u);
  ExpectIntact();
}

TEST_F(AutomaticBlobErasureTest, ATtlErasesRemainsAndKeepsTheOtherFiles) {
  options_.ttl = absl::Hours(24);
  LoadInterleaved(kFiles);
  const Names before = BlobFilesOf(*db_);
  Pass(absl::Hours(25));
  EXPECT_EQ(before.size(), size_t{kFiles});
  EXPECT_EQ(Emptied(before), 0u);
  const std::string overwritten = model_.at(Key(8));
  const std::string deleted = Deleted(7);
  Put(8, 1);
  Settle();
  Pass(absl::Hours(25));
  EXPECT_FALSE(IsOnDisk(overwritten));
  EXPECT_FALSE(IsOnDisk(deleted));
  EXPECT_EQ(Emptied(before), 2u);
  ExpectIntact();
}

TEST_F(AutomaticBlobErasureTest, ATtlErasesWhatTheFlushOfAWalHasDropped) {
  options_.ttl = absl::Hours(24);
  Create();
  Put(0);
  const std::string overwritten = model_.at(Key(8));
  Put(8, 1);
  ASSERT_EQ(Flush(), kAdopted);
  Pass(absl::Hours(23));
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
  Pass(absl::Hours(2));
  EXPECT_FALSE(IsOnDisk(overwritten));
  ExpectIntact();
}

TEST_F(AutomaticBlobErasureTest, ATtlErasesWithoutSpaceForAllValues) {
  for (const bool is_limit : {false, true}) {
    options_.max_space_bytes = 0;
    const uint64_t bytes = LoadInterleaved(24);
    if (is_limit) {
      options_.max_space_bytes = bytes + bytes / 2;
      Reopen();
    } else {
      disk_->set_capacity(disk_->used() + bytes / 2);
    }
    const uint64_t before = Written();
    ASSERT_OK(db_->SetOptions({{"ttl", "1s"}}));
    const std::string value = Deleted(7);
    for (int i = 8; i < 27; ++i) Delete(i);
    Settle();
    Pass(absl::Seconds(5));
    EXPECT_FALSE(IsOnDisk(value)) << is_limit;
    EXPECT_LT(Written() - before, 2 * bytes);
    ExpectIntact();
  }
}

}  // namespace
}  // namespace lissom::automatic_blob::erasure_test
