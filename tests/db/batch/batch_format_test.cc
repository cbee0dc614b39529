// The bytes of a write batch: those in db/FORMAT.md, and damaged or random
// bytes, which are refused or are another batch. WriteBatch itself:
// write_batch_test.
#include "db/batch/batch_format.h"

#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/db/batch/batch_lines.h"
#include "tests/db/batch/family_handle.h"
#include "tests/support/expect_ok.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::batch_format_test {
namespace {

std::string Header(uint32_t count) {
  std::string bytes(1, '\0');
  AppendFixed32(&bytes, count);
  return bytes;
}

std::string Entry(uint8_t tag, std::string_view body) {
  std::string bytes(1, static_cast<char>(tag));
  AppendLengthPrefixed(&bytes, body);
  return bytes;
}

std::string PutBody(std::string_view key, std::string_view value) {
  std::string body;
  AppendLengthPrefixed(&body, key);
  body += value;
  return body;
}

constexpr uint8_t kPutTag = static_cast<uint8_t>(EntryKind::kPut);
constexpr uint8_t kDeleteTag = static_cast<uint8_t>(EntryKind::kDelete);
constexpr uint8_t kRangeDeleteTag =
    static_cast<uint8_t>(EntryKind::kRangeDelete);
constexpr uint8_t kMergeTag = static_cast<uint8_t>(EntryKind::kMerge);
constexpr uint8_t kExpiryTag = static_cast<uint8_t>(EntryKind::kPutWithExpiry);
constexpr uint8_t kLogDataTag = static_cast<uint8_t>(EntryKind::kLogData);

bool IsRefusal(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsUnimplemented(status);
}

// Does NextSmallPut read what Next reads, or nothing, at every entry?
bool ShortcutAgrees(std::string_view bytes) {
  absl::StatusOr<BatchReader> reader = BatchReader::Open(bytes);
  for (bool more = reader.ok(); more;) {
    BatchReader shortcut = *reader;
    BatchEntry put;
    BatchEntry entry;
    const bool is_small = shortcut.NextSmallPut(&put.key, &put.value);
    more = reader->Next(&entry).value_or(false);
    if (!is_small) continue;
    if (!more || entry.kind != put.kind || entry.family != 0 ||
        entry.key != put.key || entry.value != put.value) {
      return false;
    }
    *reader = shortcut;
  }
  return true;
}

// What must hold of any bytes: they are refused as one of two codes, or are a
// batch that reads, counts and copies like one. True if they are a batch.
bool RefusedOrWhole(std::string_view bytes) {
  EXPECT_TRUE(ShortcutAgrees(bytes));
  absl::Status valid = ValidateBatch(bytes);
  // Only a log may have the marker of an ingestion.
  if ((FeaturesOfBatch(bytes).value_or(0) & kIngestedTables) != 0) {
    valid = absl::UnimplementedError("a marker");
  }
  const absl::StatusOr<WriteBatch> batch = WriteBatch::FromData(bytes);
  EXPECT_EQ(valid.code(), batch.status().code());
  if (!valid.ok()) {
    EXPECT_TRUE(IsRefusal(valid)) << valid;
    return false;
  }
  if (!batch.ok()) return false;
  EXPECT_EQ(batch->data(), bytes);
  EXPECT_EQ(BatchAccess::FeaturesOf(*batch), FeaturesOfBatch(bytes).value());
  size_t changes = 0;
  for (const std::string& line : LinesOf(*batch)) changes += line[0] != 'L';
  EXPECT_EQ(batch->Count(), changes);
  return true;
}

TEST(BatchFormat, IsWhatFormatMdShows) {
  WriteBatch batch;
  EXPECT_EQ(batch.data(), std::string_view("\0\0\0\0\0", 5));
  batch.Put("a", "b");
  batch.Delete("a");
  batch.PutLogData("hi");
  constexpr std::string_view kBytes(
      "\x00\x02\x00\x00\x00\x01\x03\x01"
      "ab\x00\x01"
      "a\x07\x02"
      "hi",
      17);
  EXPECT_EQ(batch.data(), kBytes);
  batch.Clear();
  batch.DeleteRange("a", "cd");
  EXPECT_EQ(batch.data(), std::string_view("\x00\x01\x00\x00\x00\x03\x04\x01"
                                           "acd",
                                           11));

  std::ifstream page(std::string(LISSOM_SOURCE_DIR) + "/db/FORMAT.md");
  const std::string text{std::istreambuf_iterator<char>(page), {}};
  for (const char* line :
       {"00000000  00 00 00 00 00      ",
        "00000000  00 02 00 00 00 01 03 01  61 62 00 01 61 07 02 68  |",
        "00000010  69                    ",
        "00000000  00 01 00 00 00 03 04 01  61 63 64 "}) {
    EXPECT_NE(text.find(line), std::string::npos) << line;
  }
}

TEST(BatchFormat, EveryTruncationIsRefusedUnlessOnlyNotesAreGone) {
  WriteBatch batch;
  batch.Put("key", "value");
  batch.Put("", "");
  batch.Delete("");
  batch.Delete(std::string(200, 'k'));
  batch.DeleteRange("", "k");
  const size_t changes_end = batch.ByteSize();
  batch.PutLogData("note");
  const size_t first_note_end = batch.ByteSize();
  batch.PutLogData("");
  const std::string bytes(batch.data());
  for (size_t size = 0; size <= bytes.size(); ++size) {
    SCOPED_TRACE(size);
    const bool legal =
        size == changes_end || size == first_note_end || size == bytes.size();
    EXPECT_EQ(RefusedOrWhole(std::string_view(bytes).substr(0, size)), legal);
  }
}

TEST(BatchFormat, EveryFlippedBitIsRefusedOrAnotherBatch) {
  WriteBatch batch;
  batch.Put("key", "value");
  batch.Delete("another key");
  batch.PutLogData("note");
  batch.DeleteRange("a", "b");
  batch.Merge("key", "operand");
  batch.Put(std::string(130, 'k'), std::string(300, 'v'));
  const std::string bytes(batch.data());
  size_t refused = 0;
  for (size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    SCOPED_TRACE(bit);
    std::string flipped = bytes;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ 1 << bit % 8);
    if (!RefusedOrWhole(flipped)) ++refused;
    // The header has no bit to spare: the version, and the true count.
    if (bit < kBatchHeaderBytes * 8) {
      EXPECT_EQ(ValidateBatch(flipped).code(),
                bit < 8 ? absl::StatusCode::kUnimplemented
                        : absl::StatusCode::kInvalidArgument);
    }
  }
  EXPECT_GT(refused, kBatchHeaderBytes * 8);
}

