// Which values compactions copy, how long dictionaries last, and how much space
// that takes.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/merge_operator.h"
#include "lissom/sst_file.h"
#include "tests/engine/packed_fixture.h"

namespace lissom::packed_values_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class MarkFilter final : public CompactionFilter,
                         public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<MarkFilter>();
  }
  Decision Filter(std::string_view, std::string_view value,
                  std::string* new_value) override {
    if (value.ends_with("REMOVE")) return Decision::kRemove;
    if (!value.ends_with("CHANGE")) return Decision::kKeep;
    *new_value = std::string(value) + "D";
    return Decision::kChangeValue;
  }
};

// Appends the operands, unless it is told to fail.
class FailingAppend final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    *result = input.existing.value_or("");
    for (const std::string_view operand : input.operands) *result += operand;
    return !fails;
  }
  std::string_view Name() const override { return "FailingAppend"; }

  bool fails = false;
};

class PackedValuesTest : public PackedFixture {};

TEST_F(PackedValuesTest, AreNotMadeForLargeTablesOfKeysInOrder) {
  options_.write_buffer_size = 32 << 20;
  Open();
  MakeTable(0);
  for (size_t i = kKeys, bytes = 0; bytes < 8 << 20; ++i) {
    const std::string value = RandomRecord(random_);
    bytes += value.size();
    Put(static_cast<int>(i), value);
  }
  Must(db_->Flush());
  EXPECT_EQ(PackedTables(), 1u);
}

// Older releases reject a table with this property.
TEST_F(PackedValuesTest, ATableSaysWhetherItHasFixedSteps) {
  Open();
  MakeTable(0);
  ASSERT_EQ(PackedTables(), 1u);
  EXPECT_TRUE(FirstProperties().has_fixed_steps);
  MakeTable(1);
  Must(db_->CompactRange({}, Key(0), Key(2 * kKeys)));
  EXPECT_EQ(FirstProperties().codec, Codec::kFrames);
  EXPECT_TRUE(FirstProperties().has_fixed_steps);
  ExpectContent(*db_);
  Must(db_->SetOptions({{"compression", "frames"}}));
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  EXPECT_EQ(FirstProperties().codec, Codec::kFrames);
  EXPECT_FALSE(FirstProperties().has_fixed_steps);
  ExpectContent(*db_);
}

TEST_F(PackedValuesTest, AreCopiedAlsoForASnapshotAndIntoTheCache) {
  Open();
  MakeTable(0);
  const Content old = ContentOf(*db_);
  const auto snapshot = db_->GetSnapshot();
  MakeTable(0);
  Must(Compact());
  EXPECT_GT(copies_, kKeys * 9 / 10);
  EXPECT_EQ(PackedTables(), 1u);
  ExpectContent(*db_);
  std::string read;
  for (const auto& [key, value] : old) {
    Must(db_->Get({.snapshot = snapshot.get()}, key.second, &read));
    ASSERT_EQ(read, value);
  }
}

TEST_F(PackedValuesTest, AreCopiedUnlessTheyExpireOrAFilterChangesThem) {
  options_.compaction_filter_factory = std::make_shared<MarkFilter>();
  options_.expire_after = absl::Hours(10);
  Open();
  MakeTable(0);
  const absl::Time expiry = Must(db_->GetExpiry({}, Key(6)));
  for (int i = 0; i < kKeys; i += 100) {
    Must(db_->PutWithExpiry({}, Key(i), RandomRecord(random_),
                            clock_->Now() + absl::Hours(1)));
    Put(i + 2, RandomRecord(random_) + "REMOVE");
    Put(i + 4, RandomRecord(random_) + "CHANGE");
    Forget(i, i + 3);
    model_[{"default", Key(i + 4)}] += "D";
  }
  MakeTable(1);
  clock_->Advance(absl::Hours(2));
  Must(Compact());
  EXPECT_GT(copies_, kKeys * 8 / 10);
  EXPECT_EQ(FirstProperties().entries, model_.size());
  ExpectContent(*db_);
  EXPECT_EQ(Must(db_->GetExpiry({}, Key(4))), expiry);
  EXPECT_EQ(Must(db_->GetExpiry({}, Key(6))), expiry);
  // The new table knows when its copies expire.
  PassHours(100);
  EXPECT_TRUE(Must(db_->GetLiveTables()).empty());
}

