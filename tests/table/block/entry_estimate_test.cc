// The guesses of EntryEstimate, beside the places of entries in real blocks.
#include "table/block/entry_estimate.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "table/block/data_block_builder.h"
#include "util/hash.h"

namespace lissom::entry_estimate_test {
namespace {

// A block of entries of one size, with sequences that need three bytes.
struct EvenBlock {
  EvenBlock(uint32_t entries, size_t value_bytes) : count(entries) {
    DataBlockBuilder builder;
    for (uint32_t i = 0; i < count; ++i) {
      const uint64_t trailer = PackTrailer(1 + i * 99'999, EntryKind::kPut);
      const std::string key = KeyOf(i);
      builder.Add({key, trailer}, KeyHash(key), std::string(value_bytes, 'v'));
    }
    builder.Finish(&bytes);
  }
  static std::string KeyOf(uint32_t i) {
    return absl::StrCat("prefix", std::string(1, static_cast<char>('0' + i)),
                        "-key");
  }
  // Where the suffix of entry `i` is.
  size_t OffsetOf(uint32_t i) const { return bytes.find(KeyOf(i).substr(6)); }
  EntryEstimate estimate() const {
    return {static_cast<uint32_t>(bytes.size()), count};
  }

  const uint32_t count;
  std::string bytes;
};

std::vector<size_t> Guesses(const EntryEstimate& estimate, float share) {
  std::vector<size_t> offsets;
  estimate.ForEntry(share, [&](size_t offset) { offsets.push_back(offset); });
  return offsets;
}

bool AnyNear(const std::vector<size_t>& guesses, size_t offset, size_t bytes) {
  return std::any_of(guesses.begin(), guesses.end(), [&](size_t guess) {
    return std::max(guess, offset) - std::min(guess, offset) <= bytes;
  });
}

TEST(EntryEstimate, FindsAnEntryAndItsNeighbours) {
  for (const EvenBlock& block : {EvenBlock(36, 100), EvenBlock(4, 1000)}) {
    for (uint32_t i = 0; i < block.count; ++i) {
      const float share =
          (static_cast<float>(i) + 0.5F) / static_cast<float>(block.count);
      const std::vector<size_t> guesses = Guesses(block.estimate(), share);
      EXPECT_LE(guesses.size(), 6u);
      const uint32_t end = std::min(i + 2, block.count);
      for (uint32_t n = std::max(i, 1u) - 1; n < end; ++n) {
        EXPECT_TRUE(AnyNear(guesses, block.OffsetOf(n), kCacheLine / 2))
            << "entry " << n << " of " << block.count << ", sought " << i;
      }
    }
  }
}

TEST(EntryEstimate, FindsEachLargeEntry) {
  EXPECT_FALSE(EvenBlock(36, 100).estimate().large());
  const EvenBlock block(8, 500);
  ASSERT_TRUE(block.estimate().large());
  std::vector<size_t> guesses;
  block.estimate().ForEachEntry([&](size_t at) { guesses.push_back(at); });
  ASSERT_EQ(guesses.size(), block.count);
  for (uint32_t i = 0; i < block.count; ++i) {
    EXPECT_TRUE(AnyNear(guesses, block.OffsetOf(i), 8)) << i;
  }
}

TEST(EntryEstimate, DoesLittleWorkWhateverAFileSays) {
  for (const uint32_t bytes : {0u, 1u, 4096u, ~0u}) {
    for (const uint32_t entries : {0u, 1u, 4096u, ~0u}) {
      const EntryEstimate estimate(bytes, entries);
      EXPECT_LE(Guesses(estimate, 0).size(), 6u);
      EXPECT_LE(Guesses(estimate, 1).size(), 6u);
      size_t visits = 0;
      estimate.ForEachEntry([&](size_t) { ++visits; });
      EXPECT_LE(visits, 16u);
    }
  }
}

}  // namespace
}  // namespace lissom::entry_estimate_test
