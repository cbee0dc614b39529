// What `lissom families` says of a database that it cannot open, because a
// column family has an order of keys that only its own program knows.
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/src/tools/cli/transcript.h"
#include "tests/support/by_length.h"

namespace lissom::tools::families_test {
namespace {

TEST(Families, AreListedWithoutTheirComparators) {
  Shell shell;
  std::string directory = shell.Run("pwd");
  directory.back() = '/';  // It was a newline.
  Options options;
  options.create_if_missing = true;
  auto db = DB::Open(options, directory + "db");
  ASSERT_TRUE(db.ok()) << db.status();
  ColumnFamilyOptions by_length;
  by_length.comparator = std::make_shared<ByLength>();
  const auto words = (*db)->CreateColumnFamily(by_length, "words");
  ASSERT_TRUE(words.ok()) << words.status();
  ASSERT_TRUE((*db)->Put({}, *words, "zebra", "").ok());
  ASSERT_TRUE((*db)->Flush().ok());
  ASSERT_TRUE((*db)->Close().ok());

  EXPECT_EQ(shell.Run("lissom families db"), "default\nwords\n");
  EXPECT_EQ(shell.Run("lissom families db --json 2> message | "
                      "sed -n '/words/,$p' | sed 's/_bytes\": .*/_bytes\"/'"),
            R"(    "name": "words",
    "id": 1,
    "comparator": "test.ByLength",
    "tables": 1,
    "table_bytes"
    "entries_in_logs": null
  }
]
)");
  EXPECT_EQ(shell.Run("cat message"),
            "lissom: families: entries in logs are not counted: db: column "
            "family words was created with comparator test.ByLength, and is "
            "opened with lissom.BytewiseComparator\n");
}

}  // namespace
}  // namespace lissom::tools::families_test
