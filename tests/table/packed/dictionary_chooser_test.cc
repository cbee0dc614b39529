#include "table/packed/dictionary_chooser.h"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/records.h"

namespace lissom::dictionary_chooser_test {
namespace {

class DictionaryChooserTest : public testing::Test {
 protected:
  // Valid until the next call.
  std::vector<ValueSample> Records(int kind, size_t count) {
    records_.resize(count);
    keys_.resize(count);
    std::vector<ValueSample> samples(count);
    for (size_t i = 0; i < count; ++i) {
      records_[i] = RandomRecord(random_, kind);
      keys_[i] = std::to_string(next_key_++) + "@example.com";
      samples[i] = {.value = records_[i], .key = keys_[i], .key_prefix = "to "};
    }
    return samples;
  }
  // Both return the dictionary that is chosen in the end.
  const ValueDictionary* BeginTable(int kind, size_t count = 300) {
    chooser_.reset();
    of_table_ = std::make_unique<TableDictionaries>();
    chooser_ = std::make_unique<DictionaryChooser>(packing_, *of_table_);
    chooser_->Begin(Records(kind, count));
    return chooser_->dictionary();
  }
  const ValueDictionary* AddBlocks(int kind, int count) {
    for (int i = 0; i < count; ++i) {
      chooser_->Next(Records(kind, 7));
      chooser_->NoteResult(records_[0].size(),
                           chooser_->encoder().Encode(records_[0]).size());
    }
    return chooser_->dictionary();
  }

  Random random_{1};
  std::vector<std::string> records_;
  std::vector<std::string> keys_;
  int next_key_ = 10000;
  Packing packing_ = {.known = std::make_shared<KnownDictionaries>(),
                      .pool = std::make_shared<DictionaryPool>()};
  std::unique_ptr<TableDictionaries> of_table_;
  std::unique_ptr<DictionaryChooser> chooser_;
};

TEST_F(DictionaryChooserTest, FewValuesGetOnlyAKnownDictionary) {
  EXPECT_EQ(BeginTable(0, 20), nullptr);
  const ValueDictionary* const trained = BeginTable(0);
  ASSERT_NE(trained, nullptr);
  EXPECT_EQ(BeginTable(0, 20), trained);
  EXPECT_TRUE(of_table_->Has(*trained));
}

// Releases up to 0.8.0 have trained only coded dictionaries.
TEST_F(DictionaryChooserTest, ReplacesACodedDictionaryOnceAndDoesNotGoBack) {
  packing_.saves_space = true;
  const SharedDictionary coded = BeginTable(0)->shared_from_this();
  ASSERT_EQ(coded->encoding(), FrameEncoding::kCoded);
  // After an open, the usual share of a dictionary is not known.
  packing_ = {.known = std::make_shared<KnownDictionaries>(),
              .pool = packing_.pool};
  packing_.known->Use({.dictionary = coded});
  const ValueDictionary* const fixed = BeginTable(0);
  EXPECT_EQ(fixed->encoding(), FrameEncoding::kFixed);
  EXPECT_EQ(AddBlocks(0, 600), fixed);
  EXPECT_EQ(BeginTable(0), fixed);
}

TEST_F(DictionaryChooserTest, TrainsOnlyForOtherValuesAndGoesBackQuickly) {
  const ValueDictionary* const first = BeginTable(0);
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(AddBlocks(0, 150), first);
  EXPECT_NE(AddBlocks(1, 90), first);
  EXPECT_EQ(AddBlocks(0, 4), first);
  EXPECT_EQ(of_table_->all().size(), 2u);
}

TEST_F(DictionaryChooserTest, StaysWithinTheDictionariesOfAFullTable) {
  ASSERT_NE(BeginTable(0), nullptr);
  for (int kind = 1; kind < 8; ++kind)
    EXPECT_TRUE(of_table_->Has(*AddBlocks(kind, 90)));
  EXPECT_EQ(of_table_->all().size(), kMaxValueDictionaries);
}

TEST_F(DictionaryChooserTest, ReplacesADictionaryWhenItIsTooOld) {
  packing_.max_age = 100;
  for (const uint64_t now : {1000u, 1099u, 1100u}) {
    packing_.now = now;
    ASSERT_NE(BeginTable(0), nullptr);
    EXPECT_EQ(chooser_->dictionary()->training_time(),
              now < 1100 ? 1000u : 1100u);
  }
}

// 240 of the 300 values are for the training, in twelve parts.
TEST_F(DictionaryChooserTest, StoresShortKeysOfTheInnerPartsAsOrigins) {
  ASSERT_NE(BeginTable(0), nullptr);
  const auto& origins = chooser_->dictionary()->origins();
  ASSERT_EQ(origins.size(), 10u);
  EXPECT_EQ(origins.front().first, "to 1002");
  EXPECT_EQ(origins.front().last, "to 1004");
  EXPECT_EQ(origins.back().last, "to 1022");
}

TEST_F(DictionaryChooserTest, ARoutineTrainingReplacesOneFromOtherKeys) {
  const auto after_routine_training = [this] {
    EXPECT_TRUE(packing_.known->IsTimeToTrain(64 << 20, /*unlike=*/false));
    return BeginTable(0);
  };
  const ValueDictionary* const first = BeginTable(0);
  packing_.keys = {"to 101", "to 2"};
  EXPECT_EQ(after_routine_training(), first);
  packing_.keys = {"to 103", "to 2"};
  EXPECT_EQ(BeginTable(0), first);
  EXPECT_NE(after_routine_training(), first);
}

}  // namespace
}  // namespace lissom::dictionary_chooser_test