// The compaction seeks back for the long chain of operands.
TEST_F(PackedValuesTest, TakeOperandsAndStayIfTheOperatorFails) {
  const auto append = std::make_shared<FailingAppend>();
  options_.merge_operator = append;
  const auto merge = [this](int i, const std::string& operand) {
    Must(db_->Merge({.disable_wal = true}, Key(i), operand));
    model_[{"default", Key(i)}] += operand;
  };
  Open();
  for (const bool fails : {true, false}) {
    MakeTable(0);
    for (int i = 0; i < kKeys; i += 100) merge(i, "more");
    for (int n = 0; n < 5; ++n) merge(2, std::string(1 << 20, 'm'));
    MakeTable(1);
    copies_ = 0;
    append->fails = fails;
    Must(Compact());
    append->fails = false;
    EXPECT_GT(copies_, kKeys * 8 / 10);
    ExpectContent(*db_);
  }
}

TEST_F(PackedValuesTest, AreCopiedBesideBlobsAndIngestedValues) {
  options_.min_blob_size = 2000;
  Open();
  MakeTable(0);
  const auto file = Must(SstFileWriter::Create(options_, "/file"));
  for (int i = 0; i < kKeys; i += 30)
    Must(
        file->Put(Key(i), model_[{"default", Key(i)}] = RandomRecord(random_)));
  Must(file->Finish());
  const std::string files[] = {"/file"};
  Must(db_->IngestExternalFiles({}, files));
  for (int i = 2; i < kKeys; i += 30) Put(i, RandomRecord(random_, 0, 3000));
  MakeTable(1);
  Must(Compact());
  EXPECT_GT(copies_, kKeys * 8 / 10);
  EXPECT_GT(db_->GetMetrics().blob_files, 0u);
  ExpectContent(*db_);
}

// Values of two tables are copied into one only if these share the dictionary
// in memory.
TEST_F(PackedValuesTest, OneDictionaryLastsThroughFlushesAndReopens) {
  for (int table = 0; table < 4; ++table) {
    if (table % 2 == 0) Open();
    MakeTable(table % 2);
  }
  EXPECT_EQ(PackedTables(), 4u);
  Open();
  Must(Compact());
  EXPECT_GT(copies_, kKeys * 8 / 10);
  EXPECT_EQ(FirstProperties().value_dictionaries.size(), 1u);
  MakeTable(0);
  EXPECT_EQ(trained_, 1);
  ExpectContent(*db_);
}

TEST_F(PackedValuesTest, ADictionaryCountsOnceAsMemoryOfTables) {
  Open();
  const auto bytes_of_next_table = [this] {
    const uint64_t before = db_->GetMetrics().table_memory_bytes;
    MakeTable(0);
    ExpectContent(*db_);
    return db_->GetMetrics().table_memory_bytes - before;
  };
  const uint64_t first = bytes_of_next_table();
  EXPECT_GT(first, bytes_of_next_table() + sizeof(ValueDictionary));
}

class PackedSpaceTest : public PackedFixture {
 protected:
  static constexpr int kTables = 6;
  static constexpr int kAll = kTables * kKeys * 2 / 3;
  using Values = std::function<std::string(int table, int key)>;

