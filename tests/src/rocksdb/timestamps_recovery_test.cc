// Column families with user-defined timestamps after a crash or a repair.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lissom/testing/memory_file_system.h"
#include "tests/src/rocksdb/timestamp_fixture.h"
#include "tests/src/rocksdb/timestamp_script.h"
#include "tests/support/test_env.h"

namespace lissom::timestamps_recovery_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::IsInvalid;
using c_helpers::kNewest;
using c_helpers::MemoryStore;
using c_helpers::Timestamps;
using c_helpers::TimestampStore;
using c_helpers::ValueOf;
using c_helpers::VersionModel;
using ::testing::HasSubstr;

// --- Crashes

// What a database has after an acknowledged call.
struct State {
  size_t operations = 0;  // Of the file system, when the call had returned.
  bool is_durable = false;
  VersionModel model = {};
  uint64_t cutoff = 0;
};

std::vector<State> WriteAndPrune(const std::shared_ptr<MemoryFileSystem>& files,
                                 Random& random) {
  MemoryStore store(files);
  EXPECT_EQ(store.Open(), "");
  State state = {files->operation_count(), true};
  std::vector<State> states = {state};
  for (uint64_t now = 1; now <= 120; ++now) {
    state.is_durable = true;
    if (now % 40 == 30) {
      const uint64_t time = std::max(now - 6, state.cutoff);
      EXPECT_EQ(store.OpenAndTrim(time), "");
      for (auto& [key, versions] : state.model) {
        versions.erase(versions.begin(), versions.lower_bound(time));
      }
    } else if (now % 12 == 0) {
      state.cutoff = now - random.Uniform(6);
      EXPECT_EQ(store.RaiseCutoff(state.cutoff), "");
    } else {
      const std::string key = std::to_string(random.Uniform(4));
      std::optional<std::string>& value = state.model[key][now];
      if (!random.OneIn(3)) value = std::string(random.Uniform(6000), '.');
      EXPECT_EQ(store.Write(key, now, value), "");
      state.is_durable = false;
    }
    state.operations = files->operation_count();
    states.push_back(state);
    if (random.OneIn(6))
      random.OneIn(2) ? store.Compact() : void(store.Flush());
  }
  return states;
}

// Returns whether every read that is allowed gives the answer of `state`.
bool Shows(const TimestampStore& store, const State& state) {
  const TimestampStore::Read oldest = {state.cutoff};
  const TimestampStore::Read newer = {kNewest, state.cutoff};
  return store.Cutoff() == state.cutoff &&
         store.Scan(oldest) == ScanOf(state.model, store, oldest) &&
         store.Scan(newer) == ScanOf(state.model, store, newer);
}

TEST(TimestampCrashes, LeaveTheStateAfterAnAcknowledgedCall) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  const auto files = std::make_shared<MemoryFileSystem>();
  const std::vector<State> states = WriteAndPrune(files, random);
  CrashReplayer replayer(*files);
  for (size_t point = states.front().operations;
       point <= files->operation_count(); point += ScaledStride()) {
    replayer.AdvanceTo(point);
    const CrashPolicy policy = random.OneIn(2)
                                   ? CrashPolicy::SyncedOnly()
                                   : CrashPolicy::Torn(seed + point);
    SCOPED_TRACE(absl::StrCat("after ", point, ", ", ToString(policy)));
    MemoryStore store(replayer.Image(policy));
    const std::string error =
        store.OpenWith(rocksdb_open_for_read_only_column_families, 0);
    const auto newest_values = [&] { return store.Scan({kNewest}); };
    const auto read_only =
        error.empty() ? std::optional(newest_values()) : std::nullopt;
    ASSERT_EQ(store.Open(), "");
    if (read_only.has_value()) {
      EXPECT_EQ(*read_only, newest_values());
    } else {
      EXPECT_THAT(error, IsInvalid("trim"));
    }
    // The state may be the last durable one, or any up to the running call.
    size_t oldest = 0;
    size_t newest = 0;
    for (; newest + 1 < states.size() && states[newest].operations <= point;
         ++newest) {
      if (states[newest].is_durable) oldest = newest;
    }
    while (newest > oldest && !Shows(store, states[newest])) --newest;
    ASSERT_TRUE(Shows(store, states[newest])) << store.AllVersions();
  }
}

// --- Repairs

