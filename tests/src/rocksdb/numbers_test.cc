// Statistics, properties and sequence numbers.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::numbers_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Variable;
using ::testing::AllOf;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::Le;
using ::testing::StartsWith;

class CNumbers : public c_helpers::CFixture {
 protected:
  const std::string file_ = path_ + "/rocksdb-options";
};

TEST_F(CNumbers, ALineOfAHistogramHasSixFields) {
  rocksdb_options_enable_statistics(options_);
  ASSERT_EQ(OpenWith({"a", "b", "c"}), "");
  const auto text =
      Owned(rocksdb_options_statistics_get_string(options_), rocksdb_free);
  EXPECT_THAT(text.get(),
              testing::ContainsRegex(
                  "rocksdb.db.write.micros P50 : [0-9.]+ P95 : [0-9.]+ P99 : "
                  "[0-9.]+ P100 : [0-9.]+ COUNT : 3 SUM : [1-9][0-9]*\n"));
  const auto property = Owned(
      rocksdb_property_value(db_, "rocksdb.options-statistics"), rocksdb_free);
  EXPECT_THAT(property.get(), HasSubstr("number.keys.written COUNT : 3\n"));
  const auto data = Owned(rocksdb_statistics_histogram_data_create(),
                          rocksdb_statistics_histogram_data_destroy);
  rocksdb_options_statistics_get_histogram_data(options_, 1, data.get());
  const auto between_median_and_p99 = AllOf(
      Ge(rocksdb_statistics_histogram_data_get_median(data.get()) * 0.999),
      Le(rocksdb_statistics_histogram_data_get_p99(data.get()) * 1.001));
  EXPECT_THAT(rocksdb_statistics_histogram_data_get_p95(data.get()),
              between_median_and_p99);
  EXPECT_THAT(rocksdb_statistics_histogram_data_get_average(data.get()),
              between_median_and_p99);
  EXPECT_EQ(Property("block-cache-pinned-usage"), 0u);
}

TEST_F(CNumbers, AVariableSelectsTheNumbersOfAnOlderVersion) {
  for (const auto& [version, keys_read] :
       {std::pair("", 59u), {"11.8.1", 59u}, {"10.4", 58u}, {"8.10", 38u}}) {
    const Variable variable("LISSOM_ROCKSDB_VERSION", version);
    rocksdb_options_enable_statistics(options_);
    ASSERT_EQ(OpenWith({"a"}), "");
    EXPECT_EQ(Get("a") + Get("a"), "aa");
    Close();
    EXPECT_EQ(rocksdb_options_statistics_get_ticker_count(options_, keys_read),
              2u)
        << version;
  }
  const Variable variable("LISSOM_ROCKSDB_VERSION", "ten");
  rocksdb_options_enable_statistics(options_);
  EXPECT_THAT(Open(), HasSubstr("LISSOM_ROCKSDB_VERSION"));
}

TEST_F(CNumbers, ADeleteTakesOneFromTheEstimatedKeys) {
  ASSERT_EQ(OpenWith({"a", "b", "c", "d", "e"}), "");
  ASSERT_EQ(Delete("a"), "");
  EXPECT_EQ(Property("estimate-num-keys"), 4u);
  ASSERT_EQ(Flush(), "");
  const uint64_t flushed = Property("estimate-num-keys");
  EXPECT_THAT(flushed,
              AllOf(Ge(3u), Le(4u)));  // The table may have the delete.
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  rocksdb_writebatch_delete(batch.get(), "b", 1);
  rocksdb_writebatch_singledelete(batch.get(), "c", 1);
  ASSERT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
  EXPECT_EQ(Property("estimate-num-keys"), flushed - 2);
}

TEST_F(CNumbers, TheFamiliesOfANewDatabaseTakeNoSequenceNumbers) {
  rocksdb_options_set_WAL_size_limit_MB(options_, 1);
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  EXPECT_EQ(rocksdb_get_latest_sequence_number(db_), 0u);
  EXPECT_EQ(Since(0), "");
  ASSERT_EQ(Put("a", ""), "");
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  for (const char* key : {"b", "c"})
    rocksdb_writebatch_put(batch.get(), key, 1, "", 0);
  ASSERT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
  size_t size = 0;
  EXPECT_EQ(*rocksdb_writebatch_data(batch.get(), &size), 2);
  for (int session = 0; session < 2; ++session) {
    const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(db_);
    EXPECT_EQ(rocksdb_snapshot_get_sequence_number(snapshot), 3u);
    EXPECT_EQ(Property("oldest-snapshot-sequence"), 3u);
    rocksdb_release_snapshot(db_, snapshot);
    EXPECT_EQ(Since(0) + Since(2), "1 2 2 ");
    EXPECT_THAT(Since(4), StartsWith("NotFound: "));
    ASSERT_EQ(OpenFamilies({options_, options_}), "");
  }
  const auto reader =
      Owned(rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr),
            rocksdb_close);
  EXPECT_EQ(rocksdb_get_latest_sequence_number(reader.get()), 3u);
}

TEST_F(CNumbers, AnOlderDatabaseKeepsItsSequenceNumbers) {
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  Close();
  std::filesystem::remove(file_);
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  EXPECT_EQ(rocksdb_get_latest_sequence_number(db_), 2u);
}

TEST_F(CNumbers, DamageNeverChangesSequenceNumbersWithoutAWord) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(Put("a", ""), "");
  Close();
  const std::string bytes = ReadFile(file_);
  for (size_t at = 0; at < bytes.size(); at += 5) {
    std::string damaged = bytes;
    damaged[at] ^= 1;
    std::ofstream(file_) << damaged;
    ASSERT_EQ(OpenFamilies({options_}), "");
    EXPECT_EQ(rocksdb_get_latest_sequence_number(db_), 1u) << at;
    Close();
  }
  std::ofstream(file_) << std::string(bytes.size(), '\0');
  const auto names_it = AllOf(StartsWith("Corruption: "), HasSubstr(file_));
  EXPECT_THAT(OpenFamilies({options_}), names_it);
  EXPECT_THAT(ErrorOf(rocksdb_open_for_read_only, options_, path_.c_str(), 0),
              names_it);
  rocksdb_options_set_paranoid_checks(options_, 0);
  ASSERT_EQ(OpenFamilies({options_}), "");
  EXPECT_EQ(Get("a"), "");
}

TEST_F(CNumbers, TheOffsetOfAnEarlierDatabaseHidesNoLaterWrite) {
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  Close();
  const std::string earlier = ReadFile(file_);
  std::filesystem::remove_all(path_);
  ASSERT_EQ(Open(), "");
  Close();
  std::ofstream(file_) << earlier;
  ASSERT_EQ(OpenWith({"a", "b", "c"}), "");
  EXPECT_EQ(Since(0), "1 2 3 ");
}

TEST_F(CNumbers, ASecondaryThatOpensDuringTheCreationGetsTheSameNumbers) {
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  std::filesystem::rename(file_, file_ + ".tmp");
  const auto secondary =
      Owned(rocksdb_open_as_secondary(options_, path_.c_str(), "", nullptr),
            rocksdb_close);
  std::filesystem::rename(file_ + ".tmp", file_);
  ASSERT_EQ(Put("a", ""), "");
  ASSERT_EQ(ErrorOf(rocksdb_try_catch_up_with_primary, secondary.get()), "");
  EXPECT_EQ(rocksdb_get_latest_sequence_number(secondary.get()), 1u);
}

}  // namespace
}  // namespace lissom::numbers_test