TEST(BatchFormat, AssignPutMakesTheBytesOfPutInAnyBatch) {
  WriteBatch assigned;
  for (const size_t key_size : {0, 1, 126, 127, 128}) {
    for (const size_t value_size : {0, 126, 1, 127, 1024, 1025, 16382, 16383}) {
      const std::string key(key_size, 'k');
      const std::string value(value_size, 'v');
      WriteBatch expected;
      expected.Put(key, value);
      assigned.Merge("a", "b");
      BatchAccess::AssignPut(assigned, key, value);
      EXPECT_EQ(assigned.data(), expected.data())
          << key_size << " " << value_size;
      EXPECT_TRUE(BatchAccess::IsPlain(assigned))
          << key_size << " " << value_size;
      EXPECT_TRUE(RefusedOrWhole(assigned.data()))
          << key_size << " " << value_size;
    }
  }
}

TEST(BatchFormat, RandomBytesNeverCrash) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  Random random(seed);
  for (uint64_t i = 0; i < Scaled(100'000); ++i) {
    // Half of them get past the header.
    std::string bytes = RandomUpTo(random, 60);
    if (random.OneIn(2)) {
      bytes.insert(0, Header(static_cast<uint32_t>(random.Uniform(4))));
    }
    RefusedOrWhole(bytes);
    ASSERT_FALSE(testing::Test::HasFailure());
  }
}

TEST(BatchFormat, UnknownEntriesAreSkippedOrRefusedAsTheirBitSays) {
  for (unsigned tag = 0; tag < 256; ++tag) {
    SCOPED_TRACE(tag);
    const unsigned kind = tag & kBatchKindMask;
    const bool known = kind == kPutTag || kind == kDeleteTag ||
                       kind == kRangeDeleteTag || kind == kMergeTag ||
                       (kind == kLogDataTag && (tag & kBatchHasFamily) == 0) ||
                       (kind == kExpiryTag && (tag & kBatchMaySkip) == 0);
    if (known) continue;
    const std::string bytes = Header(2) + Entry(kPutTag, PutBody("a", "1")) +
                              Entry(static_cast<uint8_t>(tag), "whatever") +
                              Entry(kDeleteTag, "b");
    const absl::StatusOr<WriteBatch> batch = WriteBatch::FromData(bytes);
    if ((tag & kBatchMaySkip) == 0) {
      EXPECT_TRUE(absl::IsUnimplemented(batch.status())) << batch.status();
      continue;
    }
    ASSERT_OK(batch);
    EXPECT_EQ(LinesOf(*batch),
              (std::vector<std::string>{"P\"a\"=\"1\"", "D\"b\""}));
    EXPECT_EQ(batch->data(), bytes) << "what is skipped is kept";
  }
}

