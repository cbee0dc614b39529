// Statistics, properties and sequence numbers.
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::numbers_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::Variable;
using ::testing::AllOf;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::Le;
using ::testing::StartsWith;

class CNumbers : public c_helpers::CFixture {};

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
  EXPECT_NEAR(3 * rocksdb_statistics_histogram_data_get_average(data.get()),
              static_cast<double>(
                  rocksdb_statistics_histogram_data_get_sum(data.get())),
              1);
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

TEST_F(CNumbers, EachFamilyCountsTheDeletesInItsMemtables) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  ASSERT_EQ(Delete("a"), "");
  ASSERT_EQ(Put("a", "") + Delete("b") + DeleteRange("c", "d"), "");
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  for (int i = 0; i < 40; ++i) {
    rocksdb_writebatch_delete_cf(batch.get(), families_[1], "a", 1);
    rocksdb_writebatch_put_cf(batch.get(), families_[1], "a", 1, "", 0);
  }
  ASSERT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
  uint64_t deletes = 0;
  rocksdb_property_int_cf(db_, families_[1],
                          "rocksdb.num-deletes-active-mem-table", &deletes);
  EXPECT_EQ(deletes, 40u);
  EXPECT_EQ(Property("num-deletes-active-mem-table"), 2u);
  EXPECT_EQ(Property("num-deletes-imm-mem-tables"), 0u);
  // A reader gets them from the log, and has no active memtable.
  const auto reader =
      Owned(rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr),
            rocksdb_close);
  rocksdb_property_int(reader.get(), "rocksdb.num-deletes-imm-mem-tables",
                       &deletes);
  EXPECT_EQ(deletes, 2u);
  ASSERT_EQ(Flush(), "");
  EXPECT_EQ(Property("num-deletes-active-mem-table"), 0u);
}

TEST_F(CNumbers, ACrashSkipsNoSequenceNumber) {
  ASSERT_EQ(OpenWith({"a", "b"}), "");
  const std::string crashed = path_ + "-crashed";
  std::filesystem::copy(path_, crashed);
  Close();
  std::filesystem::remove_all(path_);
  std::filesystem::rename(crashed, path_);
  ASSERT_EQ(OpenWith({"c"}), "");
  EXPECT_EQ(rocksdb_get_latest_sequence_number(db_), 3u);
}

TEST_F(CNumbers, SequenceNumbersAreThoseOfTheEngine) {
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
    Close();
    std::filesystem::remove(path_ + "/rocksdb-options");  // Copies may lack it.
    ASSERT_EQ(OpenFamilies({options_, options_}), "");
  }
  const auto reader =
      Owned(rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr),
            rocksdb_close);
  EXPECT_EQ(rocksdb_get_latest_sequence_number(reader.get()), 3u);
}

}  // namespace
}  // namespace lissom::numbers_test
