#include "db/data_files/blob_writer.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/blob_format.h"
#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom::blob_writer_test {
namespace {

using blob_disk::WrittenBlobs;
using BlobWriterTest = blob_disk::BlobDiskTest;

std::string Incompressible(size_t size) {
  Random random(size);
  std::string bytes(size, '\0');
  for (char& c : bytes) c = static_cast<char>(random.Next());
  return bytes;
}

TEST_F(BlobWriterTest, RecordsThatEndAroundTheEndOfTheBufferComeBack) {
  constexpr size_t kFills =
      BlobWriter::kWriteBytes - kBlobHeaderBytes - kBlobFramingBytes;
  for (const size_t size : {kFills - 18, kFills - 1, kFills, kFills + 1}) {
    const std::vector<std::string> values = {std::string(size, 'a'), "bc", "d"};
    const WrittenBlobs blobs = Write(7, values);
    const auto file = disk_->OpenForRead(blobs.path, {}).value();
    const BlobSource source = {*file, blobs.path, blobs.info};
    EXPECT_OK(CheckBlobIdentity(source)) << size;
    for (size_t i = 0; i < values.size(); ++i) {
      PageBuffer buffer;
      EXPECT_TRUE(
          ReadBlobRecord(source, blobs.references[i], &buffer).value_or("") ==
          values[i])
          << size;
    }
  }
}

TEST_F(BlobWriterTest, SmallValuesAreWrittenTogetherAndSyncedOnce) {
  const WrittenBlobs blobs =
      Write(7, std::vector<std::string>(1000, std::string(1000, 'a')));
  EXPECT_EQ(faulty_->count(FileOp::kAppend),
            blobs.info.size / BlobWriter::kWriteBytes + 1);
  EXPECT_EQ(faulty_->count(FileOp::kSync), 1u);
}

TEST_F(BlobWriterTest, EachFailureOfTheFileIsReturned) {
  const std::string large(BlobWriter::kWriteBytes, 'a');
  faulty_->Arm({.op = FileOp::kAppend});
  EXPECT_EQ(NewWriter(7)->Add(large).status().code(),
            absl::StatusCode::kInternal);
  for (const FileOp op : {FileOp::kAppend, FileOp::kSync, FileOp::kClose}) {
    const std::unique_ptr<BlobWriter> writer = NewWriter(7);
    faulty_->Arm({.op = op});
    ASSERT_OK(writer->Add("small"));
    EXPECT_EQ(writer->Finish().code(), absl::StatusCode::kInternal)
        << ToString(op);
  }
}

TEST_F(BlobWriterTest, CompressionResumesAfterAtMost31Values) {
  constexpr size_t kFirst = 600;  // Enough for the longest pause.
  std::vector<std::string> values(kFirst, Incompressible(100));
  values.resize(kFirst + 40, std::string(100, 'a'));
  const WrittenBlobs blobs = Write(7, values, Compression::Zstd(1));
  size_t plain = 0;
  while (plain < values.size() && !blobs.references[plain].is_compressed()) {
    ++plain;
  }
  EXPECT_GT(plain, kFirst);
  ASSERT_LE(plain, kFirst + 31);
  for (size_t i = plain; i < values.size(); ++i) {
    EXPECT_TRUE(blobs.references[i].is_compressed()) << i;
  }
}

// A reader refuses sizes with a larger ratio, so that damage cannot make it
// allocate much memory.
TEST_F(BlobWriterTest, AValueThatShrinksTooWellForAReaderIsStoredAsItIs) {
  constexpr size_t kFree = size_t{1} << 20;
  const WrittenBlobs blobs =
      Write(7, {std::string(kFree, 'a'), std::string(kFree + 1, 'a')},
            Compression::Zstd(1));
  EXPECT_TRUE(blobs.references[0].is_compressed());
  EXPECT_FALSE(blobs.references[1].is_compressed());
  for (const BlobReference& reference : blobs.references) {
    EXPECT_TRUE(reference.HasValidSizes());
  }
}

}  // namespace
}  // namespace lissom::blob_writer_test
