// Databases that are opened with a TTL. Old values come from ingestions, so no
// test waits.
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/write_times.h"
#include "src/rocksdb/write/batch.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"

namespace lissom::ttl_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Refuses;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr int kHour = 3600;

class CTtl : public c_helpers::CFixture {
 protected:
  using Values = std::vector<std::string>;

  std::string OpenWithTtl(int seconds) {
    Close();
    return ErrorOf([&](char** error) {
      db_ = rocksdb_open_with_ttl(options_, path_.c_str(), seconds, error);
    });
  }

  // Returns `value` with a write time that lies `age` seconds back.
  std::string Aged(std::string value, int64_t age) const {
    AppendFixed32(&value, static_cast<uint32_t>(now_ - age));
    return value;
  }

  // Writes a file with the keys "0", "1" ..., and ingests it.
  std::string Ingest(const Values& values) {
    const std::string path = directory_.path() + "/file.sst";
    const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                              rocksdb_sstfilewriter_destroy);
    std::string errors =
        ErrorOf(rocksdb_sstfilewriter_open, writer.get(), path.c_str());
    for (size_t i = 0; i < values.size(); ++i) {
      errors += ErrorOf(rocksdb_sstfilewriter_put, writer.get(),
                        std::to_string(i).c_str(), 1u, values[i].data(),
                        values[i].size());
    }
    errors += ErrorOf(rocksdb_sstfilewriter_delete, writer.get(), "x", 1u);
    errors += ErrorOf(rocksdb_sstfilewriter_finish, writer.get());
    const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                           rocksdb_ingestexternalfileoptions_destroy);
    rocksdb_ingestexternalfileoptions_set_move_files(how.get(), 1);
    const char* const name = path.c_str();
    return errors +
           ErrorOf(rocksdb_ingest_external_file, db_, &name, 1u, how.get());
  }

  // Reopens and compacts the database, and returns its keys.
  std::string KeysWithTtl(int seconds) {
    std::string error = OpenWithTtl(seconds);
    if (!error.empty()) return error;
    Compact();
    const auto it = NewIterator();
    rocksdb_iter_seek_to_first(it.get());
    return Rest(it.get());
  }

  int64_t WrittenAt(const std::string& key) {
    const absl::Time expiry =
        db_->db->GetExpiry({}, key).value_or(absl::InfiniteFuture());
    return WriteTimeOf(static_cast<uint64_t>(absl::ToUnixMicros(expiry)));
  }
  // Returns the values of the batch with this sequence number. Each must end
  // with the current time, which is removed.
  Values ValuesInFeed(uint64_t sequence) {
    rocksdb_wal_iterator_t* made = nullptr;
    EXPECT_EQ(ErrorOf([&](char** error) {
                made = rocksdb_get_updates_since(db_, sequence, nullptr, error);
              }),
              "");
    if (made == nullptr) return {};
    const auto feed = Owned(made, rocksdb_wal_iter_destroy);
    const auto batch = Owned(rocksdb_wal_iter_get_batch(feed.get(), nullptr),
                             rocksdb_writebatch_destroy);
    Values values;
    batch->batch->ForEach([&](const rocksdb_c::Record& record) {
      const std::string_view value = record.value;
      ASSERT_GE(value.size(), 4u);
      const int64_t time = DecodeFixed32(&value[value.size() - 4]);
      EXPECT_GE(time, now_ - 1);
      EXPECT_LE(time, absl::ToUnixSeconds(absl::Now()));
      values.emplace_back(value.substr(0, value.size() - 4));
    });
    return values;
  }
  // Closes the handle, and opens the database as Python does.
  absl::StatusOr<std::unique_ptr<DB>> OpenWithSavedOptions() {
    Close();
    Options options;
    options.use_saved_options = true;
    return DB::Open(options, path_);
  }
  // Expects that no kind of open succeeds without a TTL.
  void ExpectNeedsTtl() {
    Close();
    const char* const path = path_.c_str();
    const auto locks = Owned(rocksdb_transactiondb_options_create(),
                             rocksdb_transactiondb_options_destroy);
    EXPECT_THAT(
        (Values{
            Open(), ErrorOf(rocksdb_open_for_read_only, options_, path, false),
            ErrorOf(rocksdb_open_as_secondary, options_, path, path),
            ErrorOf(rocksdb_optimistictransactiondb_open, options_, path),
            ErrorOf(rocksdb_transactiondb_open, options_, locks.get(), path)}),
        testing::Each(Refuses("an open without a TTL")));
    EXPECT_THAT(ErrorOf(rocksdb_open_as_secondary, options_, path, path),
                Refuses("in C, open a checkpoint or a copy"));
  }
  std::string Merge(const std::string& key) {
    return ErrorOf(rocksdb_merge, db_, write_, key.data(), key.size(),
                   "\1\0\0\0\0\0\0", 8u);
  }

  const int64_t now_ = absl::ToUnixSeconds(absl::Now());
};