  // Each flush has keys from all over the range.
  double BytesWith(Compression compression, const Values& values) {
    db_.reset();
    Must(DB::Destroy(options_, "/db"));
    options_.compression = {compression};
    options_.target_file_size_base = 1 << 20;
    Open();
    for (int table = 0; table < kTables; ++table) {
      for (int i = table; i < kAll; i += kTables) Put(i, values(table, i));
      Must(db_->Flush());
      Must(Compact());
    }
    uint64_t bytes = 0;
    for (const LiveTable& table : Must(db_->GetLiveTables()))
      bytes += table.bytes;
    return static_cast<double>(bytes);
  }
  double TimesFrames(const Values& values) {
    const double framed = BytesWith(Compression::Frames(), values);
    EXPECT_EQ(PackedTables(), 0u);
    const double packed = BytesWith(Compression::Auto(), values);
    ExpectContent(*db_);
    return packed / framed;
  }
  // With a `ttl`, Auto() makes frames with the same encoding as packed values.
  void ExpectLittleMore(const std::function<int(int table, int key)>& kind) {
    const Values values = [&](int table, int key) {
      return RandomRecord(random_, kind(table, key));
    };
    const absl::Duration usual = std::exchange(options_.ttl, absl::Hours(1000));
    const double framed = BytesWith(Compression::Auto(), values);
    EXPECT_EQ(PackedTables(), 0u);
    options_.ttl = usual;
    copies_ = 0;
    EXPECT_LT(BytesWith(Compression::Auto(), values), 1.35 * framed);
    ExpectContent(*db_);
    EXPECT_GT(copies_, 0);
  }
};

TEST_F(PackedSpaceTest, DataThatDriftStaySmall) {
  ExpectLittleMore([](int table, int) { return table; });
}

TEST_F(PackedSpaceTest, KindsByPrefixStaySmall) {
  for (const int kinds : {3, 10}) {
    SCOPED_TRACE(kinds);
    ExpectLittleMore([&](int, int key) { return key * kinds / kAll; });
  }
}

TEST_F(PackedSpaceTest, MixedKindsStaySmall) {
  for (const uint64_t kinds : {3u, 10u}) {
    SCOPED_TRACE(kinds);
    ExpectLittleMore(
        [&](int, int) { return static_cast<int>(random_.Uniform(kinds)); });
  }
}

std::string OfGroup(int key, int group_size) {
  Random random(static_cast<uint64_t>(key / group_size));
  return RandomRecord(random, 0, 300) + Key(key);
}

TEST_F(PackedSpaceTest, ValuesLikeTheirNeighboursAreStoredAsWithFrames) {
  EXPECT_LT(
      TimesFrames([](int, int key) { return OfGroup(key, 12 * kTables); }),
      1.1);
  EXPECT_EQ(PackedTables(), 0u);
}

// Packing would take 25% more space than frames, but also than LZ4 or zstd.
TEST_F(PackedSpaceTest, IsNotMuchLargerThanWithZstd) {
  const Values values = [this](int, int key) {
    Random of_group(static_cast<uint64_t>(key / (12 * kTables)));
    return IncompressibleBytes(of_group, 80) +
           IncompressibleBytes(random_, 250) + std::string(270, '0');
  };
  const double with_zstd = BytesWith(Compression::Zstd(-1), values);
  EXPECT_LT(BytesWith(Compression::Auto(), values), 1.125 * with_zstd);
  ExpectContent(*db_);
}

TEST_F(PackedSpaceTest, NeighboursThatMeetOnlyInCompactionsStaySmall) {
  EXPECT_LT(TimesFrames([](int, int key) { return OfGroup(key, kTables); }),
            1.35);
}

// Values with a secret are deleted. Their dictionary has gone on into a table
// with other keys.
class PackedRemainsTest : public PackedFixture {
 protected:
  static constexpr std::string_view kSecret = "Q7#ZK2@XW9!JV4%HB8&MN3$T";

  void WriteSecrets() {
    Open();
    for (int i = 0; i < kKeys / 2; ++i)
      Put(i, RandomRecord(random_).insert(0, kSecret));
    Must(db_->Flush());
    MakeTable(kKeys);
    files_before_ = FilesWithSecret();
  }
  void WriteAndDeleteSecrets() {
    WriteSecrets();
    Must(Compact());
    Must(db_->DeleteRange({}, Key(0), Key(kKeys)));
    Forget(0, kKeys);
    Must(db_->Flush());
  }
  int FilesWithSecret() const {
    int count = 0;
    for (const auto& [path, bytes] : db_on_disk::BytesOf(*disk_)) {
      if (bytes.find(kSecret.substr(0, 12)) != std::string::npos ||
          bytes.find(kSecret.substr(12)) != std::string::npos)
        ++count;
    }
    return count;
  }
  void ExpectNoRemains() {
    Must(db_->WaitForIdle());
    EXPECT_EQ(FilesWithSecret(), 0);
    MakeTable(kKeys + 1);
    EXPECT_EQ(FilesWithSecret(), 0) << "after the next flush";
    ExpectContent(*db_);
  }

