// Real records: where they come from, how they are repeated, and that a wrong
// answer of an engine is noticed.
#include "benchmarks/compare/real_data.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <string>

#include "benchmarks/compare/host.h"
#include "benchmarks/compare/protocol.h"
#include "benchmarks/compare/real_sources.h"
#include "src/demo/package_index.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::bench::real_data_test {
namespace {

using Records = RealData::Records;
using ::testing::StartsWith;

TEST(RealData, CopiesOfARecordAreAWholeSourceApart) {
  const RealData data(Records{{"b", "22"}, {"a", "1"}, {"cc", ""}});
  std::string key;
  std::string all;
  uint64_t bytes = 0;
  for (uint64_t i = 0; i < 7; ++i) {
    EXPECT_EQ(data.BytesOf(i), bytes);
    EXPECT_EQ(data.EntriesFor(bytes), i);
    EXPECT_EQ(data.EntriesFor(bytes + 1), i + 1);
    bytes += data.Key(i, key).size() + data.Value(i).size();
    all.append(key).append("=").append(data.Value(i)).append(" ");
  }
  EXPECT_EQ(
      all, "0000/a=1 0000/b=22 0000/cc= 0001/a=1 0001/b=22 0001/cc= 0002/a=1 ");
  EXPECT_EQ(data.Key(3 * RealData::kMaxCopies - 1, key), "9999/cc");
}

TEST(RealData, AMissingOrCutFileIsAnError) {
  const TemporaryDirectory directory("real_data_test");
  const std::string path = directory.path() + "/records";
  EXPECT_TRUE(absl::IsDataLoss(RealData::Read(path).status()));
  ASSERT_OK(RealData(Records{{"a", "1"}, {"b", "22"}}).Write(path, 9));
  EXPECT_EQ(RealData::Read(path).value().Value(3), "22");
  std::filesystem::resize_file(path, std::filesystem::file_size(path) - 1);
  EXPECT_TRUE(absl::IsDataLoss(RealData::Read(path).status()));
}

TEST(RealSources, ARowHasFiveFieldsAndIsJson) {
  const std::string first =
      "Package: z\nInstalled-Size: 1\nVersion: 1:2\nDescription-md5: 0\n"
      "Description: a \"b\" \\ \t é\n more\nSection: libs\nSize: 77";
  const auto index =
      tools::PackageIndex::Parse(first + "\n\nPackage: a").value();
  const std::string row =
      R"({"Package":"z","Version":"1:2","Size":77,"Section":"libs",)"
      R"("Description":"a \"b\" \\ \t é"})";
  EXPECT_EQ(PackageRows(*index),
            (Records{{"a", R"({"Package":"a"})"}, {"z", row}}));
  EXPECT_EQ(PackageEntries(*index),
            (Records{{"a", "Package: a"}, {"z", first}}));
}

TEST(RealSources, HeadersAreCutAfterEmptyLines) {
  const TemporaryDirectory directory("real_data_test");
  std::filesystem::create_directories(directory.path() + "/c++/12");
  const std::string first = "short\n\n" + std::string(191, 'x') + "\n\n";
  directory.Write("c++/12/map", first + "rest\n\nof it\n");
  directory.Write("other.h", "is not taken");
  EXPECT_THAT(std::string(HeaderPieces(directory.path()).status().message()),
              testing::EndsWith("/linux: No such file or directory"));
  std::filesystem::create_directory(directory.path() + "/linux");
  directory.Write("linux/fs.h", "one");
  std::filesystem::create_symlink("fs.h", directory.path() + "/linux/link.h");
  EXPECT_EQ(HeaderPieces(directory.path()).value(),
            (Records{{"c++/12/map:0000000", first},
                     {"c++/12/map:0000200", "rest\n\nof it\n"},
                     {"linux/fs.h:0000000", "one"}}));
}

// A database with 30 copies of three records.
class RealWorkloadsTest : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    request_.engine = GetParam();
    request_.path = directory_.path() + "/db";
    request_.keys = 90;
    request_.operations = 2000;
    request_.seek_nexts = 10;
    Expect({{"a", "one"}, {"b", "two"}, {"d", "six"}});
    ASSERT_EQ(Do("load").error, "");
    request_.fresh = false;
  }

  // Opens the database, and says that these are its records.
  void Expect(const Records& records) {
    request_.real_data = directory_.path() + "/" + std::to_string(++files_);
    ASSERT_OK(RealData(records).Write(request_.real_data, 3));
    ASSERT_EQ(Do("open").error, "");
  }

  Reply Do(const char* what, const char* workload = "") {
    request_.what = what;
    request_.workload = workload;
    return host_.Handle(request_);
  }

  const TemporaryDirectory directory_{"real_workloads_test"};
  Host host_;
  Request request_;
  int files_ = 0;
};

TEST_P(RealWorkloadsTest, ReadWhatWasLoaded) {
  EXPECT_EQ(Do("check").error, "");
  for (const char* workload : {"readrandom", "seekrandom", "readseq"}) {
    const Reply reply = Do("run", workload);
    EXPECT_EQ(reply.error, "");
    EXPECT_EQ(reply.operations, 2000u);
  }
  EXPECT_EQ(Do("run", "ycsba").error, "real data have no workload 'ycsba'");
}

TEST_P(RealWorkloadsTest, NoticeAWrongByteASizeAndAKey) {
  for (const Records& records :
       {Records{{"a", "one"}, {"b", "twO"}, {"d", "six"}},
        Records{{"a", "one"}, {"b", "two!"}, {"d", "six"}},
        Records{{"a", "one"}, {"c", "two"}, {"d", "six"}}}) {
    Expect(records);
    EXPECT_THAT(Do("check").error,
                StartsWith("a wrong answer for a cursor at 0000/"));
    for (const char* workload : {"readrandom", "seekrandom", "readseq"}) {
      EXPECT_THAT(Do("run", workload).error, StartsWith("a wrong answer for "))
          << workload;
    }
  }
}

TEST_P(RealWorkloadsTest, TheCheckNoticesAnEntryTooManyOrTooFew) {
  request_.keys = 89;
  EXPECT_EQ(Do("check").error, "a wrong answer for the steps from 0029/b");
  request_.keys = 91;
  EXPECT_EQ(Do("check").error, "a wrong answer for a cursor at 0030/a");
}

INSTANTIATE_TEST_SUITE_P(Both, RealWorkloadsTest,
                         testing::Values("lissom", "rocksdb"));

}  // namespace
}  // namespace lissom::bench::real_data_test