TEST_F(CTtl, APutStoresItsWriteTimeWithAnyTtl) {
  for (const int seconds : {0, -1, kHour}) {
    ASSERT_EQ(OpenWithTtl(seconds), "");
    ASSERT_EQ(Put("k", "v"), "");
    EXPECT_EQ(Get("k"), "v");
    EXPECT_GE(WrittenAt("k"), now_ - 1) << seconds;
    EXPECT_LE(WrittenAt("k"), absl::ToUnixSeconds(absl::Now())) << seconds;
  }
}

TEST_F(CTtl, TheTtlOfTheCurrentOpenDecides) {
  // A compaction during the first open would remove all values.
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  for (const bool has_blobs : {false, true}) {
    rocksdb_options_set_enable_blob_files(options_, has_blobs);
    const std::string value(100, 'v');
    ASSERT_EQ(OpenWithTtl(1), "");
    ASSERT_EQ(Ingest({Aged(value, kHour), Aged(value, int64_t{3} * kHour),
                      Aged(value, int64_t{5} * kHour)}),
              "");
    EXPECT_EQ(KeysWithTtl(6 * kHour), "012");
    EXPECT_EQ(KeysWithTtl(0), "012");
    EXPECT_EQ(KeysWithTtl(4 * kHour), "01");
    EXPECT_EQ(KeysWithTtl(2 * kHour), "0");
    EXPECT_EQ(KeysWithTtl(6 * kHour), "0");
    EXPECT_EQ(Get("0"), value);
  }
}

TEST_F(CTtl, ValuesWithoutAWriteTimeKeepTheirExpiry) {
  ASSERT_EQ(OpenWith({"a"}), "");
  const absl::Time soon = absl::FromUnixSeconds(now_ + kHour);
  ASSERT_OK(db_->db->PutWithExpiry({}, "b", "", soon));
  ASSERT_OK(db_->db->PutWithExpiry({}, "c", "", soon - absl::Hours(2)));
  for (const int seconds : {1, 0, 100 * kHour}) {
    EXPECT_EQ(KeysWithTtl(seconds), "ab");
    EXPECT_EQ(db_->db->GetExpiry({}, "b").value(), soon);
  }
}

