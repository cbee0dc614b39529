// What `lissom families` says of a database that it cannot open, because a
// column family has an order of keys that only its own program knows.
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "tests/src/tools/cli/transcript.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::tools::families_test {
namespace {

TEST(Families, AreListedWithoutTheirComparators) {
  Shell shell;
  std::string directory = shell.Run("pwd");
  directory.back() = '/';  // It was a newline.
  Options options;
  options.create_if_missing = true;
  auto db = DB::Open(options, directory + "db");
  ASSERT_OK(db);
  ColumnFamilyOptions by_length;
  by_length.comparator = std::make_shared<ByLength>();
  const auto words = (*db)->CreateColumnFamily(by_length, "words");
  ASSERT_OK(words);
  ASSERT_OK((*db)->Put({}, *words, "zebra", ""));
  ASSERT_OK((*db)->Flush());
  ASSERT_OK((*db)->Close());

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
            "lissom: families: entries in the WAL are not counted: db: column "
            "family words was created with comparator test.ByLength, but is "
            "opened with lissom.BytewiseComparator\n");
}

struct NoFilters final : CompactionFilterFactory {
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

struct OwnOperator final : MergeOperator {
  bool FullMerge(const Input&, std::string*) const override { return true; }
  std::string_view Name() const override { return "test.Own"; }
};

TEST(Families, KeepTheirSettingsWhileAWrongClockIsCured) {
  Shell shell;
  std::string directory = shell.Run("pwd");
  directory.back() = '/';  // It was a newline.
  const absl::Time ahead = absl::Now() + absl::Hours(1000);
  Options options;
  options.create_if_missing = true;
  options.keep_wal_bytes = 1 << 20;
  options.expire_after = absl::Hours(1);
  options.compaction_filter_factory = std::make_shared<NoFilters>();
  options.clock = std::make_shared<ManualClock>(ahead);
  const auto db = DB::Open(options, directory + "db").value();
  ASSERT_OK(db->CreateColumnFamily(options, "same"));
  options.expire_after = absl::ZeroDuration();
  options.merge_operator = std::make_shared<OwnOperator>();
  ASSERT_OK(db->CreateColumnFamily(options, "merges"));
  ASSERT_OK(db->PutWithExpiry({}, "a", "1", ahead));
  ASSERT_EQ(db->Get("a").status().code(), absl::StatusCode::kNotFound);
  ASSERT_OK(db->Close());

  const std::string saved = shell.Run("cat db/OPTIONS");
  EXPECT_EQ(shell.Run("lissom put db b 1; lissom get db b"), "1\n");
  EXPECT_EQ(
      shell.Run("lissom reset-clock db; lissom put db b 2; lissom get db b"),
      "2\n");
  EXPECT_EQ(shell.Run("cat db/OPTIONS"), saved);
  EXPECT_THAT(shell.Run("lissom dump db --all-families | "
                        "lissom load copy --all-families --create"),
              ::testing::HasSubstr("filter of the column family same"));
  EXPECT_EQ(shell.Run("lissom get copy b"), "2\n");

  // After this repair, only the file has the settings.
  shell.Run("lissom compact copy; rm copy/MANIFEST-*; lissom repair copy");
  shell.Run("echo 'block_size = 8192' >> copy/OPTIONS");
  Options plain;
  EXPECT_TRUE(absl::IsDataLoss(DB::Open(plain, directory + "copy").status()));
  plain.expire_after = absl::InfiniteDuration();
  ASSERT_OK(DB::Open(plain, directory + "copy"));
  EXPECT_EQ(shell.Run("grep -c 'in the file are dropped' copy/LOG"), "1\n");
}

}  // namespace
}  // namespace lissom::tools::families_test
