// MakeBlockDictionary makes the dictionary of a table from its first blocks, if
// a dictionary saves enough space.
//
// The dictionary consists of pieces that are taken from the blocks at regular
// distances, in the order of the keys. zstd adds statistics of the data that is
// compressed with it (ZDICT_finalizeDictionary). zstd can also search for the
// best pieces itself (ZDICT_trainFromBuffer). Measured once on blocks of 4 KiB,
// that changes the compression ratio by at most 3 %, but takes 50 ms instead of
// 1.5 ms for a dictionary of 4 KiB, and 160 ms instead of 5 ms for one of 16
// KiB. 160 ms are half of the time that it takes to compress a table of 64 MiB.
#ifndef LISSOM_TABLE_BLOCK_BLOCK_DICTIONARY_H_
#define LISSOM_TABLE_BLOCK_BLOCK_DICTIONARY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "lissom/compression.h"
#include "table/format/format.h"

namespace lissom {

// The maximum size of a dictionary. A table with a larger one is refused.
inline constexpr size_t kMaxDictionaryBytes = size_t{256} << 10;

// How many bytes of blocks a builder collects in memory before it makes the
// dictionary: 32 times the size of the dictionary, at most 4 MiB. With 100
// times the size, ratios were from 3 % worse to 2 % better. 0: no dictionary.
constexpr size_t DictionarySampleBytes(const Compression& compression) {
  constexpr size_t kSamples = 32;
  constexpr size_t kMax = size_t{4} << 20;
  constexpr size_t kForFrames = size_t{512} << 10;
  if (!compression.enabled()) return 0;
  if (compression.automatic()) return kForFrames;
  return std::min(kMax, kSamples * std::min(compression.dictionary_bytes(),
                                            kMaxDictionaryBytes));
}

// Every fourth block is used only for the trial, not for the dictionary. A
// dictionary looks too good on blocks that it contains pieces of.
inline constexpr size_t kTrialStride = 4;
constexpr bool IsForTrial(size_t block) { return block % kTrialStride == 0; }

// Returns a dictionary for a table whose first blocks are `blocks`. The result
// is empty if the table should have no dictionary:
// - there are fewer than kMinDictionaryBlocks blocks;
// - the blocks have fewer than 8 times the bytes of the dictionary;
// - zstd could not make a dictionary;
// - the dictionary does not save enough in a trial. The trial uses every fourth
//   block, and the dictionary is made without these blocks. It must make them
//   at least 5 % smaller than compression without a dictionary does.
// `is_all`: the table has no other blocks. Then the trial also counts the size
// of the dictionary and its spare copy. The result depends only on the
// arguments.
inline constexpr size_t kMinDictionaryBlocks = 8;
std::string MakeBlockDictionary(const Compression& compression,
                                std::span<const std::string_view> blocks,
                                bool is_all);

// The share of its bytes that a block or a value must save to be stored
// compressed. The value is the denominator.
enum class LeastSaving : uint8_t { kEighth = 8, kQuarter = 4, kThird = 3 };

// Returns the largest compressed size of `raw` bytes that saves enough.
constexpr size_t MaxShrunkSize(size_t raw, LeastSaving saving) {
  return raw - raw / static_cast<size_t>(saving);
}
// True if `raw` bytes should be stored compressed when their compressed size is
// `shrunk`.
constexpr bool IsWorthStoring(size_t raw, size_t shrunk,
                              LeastSaving saving = LeastSaving::kEighth) {
  return shrunk <= MaxShrunkSize(raw, saving) && shrunk < raw;
}
// True if that is so, and a reader would also accept such a block.
constexpr bool MayStore(size_t raw, size_t shrunk, LeastSaving saving) {
  return IsWorthStoring(raw, shrunk, saving) && raw <= MaxRawSize(shrunk);
}

// zstd's negative levels only remove repetitions. This level also shrinks data
// with few distinct bytes, such as numbers in text. Automatic compression tries
// it second, on what is too large for frames, which have such codes themselves.
inline constexpr int kEntropyCodingLevel = 1;

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_BLOCK_DICTIONARY_H_
