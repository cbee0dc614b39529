// The verbs handle `.sst` files that are blob files or adopted WALs.
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/src/tools/cli/transcript.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom::tools::automatic_blob_files_test {
namespace {

using ::testing::HasSubstr;

// The database "db" has one adopted WAL and one copied blob file.
class CliWithAutomaticBlobFiles : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string directory = shell_.Run("pwd");
    directory.back() = '/';  // It was a newline.
    Options options;
    options.create_if_missing = true;
    const auto db = DB::Open(options, directory + "db").value();
    Random random(7);
    for (const bool is_logged : {true, false}) {
      WriteOptions write;
      write.disable_wal = !is_logged;
      for (int i = 0; i < 100; ++i) {
        std::string value(8000, '\0');
        for (char& byte : value) byte = static_cast<char>(random.Next());
        const std::string key = (is_logged ? "a" : "b") + std::to_string(i);
        ASSERT_OK(db->Put(write, key, value));
      }
      ASSERT_OK(db->Flush());
    }
    ASSERT_EQ(db->GetMetrics().automatic_blob_files, 2u);
  }

  Shell shell_;
};

TEST_F(CliWithAutomaticBlobFiles, TableDumpAcceptsEverySstFile) {
  EXPECT_EQ(shell_.Run(R"(
    for file in db/*.sst; do
      lissom table-dump $file --verify > said || echo failed
      head -n 1 said | grep -o ': blob file[^,]*'
    done)"),
            ": blob file (an adopted WAL)\n: blob file\n");
}

TEST_F(CliWithAutomaticBlobFiles, WalDumpDecodesAnAdoptedWal) {
  EXPECT_THAT(shell_.Run("lissom wal-dump --keys $(grep -l lissomwl db/*.sst)"),
              HasSubstr("\"a99\""));
}

TEST_F(CliWithAutomaticBlobFiles, VerifyChecksThem) {
  EXPECT_THAT(shell_.Run("lissom verify db"),
              ::testing::AllOf(HasSubstr("No corruption: 2 tables"),
                               HasSubstr("2 blob files")));
}

TEST_F(CliWithAutomaticBlobFiles, NoSizeIsGuessedWithoutSavedOptions) {
  EXPECT_EQ(shell_.Run(R"(
    rm db/OPTIONS db/MANIFEST-*; lissom repair db > /dev/null
    lissom put db k v; grep ^min_blob_size db/OPTIONS)"),
            "min_blob_size = auto\n");
}

TEST_F(CliWithAutomaticBlobFiles, TheFlagTurnsThemOffAndOn) {
  EXPECT_EQ(shell_.Run(R"(
    for size in 0 auto; do
      lissom compact db --min-blob-size $size > /dev/null
      grep ^min_blob_size db/OPTIONS
    done)"),
            "min_blob_size = 0\nmin_blob_size = auto\n");
}

}  // namespace
}  // namespace lissom::tools::automatic_blob_files_test
