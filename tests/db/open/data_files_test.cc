// The list of a database's data files, and the errors about them.
#include "db/open/data_files.h"

#include <cstdint>
#include <string>
#include <vector>

#include "db/version/version_edit.h"
#include "gtest/gtest.h"
#include "lissom/status.h"

namespace lissom::data_files_test {
namespace {

// The size and the id of each file follow from its number.
VersionEdit::NewTable TableWith(uint64_t number,
                                const std::vector<uint64_t>& blob_files) {
  VersionEdit::NewTable entry;
  entry.table.number = number;
  entry.table.size = 100 * number;
  entry.table.id = {.low = number};
  for (const uint64_t blob : blob_files) {
    entry.table.blob_files.push_back(
        {.file = {.number = blob, .size = 100 * blob, .id = {.low = blob}},
         .bytes = 1});
  }
  return entry;
}

TEST(DataFiles, AreTheTablesInTheirOrderAndThenEachBlobFileOnce) {
  const VersionEdit::NewTable tables[] = {
      TableWith(7, {4, 8}), TableWith(9, {}), TableWith(5, {2, 4})};
  std::string paths;
  for (const DataFile& file : DataFilesOf(tables)) {
    paths += file.PathIn("d") + " ";
    EXPECT_EQ(file.size, 100 * file.number);
    EXPECT_EQ(file.id.low, file.number);
  }
  EXPECT_EQ(paths,
            "d/000007.sst d/000009.sst d/000005.sst "
            "d/000002.blob d/000004.blob d/000008.blob ");
}

TEST(DataFiles, ErrorsAreDataLossAndSayWhichFileAndWhere) {
  const DataFile file = {.number = 7, .size = 700};
  for (const uint64_t found : {uint64_t{600}, uint64_t{800}}) {
    const absl::Status status = file.SizeError("7.sst", found);
    const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_EQ(detail.file, "7.sst");
    EXPECT_EQ(detail.offset, found < 700 ? found : 700);
    EXPECT_NE(status.ToString().find("the table has"), std::string::npos);
  }
  const absl::Status gone = GoneFileError("8.blob");
  EXPECT_TRUE(absl::IsDataLoss(gone)) << gone;
  EXPECT_EQ(DetailOf(gone).value_or(ErrorDetail{}).kind,
            ErrorKind::kMissingFile);
  EXPECT_NE(gone.ToString().find("this blob file"), std::string::npos);
}

}  // namespace
}  // namespace lissom::data_files_test
