// The limits that only a database of many gigabytes reaches. These tests make
// up the metadata of such a database. tests/engine/automatic_blob_test.cc
// checks the other rules with real flushes.
#include "db/output/value_survey.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/output/table_world.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/records.h"
#include "tests/support/shape.h"
#include "util/memory/memory_limit.h"
#include "util/random.h"

namespace lissom::value_survey_test {
namespace {

constexpr size_t kMiB = size_t{1} << 20;

class ValueSurvey : public ::testing::Test {
 protected:
  // Gives the family two blob files of this kind, with so many bytes together.
  void SetBlobFiles(BlobKind kind, uint64_t bytes) {
    TableMetadata table = testing::ParseTable("1[a-z]");
    table.blob_files = {
        {.file = {.number = 2, .size = kMiB, .kind = kind}, .bytes = 1},
        {.file = {.number = 3, .size = bytes - kMiB, .kind = kind},
         .bytes = 1}};
    std::array<Version::Level, Version::kLevels> levels;
    levels.back() = {world_.Open(table)};
    const std::array<const TableMetadata*, 1> added = {&table};
    const auto source = std::make_shared<const TableSource>(world_.source());
    version_ = std::make_shared<const Version>(
        world_.order(), levels, BlobSet().With(source, {}, added).value());
  }

  // Returns where a flush would put 4 MiB of random values of this size, which
  // make up almost all of their WAL.
  ValuePlace PlaceOfValues(size_t value_bytes = 4000) {
    const Ref<Memtable> memtable = NewLoneMemtable(world_.order(), 1);
    LoggedValues wal(/*first=*/1);
    for (SequenceNumber sequence = 1; wal.log.size < 4 * kMiB; ++sequence) {
      memtable->Add(sequence, EntryKind::kPut, absl::StrCat("key", sequence),
                    IncompressibleBytes(random_, value_bytes));
      wal.log.size += 50;  // The header of the record, and the key.
      wal.Add(sequence, wal.log.size);
      wal.log.size += value_bytes;
    }
    return PlaceOfLargeValues(world_.Deps(), {.options = options_,
                                              .memtables = {memtable},
                                              .snapshots = {kMaxSequence},
                                              .version = version_,
                                              .may_separate = true,
                                              .wal = &wal});
  }

  TableWorld world_;
  Random random_{1};
  ColumnFamilyOptions options_;
  std::shared_ptr<const Version> version_ = std::make_shared<const Version>(
      world_.order(), std::array<Version::Level, Version::kLevels>());
};

TEST_F(ValueSurvey, SmallValuesAreCopiedAfter2GiBOrHalfOfTheMemory) {
  const uint64_t half = ProcessMemoryLimit(*FileSystem::Posix()) / 2;
  for (const bool has_huge_tables : {false, true}) {
    if (has_huge_tables) options_.target_file_size_base = half;
    const uint64_t limit =
        has_huge_tables ? half : std::min<uint64_t>(half, 2048 * kMiB);
    SetBlobFiles(BlobKind::kAdopted, limit - 1);
    EXPECT_EQ(PlaceOfValues(), ValuePlace::kWal);
    SetBlobFiles(BlobKind::kAdopted, limit);
    EXPECT_EQ(PlaceOfValues(), ValuePlace::kAutomaticFile);
    EXPECT_EQ(PlaceOfValues((32 << 10) - 1), ValuePlace::kAutomaticFile);
    EXPECT_EQ(PlaceOfValues(32 << 10), ValuePlace::kWal);
    // Copied values are in the order of their keys, so their files do not
    // count.
    SetBlobFiles(BlobKind::kAutomatic, limit);
    EXPECT_EQ(PlaceOfValues(), ValuePlace::kWal);
  }
}

}  // namespace
}  // namespace lissom::value_survey_test
