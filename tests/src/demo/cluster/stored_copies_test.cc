#include "src/demo/cluster/stored_copies.h"

#include <unistd.h>

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::stored_copies_test {
namespace {

using cluster::RecordKey;
using cluster::VersionsKey;

// The first byte of a record may differ between servers.
TEST(CompareCopies, CountsKeysWithAMissingOrAnotherCopy) {
  const std::string parent =
      absl::StrCat(testing::TempDir(), "/stored_copies_test_", getpid());
  std::filesystem::create_directories(parent);
  const std::map<std::string, std::string> servers[] = {
      {{RecordKey("equal"), "01"},
       {RecordKey("old"), "01"},
       {RecordKey("missing"), "01"},
       {VersionsKey("equal"), "11"},
       {VersionsKey("old"), "11"},
       {"sbeats", "01"}},
      {{RecordKey("equal"), "01"},
       {RecordKey("old"), "02"},
       {VersionsKey("equal"), "01"},
       {VersionsKey("old"), "12"}},
      {{RecordKey("elsewhere"), "01"}}};
  std::vector<std::string> directories;
  std::vector<std::unique_ptr<DB>> databases;  // They are open meanwhile.
  for (const auto& records : servers) {
    directories.push_back(absl::StrCat(parent, "/", directories.size()));
    Options options;
    options.create_if_missing = true;
    auto db = DB::Open(options, directories.back());
    ASSERT_OK(db);
    for (const auto& [key, value] : records) {
      EXPECT_OK((*db)->Put(WriteOptions(), key, value));
    }
    databases.push_back(*std::move(db));
  }

  const auto copies = CompareCopies(directories, 2);
  ASSERT_OK(copies);
  EXPECT_EQ(copies->keys, 6);
  EXPECT_EQ(copies->unequal, 4);
  EXPECT_THAT(copies->records, testing::ElementsAre(5, 4, 1));

  databases.clear();
  std::filesystem::remove_all(parent);
}

}  // namespace
}  // namespace lissom::tools::stored_copies_test
