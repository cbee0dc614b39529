// Which files may be ingested, and how their sequences are moved.
#include "db/ingest/external_file.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/table/table_testing.h"

namespace lissom::external_file_test {
namespace {

absl::Status GoOn() { return absl::OkStatus(); }

absl::StatusOr<TableMetadata> CheckBytes(const std::string& bytes) {
  MemoryFileSystem files;
  files.SetBytes("/part", bytes).IgnoreError();
  return CheckExternalFile(files, "/part", KeyOrder(BytewiseComparator()),
                           GoOn);
}

// Says that SstFileWriter has written it, whatever it contains.
std::string Forged(const std::vector<TestEntry>& entries,
                   const std::vector<RangeDelete>& ranges = {},
                   TableBuilderOptions options = BuilderOptions()) {
  options.external = true;
  options.block_size = 64;
  return *BuildTable(options, entries, ranges).bytes;
}

std::string ForgedWithBlobFile() {
  TableBuilderOptions options = BuilderOptions();
  options.external = true;
  std::string bytes;
  const auto builder = TableBuilder::Create(
      options, "part", std::make_unique<StringWritableFile>(&bytes));
  const BlobUse use = {.file = {.number = 7, .size = 200}, .bytes = 100};
  builder->SetBlobFiles({&use, 1});
  EXPECT_OK(builder->Add(Put("a", 2, "v").key.view(), "v"));
  EXPECT_OK(builder->Finish());
  return bytes;
}

TEST(ExternalFile, OthersAreRefused) {
  struct Unsorted final : Comparator {
    int Compare(std::string_view a, std::string_view b) const override {
      return b.compare(a);
    }
    std::string_view Name() const override {
      return BytewiseComparator()->Name();
    }
  };
  const auto of_kind = [](EntryKind kind) {
    return TestEntry{InternalKey("a", PackTrailer(2, kind)), "12345678"};
  };
  const std::string good = Forged({Put("a", 2, "v")}, {{{"a", "c"}, 1}});
  ASSERT_OK(CheckBytes(good));
  const std::string foreign[] = {
      "",
      std::string(500, 'x'),
      good.substr(0, good.size() - 1),
      ForgedWithBlobFile(),
      *BuildTable(BuilderOptions(), {Put("a", 2, "v")}).bytes,
      Forged({Put("a", 2, "v")}, {},
             BuilderOptions(ReverseBytewiseComparator()))};
  for (const std::string& bytes : foreign) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckBytes(bytes).status()))
        << &bytes - foreign;
  }
  const std::string malformed[] = {
      Forged({Put("b", 2, "v"), Put("a", 2, "v")}, {},
             BuilderOptions(std::make_shared<Unsorted>())),
      Forged({Put("a", 2, "v"), Put("b", 3, "v")}),
      Forged({Put("a", 2, "v"), Tombstone("a", 2)}),
      Forged({Put("a", 2, std::string(99, 'v')), Tombstone("a", 2)}),
      Forged({of_kind(EntryKind::kMerge)}),
      Forged({of_kind(EntryKind::kPutWithExpiry)}),
      Forged({Put(std::string(WriteBatch::kMaxKeyBytes + 1, 'k'), 2, "v")}),
      Forged({Put("a", 2, "v")}, {{{"a", "c"}, 2}}),
      Forged({Put("a", 2, "v")}, {{{"a", "c"}, 3}}),
      Forged({Put("a", 9, "v")}, {{{"a", "c"}, 1}})};
  for (const std::string& bytes : malformed) {
    EXPECT_TRUE(absl::IsDataLoss(CheckBytes(bytes).status()))
        << &bytes - malformed;
  }
  for (size_t i = 0; i < good.size(); ++i) {
    std::string damaged = good;
    damaged[i] ^= 0x10;
    ASSERT_EQ(CheckBytes(damaged).status().code(),
              i + sizeof Footer::kMagic < good.size()
                  ? absl::StatusCode::kDataLoss
                  : absl::StatusCode::kInvalidArgument)
        << i;
  }
}