  int files_before_ = 0;
};

TEST_F(PackedRemainsTest, GoWithARewriteOfTheLastLevel) {
  WriteAndDeleteSecrets();
  EXPECT_EQ(files_before_, 2);
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  ExpectNoRemains();
  EXPECT_GT(PackedTables(), 0u) << "values are packed again";
}

TEST_F(PackedRemainsTest, GoWithARangeThatHasAllTheirTables) {
  WriteAndDeleteSecrets();
  Must(db_->CompactRange({}, Key(0), Key(2 * kKeys)));
  ExpectNoRemains();
  Open();
  ExpectNoRemains();
}

TEST_F(PackedRemainsTest, GoAlsoFromTablesOutsideTheRange) {
  WriteSecrets();
  Must(db_->DeleteRange({}, Key(0), Key(kKeys / 2)));
  Forget(0, kKeys);
  Must(db_->CompactRange({}, Key(0), Key(kKeys / 2)));
  MakeTable(3 * kKeys);
  ExpectNoRemains();
  Open();
  Must(db_->CompactRange({}, {}, {}));
  EXPECT_EQ(PackedTables(), 0u);
  Open();
  ExpectNoRemains();
}

TEST_F(PackedRemainsTest, GoAlsoFromATableThatIsMergedWithNoOther) {
  Open();
  MakeTable(0);
  Open();
  ASSERT_EQ(PackedTables(), 1u);
  Must(db_->CompactRange({}, Key(0), Key(1)));
  EXPECT_EQ(PackedTables(), 0u);
  const uint64_t written = db_->GetMetrics().compaction_written_bytes;
  Must(db_->CompactRange({}, Key(0), Key(1)));
  EXPECT_EQ(db_->GetMetrics().compaction_written_bytes, written);
}

TEST_F(PackedRemainsTest, HaveNothingThatOnlyOneValueHad) {
  Open();
  for (int i = 0; i < kKeys / 2; ++i) {
    Put(i,
        "password=" + std::to_string(Hash64(Key(i))) + RandomRecord(random_));
  }
  Must(db_->Flush());
  const BlockHandle place = FirstProperties().value_dictionaries.at(0).in_tail;
  const std::string dictionary = db_on_disk::BytesOf(*disk_)
                                     .at(FirstTable())
                                     .substr(place.offset, place.stored_size);
  EXPECT_NE(dictionary.find("password="), std::string::npos);
  for (int i = 0; i < kKeys / 2; ++i) {
    ASSERT_EQ(dictionary.find(std::to_string(Hash64(Key(i))).substr(0, 9)),
              std::string::npos);
  }
}

TEST_F(PackedRemainsTest, GoWithTtl) {
  options_.ttl = absl::Hours(2);
  WriteAndDeleteSecrets();
  EXPECT_GT(files_before_, 0);
  PassHours(8);
  ExpectNoRemains();
}

TEST_F(PackedRemainsTest, GoWithTtlAndAFilter) {
  options_.ttl = absl::Hours(2);
  options_.compaction_filter_factory = std::make_shared<MarkFilter>();
  WriteAndDeleteSecrets();
  EXPECT_GT(files_before_, 0);
  PassHours(8);
  ExpectNoRemains();
}

TEST_F(PackedRemainsTest, GoWithTtlAlsoIfNoTableGetsOld) {
  options_.ttl = absl::Hours(2);
  options_.compaction_filter_factory = std::make_shared<MarkFilter>();
  options_.level0_file_num_compaction_trigger = 1;
  WriteAndDeleteSecrets();
  for (int hour = 0; hour < 8; ++hour) {
    MakeTable(kKeys);
    Must(db_->WaitForIdle());
    PassHours(1);
  }
  ExpectNoRemains();
}

}  // namespace
}  // namespace lissom::packed_values_test
