#include "table/packed/value_packer.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "table/block/data_block_builder.h"
#include "tests/support/records.h"
#include "util/coding.h"
#include "util/hash.h"

namespace lissom::value_packer_test {
namespace {

using Content = ValuePacker::Content;

// packed_block_test has the blocks that it makes.
class ValuePackerTest : public testing::Test {
 protected:
  // Valid until the next call.
  std::string_view Draft(int count, size_t value_bytes,
                         EntryKind kind = EntryKind::kPut) {
    DataBlockBuilder builder;
    for (int i = 0; i < count; ++i) {
      const std::string key = std::to_string(1000 + i);
      builder.Add({key, PackTrailer(1, kind)}, KeyHash(key),
                  RandomRecord(random_, 0, value_bytes));
    }
    draft_.clear();
    builder.Finish(&draft_);
    return draft_;
  }
  void Train(ValuePacker& packer) {
    const std::string_view drafts[] = {Draft(300, 600)};
    packer.UseDictionaries(drafts);
  }
  // Trains packer_ on random values of 1,000 bytes, and lets it take them.
  void TakeRandomBytes(size_t key_bytes, uint64_t alphabet) {
    const auto random_bytes = [&](size_t size) {
      std::string bytes(size, ' ');
      for (char& byte : bytes)
        byte = static_cast<char>(' ' + random_.Uniform(alphabet));
      return bytes;
    };
    DataBlockBuilder builder;
    for (int i = 0; i < 200; ++i) {
      const std::string key =
          std::to_string(1000 + i) + random_bytes(key_bytes);
      builder.Add({key, PackTrailer(1, EntryKind::kPut)}, KeyHash(key),
                  random_bytes(1000));
    }
    builder.Finish(&draft_);
    const std::string_view drafts[] = {draft_};
    packer_.UseDictionaries(drafts);
    ASSERT_EQ(packer_.Take(draft_), Content::kNewValues);
  }
  SharedDictionary DictionaryWith(const std::string& history) const {
    return packing_.pool->Share(TrainFrameDictionary({}, history).Encode(),
                                nullptr);
  }
  // Of ten common dictionaries that have no training time.
  size_t DictionariesTaken() const {
    ValuePacker packer(packing_, 1);
    size_t taken = 0;
    for (int i = 0; i < 10; ++i) {
      const SharedDictionary one = DictionaryWith(std::to_string(i));
      packing_.known->Use({.dictionary = one});
      if (packer.TakesCopy({.size = 600, .dictionary = one.get()})) ++taken;
    }
    return taken;
  }

