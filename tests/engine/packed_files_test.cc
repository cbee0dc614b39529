// Files with packed values: their copies, their damage, and a full disk.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "tests/engine/packed_fixture.h"
#include "tests/support/small_disk.h"

namespace lissom::packed_files_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class PackedFilesTest : public PackedFixture {
 protected:
  // Its dictionaries are at its beginning and between its blocks.
  void MakeTableOfSeveralKinds() {
    Open();
    MakeTable(0, /*kind=*/0);
    MakeTable(kKeys / 2 + 1, /*kind=*/1);
    Must(Compact());
    Must(db_->Close());
    ASSERT_EQ(FilesWith(*disk_, ".sst").size(), 1u);
    properties_ = FirstProperties();
    ASSERT_GE(properties_.value_dictionaries.size(), 2u);
  }
  // The database in options_ becomes a fresh copy of that on disk_.
  MemoryFileSystem& UseCopy() {
    db_.reset();
    const std::shared_ptr<MemoryFileSystem> copy = disk_->Clone();
    options_.file_system = copy;
    return *copy;
  }
  size_t LostInRepair() {
    db_.reset();
    const RepairReport report = Must(DB::Repair(options_, "/db"));
    const Content left = ContentAt(options_, "/db");
    EXPECT_TRUE(std::ranges::includes(model_, left));
    EXPECT_EQ(report.hurt.empty(), left.size() == model_.size());
    return model_.size() - left.size();
  }

  TableProperties properties_;
};

TEST_F(PackedFilesTest, GoIntoFollowersCheckpointsAndBackups) {
  Open();
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  ASSERT_NO_FATAL_FAILURE(MakeTableOfSeveralKinds());
  Must(follower->CatchUp());
  ExpectContent(*follower);
  Open();
  Must(db_->CreateCheckpoint({}, "/checkpoint"));
  const auto backups = Must(BackupEngine::Open({.file_system = disk_}, "/b"));
  const uint64_t id = Must(backups->CreateBackup(*db_)).id;
  Must(backups->VerifyBackup(id));
  Must(backups->RestoreBackup(id, "/restored", disk_));
  for (const char* path : {"/checkpoint", "/restored"})
    EXPECT_TRUE(ContentAt(options_, path) == model_) << path;
}

TEST_F(PackedFilesTest, ADamagedBlockIsNotCopied) {
  Open();
  MakeTable(0);
  MakeTable(1);
  Must(disk_->FlipBit(FirstTable(), FirstProperties().data_bytes / 2 * 8));
  EXPECT_TRUE(absl::IsDataLoss(Compact()));
  EXPECT_GT(copies_, 0);
  const size_t lost = LostInRepair();
  EXPECT_TRUE(lost > 0 && lost < 10) << lost;
}

TEST_F(PackedFilesTest, EachCopyOfADictionaryStandsInForTheOther) {
  ASSERT_NO_FATAL_FAILURE(MakeTableOfSeveralKinds());
  for (const DictionaryCopies& copies : properties_.value_dictionaries) {
    for (const uint64_t at : {copies.spare.offset, copies.spare.offset + 500,
                              copies.in_tail.offset + 500}) {
      SCOPED_TRACE(at);
      Must(UseCopy().FlipBit(FirstTable(), 8 * at));
      Open();
      EXPECT_TRUE(ContentOf(*db_) == model_);
      EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
      EXPECT_EQ(LostInRepair(), 0u);
    }
  }
}

TEST_F(PackedFilesTest, WithoutBothCopiesOnlyTheirBlocksAreLost) {
  ASSERT_NO_FATAL_FAILURE(MakeTableOfSeveralKinds());
  const DictionaryCopies copies = properties_.value_dictionaries.front();
  MemoryFileSystem& files = UseCopy();
  for (const BlockHandle& copy : {copies.spare, copies.in_tail})
    Must(files.FlipBit(FirstTable(), 8 * (copy.offset + 500)));
  Open();
  EXPECT_TRUE(absl::IsDataLoss(db_->Get(Key(100)).status()));
  Must(db_->Get(model_.rbegin()->first.second));
  EXPECT_LT(LostInRepair(), model_.size() * 4 / 5);
}

TEST_F(PackedFilesTest, ARepairNeedsNoTailAndNoIndex) {
  ASSERT_NO_FATAL_FAILURE(MakeTableOfSeveralKinds());
  const uint64_t data_bytes = properties_.data_bytes;
  Must(UseCopy().Truncate(FirstTable(), data_bytes));
  EXPECT_EQ(LostInRepair(), 0u);
  Must(UseCopy().Truncate(FirstTable(), data_bytes / 4 * 3));
  EXPECT_LT(LostInRepair(), model_.size() / 3);
  // The first partition, and the last one.
  for (const uint64_t at :
       {data_bytes + 20, properties_.TailDictionaries().front().offset - 20}) {
    Must(UseCopy().FlipBit(FirstTable(), 8 * at));
    EXPECT_EQ(LostInRepair(), 0u) << at;
  }
}

TEST_F(PackedFilesTest, DeletesFreeAFullDisk) {
  const auto small = std::make_shared<SmallDisk>(1 << 30, disk_);
  options_.file_system = small;
  options_.write_buffer_size = 2 << 20;
  options_.target_file_size_base = 1 << 20;
  Open();
  for (int table = 0; table < 4; ++table)
    MakeTable(table / 2 * kKeys + table % 2, /*kind=*/table % 2);
  ASSERT_EQ(PackedTables(), 4u);
  const auto table_bytes = [&] {
    uint64_t bytes = 0;
    for (const LiveTable& table : Must(db_->GetLiveTables()))
      bytes += table.bytes;
    return bytes;
  };
  const uint64_t before = table_bytes();
  small->set_capacity(small->used());
  const absl::Status status = Compact();
  EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
  ExpectContent(*db_);
  Must(db_->DeleteRange({}, Key(kKeys / 2), Key(kKeys * 3 / 2)));
  Forget(kKeys / 2, kKeys * 3 / 2);
  // With any compression, the reserve of so small a database is less than a
  // step needs.
  small->set_capacity(small->used() + before);
  Must(db_->CompactRange({}, {}, {}));
  EXPECT_LT(table_bytes(), before * 2 / 3);
  small->set_capacity(1 << 30);
  Open();
  MakeTable(0);
  ExpectContent(*db_);
}

}  // namespace
}  // namespace lissom::packed_files_test
