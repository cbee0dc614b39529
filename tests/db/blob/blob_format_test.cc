#include "db/blob/blob_format.h"

#include <memory>
#include <string>
#include <vector>

#include "db/blob/blob_writer.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"

namespace lissom::blob_format_test {
namespace {

class BlobFormatTest : public testing::Test {
 protected:
  void Write(const std::vector<std::string>& values,
             const Compression& compression) {
    files_.RemoveFile(path_, {}).IgnoreError();
    BlobWriter writer(*files_.Create(path_, {}), 7, {1, 2}, compression, {});
    for (const std::string& value : values) ASSERT_TRUE(writer.Add(value).ok());
    ASSERT_TRUE(writer.Finish().ok());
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
      ASSERT_TRUE(files_.SetBytes(path_, bytes).ok());
      EXPECT_TRUE(absl::IsDataLoss(Read().status())) << i;
    }
  }
}

TEST(BlobReference, OnlyWhatAWriterCanHaveMadeIsDecodedAndCovered) {
  const BlobUse use = {.file = {.number = 7, .size = 100}, .bytes = 36};
  const struct {
    BlobReference reference;
    bool decodes, is_covered;
  } cases[] = {
      {{7, 40, 20, 20}, true, true},        {{7, 64, 20, 99, 5}, true, true},
      {{7, 65, 20, 20}, true, false},  // Beyond the end.
      {{7, 39, 20, 20}, true, false},  // In the header.
      {{7, 40, 21, 21}, true, false},  // More than the list says.
      {{6, 40, 20, 20}, true, false},       {{0, 40, 20, 20}, false, false},
      {{7, 40, 0, 0}, false, false},        {{7, 40, 20, 19}, false, false},
      {{7, 40, 20, 1 << 30}, false, false},
  };
  for (const auto& c : cases) {
    std::string bytes;
    c.reference.AppendTo(&bytes);
    EXPECT_EQ(BlobReference().Decode(bytes), c.decodes) << &c - cases;
    EXPECT_FALSE(BlobReference().Decode(bytes + "x"));
    BlobUseCheck check({&use, 1});
    EXPECT_EQ(check.Add(bytes), c.is_covered) << &c - cases;
    EXPECT_EQ(check.IsComplete(), c.is_covered) << &c - cases;
  }
}

}  // namespace
}  // namespace lissom::blob_format_test
