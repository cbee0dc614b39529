// Entries with a large value: they are written from where the value lies, read
// back as others are, and a merge holds no value that it does not write yet.
#include "table/block/single_entry.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "table/block/data_block.h"
#include "table/block/data_block_builder.h"
#include "table/block/data_block_cursor.h"
#include "table/merging_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/string_file.h"
#include "tests/table/table_testing.h"
#include "util/hash.h"
#include "util/random.h"

namespace lissom::single_entry_test {
namespace {

constexpr size_t kMiB = size_t{1} << 20;

TEST(SingleEntry, IsWhatTheBlockBuilderMakes) {
  for (const size_t key_size : {size_t{0}, size_t{5}, size_t{70'000}}) {
    for (const size_t value_size :
         {size_t{0}, size_t{65'535}, size_t{65'536}, kLargeEntryBytes}) {
      const std::string key(key_size, 'k');
      const std::string value(value_size, 'v');
      const InternalKeyView internal = {key, PackTrailer(77, EntryKind::kPut)};
      DataBlockBuilder builder;
      builder.Add(internal, KeyHash(key), value);
      std::string expected;
      builder.Finish(&expected);
      std::string block;
      AppendSingleEntry(internal, KeyHash(key), value_size, &block);
      EXPECT_TRUE(block.append(key).append(value) == expected)
          << key_size << " " << value_size;
    }
  }
}

TEST(SingleEntry, ItsKeyIsReadFromWhereItLies) {
  const std::string key(kMiB, 'k');
  std::string bytes;
  AppendSingleEntry({key, PackTrailer(77, EntryKind::kPut)}, KeyHash(key),
                    /*value_size=*/3, &bytes);
  bytes += key + "row";
  const Ref<DataBlock> block = DataBlock::Allocate(bytes.size());
  std::copy(bytes.begin(), bytes.end(), block->mutable_data());
  ASSERT_FALSE(block->Parse(bytes.size()));
  const KeyOrder order(BytewiseComparator());
  DataBlockCursor cursor(order);
  cursor.Attach(block.get());
  cursor.Seek({key, SeekTrailer(kMaxSequence)});
  ASSERT_TRUE(cursor.Valid());
  EXPECT_TRUE(cursor.key().user_key == key);
  EXPECT_EQ(cursor.key().user_key.data(), block->prefix().data());
  EXPECT_EQ(cursor.value(), "row");
}

std::string Bytes(uint64_t seed, size_t size, bool random) {
  std::string bytes(size, 'x');
  if (random) {
    Random draw(seed);
    for (size_t i = 0; i + 8 <= size; i += 8) {
      const uint64_t word = draw.Next();
      std::copy_n(reinterpret_cast<const char*>(&word), 8, bytes.data() + i);
    }
  } else {  // Shrinks to a half or less.
    for (size_t i = 0; i < size; ++i) {
      bytes[i] = static_cast<char>('a' + (i * seed / 7) % 13);
    }
  }
  return bytes;
}

// Small and large values in turn, some of them versions of one key.
std::vector<TestEntry> MixedEntries(bool random) {
  std::vector<TestEntry> entries;
  for (int i = 0; i < 40; ++i) {
    const std::string key = "key" + std::to_string(100 + i / 2);
    const size_t size = i % 3 == 0   ? kLargeEntryBytes + size_t{1000} * i
                        : i % 7 == 0 ? 0
                                     : 10 * i;
    entries.push_back(
        {InternalKey(key, PackTrailer(static_cast<SequenceNumber>(100 - i),
                                      EntryKind::kPut)),
         Bytes(static_cast<uint64_t>(i) + 1, size, random)});
  }
  return entries;
}

// Notes where the pieces lie that it is given.
class PlacesFile final : public WritableFile {
 public:
  PlacesFile(std::string* to, std::set<const char*>* places)
      : file_(to), places_(places) {}
  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& io) override {
    for (const std::string_view piece : pieces) places_->insert(piece.data());
    absl::Status status = file_.Append(pieces, io);
    size_ = file_.size();
    return status;
  }
  absl::Status Sync(const IoContext&) override { return absl::OkStatus(); }
  absl::Status Allocate(uint64_t, const IoContext&) override {
    return absl::OkStatus();
  }
  absl::Status TrimToSize(const IoContext&) override {
    return absl::OkStatus();
  }
  absl::Status Close() override { return absl::OkStatus(); }

 private:
  StringWritableFile file_;
  std::set<const char*>* places_;
};

TEST(SingleEntry, ALargeValueGoesToTheFileFromWhereItLies) {
  std::string bytes;
  std::set<const char*> places;
  auto builder = TableBuilder::Create(
      BuilderOptions(), "t", std::make_unique<PlacesFile>(&bytes, &places));
  const std::vector<TestEntry> entries = MixedEntries(/*random=*/true);
  for (const TestEntry& e : entries) {
    ASSERT_OK(builder->Add(e.key.view(), e.value));
    EXPECT_EQ(places.contains(e.value.data()),
              e.value.size() >= kLargeEntryBytes);
  }
  EXPECT_OK(builder->Finish());
}

TEST(SingleEntry, TablesWithLargeValuesReadAsOthersDo) {
  for (const Compression compression :
       {Compression::None(), Compression::Zstd(1),
        Compression::Zstd(-1, 4096)}) {
    for (const bool random : {false, true}) {
      const std::vector<TestEntry> entries = MixedEntries(random);
      TableBuilderOptions options = BuilderOptions();
      options.compression = compression;
      const TestTable table = BuildTable(options, entries);
      size_t raw = 0;
      for (const TestEntry& e : entries) raw += e.value.size();
      if (compression.enabled() && !random) {
        EXPECT_LT(table.bytes->size(), raw / 2);
      }
      const auto cache = std::make_shared<BlockCache>(64 * kMiB);
      auto reader = MustOpen(table, cache);
      for (const bool later : {false, true}) {
        const auto it = reader->NewIterator({.large_values_later = later});
        size_t i = 0;
        for (it->SeekToFirst(); it->Valid(); it->Next(), ++i) {
          ASSERT_LT(i, entries.size());
          EXPECT_EQ(it->key(), entries[i].key.view());
          std::string_view value = it->value();
          if (later && entries[i].value.size() >= kLargeEntryBytes) {
            EXPECT_TRUE(value.empty()) << "it waits in the file";
          }
          ASSERT_OK(it->LoadValue(&value));
          EXPECT_TRUE(value == entries[i].value) << i;
        }
        EXPECT_OK(it->status());
        EXPECT_EQ(i, entries.size());
      }
      EXPECT_OK(reader->Verify({}, [] { return absl::OkStatus(); }));
    }
  }
}

TEST(SingleEntry, AMergeLoadsTheValueThatItShows) {
  const std::vector<TestEntry> entries = MixedEntries(/*random=*/true);
  std::vector<TestEntry> parts[3];
  for (size_t i = 0; i < entries.size(); ++i)
    parts[i % 3].push_back(entries[i]);
  const auto cache = std::make_shared<BlockCache>(kMiB);
  std::vector<std::unique_ptr<TableReader>> readers;
  std::vector<std::unique_ptr<InternalIterator>> sources;
  for (const auto& part : parts) {
    readers.push_back(MustOpen(BuildTable(BuilderOptions(), part), cache));
    sources.push_back(
        readers.back()->NewIterator({.large_values_later = true}));
  }
  const auto merged =
      NewMergingIterator(BuilderOptions().order, std::move(sources));
  size_t i = 0;
  for (merged->SeekToFirst(); merged->Valid(); merged->Next(), ++i) {
    std::string_view value = merged->value();
    ASSERT_OK(merged->LoadValue(&value));
    EXPECT_EQ(merged->key(), entries[i].key.view());
    EXPECT_TRUE(value == entries[i].value) << i;
  }
  EXPECT_EQ(i, entries.size());
}

}  // namespace
}  // namespace lissom::single_entry_test