class TimestampRepairs : public Timestamps {
 protected:
  // Returns the path of the table that the flush has written.
  std::string FlushTable() const {
    const std::vector<std::string> before = files_->Files();
    EXPECT_EQ(store_.Flush(), "");
    for (const std::string& path : files_->Files()) {
      if (path.ends_with(".sst") && std::ranges::count(before, path) == 0) {
        return path;
      }
    }
    return "";
  }
  // Corrupts the first block of a table, and repairs the database.
  void CorruptAndRepair(const std::string& table) {
    store_.Close();
    ASSERT_TRUE(files_->FlipBit(table, 80).ok());
    ASSERT_EQ(ErrorOf(rocksdb_repair_db, store_.options, "/db"), "");
  }
  // Drops the version that a read at 1 needs, and returns the table that has
  // the cutoff. An older table has a lower cutoff.
  std::string PruneBelowThree() {
    EXPECT_EQ(store_.RaiseCutoff(1), "");
    for (const uint64_t time : {1, 2}) Write("key", time, "v");
    store_.Compact();
    EXPECT_EQ(store_.RaiseCutoff(3), "");
    return FlushTable();
  }
};

TEST_F(TimestampRepairs, ReadsFailUntilALostCutoffIsSetAgain) {
  CorruptAndRepair(PruneBelowThree());
  // The database is intact now, so this repair has nothing to report.
  ASSERT_EQ(ErrorOf(rocksdb_repair_db, store_.options, "/db"), "");
  const auto is_lost = HasSubstr("Corruption: a repair may have lost");
  for (int opens = 0; opens < 2; ++opens) {
    EXPECT_THAT(store_.OpenWith(rocksdb_open_for_read_only_column_families, 0),
                is_lost);
    ASSERT_EQ(store_.Open(), "");
    EXPECT_THAT(store_.Get("key", 1), is_lost);
    EXPECT_THAT(store_.Scan({1}), is_lost);
    EXPECT_THAT(
        ValueOf(rocksdb_get_full_history_ts_low, store_.db, store_.family),
        is_lost);
    EXPECT_THAT(store_.RaiseCutoff(0), IsInvalid("ts_low"));
  }
  EXPECT_THAT(store_.OpenAndTrim(1), is_lost);
  ASSERT_EQ(store_.Open(), "");
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  for (int opens = 0; opens < 2; ++opens) {
    EXPECT_THAT(store_.Get("key", 1), IsInvalid("ts_low"));
    EXPECT_EQ(store_.Get("key", 3), "2=v");
    ASSERT_EQ(store_.Open(), "");
  }
}

TEST_F(TimestampRepairs, TheLossOfOtherKeysLeavesTheCutoffInForce) {
  PruneBelowThree();
  Write("other", 4, "v");
  CorruptAndRepair(FlushTable());
  ASSERT_EQ(store_.Open(), "");
  EXPECT_EQ(store_.Cutoff(), 3u);
  EXPECT_EQ(store_.Scan({4}), "key@2=v end");
}

TEST_F(TimestampRepairs, AFinishedTrimIsNotRepeated) {
  for (const uint64_t time : {1, 2}) Write("key", time, "v");
  ASSERT_EQ(store_.OpenAndTrim(1), "");
  const std::string table = FlushTable();  // It records the end of the trim.
  Write("key", 3, "v");
  CorruptAndRepair(table);
  ASSERT_EQ(store_.Open(), "");
  ASSERT_EQ(store_.RaiseCutoff(0), "");
  EXPECT_EQ(store_.AllVersions(), "key@3=v key@1=v end");
}

TEST_F(TimestampRepairs, ARefusedRepairChangesNothing) {
  PruneBelowThree();
  EXPECT_NE(ErrorOf(rocksdb_repair_db, store_.options, "/db"), "");
  ASSERT_EQ(store_.Open(), "");
  EXPECT_EQ(store_.Cutoff(), 3u);
}

TEST(TimestampCrashes, DoNotHideThatARepairHasLostTheCutoff) {
  const auto files = std::make_shared<MemoryFileSystem>();
  MemoryStore store(files);
  ASSERT_EQ(store.Open() + store.RaiseCutoff(3) + store.Flush(), "");
  store.Close();
  for (const std::string& path : files->Files()) {
    if (!path.ends_with(".sst")) continue;
    ASSERT_TRUE(files->FlipBit(path, 80).ok());
  }
  const size_t begin = files->operation_count();
  ASSERT_EQ(ErrorOf(rocksdb_repair_db, store.options, "/db"), "");
  ASSERT_EQ(store.Open(), "");
  store.Close();
  CrashReplayer replayer(*files);
  for (size_t point = begin; point <= files->operation_count(); ++point) {
    replayer.AdvanceTo(point);
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Everything()}) {
      SCOPED_TRACE(absl::StrCat("after ", point, ", ", ToString(policy)));
      MemoryStore after(replayer.Image(policy));
      if (!after.Open().empty()) {
        ASSERT_EQ(ErrorOf(rocksdb_repair_db, after.options, "/db"), "");
        ASSERT_EQ(after.Open(), "");
      }
      ASSERT_THAT(after.Get("key", 1), HasSubstr("a repair may have lost"));
    }
  }
}

}  // namespace
}  // namespace lissom::timestamps_recovery_test