TEST(BatchFormat, MalformedEntriesAreInvalidArguments) {
  const std::string put = Entry(kPutTag, PutBody("k", "v"));
  const std::string long_key(WriteBatch::kMaxKeyBytes + 1, 'k');
  const std::vector<std::pair<const char*, std::string>> cases = {
      {"nothing", ""},
      {"half a header", std::string(4, '\0')},
      {"a change too many", Header(0) + put},
      {"a change too few", Header(2) + put},
      {"a tag alone", Header(1) + std::string(1, kPutTag)},
      {"a length beyond the end", Header(1) + std::string("\x01\x7f", 2)},
      {"a length of eleven bytes",
       Header(1) + '\x01' + std::string(10, '\x80') + '\x01'},
      {"a length of 2^64 - 1",
       Header(1) + '\x01' + std::string(9, '\xff') + '\x01'},
      {"a put without a key", Header(1) + Entry(kPutTag, "")},
      {"a key beyond its entry", Header(1) + Entry(kPutTag,
                                                   "\x05"
                                                   "abcd")},
      {"a merge without a key", Header(1) + Entry(kMergeTag, "")},
      {"a key to merge over its limit",
       Header(1) + Entry(kMergeTag, PutBody(long_key, ""))},
      {"a key to put over its limit",
       Header(1) + Entry(kPutTag, PutBody(long_key, ""))},
      {"a key to delete over its limit",
       Header(1) + Entry(kDeleteTag, long_key)},
      {"a column family without an id",
       Header(1) + Entry(kDeleteTag | kBatchHasFamily, "")},
      {"the default column family with its id",
       Header(1) + Entry(kDeleteTag | kBatchHasFamily, std::string("\0k", 2))},
      {"a column family over 32 bits",
       Header(1) +
           Entry(kDeleteTag | kBatchHasFamily, "\x80\x80\x80\x80\x10k")},
      {"a range without a key", Header(1) + Entry(kRangeDeleteTag, "")},
      {"a range that begins over the limit",
       Header(1) + Entry(kRangeDeleteTag, PutBody(long_key, "z"))},
      {"a range that ends over the limit",
       Header(1) + Entry(kRangeDeleteTag, PutBody("a", long_key))},
  };
  for (const auto& [what, bytes] : cases) {
    SCOPED_TRACE(what);
    EXPECT_TRUE(absl::IsInvalidArgument(ValidateBatch(bytes)))
        << ValidateBatch(bytes);
    EXPECT_TRUE(absl::IsInvalidArgument(WriteBatch::FromData(bytes).status()));
  }
}

TEST(BatchFormat, AChangeBeginsWithItsFamily) {
  const std::string bytes =
      Header(3) + Entry(kPutTag | kBatchHasFamily, "\x03" + PutBody("a", "1")) +
      Entry(kDeleteTag | kBatchHasFamily, "\xac\x02z") +
      Entry(kPutTag, PutBody("a", "2"));
  const absl::StatusOr<WriteBatch> batch = WriteBatch::FromData(bytes);
  ASSERT_OK(batch);
  EXPECT_EQ(LinesOf(*batch),
            (std::vector<std::string>{"P\"a\"=\"1\" in 3", "D\"z\" in 300",
                                      "P\"a\"=\"2\""}));
  EXPECT_EQ(BatchAccess::FeaturesOf(*batch), kColumnFamilies);
}

