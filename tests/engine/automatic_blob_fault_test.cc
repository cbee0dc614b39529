// Automatic blob files with failed syncs, full disks and corruption.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"

namespace lissom::automatic_blob::fault_test {
namespace {

TEST_F(AutomaticBlobTest, AWalWhoseSyncHasFailedIsNotAdopted) {
  Create();
  const std::vector<std::string> paths = memory_->Files();
  const auto wal = std::ranges::find_if(
      paths, [](const std::string& path) { return path.ends_with(".log"); });
  ASSERT_NE(wal, paths.end());
  Put(0);
  const uint64_t fault =
      faults_->Arm({.op = FileOp::kSync,
                    .path_contains = wal->substr(wal->rfind('/') + 1),
                    .on_hit = [this, path = *wal](const std::string&) {
                      EXPECT_OK(memory_->DropUnsynced(path));
                    }});
  const absl::Status flushed = db_->Flush();
  EXPECT_TRUE(absl::IsInternal(flushed) || absl::IsFailedPrecondition(flushed))
      << flushed;
  EXPECT_EQ(faults_->hits(fault), 1u);
  EXPECT_EQ(db_->Put({}, "key", "value").code(),
            absl::StatusCode::kFailedPrecondition);
  ExpectContent(model_);
  ASSERT_OK(db_->Resume());
  EXPECT_EQ(AutomaticFiles(), 0u);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(faults_->uses_after_failed_sync(), 0u);
  options_.file_system = memory_ =
      memory_->CrashImageNow(CrashPolicy::SyncedOnly());
  Reopen();
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AdoptionContinuesAfterACompactRangeHasFailed) {
  Create();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  const std::string path = "/db/" + *BlobFilesOf(*db_).begin();
  std::string bytes = memory_->GetBytes(path).value();
  bytes[bytes.size() / 2] ^= 1;
  ASSERT_OK(memory_->SetBytes(path, bytes));
  Reopen();
  ASSERT_EQ(db_->CompactRange({}, std::nullopt, std::nullopt).code(),
            absl::StatusCode::kDataLoss);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
}

TEST_F(AutomaticBlobTest, AFlushSucceedsIfTheDiskBecomesFullDuringIt) {
  for (const bool has_links : {true, false}) {
    Create();
    Put(0);
    links_->link = [this, has_links](const std::string& from,
                                     const std::string& to) {
      disk_->set_capacity(disk_->used());
      return has_links ? disk_->LinkFile(from, to, {})
                       : absl::UnimplementedError("no hard links");
    };
    ASSERT_OK(db_->Flush()) << has_links;
    links_->link = nullptr;
    disk_->set_capacity(kLargeDisk);
    ExpectIntact();
  }
}

TEST_F(AutomaticBlobTest, ADiskHoldsAsManyValuesAsWithTablesAndCanBeEmptied) {
  constexpr size_t kBytes = 6000;
  options_.write_buffer_size = kMiB / 2;
  options_.disable_auto_compactions = false;
  std::vector<int> accepted;
  for (const size_t min_blob_size : {size_t{0}, Options::kAutoBlobSize}) {
    options_.min_blob_size = min_blob_size;
    Create(40 * kMiB);
    int count = 0;
    absl::Status status;
    while ((status = db_->Put({}, Key(count), NewValue(count, kBytes))).ok())
      ++count;
    EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << status;
    model_.erase(Key(count));
    accepted.push_back(count);
    EXPECT_EQ(AutomaticFiles() > 0, min_blob_size != 0);
    // No file becomes dead as a whole.
    for (int i = 0; i < count; i += 2) Delete(i);
    Settle();
    Put(count, count / 4, kBytes);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
  EXPECT_GE(accepted[1], accepted[0] * 9 / 10);
}

TEST_F(AutomaticBlobTest, AFlippedBitInAnAdoptedValueIsDataLoss) {
  Create();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  const std::string name = *BlobFilesOf(*db_).begin();
  const std::string key = Key(50);
  const size_t offset = BytesOf(name).find(model_[key]);
  ASSERT_NE(offset, std::string::npos);
  ASSERT_OK(memory_->FlipBit("/db/" + name,
                             8 * offset + random_.Uniform(8 * kValueBytes)));
  Reopen();
  constexpr auto kDataLoss = absl::StatusCode::kDataLoss;
  EXPECT_EQ(db_->Get(key).status().code(), kDataLoss);
  const std::string neighbour = Key(51);
  const std::string_view keys[] = {key, neighbour};
  PinnedValue values[2];
  absl::Status statuses[2];
  db_->MultiGet({}, keys, values, statuses);
  EXPECT_EQ(statuses[0].code(), kDataLoss);
  ASSERT_OK(statuses[1]);
  EXPECT_TRUE(values[1].view() == model_[neighbour]);
  const std::unique_ptr<Iterator> it = db_->NewIterator();
  it->Seek(key);
  EXPECT_EQ(it->status().code(), kDataLoss);
  EXPECT_EQ(db_->VerifyChecksums().code(), kDataLoss);
  // A compaction must not give the value a new checksum.
  EXPECT_EQ(db_->CompactRange({}, std::nullopt, std::nullopt).code(),
            kDataLoss);
  EXPECT_EQ(db_->Get(key).status().code(), kDataLoss);
}

}  // namespace
}  // namespace lissom::automatic_blob::fault_test
