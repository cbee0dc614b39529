#include "db/data_files/blob_format.h"

#include <memory>
#include <string>
#include <vector>

#include "db/data_files/blob_writer.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"
#include "util/file_id.h"

namespace lissom::blob_format_test {
namespace {

class BlobFormatTest : public testing::Test {
 protected:
  void Write(const std::vector<std::string>& values,
             const Compression& compression) {
    files_.RemoveFile(path_, {}).IgnoreError();
    BlobWriter writer(*files_.Create(path_, {}), 7, {1, 2}, compression, {});
    for (const std::string& value : values) ASSERT_OK(writer.Add(value));
    ASSERT_OK(writer.Finish());
    info_ = writer.info();
  }
  absl::StatusOr<std::vector<std::string>> Read(WritableFile* copy = nullptr) {
    std::vector<std::string> values;
    const auto file = *files_.OpenForRead(path_, {});
    absl::Status status = CheckBlobFile(
        {.file = *file, .path = path_, .info = info_}, copy,
        [&](const BlobReference& record, std::string_view stored) {
          std::string& value = values.emplace_back(stored);
          value.resize(record.size);
          return record.is_compressed()
                     ? InflateBlob(path_, record, stored, value.data())
                     : absl::OkStatus();
        });
    if (!status.ok()) return status;
    return values;
  }

  MemoryFileSystem files_{{.record_operations = false}};
  const std::string path_ = "/7.blob";
  BlobFileInfo info_;
};

TEST_F(BlobFormatTest, ValuesOfAllSizesComeBackAndAreCopied) {
  std::vector<std::string> values;
  for (const size_t size : {1, 300, 200'000, 900'000, 1'100'000, 16}) {
    values.emplace_back(size, static_cast<char>('a' + values.size()));
  }
  for (const bool compress : {false, true}) {
    Write(values, compress ? Compression::Zstd(1) : Compression::None());
    EXPECT_EQ(info_.size < 2'200'000, compress);
    const std::string copy = compress ? "/a" : "/b";
    EXPECT_TRUE(Read(files_.Create(copy, {})->get()).value() == values);
    EXPECT_TRUE(*files_.GetBytes(copy) == *files_.GetBytes(path_));
  }
}

TEST_F(BlobFormatTest, EveryChangedByteAndEveryCutIsDataLoss) {
  Write({std::string(99, 'a'), "the second value"}, Compression::Zstd(1));
  const std::string good = *files_.GetBytes(path_);
  for (size_t i = 0; i < good.size(); ++i) {
    std::string changed = good;
    changed[i] ^= 0x10;
    for (const std::string& bytes : {changed, good.substr(0, i), good + "x"}) {
      ASSERT_OK(files_.SetBytes(path_, bytes));
      EXPECT_TRUE(absl::IsDataLoss(Read().status())) << i;
    }
  }
}

TEST_F(BlobFormatTest, OnlyAHeaderThatAsksForANewerReaderIsRefused) {
  Write({"value"}, Compression::None());
  const std::string good = *files_.GetBytes(path_);
  for (const size_t field : {24, 28}) {  // The version, the min reader version.
    std::string bytes = good;
    bytes[field] = 1;
    EncodeFixed64(&bytes[32], FileChecksum(info_.id, 0, bytes.substr(0, 32)));
    ASSERT_OK(files_.SetBytes(path_, bytes));
    EXPECT_EQ(Read().status().code(), field == 24
                                          ? absl::StatusCode::kOk
                                          : absl::StatusCode::kUnimplemented);
  }
}

}  // namespace
}  // namespace lissom::blob_format_test
