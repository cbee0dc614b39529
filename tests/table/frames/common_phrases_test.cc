#include "table/frames/common_phrases.h"

#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"

namespace lissom::common_phrases_test {
namespace {

std::string PhrasesOf(const std::vector<std::string_view>& samples,
                      size_t max_bytes = 1000) {
  return CommonPhrases(samples, max_bytes);
}

TEST(CommonPhrases, HasWhatThreeSamplesShareOnce) {
  EXPECT_EQ(PhrasesOf({"1status=open2", "3status=open", "status=open4"}),
            "status=open");
}

TEST(CommonPhrases, LeavesOutWhatOnlyTwoSamplesHaveHoweverOften) {
  EXPECT_EQ(PhrasesOf({"password password password", "password", "another"}),
            "");
}

TEST(CommonPhrases, BeginsWithTheMostFrequentAndEndsAtItsLimit) {
  std::vector<std::string_view> samples = {"uncommon", "frequent", "uncommon",
                                           "uncommon"};
  samples.resize(10, "frequent");
  EXPECT_EQ(PhrasesOf(samples), "frequentuncommon");
  EXPECT_EQ(PhrasesOf(samples, 10), "frequentun");
  EXPECT_EQ(PhrasesOf(samples, 0), "");
}

TEST(CommonPhrases, NeedsSamplesOfSixBytes) {
  EXPECT_EQ(PhrasesOf({}), "");
  EXPECT_EQ(PhrasesOf({"", "12345", "12345", "12345"}), "");
  EXPECT_EQ(PhrasesOf({"", "123456", "123456", "123456"}), "123456");
}

std::string WidespreadOf(const std::vector<std::string_view>& samples) {
  return WidespreadPhrases(samples, 3, 1000);
}

TEST(WidespreadPhrases, HasOnlyWhatEachThirdOfTheSamplesHas) {
  EXPECT_EQ(WidespreadOf({"1status=open2", "3status=open", "status=open4"}),
            "status=open");
  EXPECT_EQ(WidespreadOf({"secret", "secret", "secret", "secret", "", ""}), "");
  EXPECT_EQ(WidespreadOf({"", "", "secret", "secret", "secret", "secret"}), "");
  EXPECT_EQ(WidespreadOf({"secret", "secret"}), "");
}

TEST(WidespreadPhrases, NeedsThreeConsecutiveParts) {
  const std::string_view samples[] = {"", "secret", "secret", "secret", ""};
  EXPECT_EQ(WidespreadPhrases(samples, 5, 1000), "secret");
  EXPECT_EQ(WidespreadPhrases(samples, 3, 1000), "");
}

// Neighbouring keys often have the columns of one row.
TEST(WidespreadPhrases, HasEachKindOfValueWhateverTheirPeriod) {
  const std::vector<std::string> kinds = {
      "address=" + std::string(92, 'a'), "balance=" + std::string(92, 'b'),
      "comment=" + std::string(92, 'c'), "deposit=" + std::string(92, 'd')};
  for (size_t period = 2; period <= kinds.size(); ++period) {
    std::vector<std::string_view> samples(2592);
    for (size_t i = 0; i < samples.size(); ++i) samples[i] = kinds[i % period];
    for (const size_t parts : {size_t{3}, size_t{12}}) {
      const std::string history = WidespreadPhrases(samples, parts, 1000);
      for (size_t kind = 0; kind < period; ++kind) {
        EXPECT_NE(history.find(kinds[kind].substr(0, 8)), std::string::npos)
            << kind << " of " << period << ", " << parts << " parts";
      }
    }
  }
}

TEST(WidespreadPhrases, LeavesOutAUniqueCombinationOfCommonWords) {
  const std::string history = WidespreadOf(
      {"Alberta, from Exeter", "Barbara, from London", "Alberta, from London",
       "Barbara, from Exeter", "Alberta, from Exeter", "Barbara, from London"});
  EXPECT_NE(history.find("a, from "), std::string::npos);
  EXPECT_EQ(history.find("Alberta, from London"), std::string::npos);
}

}  // namespace
}  // namespace lissom::common_phrases_test
