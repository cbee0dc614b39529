#include "db/repair/blob_salvage.h"

#include <string>
#include <string_view>

#include "db/history/visibility.h"
#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"

namespace lissom::blob_salvage_test {
namespace {

using blob_disk::Encoded;
using blob_disk::TableWith;
using blob_disk::WrittenBlobs;

class BlobSalvageTest : public blob_disk::BlobDiskTest {
 protected:
  BlobSalvageTest() { options_.file_system = faulty_; }

  // Returns "kept" for a reference that stays, "lost", "failed" for another
  // error, or the value of the put.
  std::string Rescue(const BlobReference& reference) {
    const std::string encoded = Encoded(reference);
    InternalKeyView key = {"k", PackTrailer(9, EntryKind::kBlobReference)};
    std::string_view value = encoded;
    const absl::Status status = salvage_.Rescue(table_, key, value);
    EXPECT_EQ(key.sequence(), 9u);
    if (!IsApart(key.kind())) {
      EXPECT_OK(status);
      EXPECT_EQ(Expires(key.kind()), reference.expiry != 0);
      return std::string(value);
    }
    EXPECT_EQ(value, encoded);
    return status.ok() ? "kept" : absl::IsDataLoss(status) ? "lost" : "failed";
  }

  const std::string long_ = std::string(99, 'a');
  const WrittenBlobs whole_ = Write(3, {"first"});
  const WrittenBlobs hurt_ =
      Write(5, {long_, "second", "third"}, Compression::Zstd(1));
  const TableMetadata table_ = TableWith({whole_.use(), hurt_.use()});
  Options options_;
  const RepairJob job_{options_, "/db"};
  BlobSalvage salvage_{job_};
};

TEST_F(BlobSalvageTest, WholeFilesStayAndAreReadOnce) {
  EXPECT_TRUE(salvage_.AreWhole(table_).value());
  faulty_->ResetCounters();
  EXPECT_TRUE(salvage_.AreWhole(table_).value());
  EXPECT_EQ(Rescue(hurt_.references[0]), "kept");
  EXPECT_EQ(faulty_->count(FileOp::kRead), 0u);
  BlobUse foreign = whole_.use();
  ++foreign.file.id.high;
  EXPECT_FALSE(salvage_.AreWhole(TableWith({foreign})).value());
}

TEST_F(BlobSalvageTest, ValuesBeforeAndAfterARecordWithWrongSizesAreSaved) {
  ASSERT_OK(disk_->FlipBit(hurt_.path, 8 * hurt_.references[1].offset));
  EXPECT_FALSE(salvage_.AreWhole(table_).value());
  BlobReference expiring = hurt_.references[0];
  expiring.expiry = 77;
  std::string stored = long_;
  AppendFixed64(&stored, 77);
  EXPECT_EQ(Rescue(expiring), stored);
  EXPECT_EQ(Rescue(hurt_.references[1]), "lost");
  EXPECT_EQ(Rescue(whole_.references[0]), "kept");
  EXPECT_EQ(Rescue(hurt_.references[2]), "third");
}

TEST_F(BlobSalvageTest, AnotherFileWithTheSameLayoutGivesNoValue) {
  Write(5, {long_, "SECOND", "THIRD"}, Compression::Zstd(1));
  EXPECT_EQ(Rescue(hurt_.references[1]), "lost");
}

TEST_F(BlobSalvageTest, AReferenceThatTheTableDoesNotCoverIsLost) {
  EXPECT_EQ(Rescue({4, 40, 5, 5}), "lost");
  EXPECT_EQ(Rescue({3, 41, 5, 5}), "lost");
  EXPECT_EQ(Rescue({3, 40, 0, 0}), "lost");
}

// Otherwise a repair would give up values that are still there.
TEST_F(BlobSalvageTest, AnErrorOfTheDiskIsNotTakenForDamage) {
  for (const FileOp op : {FileOp::kOpen, FileOp::kRead}) {
    faulty_->Arm({.op = op});
    EXPECT_EQ(Rescue(hurt_.references[2]), "failed");
  }
  Damage(hurt_.references[1]);
  EXPECT_EQ(Rescue(hurt_.references[2]), "third");
  faulty_->Arm({.op = FileOp::kRead});
  EXPECT_EQ(Rescue(hurt_.references[2]), "failed");
}

}  // namespace
}  // namespace lissom::blob_salvage_test
