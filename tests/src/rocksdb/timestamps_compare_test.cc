// Gives the same random calls with timestamps to lissom and to the system's
// RocksDB, and imports what RocksDB has written. LISSOM_ROCKSDB_LIBRARY may
// name another build of RocksDB.
#include <dlfcn.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/import/import.h"
#include "tests/src/rocksdb/timestamp_script.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"

namespace lissom::timestamps_compare_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::Stamp;
using c_helpers::TimestampScript;
using c_helpers::TimestampStore;
using ::testing::HasSubstr;

// The parameter says whether the keys are in reverse order.
class TimestampsAndRocksDb : public testing::TestWithParam<bool> {
 protected:
  static const char* LibraryFile() {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes this variable.
    const char* const given = std::getenv("LISSOM_ROCKSDB_LIBRARY");
    return given != nullptr ? given : LISSOM_SYSTEM_ROCKSDB;
  }

  void SetUp() override { ASSERT_NE(rocksdb_, nullptr) << LibraryFile(); }

  absl::StatusOr<std::vector<tools::ImportedFamily>> Import() const {
    tools::ImportRequest request;
    request.source = their_path_;
    request.target = our_path_;
    request.library = LibraryFile();
    return tools::Import(request);
  }

  // Returns the error of an import after RocksDB has written a batch with one
  // record for the family with timestamps. The C API cannot make these records.
  std::string ErrorOfImportWith(char tag, const std::string& key,
                                const std::string& value) const {
    TimestampStore theirs(their_path_, rocksdb_, GetParam());
    LISSOM_C(theirs, options_set_uint64add_merge_operator)(theirs.options);
    EXPECT_EQ(theirs.Open(), "");
    EXPECT_EQ(theirs.Write("k", 1, Stamp(1)), "");
    std::string bytes(12, '\0');  // The sequence number and the count.
    bytes[8] = 1;
    bytes += std::string{tag, 1} + static_cast<char>(key.size()) + key +
             static_cast<char>(value.size()) + value;
    const auto batch = Owned(
        LISSOM_C(theirs, writebatch_create_from)(bytes.data(), bytes.size()),
        LISSOM_C(theirs, writebatch_destroy));
    EXPECT_EQ(
        ErrorOf(LISSOM_C(theirs, write), theirs.db, theirs.write, batch.get()),
        "");
    theirs.Close();
    return Import().status().ToString();
  }

  void* const rocksdb_ = dlopen(LibraryFile(), RTLD_NOW | RTLD_LOCAL);
  const TemporaryDirectory directory_{"timestamps_compare"};
  const std::string their_path_ = directory_.path() + "/rocksdb";
  const std::string our_path_ = directory_.path() + "/lissom";
};

TEST_P(TimestampsAndRocksDb, GiveTheSameAnswers) {
  const uint64_t seed = TestSeed();
  const auto run = [&](const std::string& path, void* library) {
    SCOPED_TRACE(path);
    TimestampStore store(path, library, GetParam());
    TimestampScript script(
        store, {.seed = seed, .reversed = GetParam(), .suits_rocksdb = true});
    script.Run(Scaled(3000));
    return script.seen();
  };
  const std::vector<std::string> theirs = run(their_path_, rocksdb_);
  const std::vector<std::string> ours = run(our_path_, nullptr);
  ASSERT_EQ(ours.size(), theirs.size());
  for (size_t i = 0; i < ours.size(); ++i) ASSERT_EQ(ours[i], theirs[i]);
}

TEST_P(TimestampsAndRocksDb, AnImportKeepsAllVersionsAndTheCutoff) {
  TimestampStore theirs(their_path_, rocksdb_, GetParam());
  TimestampScript script(
      theirs,
      {.seed = TestSeed(), .reversed = GetParam(), .suits_rocksdb = true});
  script.Run(Scaled(1000));
  const uint64_t cutoff = script.cutoff() + 1;
  ASSERT_EQ(theirs.RaiseCutoff(cutoff), "");
  ASSERT_EQ(theirs.Open(), "");  // The cutoff now follows a list of tables.
  ASSERT_EQ(theirs.Write("twice", 1'000'000, "first"), "");
  ASSERT_EQ(theirs.Write("twice", 1'000'000, "second"), "");
  const auto answers_of = [&](TimestampStore& store) {
    store.hidden_below = cutoff;
    std::vector<std::string> answers = {
        store.Scan({.time = 999'999, .start = cutoff})};
    for (const uint64_t time : {cutoff, cutoff + 40, c_helpers::kNewest}) {
      answers.push_back(store.Scan({time}));
      for (const auto& [key, versions] : script.model()) {
        answers.push_back(store.Get(key, time));
      }
    }
    return answers;
  };
  const std::vector<std::string> expected = answers_of(theirs);
  theirs.Close();

  const auto families = Import();
  ASSERT_TRUE(families.ok()) << families.status();
  TimestampStore ours(our_path_, nullptr, GetParam());
  ASSERT_EQ(ours.Open(), "");
  EXPECT_EQ(answers_of(ours), expected);
  EXPECT_EQ(ours.Get("twice", 1'000'000), "1000000=second");
  EXPECT_EQ(ours.Cutoff(), cutoff);
  const tools::ImportedFamily& stamped = families->back();
  const auto versions =
      static_cast<uint64_t>(std::ranges::count(ours.AllVersions(), '@'));
  EXPECT_TRUE(stamped.has_timestamps);
  EXPECT_EQ(stamped.source_keys, versions);
  EXPECT_EQ(stamped.target_keys, versions);
}

TEST_P(TimestampsAndRocksDb, AnImportNeedsNoCutoffAndReadsBlobs) {
  TimestampStore theirs(their_path_, rocksdb_, GetParam());
  LISSOM_C(theirs, options_set_enable_blob_files)(theirs.options, 1);
  ASSERT_EQ(theirs.Open(), "");
  ASSERT_EQ(theirs.Write("k", 1, "blob"), "");
  ASSERT_EQ(theirs.Flush(), "");
  theirs.Compact();
  ASSERT_EQ(theirs.Write("k", 2, std::nullopt), "");
  theirs.Close();
  const auto families = Import();
  ASSERT_TRUE(families.ok()) << families.status();
  TimestampStore ours(our_path_, nullptr, GetParam());
  ASSERT_EQ(ours.Open(), "");
  EXPECT_EQ(ours.AllVersions(), "k@2=deleted k@1=blob end");
  EXPECT_EQ(ours.Cutoff(), 0u);
}

TEST_P(TimestampsAndRocksDb, AnImportRejectsRangeDeletes) {
  const std::string begin = GetParam() ? "z" : "a";
  const std::string end = GetParam() ? "a" : "z";
  EXPECT_THAT(ErrorOfImportWith(14, begin + Stamp(2), end + Stamp(2)),
              HasSubstr("stamped: it has range deletes"));
}

TEST_P(TimestampsAndRocksDb, AnImportRejectsMerges) {
  EXPECT_THAT(ErrorOfImportWith(6, "k" + Stamp(2), Stamp(1)),
              HasSubstr("stamped: it has merge operands"));
}

INSTANTIATE_TEST_SUITE_P(BothOrders, TimestampsAndRocksDb, testing::Bool());

}  // namespace
}  // namespace lissom::timestamps_compare_test
