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
  std::vector<std::string_view> Records(int kind, size_t count) {
    records_.resize(count);
    for (std::string& record : records_) record = RandomRecord(random_, kind);
    return {records_.begin(), records_.end()};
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

}  // namespace
}  // namespace lissom::dictionary_chooser_test
