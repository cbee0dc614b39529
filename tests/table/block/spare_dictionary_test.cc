#include "table/block/spare_dictionary.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/memory/compression.h"
#include "util/random.h"

namespace lissom::spare_dictionary_test {
namespace {

constexpr FileId kId = {.high = 1, .low = 2};

std::string Noise(Random& random, size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

// Returns the frame of `raw` with a spare, and expects that both read back.
std::string FrameWith(const std::string& dictionary, const std::string& raw) {
  std::string frame;
  EXPECT_TRUE(Compress(1, raw, &frame));
  EXPECT_TRUE(AddSpareDictionary(kId, dictionary, raw.size(), &frame));
  std::string read(raw.size(), '\0');
  EXPECT_OK(Decompress(frame, raw.size(), read.data()));
  EXPECT_TRUE(read == raw);
  EXPECT_TRUE(
      SpareDictionaryIn(kId, frame.substr(0, kMaxSpareDictionaryBytes)) ==
      dictionary);
  return frame;
}

TEST(SpareDictionary, ChangesNothingThatTheFrameDecompressesTo) {
  Random random(TestSeed());
  // The headers of these frames have four different sizes.
  for (const size_t size : {30, 4000, 100'000, 1'000'000}) {
    FrameWith(Noise(random, kMinDictionaryBytes), Noise(random, size));
    FrameWith(Noise(random, kMaxDictionaryBytes), std::string(size, 'x'));
  }
}

TEST(SpareDictionary, NeverGivesTheBlockTheSizeOfAnUncompressedOne) {
  Random random(TestSeed());
  const std::string dictionary = Noise(random, 100);
  for (size_t size = 450; size < 600; ++size) {
    EXPECT_NE(FrameWith(dictionary, std::string(size, 'x')).size(), size);
  }
}

TEST(SpareDictionary, IsRefusedForABlockThatShrinksTooMuch) {
  const std::string raw(8 << 20, 'x');
  std::string frame;
  ASSERT_TRUE(Compress(1, raw, &frame));
  EXPECT_FALSE(AddSpareDictionary(kId, "dictionary", raw.size(), &frame));
}

TEST(SpareDictionary, IsRightOrMissingAfterAnyDamage) {
  Random random(TestSeed());
  const std::string dictionary = Noise(random, 100);
  const std::string frame = FrameWith(dictionary, Noise(random, 100));
  EXPECT_EQ(SpareDictionaryIn({.high = 1, .low = 3}, frame), std::nullopt);
  for (size_t at = 0; at < frame.size(); ++at) {
    std::string damaged = frame;
    damaged[at] = static_cast<char>(damaged[at] ^ (1 + random.Uniform(255)));
    for (const std::string& bytes : {damaged, frame.substr(0, at)}) {
      EXPECT_EQ(SpareDictionaryIn(kId, bytes).value_or(dictionary), dictionary);
    }
  }
}

TEST(SpareDictionary, IsNotInAnOrdinaryFrame) {
  std::string frame;
  ASSERT_TRUE(Compress(1, std::string(4000, 'x'), &frame));
  EXPECT_EQ(SpareDictionaryIn(kId, frame), std::nullopt);
}

}  // namespace
}  // namespace lissom::spare_dictionary_test
