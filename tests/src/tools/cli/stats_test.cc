// What an operator learns about a running program from its LOG, from `lissom
// stats` and from the report.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/src/tools/cli/transcript.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::stats_test {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class RunningWriter : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string directory = shell_.Run("pwd");
    directory.back() = '/';  // It was a newline.
    Options options;
    options.create_if_missing = true;
    // No line of metrics ever becomes due because of its interval.
    const auto clock = std::make_shared<ManualClock>();
    clock->Advance(absl::Hours(1));  // An event at time 0 would be invalid.
    options.clock = clock;
    options.min_blob_size = 0;
    auto db = DB::Open(options, directory + "db");
    ASSERT_OK(db);
    db_ = *std::move(db);
  }

  // Writes 3 MB under the same keys each time, and compacts them.
  void Overwrite() {
    std::string value(10'000, '\0');
    for (int i = 0; i < 300; ++i) {
      for (char& c : value) c = static_cast<char>(random_.Next());
      ASSERT_OK(db_->Put({}, std::to_string(i), value));
    }
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_OK(db_->WaitForIdle());
  }

  std::string Report() { return shell_.Run("lissom report db --html -"); }

  Random random_{TestSeed()};
  Shell shell_;
  std::unique_ptr<DB> db_;
};

TEST_F(RunningWriter, ForgottenIteratorsAreNamedAsTheCause) {
  std::vector<std::unique_ptr<Iterator>> forgotten;
  Overwrite();
  for (int i = 0; i < 3; ++i) {
    forgotten.push_back(db_->NewIterator({}));
    Overwrite();
  }
  EXPECT_THAT(shell_.Run("grep '\"metrics\"' db/LOG | tail -n 1"),
              ContainsRegex("\"open_iterators\":3,\"snapshots\":0,"
                            "\"obsolete_bytes\":9[0-9]{6},"));
  const auto names_the_cause =
      AllOf(HasSubstr("The probable cause is forgotten iterators"),
            HasSubstr("had 3 open iterators, which kept 8.6 MiB"),
            HasSubstr("2.9 MiB of data files in use, 8.6 MiB unused"),
            ContainsRegex("running; it logged the following [0-9]+ days ago"));
  EXPECT_THAT(shell_.Run("lissom stats db"),
              AllOf(names_the_cause, HasSubstr("\niterators   3 open\n")));
  EXPECT_THAT(Report(), AllOf(names_the_cause, Not(HasSubstr("Healthy"))));
  EXPECT_EQ(shell_.Run("lissom stats db --json | grep open_iterators"),
            "    \"open_iterators\": 3,\n");

  forgotten.clear();
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_THAT(Report(), HasSubstr("Healthy"));
}

TEST_F(RunningWriter, ItsOwnCompactionsAreNoObsoleteFiles) {
  for (int i = 0; i < 3; ++i) Overwrite();
  EXPECT_EQ(shell_.Run("grep -o '\"obsolete_bytes\":[0-9]*' db/LOG"),
            "\"obsolete_bytes\":0\n");
}

TEST_F(RunningWriter, SnapshotsAreNamedIfTablesKeepOldValues) {
  std::vector<std::unique_ptr<const Snapshot>> forgotten;
  for (int i = 0; i < 3; ++i) {
    forgotten.push_back(db_->GetSnapshot());
    Overwrite();
  }
  EXPECT_THAT(Report(), HasSubstr("Snapshots may keep it"));
}

TEST_F(RunningWriter, TheMetricsOfAnEarlierWriterAreNotShown) {
  Overwrite();
  std::string path = shell_.Run("realpath db");
  path.pop_back();
  ASSERT_OK(db_->Close());
  EXPECT_THAT(shell_.Run("lissom stats db"),
              HasSubstr("not running; it logged"));
  const auto db = DB::Open({}, path);
  ASSERT_OK(db);
  EXPECT_THAT(shell_.Run("lissom stats db"),
              HasSubstr(" running; LOG has no metrics"));
}

TEST_F(RunningWriter, TheReportDrawsTheLargestFamily) {
  const ColumnFamily small = db_->CreateColumnFamily({}, "small").value();
  const ColumnFamily large = db_->CreateColumnFamily({}, "large").value();
  ASSERT_OK(db_->Put({}, small, "a", "1"));
  for (const char* key : {"a", "b", "c"}) {
    ASSERT_OK(db_->Put({}, large, key, "1"));
  }
  const auto draws_large = AllOf(HasSubstr("belong to <code>large</code>"),
                                 HasSubstr("<b>3</b><span>keys</span>"));
  EXPECT_THAT(Report(), draws_large);
  ASSERT_OK(db_->Flush());
  EXPECT_THAT(Report(), draws_large);
  EXPECT_THAT(shell_.Run("lissom report db --family default --html -"),
              HasSubstr("belong to <code>default</code>"));
}

}  // namespace
}  // namespace lissom::tools::stats_test