TEST(CheckTableFile, SaysWhatTheBuilderSaid) {
  std::vector<TestEntry> entries = AlikeEntries(600);
  entries[1].key.trailer = PackTrailer(4, EntryKind::kMerge);
  entries[2].key.trailer = PackTrailer(5, EntryKind::kPutWithExpiry);
  std::vector<RangeDelete> ranges;
  for (size_t i = 0; i + 1 < entries.size(); ++i) {
    ranges.push_back(
        {{entries[i].key.user_key, entries[i + 1].key.user_key}, 6 + i});
  }
  TableBuilderOptions options = BuilderOptions();
  options.replaces = {{7, {.high = 8}}};
  for (const size_t block_size : {size_t{64}, size_t{4096}}) {
    options.block_size = block_size;
    const TestTable table = BuildTable(options, entries, ranges);
    MemoryFileSystem files;
    ASSERT_OK(files.SetBytes("/table", *table.bytes));
    const TableIdentity identity = *ReadTableIdentity(files, "/table");
    const TableMetadata found =
        *CheckTableFile(files, "/table", options.order, identity, GoOn);
    EXPECT_EQ(identity.properties.replaces, options.replaces);
    EXPECT_EQ(found, TableMetadataOf(0, options.id, table.summary));
    EXPECT_EQ(found.first_expiry, ExpiryOf(entries[2].value));
    EXPECT_EQ(found.last_expiry, kNeverExpires);
  }
}

std::string Scan(DB& db, const Snapshot* snapshot = nullptr) {
  std::string text;
  const std::unique_ptr<Iterator> it = db.NewIterator({.snapshot = snapshot});
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    std::string value;
    EXPECT_OK(db.Get({.snapshot = snapshot}, it->key(), &value));
    absl::StrAppend(&text, std::string(it->key()), "=", value, " ");
  }
  return text + it->status().ToString();
}

// The blocks of one file are in one cache with three different sequences.
TEST(ExternalFile, HasOtherSequencesEachTimeItIsIngested) {
  // The range deletes are in the tail, or divided into blocks.
  for (const int more_ranges : {0, 1500}) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    options.resources = *ResourceManager::Create(64 << 20);
    const std::string paths[] = {"/part"};
    const auto writer = *SstFileWriter::Create(options, paths[0]);
    ASSERT_OK(writer->DeleteRange("c", "e"));
    ASSERT_OK(writer->Put("b", "file"));
    ASSERT_OK(writer->DeleteRange("a", "d"));
    for (int i = 0; i < more_ranges; ++i) {
      const std::string key = absl::StrCat("f", 10'000 + i);
      ASSERT_OK(writer->DeleteRange(key, key + "!"));
    }
    ASSERT_OK(writer->Finish());
    const std::unique_ptr<DB> one = *DB::Open(options, "/one");
    const std::unique_ptr<DB> two = *DB::Open(options, "/two");
    ASSERT_OK(one->IngestExternalFiles({}, paths));
    WriteBatch batch;
    for (const char* key : {"a", "b", "d", "e"}) batch.Put(key, "put");
    ASSERT_OK(one->Write({}, batch));
    ASSERT_OK(two->Write({}, batch));
    const auto before = one->GetSnapshot();
    EXPECT_EQ(Scan(*one), "a=put b=put d=put e=put OK");

    for (DB* const db : {one.get(), two.get()}) {
      ASSERT_OK(db->IngestExternalFiles({}, paths));
      EXPECT_EQ(Scan(*db), "b=file e=put OK");
      EXPECT_OK(db->VerifyChecksums());
    }
    ASSERT_OK(one->CreateCheckpoint({}, "/copy"));
    EXPECT_EQ(Scan(**DB::Open(options, "/copy")), "b=file e=put OK");
    ASSERT_OK(one->CompactRange({}, std::nullopt, std::nullopt));
    EXPECT_EQ(Scan(*one) + Scan(*one, before.get()),
              "b=file e=put OKa=put b=put d=put e=put OK");
  }
}

}  // namespace
}  // namespace lissom::external_file_test
