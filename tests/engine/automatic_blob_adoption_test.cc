// A flush adopts its WAL as the blob file of its large values if it can, and
// otherwise copies them into a new file. These tests check which it does.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"

namespace lissom::automatic_blob::adoption_test {
namespace {

TEST_F(AutomaticBlobTest, AFlushAdoptsAWalOfLargeValuesAndWritesNoneAgain) {
  Create();
  for (int flush = 0; flush < 3; ++flush) {
    Put(flush * kKeys, kKeys, kValueBytes, {.sync = flush == 1});
    EXPECT_EQ(Flush(), kAdopted) << flush;
  }
  uint64_t bytes = 0;
  for (const std::string& name : BlobFilesOf(*db_))
    bytes += BytesOf(name).size();
  const Metrics metrics = db_->GetMetrics();
  EXPECT_EQ(metrics.blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_file_bytes, bytes);
  EXPECT_EQ(metrics.blob_bytes_written, 0u);
  EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable), bytes / 20);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AnAdoptedWalKeepsNoPreallocatedSpace) {
  for (const bool sync : {false, true}) {
    Create();
    Put(0, kKeys, kValueBytes, {.sync = sync});
    ASSERT_EQ(Flush(), kAdopted);
    const std::string name = *BlobFilesOf(*db_).begin();
    const uint64_t size = BytesOf(name).size();
    db_.reset();
    const uint64_t before = disk_->used();
    ASSERT_OK(disk_->RemoveFile("/db/" + name, {}));
    EXPECT_EQ(before - disk_->used(), size) << sync;
  }
}

TEST_F(AutomaticBlobTest, ValuesWithoutAWalAreCopied) {
  Create();
  Put(0, kKeys, kValueBytes, {.disable_wal = true});
  EXPECT_EQ(Flush(), kCopied);
  EXPECT_GT(db_->GetMetrics().blob_bytes_written, kKeys * kValueBytes);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AFewValuesWithoutAWalStayInTheTableOfAnAdoption) {
  Create();
  Put(0);
  Put(kKeys, 2, kValueBytes, {.disable_wal = true});
  Put(kKeys + 2);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AWalWithChangesOfAnotherFamilyIsNotAdopted) {
  Create();
  const ColumnFamily other = db_->CreateColumnFamily({}, "other").value();
  Put(0, 1);
  ASSERT_OK(db_->Flush());
  Put(0);
  ASSERT_OK(db_->Delete({}, other, "key"));
  EXPECT_EQ(Flush(), kCopied);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  // The other family can adopt a WAL too, once it has one to itself.
  const std::string value = IncompressibleBytes(random_, 300'000);
  const uint64_t copied = db_->GetMetrics().blob_bytes_written;
  ASSERT_OK(db_->Put({}, other, "key", value));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(db_->GetMetrics(other).value().automatic_blob_files, 1u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, copied);
  EXPECT_TRUE(db_->Get(other, "key").value_or("") == value);
  ASSERT_OK(db_->DropColumnFamily(other));
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, OverwritesInTheMemtableCountAsGarbage) {
  Create();
  for (const auto& [overwritten, place] :
       {std::pair(5, kAdopted), std::pair(25, kCopied),
        std::pair(2 * kKeys, kInTable)}) {
    Put(0);
    for (int i = 0; i < overwritten; ++i) Put(i % kKeys, 1);
    EXPECT_EQ(Flush(), place) << overwritten;
    ExpectContent(model_);
  }
}

TEST_F(AutomaticBlobTest, WithoutHardLinksValuesAreCopiedAndThreeTriesAreMade) {
  Create();
  int tries = 0;
  links_->link = [&tries](const std::string&, const std::string&) {
    ++tries;
    return absl::UnimplementedError("no hard links");
  };
  for (int flush = 0; flush < 5; ++flush) {
    Put(flush * kKeys);
    EXPECT_EQ(Flush(), kCopied) << flush;
  }
  links_->link = nullptr;
  EXPECT_EQ(tries, 3);
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AfterAFailedLinkValuesAreCopiedAndNoLinkStays) {
  Create();
  for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
    Put(0);
    const uint64_t fault =
        faults_->Arm({.op = FileOp::kLink, .effect = effect});
    EXPECT_EQ(Flush(), kCopied);
    EXPECT_EQ(faults_->hits(fault), 1u);
  }
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

// A file system that encrypts each kind of file with its own key does that.
TEST_F(AutomaticBlobTest, IfALinkHasOtherBytesValuesAreCopied) {
  Create();
  for (const size_t unchanged : {size_t{0}, kLogHeaderBytes + 100}) {
    links_->link = [this, unchanged](const std::string& from,
                                     const std::string& to) {
      std::string bytes = memory_->GetBytes(from).value();
      std::fill(bytes.begin() + static_cast<ptrdiff_t>(unchanged), bytes.end(),
                'x');
      return memory_->SetBytes(to, bytes);
    };
    Put(0);
    EXPECT_EQ(Flush(), kCopied) << unchanged;
  }
  links_->link = nullptr;
  ExpectIntact();
}

}  // namespace
}  // namespace lissom::automatic_blob::adoption_test
