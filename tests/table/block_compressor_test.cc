// What Compression::Auto chooses. table_dictionary_test has zstd's
// dictionaries.
#include "table/block_compressor.h"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "gtest/gtest.h"
#include "table/block/block_dictionary.h"
#include "table/block/data_block_builder.h"
#include "table/frames/flat_code.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"
#include "tests/support/rows.h"
#include "util/hash.h"
#include "util/random.h"

namespace lissom::block_compressor_test {
namespace {

std::string Noise(Random& random, size_t size, uint64_t alphabet) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Uniform(alphabet));
  return bytes;
}

// As in db_bench: the number's 8 bytes, highest first, and 8 zeros as text.
std::string KeyOf(uint64_t number) {
  std::string key(16, '0');
  for (size_t i = 0; i < 8; ++i) {
    key[7 - i] = static_cast<char>(number >> (8 * i));
  }
  return key;
}

class AutoCompressionTest : public testing::Test {
 protected:
  using Values = std::function<std::string()>;

  std::string BlockOf(const Values& values) {
    DataBlockBuilder builder;
    while (builder.size() < 4000) {
      const std::string key = KeyOf(next_key_++);
      builder.Add({key, 1}, KeyHash(key), values());
    }
    std::string raw;
    builder.Finish(&raw);
    return raw;
  }
  void Train(const Values& values, size_t fewer_bytes = 0) {
    Train(compressor_, values, fewer_bytes);
  }
  void Train(BlockCompressor& compressor, const Values& values,
             size_t fewer_bytes = 0) {
    std::vector<std::string> blocks;
    const size_t wanted = DictionarySampleBytes(Compression::Auto());
    for (size_t bytes = fewer_bytes; bytes < wanted;) {
      bytes += blocks.emplace_back(BlockOf(values)).size();
    }
    compressor.Train(
        std::vector<std::string_view>(blocks.begin(), blocks.end()), false);
  }
  Codec CodecFor(const Values& values) {
    return compressor_.Compress(BlockOf(values), &stored_);
  }
  // Values as in db_bench, which has about 10,000 different ones. Frames save
  // a little less than a quarter, and a match has about `size` / 4 literals.
  Values EqualHalves(size_t size) {
    return [this, size] {
      Random of_value(random_.Uniform(10'000));
      const std::string half = Noise(of_value, size / 2, 95);
      return half + half;
    };
  }

  Random random_{5};
  const Values rows_ = [this] { return RandomRow(random_); };
  const Values noise_ = [this] { return Noise(random_, 100, 256); };
  const Values records_ = [this] { return RandomRecord(random_); };
  const Values halves_ = EqualHalves(100);
  BlockCompressor compressor_{Compression::Auto()};
  std::string stored_;
  uint64_t next_key_ = 1'000'000;
};

TEST_F(AutoCompressionTest, TriesFewBlocksAfterMuchNoiseUntilOneShrinks) {
  for (int i = 0; i < 100; ++i) ASSERT_EQ(CodecFor(noise_), Codec::kNone);
  int skipped = 0;
  while (CodecFor(rows_) == Codec::kNone) ASSERT_LT(++skipped, 7);
  EXPECT_GT(skipped, 0);
  for (int i = 0; i < 100; ++i) {
    ASSERT_EQ(CodecFor(noise_), Codec::kNone);
    ASSERT_EQ(CodecFor(rows_), Codec::kZstd);
  }
}

TEST_F(AutoCompressionTest, TriesEvenFewerBlocksAfterVeryMuchNoise) {
  for (int i = 0; i < 550; ++i) ASSERT_EQ(CodecFor(noise_), Codec::kNone);
  int skipped = 0;
  while (CodecFor(rows_) == Codec::kNone) ASSERT_LT(++skipped, 61);
  EXPECT_GT(skipped, 7);
}

// The last 30% of each value repeat its start.
TEST_F(AutoCompressionTest, LeavesASavingBelowAThirdUnlessSpaceIsShort) {
  const std::string block = BlockOf([this] {
    const std::string noise = Noise(random_, 700, 256);
    return noise + noise.substr(0, 300);
  });
  const auto codec_with = [&](Compression compression,
                              const std::optional<Packing>& packing) {
    return BlockCompressor(compression, packing).Compress(block, &stored_);
  };
  EXPECT_EQ(codec_with(Compression::Auto(), Packing{}), Codec::kNone);
  EXPECT_EQ(codec_with(Compression::Auto(), Packing{.saves_space = true}),
            Codec::kZstd);
  EXPECT_EQ(codec_with(Compression::Frames(), std::nullopt), Codec::kZstd);
  EXPECT_EQ(codec_with(Compression::Zstd(1), std::nullopt), Codec::kZstd);
}

TEST_F(AutoCompressionTest, GivesRowsFramesThatAreSmallerThanZstd) {
  const std::string raw = BlockOf(rows_);
  ASSERT_EQ(compressor_.Compress(raw, &stored_), Codec::kZstd);
  const size_t with_zstd = stored_.size();
  Train(rows_);
  EXPECT_TRUE(compressor_.has_frames());
  ASSERT_EQ(compressor_.Compress(raw, &stored_), Codec::kFrames);
  EXPECT_LT(stored_.size(), with_zstd * 4 / 5);
}

TEST_F(AutoCompressionTest, GivesLargeRecordsFixedStepsThatAreSmallerThanZstd) {
  const std::string raw = BlockOf(records_);
  ASSERT_EQ(compressor_.Compress(raw, &stored_), Codec::kZstd);
  const size_t with_zstd = stored_.size();
  Train(records_);
  EXPECT_TRUE(compressor_.has_fixed_steps());
  ASSERT_EQ(compressor_.Compress(raw, &stored_), Codec::kFrames);
  EXPECT_LT(stored_.size(), with_zstd);
}

TEST_F(AutoCompressionTest, KeepsCodedFramesWhereSpaceMattersMore) {
  const auto is_coded = [this](Compression compression,
                               const std::optional<Packing>& packing,
                               const Values& values) {
    BlockCompressor compressor(compression, packing);
    Train(compressor, values);
    return compressor.has_frames() && !compressor.has_fixed_steps();
  };
  const Compression usual = Compression::Auto();
  EXPECT_FALSE(is_coded(usual, Packing{}, records_));
  EXPECT_TRUE(is_coded(Compression::Frames(), std::nullopt, records_));
  EXPECT_TRUE(is_coded(usual, Packing{.saves_space = true}, records_));
  EXPECT_TRUE(is_coded(usual, Packing{},
                       [this] { return RandomRecord(random_, 0, 280); }));
  // Fixed steps would take twice the space for hexadecimal digits.
  EXPECT_TRUE(
      is_coded(usual, Packing{}, [this] { return Noise(random_, 600, 16); }));
}

// The last 20% of each value repeat its start, which LZ4 would find too.
TEST_F(AutoCompressionTest, TakesFixedStepsForASavingBelowAThird) {
  const Values values = [this] {
    const std::string noise = Noise(random_, 400, 256);
    return noise + noise.substr(0, 100);
  };
  BlockCompressor compressor(Compression::Auto(), Packing{});
  Train(compressor, values);
  EXPECT_EQ(compressor.Compress(BlockOf(values), &stored_), Codec::kFrames);
  EXPECT_TRUE(compressor.has_fixed_steps());
}

TEST_F(AutoCompressionTest, GivesASmallTableNoDictionary) {
  Train(rows_, /*fewer_bytes=*/10'000);
  EXPECT_EQ(compressor_.dictionary(), "");
  EXPECT_EQ(CodecFor(rows_), Codec::kZstd);
}

TEST_F(AutoCompressionTest, KeepsZstdWhereItIsQuickerAndLittleLarger) {
  Train(halves_);
  EXPECT_EQ(CodecFor(halves_), Codec::kZstd);
}

TEST_F(AutoCompressionTest, KeepsZstdForEighteenLiteralsAMatch) {
  Train(EqualHalves(72));
  EXPECT_FALSE(compressor_.has_frames());
}

TEST_F(AutoCompressionTest, TakesFramesForFourteenLiteralsAMatch) {
  Train(EqualHalves(56));
  EXPECT_TRUE(compressor_.has_frames());
}

TEST_F(AutoCompressionTest, TakesFramesWhereZstdIsQuickerButMuchLarger) {
  const Values digits = [this] { return Noise(random_, 100, 16); };
  Train(digits);
  EXPECT_EQ(CodecFor(digits), Codec::kFrames);
}

TEST_F(AutoCompressionTest, GivesRowsWithDigestsTheFlatCode) {
  const Values signed_rows = [this] {
    return "state=shipped;channel=web;signature=" + Noise(random_, 100, 256);
  };
  Train(signed_rows);
  ASSERT_EQ(CodecFor(signed_rows), Codec::kFrames);
  EXPECT_EQ(FrameDictionary::Decode(compressor_.dictionary())->literals,
            kFlatCode);
}

TEST_F(AutoCompressionTest, EndsTheSearchByRowsWhenNeighboursDiffer) {
  const auto row_of = [](uint64_t kind) {
    Random of_kind(kind);
    return Noise(of_kind, 60, 256);
  };
  const std::string common = row_of(9).substr(0, 40);
  Train([&] { return common + Noise(random_, 60, 256); });
  const Values in_turn = [&] { return common + row_of(next_key_ % 2); };
  ASSERT_EQ(CodecFor(in_turn), Codec::kFrames);
  const size_t by_rows = stored_.size();
  for (int i = 0; i < 40; ++i) CodecFor(in_turn);
  EXPECT_LT(stored_.size(), by_rows / 2);
}

TEST_F(AutoCompressionTest, LeavesNoiseAlone) {
  Train(noise_);
  EXPECT_EQ(compressor_.dictionary(), "");
  EXPECT_EQ(CodecFor(noise_), Codec::kNone);
}

TEST_F(AutoCompressionTest, ChoosesAnewForBlocksThatAreUnlikeTheFirst) {
  Train(rows_);
  EXPECT_EQ(CodecFor(noise_), Codec::kNone);
  EXPECT_EQ(CodecFor(halves_), Codec::kZstd);
  EXPECT_EQ(CodecFor([] { return std::string(20'000, 'v'); }), Codec::kZstd);
  EXPECT_EQ(CodecFor(rows_), Codec::kFrames);
}

#ifdef LISSOM_CHECKS  // The test makes the encoder err.
TEST_F(AutoCompressionTest, TakesZstdWhereAnyBitOfAFrameIsWrong) {
  Train(rows_);
  const std::string raw = BlockOf(rows_);
  const FrameDecoder decoder(
      *FrameDictionary::Decode(compressor_.dictionary()));
  static size_t bit;
  FrameEncoder::tamper = [](std::span<char> frame) {
    char& byte = frame[bit / 8 % frame.size()];
    byte = static_cast<char>(byte ^ (1 << bit % 8));
  };
  const absl::Cleanup restore = [] { FrameEncoder::tamper = nullptr; };
  uint64_t with_zstd = 0;
  for (bit = 0; bit < 4000; ++bit) {
    const Codec codec = compressor_.Compress(raw, &stored_);
    std::string read(raw.size() + FrameDecoder::kOutputSlack, '\0');
    if (codec == Codec::kZstd) {
      ++with_zstd;
      ASSERT_OK(Decompress(stored_, raw.size(), read.data()));
    } else {  // Streams end with some bits that mean nothing.
      ASSERT_EQ(codec, Codec::kFrames);
      const std::string padded = stored_ + std::string(kBlockTrailerSize, '!');
      FramedBlock block;
      size_t size = 0;
      ASSERT_FALSE(block.Parse({padded.data(), stored_.size()}));
      ASSERT_FALSE(
          block.Decode(decoder, std::nullopt, raw.size(), read.data(), &size));
    }
    ASSERT_TRUE(read.starts_with(raw)) << bit;
  }
  EXPECT_GT(with_zstd, 3900u);
  EXPECT_EQ(compressor_.frame_check_failures(), with_zstd);
}

TEST_F(AutoCompressionTest, TakesZstdWhereFixedStepsAreWrong) {
  Train(records_);
  ASSERT_TRUE(compressor_.has_fixed_steps());
  // A literal is wrong, which only the comparison can notice.
  FrameEncoder::tamper = [](std::span<char> frame) { frame[3] ^= 1; };
  const absl::Cleanup restore = [] { FrameEncoder::tamper = nullptr; };
  EXPECT_EQ(CodecFor(records_), Codec::kZstd);
  EXPECT_EQ(compressor_.frame_check_failures(), 1u);
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::block_compressor_test
