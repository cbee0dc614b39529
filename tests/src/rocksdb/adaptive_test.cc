// What adaptive compaction means for programs that were written for RocksDB.
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/rocksdb/open/database.h"
#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::rocksdb_c::adaptive_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::Set;
using c_helpers::Variable;

class CAdaptive : public c_helpers::CFixture {
 protected:
  static constexpr int kKeys = 2500;  // They take 20 MB.
  static constexpr int kKeysOfFlush = 25;

  bool Adapts() { return db_->db->GetOptions()->adaptive_compaction; }

  // Leaves all keys in the last level, and then flushes ten more tables whose
  // compaction is postponed.
  void LoadAndPostpone() {
    ASSERT_EQ(Set(options_, "compression=kNoCompression"), "");
    rocksdb_writeoptions_disable_WAL(write_, 1);
    ASSERT_EQ(Open(), "");
    for (int key = 0; key < kKeys; ++key) ASSERT_EQ(PutKey(key), "");
    Compact();
    for (int i = 0; i < 10; ++i) ASSERT_NO_FATAL_FAILURE(FlushOverwrites());
    ASSERT_EQ(TablesInLevel0(), 10u);
  }
  void FlushOverwrites() {
    for (int key = 0; key < kKeys; key += kKeys / kKeysOfFlush)
      ASSERT_EQ(PutKey(key), "");
    ASSERT_EQ(Flush(), "");
  }
  std::string PutKey(int key) {
    return Put(absl::StrCat(10'000 + key), std::string(8000, 'v'));
  }
  uint64_t TablesInLevel0() { return db_->db->GetMetrics().levels[0].tables; }
  auto NewManager() {
    auto manager = Owned(rocksdb_sst_file_manager_create(nullptr),
                         rocksdb_sst_file_manager_destroy);
    rocksdb_options_set_sst_file_manager(options_, manager.get());
    return manager;
  }
};

TEST_F(CAdaptive, AProgramThatChoosesAShapeGetsFixedTargets) {
  ASSERT_EQ(Open(), "");
  EXPECT_TRUE(Adapts());
  for (const char* const name : {"level0_file_num_compaction_trigger",
                                 "max_bytes_for_level_multiplier"}) {
    ASSERT_EQ(Open(), "");
    const char* const value = "8";
    ASSERT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, &value), "");
    EXPECT_FALSE(Adapts()) << name;
  }
}

TEST_F(CAdaptive, OldTombstonesAreCompactedUnlessTheTtlIsZero) {
  const auto age = [this] { return db_->db->GetOptions()->max_tombstone_age; };
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(age(), absl::Hours(30 * 24));
  EXPECT_EQ(db_->db->GetOptions()->ttl, absl::ZeroDuration());
  const char* const name = "ttl";
  const char* const value = "0";
  ASSERT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, &value), "");
  EXPECT_EQ(age(), absl::ZeroDuration());
  rocksdb_options_set_ttl(options_, 0);
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(age(), absl::ZeroDuration());
}

TEST_F(CAdaptive, AVariableOverridesTheChoice) {
  constexpr const char* kName = "LISSOM_ROCKSDB_ADAPTIVE_COMPACTION";
  for (const char* const name : {kName, "LISSOM_ROCKSDB_COMPACT_WHEN_IDLE"}) {
    const Variable variable(name, "0");
    ASSERT_EQ(Open(), "");
    EXPECT_FALSE(Adapts()) << name;
    Close();
  }
  rocksdb_options_set_level0_file_num_compaction_trigger(options_, 2);
  const Variable variable(kName, "1");
  ASSERT_EQ(Open(), "");
  EXPECT_TRUE(Adapts());
  Close();
}

TEST_F(CAdaptive, ThePropertyLeavesPostponedTablesOut) {
  ASSERT_NO_FATAL_FAILURE(LoadAndPostpone());
  EXPECT_EQ(Property("num-files-at-level0"), 3u);
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Property("num-files-at-level0"), 3u);
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Property("num-files-at-level0"), 10u);
}

TEST_F(CAdaptive, AtTheQuotaAPutWaitsForPostponedCompactions) {
  const auto manager = NewManager();
  ASSERT_NO_FATAL_FAILURE(LoadAndPostpone());
  const uint64_t quota = Property("live-sst-files-size") - 1'000'000;
  rocksdb_sst_file_manager_set_max_allowed_space_usage(manager.get(), quota);
  EXPECT_EQ(PutKey(0), "");
  EXPECT_LT(Property("live-sst-files-size"), quota);
}

TEST_F(CAdaptive, NearTheQuotaNothingIsPostponed) {
  const auto manager = NewManager();
  ASSERT_NO_FATAL_FAILURE(LoadAndPostpone());
  const uint64_t bytes = Property("live-sst-files-size");
  const auto compacts_under = [&](uint64_t quota) {
    rocksdb_sst_file_manager_set_max_allowed_space_usage(manager.get(), quota);
    EXPECT_EQ(PutKey(0), "");
    const Metrics metrics = db_->db->GetMetrics();
    return metrics.compaction_pending || metrics.running_compactions > 0 ||
           TablesInLevel0() < 10;
  };
  EXPECT_FALSE(compacts_under(2 * bytes));
  EXPECT_TRUE(compacts_under(bytes + bytes / 4));
}

}  // namespace
}  // namespace lissom::rocksdb_c::adaptive_test
