#include "src/tools/inspect/blob_dump.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::blob_dump_test {
namespace {

class BlobDumpTest : public blob_disk::BlobDiskTest {
 protected:
  absl::Status Dump(const BlobDumpOptions& options = {},
                    size_t max_lines = SIZE_MAX) {
    lines_.clear();
    LineSink sink([&](std::string_view line) {
      lines_.emplace_back(line);
      return lines_.size() < max_lines;
    });
    return DumpBlobFile(*disk_, blobs_.path, options, sink);
  }

  const std::string long_ = std::string(99, 'a');
  const blob_disk::WrittenBlobs blobs_ =
      Write(7, {long_, "\xff\n"}, Compression::Zstd(1));
  std::vector<std::string> lines_;
};

TEST_F(BlobDumpTest, ShowsValuesOnRequestDecompressedAndEscaped) {
  ASSERT_OK(Dump());
  ASSERT_EQ(lines_.size(), 4u);
  EXPECT_TRUE(lines_[2].ends_with(" 99")) << lines_[2];
  ASSERT_OK(Dump({.values = true}));
  EXPECT_TRUE(lines_.at(2).ends_with(" 99 = \"" + long_ + "\"")) << lines_[2];
  ASSERT_OK(Dump({.style = {.json = true}, .values = true}));
  EXPECT_TRUE(lines_.at(2).ends_with(R"("raw_bytes":2,"value_hex":"FF0A"})"))
      << lines_[2];
}

TEST_F(BlobDumpTest, ShowsTheRecordsBeforeTheFirstFlawAndNamesItsPlace) {
  const std::string good = disk_->GetBytes(blobs_.path).value();
  const uint64_t second = blobs_.references[1].offset;
  for (size_t at = 0; at < good.size(); ++at) {
    SCOPED_TRACE(at);
    const size_t lines = at < kBlobHeaderBytes ? 0 : at < second ? 2 : 3;
    const uint64_t place = lines == 0   ? 0
                           : lines == 2 ? kBlobHeaderBytes
                                        : second;
    std::string changed = good;
    changed[at] ^= 0x40;
    for (const std::string& bytes : {changed, good.substr(0, at)}) {
      ASSERT_OK(disk_->SetBytes(blobs_.path, bytes));
      const absl::Status status = Dump({.values = true});
      EXPECT_EQ(lines_.size(), lines);
      // Only the tables know whether a file should have more records.
      if (lines > 0 && bytes.size() == place) {
        EXPECT_OK(status);
      } else {
        EXPECT_TRUE(absl::IsDataLoss(status)) << status;
        EXPECT_EQ(blob_disk::DetailIn(status).offset, place);
      }
    }
  }
}

TEST_F(BlobDumpTest, EndsWhenNoMoreLinesAreWanted) {
  Damage(blobs_.references[1]);
  EXPECT_OK(Dump({}, 3));
  EXPECT_EQ(lines_.size(), 3u);
}

TEST_F(BlobDumpTest, AMissingFileIsAMistakeOfTheCaller) {
  ASSERT_OK(disk_->RemoveFile(blobs_.path, {}));
  EXPECT_TRUE(absl::IsInvalidArgument(Dump()));
}

}  // namespace
}  // namespace lissom::tools::blob_dump_test
