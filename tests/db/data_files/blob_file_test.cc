#include "db/data_files/blob_file.h"

#include <cerrno>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"
#include "tests/support/expect_ok.h"
#include "util/threads/epoch.h"

namespace lissom::blob_file_test {
namespace {

using blob_disk::DetailIn;
using blob_disk::WrittenBlobs;

BlobRead Load(const BlobFile& file, const BlobReference& reference,
              const TableReadOptions& options = {}) {
  BlobRead read = {.reference = reference};
  BlobRead* const reads[] = {&read};
  file.Load(reads, options);
  return read;
}

// The value, or the message of the error.
std::string Text(const BlobRead& read) {
  return read.status.ok() ? std::string(read.value->value())
                          : read.status.ToString();
}

bool IsCached(const BlobFile& file, const BlobReference& reference) {
  const EpochGuard guard;
  return file.Find(reference) != nullptr;
}

class BlobFileTest : public blob_disk::BlobDiskTest {
 protected:
  // Only the first one is compressed.
  const std::vector<std::string> values_ = {
      std::string(99, 'a'), "the second value", "the third one"};
  const WrittenBlobs blobs_ = Write(7, values_, Compression::Zstd(1));
  const BlobReference second_ = blobs_.references[1];
  const BlobFile file_{source_, blobs_.info};
};

TEST_F(BlobFileTest, AChangedByteFailsOnlyItsOwnValue) {
  ASSERT_TRUE(blobs_.references[0].is_compressed());
  for (size_t at = 0; at < blobs_.info.size; ++at) {
    SCOPED_TRACE(at);
    ASSERT_OK(disk_->FlipBit(blobs_.path, 8 * at));
    const BlobFile file(source_, blobs_.info);
    for (size_t i = 0; i < values_.size(); ++i) {
      const BlobReference& its = blobs_.references[i];
      const bool is_hit =
          at >= its.offset && at < its.offset + its.record_bytes();
      const BlobRead read = Load(file, its);
      ASSERT_EQ(absl::IsDataLoss(read.status), is_hit) << Text(read);
      EXPECT_EQ(IsCached(file, its), !is_hit);
      EXPECT_EQ(is_hit ? DetailIn(read.status).file : Text(read),
                is_hit ? blobs_.path : values_[i]);
    }
    EXPECT_TRUE(
        absl::IsDataLoss(file.Verify({}, [] { return absl::OkStatus(); })));
    ASSERT_OK(disk_->FlipBit(blobs_.path, 8 * at));
  }
}

TEST_F(BlobFileTest, ValuesAreReadAlthoughTheHeaderCannotBeRead) {
  faulty_->Arm({.op = FileOp::kRead});
  EXPECT_EQ(Text(Load(file_, second_)), values_[1]);
}

TEST_F(BlobFileTest, AWrongReferenceIsDataLossEvenWithoutChecksums) {
  std::vector<BlobReference> wrong(4, second_);
  ++wrong[0].offset;
  wrong[1].stored_size = --wrong[1].size;
  wrong[2].offset = blobs_.references[2].offset;  // It ends after the file.
  wrong[3] = blobs_.references[0];
  --wrong[3].size;
  for (const bool verify : {true, false}) {
    for (const BlobReference& reference : wrong) {
      const BlobRead read =
          Load(file_, reference, {.verify_checksums = verify});
      EXPECT_TRUE(absl::IsDataLoss(read.status)) << Text(read);
      EXPECT_EQ(DetailIn(read.status).offset, reference.offset);
    }
  }
  EXPECT_EQ(Text(Load(file_, second_)), values_[1]);
  EXPECT_FALSE(IsCached(file_, wrong[1]));
}

TEST_F(BlobFileTest, ARecordIsValidOnlyAtItsOwnPlaceInItsOwnFile) {
  const WrittenBlobs other = Write(8, {"the same", "the same"});
  const WrittenBlobs blobs = Write(9, {"the same", "the same"});
  const std::string good = disk_->GetBytes(blobs.path).value();
  const BlobReference& last = blobs.references[1];
  for (const std::string& record :
       {good.substr(kBlobHeaderBytes, last.record_bytes()),
        disk_->GetBytes(other.path).value().substr(last.offset)}) {
    ASSERT_OK(
        disk_->SetBytes(blobs.path, good.substr(0, last.offset) + record));
    const BlobFile file(source_, blobs.info);
    EXPECT_TRUE(absl::IsDataLoss(Load(file, last).status));
  }
}

TEST_F(BlobFileTest, AFileThatIsCutLongerReplacedOrMissingIsNotOpened) {
  const std::string good = disk_->GetBytes(blobs_.path).value();
  const WrittenBlobs twin = Write(8, values_, Compression::Zstd(1));
  for (const std::string& bytes :
       {std::string(), good.substr(0, good.size() - 1), good + "x",
        disk_->GetBytes(twin.path).value()}) {
    ASSERT_OK(disk_->SetBytes(blobs_.path, bytes));
    EXPECT_TRUE(absl::IsDataLoss(file_.Pin().status())) << bytes.size();
  }
  ASSERT_OK(disk_->RemoveFile(blobs_.path, {}));
  EXPECT_EQ(DetailIn(Load(file_, second_).status).kind,
            ErrorKind::kMissingFile);
  EXPECT_EQ(source_->open_tables->count(), 0u);
  ASSERT_OK(disk_->SetBytes(blobs_.path, good));
  EXPECT_EQ(Text(Load(file_, second_)), values_[1]);
}

TEST_F(BlobFileTest, AFailedReadOfABatchLeavesTheOthersAndIsNotRemembered) {
  ASSERT_OK(file_.Pin());
  for (const Fault::Effect effect :
       {Fault::Effect::kNothing, Fault::Effect::kShortRead,
        Fault::Effect::kCorruptRead}) {
    BlobRead reads[] = {{.reference = blobs_.references[0]},
                        {.reference = second_},
                        {.reference = blobs_.references[2]}};
    // In this order they are not read as neighbours.
    BlobRead* const batch[] = {&reads[2], &reads[1], &reads[0]};
    faulty_->Arm({.op = FileOp::kRead, .skip = 1, .effect = effect});
    file_.Load(batch, {});
    EXPECT_EQ(Text(reads[0]), values_[0]);
    EXPECT_EQ(reads[1].status.code(), effect == Fault::Effect::kNothing
                                          ? absl::StatusCode::kInternal
                                          : absl::StatusCode::kDataLoss);
    EXPECT_EQ(Text(reads[2]), values_[2]);
    EXPECT_FALSE(IsCached(file_, second_));
  }
  EXPECT_EQ(Text(Load(file_, second_)), values_[1]);
}

TEST_F(BlobFileTest, AFullCacheKeepsMostValuesOnlyAtTheirSecondRead) {
  constexpr size_t kValues = 8000;
  source_->cache->SetCapacity(size_t{1} << 20);
  const WrittenBlobs many =
      Write(8, std::vector<std::string>(kValues, std::string(1000, 'v')),
            Compression::None());
  const BlobFile file(source_, many.info);
  size_t kept = 0;
  for (size_t i = 0; i < kValues; ++i) {
    ASSERT_OK(Load(file, many.references[i]).status);
    if (i >= kValues / 2 && IsCached(file, many.references[i])) ++kept;
  }
  EXPECT_LT(kept, kValues / 4);
  for (size_t i = 0; i < 100; ++i) {
    for (int read = 0; read < 2; ++read)
      ASSERT_OK(Load(file, many.references[i]).status);
    EXPECT_TRUE(IsCached(file, many.references[i])) << i;
  }
}

TEST_F(BlobFileTest, OnlyVerifiedValuesEnterTheCache) {
  EXPECT_TRUE(
      absl::IsUnavailable(Load(file_, second_, {.cache_only = true}).status));
  EXPECT_EQ(faulty_->count(FileOp::kOpen), 0u);
  EXPECT_EQ(Text(Load(file_, second_, {.verify_checksums = false})),
            values_[1]);
  EXPECT_EQ(Text(Load(file_, second_, {.fill_cache = false})), values_[1]);
  EXPECT_FALSE(IsCached(file_, second_));
  EXPECT_TRUE(Load(file_, second_).from_file);
  EXPECT_TRUE(IsCached(file_, second_));
  EXPECT_FALSE(IsCached(BlobFile(source_, blobs_.info), second_));
}

TEST_F(BlobFileTest, FilesAreClosedAtTheLimitAndWhenDescriptorsRunOut) {
  const auto source = NewSource({.tables = 4});
  std::vector<std::unique_ptr<BlobFile>> files;
  for (int i = 0; i < 20; ++i) {
    files.push_back(std::make_unique<BlobFile>(source, blobs_.info));
    if (i == 10) faulty_->Arm({.op = FileOp::kOpen, .error_number = EMFILE});
    EXPECT_EQ(Text(Load(*files.back(), second_)), values_[1]);
    EXPECT_LE(source->open_tables->count(), 4u);
  }
  EXPECT_EQ(Text(Load(*files[0], blobs_.references[2])), values_[2]);
  files.clear();
  EXPECT_EQ(source->open_tables->count(), 0u);
  EXPECT_EQ(source->open_tables->metadata_bytes(), 0u);
}

}  // namespace
}  // namespace lissom::blob_file_test