TEST(BatchFormat, ChangesGoToTheMemtablesOfTheirFamilies) {
  const std::string bytes =
      Header(4) + Entry(kPutTag | kBatchHasFamily, "\x03" + PutBody("a", "1")) +
      Entry(kPutTag | kBatchHasFamily, "\x04" + PutBody("a", "2")) +
      Entry(kPutTag, PutBody("a", "3")) +
      Entry(kRangeDeleteTag | kBatchHasFamily, "\x03" + PutBody("c", "d"));
  const KeyOrder order(BytewiseComparator());
  const Ref<Memtable> usual = NewLoneMemtable(order, 1);
  const Ref<Memtable> third = NewLoneMemtable(order, 1);
  const auto memtable_of = [&](uint32_t family) -> Memtable* {
    if (family == 0) return usual.get();
    return family == 3 ? third.get() : nullptr;  // 4 is left out.
  };
  ASSERT_OK(InsertBatch(bytes, 41, memtable_of));
  Memtable::Entry entry;
  ASSERT_TRUE(third->Get(LookupKey("a", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "1");
  EXPECT_EQ(entry.sequence, 41u);
  ASSERT_TRUE(usual->Get(LookupKey("a", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "3");
  EXPECT_EQ(entry.sequence, 43u) << "what is left out has a sequence, too";
  EXPECT_EQ(third->entries() + usual->entries(), 2u);
  ASSERT_TRUE(third->Get(LookupKey("c", kMaxSequence), &entry));
  EXPECT_EQ(entry.sequence, 44u) << "of the range delete";
  EXPECT_TRUE(usual->range_deletes().empty());

  InsertLargePut(BatchBeforeValue(3, "b", 5), "large", 45, memtable_of);
  InsertLargePut(BatchBeforeValue(0, "b", 5), "usual", 46, memtable_of);
  ASSERT_TRUE(third->Get(LookupKey("b", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "large");
  ASSERT_TRUE(usual->Get(LookupKey("b", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "usual");
}

TEST(BatchFormat, InsertNumbersChangesAndNotNotes) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.PutLogData("note");
  batch.Delete("b");
  batch.Put("a", "2");
  batch.Merge("c", "3");
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  ASSERT_OK(InsertBatch(batch.data(), 41, *memtable));
  EXPECT_EQ(memtable->entries(), 4u);
  EXPECT_EQ(memtable->largest_sequence(), 44u);
  Memtable::Entry entry;
  ASSERT_TRUE(memtable->Get(LookupKey("a", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "2") << "of two changes to one key the last wins";
  EXPECT_EQ(entry.sequence, 43u);
  ASSERT_TRUE(memtable->Get(LookupKey("b", kMaxSequence), &entry));
  EXPECT_EQ(entry.kind, EntryKind::kDelete);
  EXPECT_EQ(entry.sequence, 42u);
  ASSERT_TRUE(memtable->Get(LookupKey("c", kMaxSequence), &entry));
  EXPECT_EQ(entry.kind, EntryKind::kMerge);
  EXPECT_EQ(entry.value, "3");
}

TEST(BatchFormat, InsertNumbersRangeDeletesLikeOtherChanges) {
  WriteBatch batch;
  batch.Put("a", "1");
  batch.DeleteRange("a", "c");
  batch.Put("b", "2");
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  ASSERT_OK(InsertBatch(batch.data(), 41, *memtable));
  EXPECT_EQ(memtable->entries(), 2u);
  EXPECT_EQ(memtable->largest_sequence(), 43u);
  EXPECT_EQ(memtable->range_deletes().Newest("b", kMaxSequence), 42u);
  Memtable::Entry entry;
  ASSERT_TRUE(memtable->Get(LookupKey("a", kMaxSequence), &entry));
  EXPECT_EQ(entry.kind, EntryKind::kDelete);
  ASSERT_TRUE(memtable->Get(LookupKey("b", kMaxSequence), &entry));
  EXPECT_EQ(entry.value, "2") << "it is newer than the range delete";
}

// Bytes from elsewhere can have a range that no WriteBatch would add.
TEST(BatchFormat, ARangeWithoutKeysHasASequenceAndNoEffect) {
  const std::string bytes = Header(2) +
                            Entry(kRangeDeleteTag, PutBody("b", "b")) +
                            Entry(kPutTag, PutBody("a", "1"));
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  ASSERT_OK(InsertBatch(bytes, 41, *memtable));
  EXPECT_TRUE(memtable->range_deletes().empty());
  EXPECT_EQ(memtable->largest_sequence(), 42u);
}

TEST(BatchFormat, ABatchSaysWhichFeaturesItsChangesNeed) {
  WriteBatch batch;
  batch.Put("a", "1");
  EXPECT_EQ(BatchAccess::FeaturesOf(batch), 0u);
  batch.SetSavePoint();
  batch.DeleteRange("a", "b");
  EXPECT_EQ(BatchAccess::FeaturesOf(batch), kRangeDeletes);
  const absl::StatusOr<WriteBatch> copy = WriteBatch::FromData(batch.data());
  ASSERT_OK(copy);
  EXPECT_EQ(BatchAccess::FeaturesOf(*copy), kRangeDeletes);
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(BatchAccess::FeaturesOf(batch), 0u);
}

// An insert beside other threads takes the memory in blocks. They have room for
// what the memtable gets, not for all of the batch.
TEST(BatchFormat, InsertsOfSeveralThreadsTakeLittleMoreMemory) {
  WriteBatch logs;
  logs.PutLogData(std::string(100000, 'x'));
  for (const char* key : {"a", "b", "c"}) logs.Put(key, "1");
  WriteBatch large;
  for (char key = 'a'; key < 'z'; ++key) {
    large.Put(std::string(1, key), std::string(33000, 'x'));
  }
  for (const WriteBatch& batch : {logs, large}) {
    const KeyOrder order(BytewiseComparator());
    const Ref<Memtable> alone = NewLoneMemtable(order, 1);
    ASSERT_OK(InsertBatch(batch.data(), 1, *alone));
    const Ref<Memtable> shared = NewLoneMemtable(order, 1);
    ASSERT_OK(InsertBatchShared(batch.data(), 1, *shared));
    EXPECT_LE(shared->memory_bytes(), alone->memory_bytes() * 9 / 8);
  }
}

TEST(BatchFormat, APutWithExpiryEndsWithItsTime) {
  const std::string time("\x07\0\0\0\0\0\0\0", 8);
  WriteBatch batch;
  batch.PutWithExpiry("k", "v", absl::FromUnixNanos(7999));
  EXPECT_EQ(batch.data(),
            Header(1) + Entry(kExpiryTag, PutBody("k", "v" + time)));
  EXPECT_EQ(FeaturesOfBatch(batch.data()).value_or(0), kExpiry);
  EXPECT_TRUE(RefusedOrWhole(batch.data()));
  struct : WriteBatch::Handler {
    absl::Status Put(std::string_view /*key*/,
                     std::string_view /*value*/) override {
      return absl::OkStatus();
    }
    absl::Status Delete(std::string_view /*key*/) override {
      return absl::OkStatus();
    }
  } old_handler;
  EXPECT_TRUE(absl::IsUnimplemented(batch.Iterate(&old_handler)));
  for (const std::string& value : {time.substr(0, 7), std::string(8, '\0')}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        ValidateBatch(Header(1) + Entry(kExpiryTag, PutBody("key", value)))));
  }
}

TEST(BatchFormat, AddExpiryChangesOnlyThePlainPutsOfItsFamilies) {
  WriteBatch in;
  WriteBatch wanted;
  in.Put(FamilyHandle(3), "a", "1");
  wanted.PutWithExpiry(FamilyHandle(3), "a", "1", FromExpiryTime(7));
  for (WriteBatch* batch : {&in, &wanted}) {
    batch->Put("b", "2");
    batch->PutWithExpiry(FamilyHandle(3), "c", "3", absl::InfiniteFuture());
    batch->Delete(FamilyHandle(3), "d");
    batch->DeleteRange("e", "f");
    batch->Merge("g", "4");
    batch->PutLogData("note");
  }
  WriteBatch out;
  BatchAccess::AddExpiry(
      in, [](uint32_t id) -> ExpiryTime { return id == 3 ? 7 : 0; }, &out);
  EXPECT_EQ(out.data(), wanted.data());
  EXPECT_EQ(BatchAccess::FeaturesOf(out), BatchAccess::FeaturesOf(wanted));
  EXPECT_EQ(BatchAccess::DatabaseOf(out), 1u);
}

TEST(BatchFormat, TheMarkerOfAnIngestionOnlyTakesSequences) {
  const std::string marker = IngestMarkerBatch(2);
  EXPECT_EQ(CountInBatch(marker), 2u);
  EXPECT_TRUE(absl::IsUnimplemented(WriteBatch::FromData(marker).status()));
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  EXPECT_OK(InsertBatch(marker, 1, *memtable));
  EXPECT_TRUE(memtable->empty());
}

}  // namespace
}  // namespace lissom::batch_format_test
