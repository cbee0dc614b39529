// Single packed blocks, as a ValuePacker makes them.
#include "table/packed/packed_block.h"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "table/block/data_block_builder.h"
#include "table/frames/common_phrases.h"
#include "table/packed/value_packer.h"
#include "tests/support/records.h"
#include "tests/table/table_testing.h"

namespace lissom::packed_block_test {
namespace {

using Entries = std::vector<TestEntry>;

std::string BlockOf(const Entries& entries) {
  DataBlockBuilder builder;
  for (const TestEntry& entry : entries)
    builder.Add(entry.key.view(), KeyHash(entry.key.user_key), entry.value);
  std::string raw;
  builder.Finish(&raw);
  return raw;
}

TestEntry Expiring(const std::string& key, std::string value) {
  AppendFixed64(&value, 12'345);
  return {InternalKey(key, PackTrailer(3, EntryKind::kPutWithExpiry)), value};
}

// Empty: there is a flaw.
Entries EntriesOf(const PackedBlock& packed, EntryRange range) {
  const Ref<DataBlock> block = DataBlock::Allocate(packed.raw_size());
  size_t size = 0;
  if (packed.DecodeRange(range, block->mutable_data(), &size) ||
      block->Parse(size))
    return {};
  Entries entries;
  entries.reserve(block->count());
  for (uint32_t i = 0; i < block->count(); ++i) {
    std::string key(block->prefix());
    key += block->entry(i).suffix;
    entries.push_back({InternalKey(key, block->trailer(i)),
                       std::string(block->entry(i).value)});
  }
  return entries;
}

class PackedBlockTest : public testing::Test {
 protected:
  PackedBlockTest() {
    packing_.known->Use({.dictionary = DictionaryOf(0)});
    const std::string first = BlockOf({Put("key", 1, Record())});
    packer_.UseDictionaries(std::vector<std::string_view>{first});
  }

  std::string Record(size_t bytes = 600) {
    return RandomRecord(random_, 0, bytes);
  }
  SharedDictionary DictionaryOf(int kind) const {
    Random random(1);
    std::vector<std::string> records(60);
    for (std::string& record : records) record = RandomRecord(random, kind);
    const std::vector<std::string_view> views(records.begin(), records.end());
    return packing_.pool->Share(
        TrainFrameDictionary(views, CommonPhrases(views, 4096)).Encode(),
        nullptr);
  }
  Entries AllKinds() {
    return {Put("key", 900, Record()),   Tombstone("key", 800),
            Put("key", 7, Record()),     Operand("key1", 5, Record(150)),
            Expiring("key22", Record()), Put("key3", 1, ""),
            Expiring("key4444", "short")};
  }
  // Sets stored_ and block_. The round trip must give the same bytes.
  void Pack(const Entries& entries) {
    const std::string raw = BlockOf(entries);
    ASSERT_NE(packer_.Take(raw), ValuePacker::Content::kUnsuited);
    ASSERT_TRUE(packer_.Pack(&stored_));
    EXPECT_EQ(RawSizeOfDraft(stored_), raw.size());
    ASSERT_FALSE(block_.Parse(stored_, packer_.dictionaries()));
    std::string back;
    ASSERT_FALSE(block_.Decode(&back));
    ASSERT_TRUE(back == raw);
  }
  // For each entry: with a dictionary, with zstd, or not compressed.
  std::string Ways() const {
    std::string ways;
    for (const CompressedValue& value : block_.values())
      ways += value.size == 0 ? '-' : value.dictionary != nullptr ? 'd' : 'z';
    return ways;
  }
  void ExpectEveryPart(const Entries& entries) const {
    for (size_t begin = 0; begin < entries.size(); ++begin) {
      Entries part;
      for (size_t last = begin; last < entries.size(); ++last) {
        part.push_back(entries[last]);
        ASSERT_TRUE(EntriesOf(block_, {begin, last + 1}) == part)
            << begin << " to " << last;
      }
    }
  }

  Random random_{2};
  const Packing packing_ = {.known = std::make_shared<KnownDictionaries>(),
                            .pool = std::make_shared<DictionaryPool>()};
  ValuePacker packer_{packing_, /*zstd_level=*/-1};
  std::string stored_;
  PackedBlock block_;
};

TEST_F(PackedBlockTest, HasTheBytesOfTheFormat) {
  PackedBlockBuilder builder;
  const std::string frame = absl::HexStringToBytes("28b52ffd204003020076");
  builder.Add(0, {.size = 64, .bytes = frame});
  builder.Finish(BlockOf({Put("k", 1, "")}), &stored_);
  EXPECT_EQ(absl::BytesToHexString(stored_),
            "405e0d1e"                    // No dictionary, and three sizes.
            "80080a28b52ffd204003020076"  // The value.
            "02000000010000000101000000000000010000000000000087000000006b");
  ASSERT_FALSE(block_.Parse(stored_, {}));
  ExpectEveryPart({Put("k", 1, std::string(64, 'v'))});
}

TEST_F(PackedBlockTest, CompressesOnlyTheLargerValuesOfPuts) {
  const Entries entries = AllKinds();
  ASSERT_NO_FATAL_FAILURE(Pack(entries));
  EXPECT_EQ(Ways(), "d-d-d--");
  EXPECT_EQ(block_.values()[4].expiry, 12'345u);
  ExpectEveryPart(entries);
  const std::string operand = BlockOf({Operand("key", 1, Record(20'000))});
  EXPECT_EQ(packer_.Take(operand), ValuePacker::Content::kUnsuited);
}

// Some of its parts have narrow offsets.
TEST_F(PackedBlockTest, MayHaveWideOffsetsAndValuesForZstd) {
  std::string noise(66'000, ' ');
  for (char& byte : noise) byte = static_cast<char>(random_.Uniform(256));
  Entries entries = {Put("a", 1, Record(kMaxFrameBytes)),
                     Put("b", 2, Record(kMaxFrameBytes + 1)),
                     Expiring("c", Record(kMaxFrameBytes)),
                     Expiring("d", Record(150'000))};
  ASSERT_NO_FATAL_FAILURE(Pack(entries));
  ExpectEveryPart(entries);
  entries.push_back(Put("e", 1, noise));  // The key block gets wide, too.
  ASSERT_NO_FATAL_FAILURE(Pack(entries));
  EXPECT_EQ(Ways(), "dzdz-");
  ExpectEveryPart(entries);
}

TEST_F(PackedBlockTest, AValueIsCopiedBehindAKeyWithAnotherSequence) {
  for (const size_t bytes : {4096u, 65'535u, 65'536u, 66'000u, 250'000u}) {
    const std::string value = Record(bytes);
    ASSERT_NO_FATAL_FAILURE(Pack({Put("key", 7, value)}));
    PackedBlockBuilder builder;
    builder.Add(1, block_.values()[0]);
    builder.Finish(BlockOf({Tombstone("a", 1), Put("key", 99, "")}), &stored_);
    ASSERT_FALSE(block_.Parse(stored_, packer_.dictionaries()));
    ExpectEveryPart({Tombstone("a", 1), Put("key", 99, value)});
  }
}

TEST_F(PackedBlockTest, AGetOrASeekNeedsOnlyTheVersionsOfItsKey) {
  ASSERT_NO_FATAL_FAILURE(Pack(AllKinds()));
  const auto text = [](EntryRange range) {
    return std::to_string(range.begin) + "-" + std::to_string(range.end);
  };
  EXPECT_EQ(text(EntriesWithTag(block_.keys().tags(), KeyHash("key"))), "0-3");
  std::string scratch(block_.raw_size(), ' ');
  const auto around = [&](std::string_view key) {
    return text(block_.keys().EntriesAround(KeyOrder(BytewiseComparator()), key,
                                            scratch.data()));
  };
  EXPECT_EQ(around(""), "0-3");
  EXPECT_EQ(around("key"), "0-3");
  EXPECT_EQ(around("key2"), "4-5");
  EXPECT_EQ(around("z"), "6-7");
}

TEST_F(PackedBlockTest, NeedsItsOwnDictionary) {
  ASSERT_NO_FATAL_FAILURE(Pack(AllKinds()));
  EXPECT_TRUE(block_.Parse(stored_, {}));
  std::vector<SharedDictionary> all = {DictionaryOf(1)};
  EXPECT_TRUE(block_.Parse(stored_, all));
  all.push_back(DictionaryOf(0));
  EXPECT_FALSE(block_.Parse(stored_, all));
  EXPECT_FALSE(PackedBlock::Uses(stored_, *all[0]));
  EXPECT_TRUE(PackedBlock::Uses(stored_, *all[1]));
  EXPECT_EQ(all[1], packer_.dictionaries()[0]) << "the pool has it once";
  EXPECT_EQ(packing_.pool->Share("no dictionary", nullptr), nullptr);
}

// The vectors have no spare bytes, so ASan sees each read behind them.
TEST_F(PackedBlockTest, EveryTruncationIsRefusedAndEveryFlipIsSafe) {
  Entries entries = AllKinds();
  entries.push_back(Put("key5", 1, std::string(17'000, 'z')));
  ASSERT_NO_FATAL_FAILURE(Pack(entries));
  const size_t raw_size = block_.raw_size();
  const ValueDictionaries dictionaries = packer_.dictionaries();
  EXPECT_TRUE(PackedBlock().Parse(stored_ + '\0', dictionaries));
  for (size_t size = 0; size < stored_.size(); ++size) {
    const std::vector<char> bytes(stored_.data(), stored_.data() + size);
    ASSERT_TRUE(PackedBlock().Parse({bytes.data(), size}, dictionaries))
        << size;
  }
  int decoded = 0;
  for (size_t bit = 0; bit < 8 * stored_.size(); ++bit) {
    std::vector<char> bytes(stored_.begin(), stored_.end());
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8);
    PackedBlock block;
    if (block.Parse({bytes.data(), bytes.size()}, dictionaries)) continue;
    ASSERT_EQ(block.raw_size(), raw_size) << bit;
    decoded += EntriesOf(block, block.keys().all()).empty() ? 0 : 1;
  }
  EXPECT_GT(decoded, 100) << "the flips reach nothing behind Parse";
}

}  // namespace
}  // namespace lissom::packed_block_test