TEST_F(CTtl, TheProgramsFilterGetsTheLiveValuesAndKeepsTheirWriteTimes) {
  const auto shorten = [](void*, int, const char*, size_t, const char* value,
                          size_t size, char** changed, size_t* changed_size,
                          unsigned char* is_changed) -> unsigned char {
    *changed = const_cast<char*>(value);
    *changed_size = 3;
    *is_changed = size > 3;
    return size == 0;
  };
  const auto filter =
      Owned(rocksdb_compactionfilter_create(nullptr, c_helpers::Keep, shorten,
                                            c_helpers::Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  ASSERT_EQ(OpenWithTtl(kHour), "");
  ASSERT_EQ(Ingest({Aged("value", 60), Aged("", 60),
                    Aged("old", int64_t{2} * kHour)}),
            "");
  EXPECT_EQ(KeysWithTtl(kHour), "0");
  EXPECT_EQ(Get("0"), "val");
  EXPECT_EQ(WrittenAt("0"), now_ - 60);
  Close();
}

TEST_F(CTtl, IdleTablesAreCompactedAfterOneToThirtyDays) {
  const auto age = [&](int seconds) {
    EXPECT_EQ(OpenWithTtl(seconds), "");
    return absl::ToInt64Hours(db_->db->GetOptions()->ttl);
  };
  EXPECT_EQ(age(0), 0);
  EXPECT_EQ(age(1), 24);
  EXPECT_EQ(age(100 * kHour), 100);
  EXPECT_EQ(age(1000 * kHour), 720);
  rocksdb_options_set_periodic_compaction_seconds(options_, 0);
  EXPECT_EQ(age(1), 0);
}

TEST_F(CTtl, AnIngestionRemovesWriteTimesOfAnyAge) {
  for (const int seconds : {0, 3000 * kHour}) {
    ASSERT_EQ(OpenWithTtl(seconds), "");
    ASSERT_EQ(Ingest({Aged("new", -kHour), Aged("", 0),
                      Aged("old", int64_t{48} * kHour),
                      Aged("first", now_ - 1368146402)}),
              "");
    EXPECT_EQ((Values{Get("0"), Get("1"), Get("2"), Get("3")}),
              (Values{"new", "", "old", "first"}));
    EXPECT_EQ(WrittenAt("2"), now_ - int64_t{48} * kHour);
  }
}

TEST_F(CTtl, AValueWithoutAPossibleWriteTimeFailsTheIngestion) {
  ASSERT_EQ(OpenWithTtl(kHour), "");
  for (const std::string& value : Values{
           "", "abc", "12345678", "\xff\xff\xff\xff", Aged("", now_),
           Aged("", now_ - 1368146401), Aged("", int64_t{-400} * 24 * kHour)}) {
    EXPECT_THAT(
        Ingest({Aged("good", 0), value}),
        AllOf(StartsWith("Invalid argument: "), HasSubstr("write time")));
    EXPECT_EQ(Get("0"), "absent");
    EXPECT_TRUE(std::filesystem::exists(directory_.path() + "/file.sst"));
  }
  EXPECT_EQ(Put("k", "v"), "");
}

TEST_F(CTtl, APlainDatabaseKeepsTheWriteTimesOfAFile) {
  ASSERT_EQ(Open(), "");
  ASSERT_EQ(Ingest({Aged("value", 0), ""}), "");
  EXPECT_EQ(Get("0"), Aged("value", 0));
}

TEST_F(CTtl, WithAMergeOperatorOnlyMergesAreRejected) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  for (const int seconds : {kHour, 0, kHour}) {
    ASSERT_EQ(OpenWithTtl(seconds), "");
    EXPECT_EQ(Put("k", "v"), "");
    EXPECT_GE(WrittenAt("k"), now_ - 1);
    EXPECT_THAT(Merge("k"), Refuses("TTL"));
    EXPECT_EQ(Get("k"), "v");
  }
  ASSERT_EQ(Ingest({Aged("old", int64_t{2} * kHour)}), "");
  EXPECT_EQ(KeysWithTtl(kHour), "k");
}

TEST_F(CTtl, AFamilyWithoutATtlMergesAndOpensWithoutItsOperator) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(Put("plain", "v") + Merge("k"), "");
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(Merge("k"), "");
  EXPECT_EQ(Get("k"), std::string("\2\0\0\0\0\0\0", 8));
  ASSERT_EQ(c_helpers::Set(options_, "merge_operator=nullptr"), "");
  ASSERT_EQ(OpenWithTtl(0), "");
  EXPECT_EQ(Get("plain"), "v");
}

TEST_F(CTtl, AFamilyThatCouldMergeGetsATtlOnlyWhileItIsEmpty) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(OpenWithTtl(kHour), "");
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(Put("k", "v"), "");
  EXPECT_THAT(OpenWithTtl(kHour), Refuses("no write times"));
  EXPECT_THAT(OpenWithTtl(kHour), Refuses("no write times"));
  EXPECT_EQ(KeysWithTtl(0), "k");
}

TEST_F(CTtl, EachFamilyHasItsOwnTtlAndOperator) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  rocksdb_options_set_create_missing_column_families(options_, 1);
  const char* const names[] = {"default", "timed"};
  const rocksdb_options_t* const options[] = {options_, options_};
  for (const int seconds : {kHour, 0, 2 * kHour}) {
    Close();
    const int ttls[] = {0, seconds};
    families_.resize(2);
    ASSERT_EQ(ErrorOf([&](char** error) {
                db_ = rocksdb_open_column_families_with_ttl(
                    options_, path_.c_str(), 2, names, options,
                    families_.data(), ttls, error);
              }),
              "");
    EXPECT_EQ(Merge("k"), "");
    EXPECT_EQ(
        ErrorOf(rocksdb_put_cf, db_, write_, families_[1], "k", 1u, "", 0u),
        "");
    EXPECT_THAT(
        ErrorOf(rocksdb_merge_cf, db_, write_, families_[1], "k", 1u, "", 0u),
        Refuses("TTL"));
  }
}

TEST_F(CTtl, AFeedShowsTheWriteTimeAfterEachValue) {
  ASSERT_EQ(OpenWithTtl(kHour), "");
  ASSERT_EQ(Put("k", "value"), "");
  const auto feed = Owned(rocksdb_get_updates_since(db_, 1, nullptr, nullptr),
                          rocksdb_wal_iter_destroy);
  const auto batch = Owned(rocksdb_wal_iter_get_batch(feed.get(), nullptr),
                           rocksdb_writebatch_destroy);
  size_t size = 0;
  const char* const bytes = rocksdb_writebatch_data(batch.get(), &size);
  ASSERT_THAT(std::string(bytes, size - 4), testing::EndsWith("value"));
  const int64_t time = DecodeFixed32(bytes + size - 4);
  EXPECT_GE(time, now_ - 1);
  EXPECT_LE(time, absl::ToUnixSeconds(absl::Now()));
}