  Random random_{1};
  std::string draft_;
  Packing packing_ = {.known = std::make_shared<KnownDictionaries>(),
                      .pool = std::make_shared<DictionaryPool>()};
  ValuePacker packer_{packing_, 1};
};

TEST_F(ValuePackerTest, TakesOnlyValuesForZstdUntilItMayUseDictionaries) {
  EXPECT_EQ(packer_.Take(Draft(1, kMaxFrameBytes + 1)), Content::kLargeValue);
  EXPECT_EQ(packer_.Take(Draft(1, kMaxFrameBytes)), Content::kUnsuited);
  Train(packer_);
  EXPECT_EQ(packer_.Take(Draft(1, kMaxFrameBytes)), Content::kNewValues);
}

TEST_F(ValuePackerTest, LeavesSmallValuesAndOperandsToFrames) {
  Train(packer_);
  EXPECT_EQ(packer_.Take(Draft(20, 200)), Content::kNewValues);
  EXPECT_EQ(packer_.Take(Draft(20, 150)), Content::kUnsuited);
  EXPECT_EQ(packer_.Take(Draft(7, 600, EntryKind::kMerge)), Content::kUnsuited);
}

TEST_F(ValuePackerTest, ToSaveSpaceItPassesCopiesOnButPacksNothingNew) {
  Train(packer_);
  ASSERT_EQ(packer_.Take(Draft(7, 600)), Content::kNewValues);
  std::string packed;
  ASSERT_TRUE(packer_.Pack(&packed));

  packing_.saves_space = true;
  ValuePacker next(packing_, 1);
  ASSERT_TRUE(next.TakesCopy(
      {.size = 600, .dictionary = packer_.dictionaries()[0].get()}));
  Train(next);
  EXPECT_EQ(next.Take(Draft(7, 600)), Content::kUnsuited);
  ASSERT_EQ(next.Take(packed), Content::kCopies);
  std::string again;
  ASSERT_TRUE(next.Pack(&again));
  EXPECT_EQ(again, packed);
}

// The last 20% of each value repeat its start, which LZ4 would find too.
TEST_F(ValuePackerTest, PacksWithFixedStepsWhatSavesAnEighth) {
  DataBlockBuilder builder;
  for (int i = 0; i < 400; ++i) {
    const std::string key = std::to_string(1000 + i);
    const std::string noise = IncompressibleBytes(random_, 400);
    builder.Add({key, PackTrailer(1, EntryKind::kPut)}, KeyHash(key),
                noise + noise.substr(0, 100));
  }
  builder.Finish(&draft_);
  const std::string_view drafts[] = {draft_};
  packer_.UseDictionaries(drafts);
  ASSERT_EQ(packer_.Take(draft_), Content::kNewValues);
  std::string packed;
  ASSERT_TRUE(packer_.Pack(&packed));
  EXPECT_EQ(packer_.dictionaries()[0]->encoding(), FrameEncoding::kFixed);
}

TEST_F(ValuePackerTest, CopiesCodedValuesBesideNewOnesWithFixedSteps) {
  const SharedDictionary coded = DictionaryWith("");
  packing_.known->Use({.dictionary = coded});
  const std::string value(3000, 'v');
  const auto encoder =
      std::make_unique<FrameEncoder>(*FrameDictionary::Decode(coded->bytes()));
  const CompressedValue copy = {.size = value.size(),
                                .bytes = encoder->Encode(value),
                                .dictionary = coded.get()};
  ASSERT_TRUE(packer_.TakesCopy(copy));
  Train(packer_);
  DataBlockBuilder keys;
  keys.Add({"a", PackTrailer(1, EntryKind::kPut)}, KeyHash("a"), "");
  keys.Add({"b", PackTrailer(1, EntryKind::kPut)}, KeyHash("b"),
           RandomRecord(random_));
  std::string key_block;
  keys.Finish(&key_block);
  PackedBlockBuilder builder;
  builder.Add(0, copy);
  builder.Finish(key_block, &draft_);

  ASSERT_EQ(packer_.Take(draft_), Content::kNewValues);
  std::string packed;
  ASSERT_TRUE(packer_.Pack(&packed));
  PackedBlock block;
  ASSERT_FALSE(block.Parse(packed, packer_.dictionaries()));
  EXPECT_EQ(block.values()[0].bytes, copy.bytes);
  EXPECT_EQ(block.values()[0].dictionary, coded.get());
  EXPECT_EQ(block.values()[1].dictionary->encoding(), FrameEncoding::kFixed);
}

// Prefix codes save about 30% of these bytes, as of YCSB's records.
TEST_F(ValuePackerTest, PacksNoValueThatSavesLessThanAThird) {
  TakeRandomBytes(/*key_bytes=*/0, /*alphabet=*/48);
  std::string packed;
  EXPECT_FALSE(packer_.Pack(&packed));
}

TEST_F(ValuePackerTest, KeepsPrefixCodesForValuesOfLessThan320Bytes) {
  const std::string_view drafts[] = {Draft(600, 300)};
  packer_.UseDictionaries(drafts);
  ASSERT_EQ(packer_.dictionaries().size(), 1u);
  EXPECT_EQ(packer_.dictionaries()[0]->encoding(), FrameEncoding::kCoded);
}

TEST_F(ValuePackerTest, KeepsPrefixCodesForHexadecimalDigits) {
  TakeRandomBytes(/*key_bytes=*/0, /*alphabet=*/16);
  std::string packed;
  ASSERT_TRUE(packer_.Pack(&packed));
  EXPECT_LT(packed.size(), draft_.size() * 3 / 5);
}

// Releases up to 0.7.0 also packed values with such a saving.
TEST_F(ValuePackerTest, CopiesABlockThatSavesLessThanAThird) {
  TakeRandomBytes(/*key_bytes=*/280, /*alphabet=*/30);
  std::string packed;
  ASSERT_TRUE(packer_.Pack(&packed));
  ASSERT_GT(packed.size(), draft_.size() * 2 / 3);
  ASSERT_EQ(packer_.Take(packed), Content::kCopies);
  std::string again;
  ASSERT_TRUE(packer_.Pack(&again));
  EXPECT_EQ(again, packed);
}

TEST_F(ValuePackerTest, TakesAnUnknownDictionaryOnceItIsNotRare) {
  const SharedDictionary unknown = DictionaryWith("");
  const CompressedValue value = {.size = 1024, .dictionary = unknown.get()};
  for (int i = 1; i < 64; ++i) ASSERT_FALSE(packer_.TakesCopy(value)) << i;
  EXPECT_TRUE(packer_.TakesCopy(value));
  EXPECT_TRUE(packing_.known->Has(*unknown));
}

TEST_F(ValuePackerTest, TakesFewDictionariesAndNoOldOnes) {
  EXPECT_EQ(DictionariesTaken(), TableDictionaries::kForCopies);
  packing_.saves_space = true;
  EXPECT_EQ(DictionariesTaken(), kMaxValueDictionaries);
  packing_.now = packing_.max_age = 100;
  EXPECT_EQ(DictionariesTaken(), 0u);
}

// A block could not say which of the two it needs.
TEST_F(ValuePackerTest, TakesNoSecondDictionaryWithTheSameId) {
  std::string bytes = DictionaryWith("12345678")->bytes();
  std::map<uint32_t, std::string> by_id;
  for (uint64_t time = 0;; ++time) {
    EncodeFixed64(&bytes[bytes.size() - sizeof time], time);
    if (!by_id.emplace(static_cast<uint32_t>(Hash64(bytes)), bytes).second)
      break;
  }
  const SharedDictionary one = packing_.pool->Share(bytes, nullptr);
  const SharedDictionary other =
      packing_.pool->Share(by_id.at(one->id()), nullptr);
  ASSERT_EQ(one->id(), other->id());
  packing_.known->Use({.dictionary = one});
  packing_.known->Use({.dictionary = other});
  EXPECT_TRUE(packer_.TakesCopy({.size = 600, .dictionary = one.get()}));
  EXPECT_FALSE(packer_.TakesCopy({.size = 600, .dictionary = other.get()}));
}

}  // namespace
}  // namespace lissom::value_packer_test