TEST_F(CTtl, AFeedAppendsTheCurrentTimeInAFamilyThatMerges) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(Put("k", "value"), "");
  ASSERT_EQ(Merge("sum"), "");
  const std::string one("\1\0\0\0\0\0\0", 8);
  EXPECT_EQ(ValuesInFeed(1), Values{"value"});
  EXPECT_EQ(ValuesInFeed(2), Values{one});
  EXPECT_EQ((Values{Get("k"), Get("sum")}), (Values{"value", one}));
}

TEST_F(CTtl, AFeedAppendsTheCurrentTimeToAValueWithAnOrdinaryExpiry) {
  ASSERT_EQ(OpenWithTtl(kHour), "");
  const absl::Time soon = absl::FromUnixSeconds(now_ + kHour);
  ASSERT_OK(db_->db->PutWithExpiry({}, "k", "value", soon));
  EXPECT_EQ(ValuesInFeed(1), Values{"value"});
  EXPECT_EQ(Get("k"), "value");
  EXPECT_EQ(db_->db->GetExpiry({}, "k").value(), soon);
}

TEST_F(CTtl, AnOpenWithoutATtlIsRejected) {
  for (const int seconds : {kHour, 0}) {
    ASSERT_EQ(OpenWithTtl(seconds), "");
    ASSERT_EQ(Put("k", "v"), "");
    ExpectNeedsTtl();
    // As in a database of release 0.8.0, only the engine's settings are left.
    ASSERT_TRUE(std::filesystem::remove(path_ + "/rocksdb-options"));
    ExpectNeedsTtl();
    EXPECT_EQ(KeysWithTtl(0), "k");
  }
  Close();
  ASSERT_EQ(ErrorOf(rocksdb_destroy_db, options_, path_.c_str()), "");
  EXPECT_EQ(Open(), "");
  EXPECT_EQ(Open(), "");
}

TEST_F(CTtl, AnOpenWithoutATtlIsRejectedIfAllFamiliesMerge) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  ASSERT_EQ(OpenWithTtl(0), "");
  ASSERT_EQ(Merge("k"), "");
  ExpectNeedsTtl();
}

TEST_F(CTtl, AnOrdinaryExpiryDoesNotMakeADatabaseWithATtl) {
  ASSERT_EQ(OpenWith({"k"}), "");
  Close();
  Options options;
  options.expire_after = absl::Hours(1);
  ASSERT_OK(DB::Open(options, path_));
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "k");
}

TEST_F(CTtl, PutsWithTheSavedOptionsGetWriteTimesUnlessTheFamilyMerges) {
  rocksdb_options_set_uint64add_merge_operator(options_);
  ASSERT_EQ(OpenWithTtl(0), "");
  for (const char* const name : {"timed", "also timed"}) {
    ASSERT_EQ(ErrorOf([&](char** error) {
                families_.push_back(rocksdb_create_column_family_with_ttl(
                    db_, options_, name, kHour, error));
              }),
              "");
  }
  const auto db = OpenWithSavedOptions();
  ASSERT_OK(db);
  const ColumnFamily timed = (*db)->GetColumnFamily("timed").value();
  ASSERT_OK((*db)->Put({}, "k", "v"));
  ASSERT_OK((*db)->Put({}, timed, "k", "v"));
  EXPECT_EQ((*db)->GetExpiry({}, "k").value(), absl::InfiniteFuture());
  const absl::Time expiry = (*db)->GetExpiry({}, timed, "k").value();
  EXPECT_GE(WriteTimeOf(static_cast<uint64_t>(absl::ToUnixMicros(expiry))),
            now_ - 1);
}

TEST_F(CTtl, TheTtlStillAppliesAfterAnOpenWithTheSavedOptions) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(OpenWithTtl(kHour), "");
  ASSERT_EQ(Ingest({Aged("old", int64_t{2} * kHour)}), "");
  {
    const auto db = OpenWithSavedOptions();
    ASSERT_OK(db);
    EXPECT_EQ((*db)->Get("0").value_or("?"), "old");
    ASSERT_OK((*db)->Put({}, "k", "v"));
  }
  EXPECT_EQ(KeysWithTtl(kHour), "k");
  EXPECT_GE(WrittenAt("k"), now_ - 1);
}

}  // namespace
}  // namespace lissom::ttl_test
