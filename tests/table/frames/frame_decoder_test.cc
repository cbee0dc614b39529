// The codec of frames: MatchFinder, FrameEncoder and FrameDecoder together.
#include "table/frames/frame_decoder.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "table/frames/flat_code.h"
#include "table/frames/frame_encoder.h"
#include "tests/support/flip_bit.h"
#include "tests/support/test_env.h"
#include "util/coding.h"

namespace lissom::frame_decoder_test {
namespace {

// Literals and copies, with lengths and distances of all magnitudes.
std::string RandomBytes(Random& random, size_t size, std::string text = "") {
  const auto any_up_to = [&random](size_t most) {
    return 1 + random.Uniform(std::min(most, size_t{1} << random.Uniform(15)));
  };
  const size_t begin = text.size();
  const uint64_t alphabet = any_up_to(256);
  while (text.size() < begin + size) {
    const size_t distance =
        text.empty() || random.OneIn(3) ? 0 : any_up_to(text.size());
    for (size_t n = any_up_to(random.OneIn(9) ? size : 40); n > 0; --n) {
      text += distance != 0 ? text[text.size() - distance]
                            : static_cast<char>(random.Uniform(alphabet));
    }
  }
  return text.substr(begin, size);
}

// The buffers have just the promised slack, so that ASan sees any other access.
std::optional<std::string> Decoded(const FrameDecoder& decoder,
                                   std::string_view in, size_t size,
                                   size_t wanted) {
  std::vector<char> from(in.size() + FrameDecoder::kInputSlack, '\xff');
  std::copy(in.begin(), in.end(), from.begin());
  std::vector<char> to(size + FrameDecoder::kOutputSlack);
  if (!decoder.Decode({from.data(), in.size()}, size, wanted, to.data())) {
    return std::nullopt;
  }
  return std::string(to.data(), wanted);
}

struct Coder {
  explicit Coder(const FrameDictionary& made)
      : dictionary(FrameDictionary::Decode(made.Encode()).value()),
        encoder(std::make_unique<FrameEncoder>(made)),
        decoder(std::make_unique<FrameDecoder>(dictionary)) {}
  FrameDictionary dictionary;
  std::unique_ptr<FrameEncoder> encoder;
  std::unique_ptr<FrameDecoder> decoder;
};

Coder RandomCoder(Random& random, FrameEncoding encoding) {
  std::vector<std::string> texts(random.Uniform(80));
  for (std::string& text : texts) {
    text = RandomBytes(random, 1 + random.Uniform(600));
  }
  const std::vector<std::string_view> samples(texts.begin(), texts.end());
  std::string history;
  for (const std::string& text : texts) history += text;
  history.resize(std::min(history.size(), kMaxHistoryBytes));
  FrameDictionary dictionary = TrainFrameDictionary(samples, history);
  if (random.OneIn(3)) dictionary.literals = kFlatCode;
  dictionary.encoding = encoding;
  return Coder(dictionary);
}

class EncodingTest : public testing::TestWithParam<FrameEncoding> {};
INSTANTIATE_TEST_SUITE_P(Frames, EncodingTest,
                         testing::Values(FrameEncoding::kCoded,
                                         FrameEncoding::kFixed));

TEST_P(EncodingTest, ComeBackWholeAndInPart) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(100); ++round) {
    const Coder coder = RandomCoder(random, GetParam());
    for (int i = 0; i < 30; ++i) {
      const size_t size = kMaxFrameBytes >> random.Uniform(16);
      const std::string frame = RandomBytes(
          random, size - random.Uniform(size / 2 + 1) * random.Uniform(2),
          coder.dictionary.history);
      const std::string_view stored = coder.encoder->Encode(frame);
      for (const size_t wanted :
           {frame.size(), size_t{random.Uniform(frame.size() + 1)}}) {
        ASSERT_EQ(Decoded(*coder.decoder, stored, frame.size(), wanted),
                  frame.substr(0, wanted));
      }
    }
  }
}

// Each row is the one before it, with a few changes.
TEST_P(EncodingTest, ComeBackFromTheSearchByRows) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(100); ++round) {
    const Coder coder = RandomCoder(random, GetParam());
    for (int i = 0; i < 30; ++i) {
      const size_t limit = kMaxFrameBytes >> random.Uniform(8);
      const bool are_equal = random.OneIn(2);
      std::string row =
          RandomBytes(random, random.Uniform(2 << random.Uniform(11)),
                      coder.dictionary.history);
      std::string frame;
      std::vector<uint32_t> rows;
      while (frame.size() + row.size() <= limit && rows.size() < 500) {
        frame += row;
        rows.push_back(static_cast<uint32_t>(row.size()));
        for (uint64_t n = random.Uniform(3); n > 0; --n) {
          const size_t at = random.Uniform(row.size() + 1);
          const size_t gone =
              std::min<size_t>(random.Uniform(4), row.size() - at);
          row.replace(at, gone, are_equal ? gone : random.Uniform(4),
                      static_cast<char>(random.Next()));
        }
      }
      ASSERT_EQ(Decoded(*coder.decoder, coder.encoder->Encode(frame, rows),
                        frame.size(), frame.size()),
                frame);
    }
  }
}

// Release 0.4.0 reads them like any other code.
TEST(Frames, HaveFlatLiteralsAsTheirPrefixCodeSays) {
  Random random(TestSeed());
  const auto codes = CodesOf(kFlatCode);
  for (size_t count = 0; count < 200; ++count) {
    std::vector<uint8_t> literals(count + 64);
    for (uint8_t& literal : literals)
      literal = static_cast<uint8_t>(random.Next());
    std::vector<char> streams(count + 16);
    EncodeFlat({literals.data(), count}, streams.data());
    for (size_t stream = 0, at = 0; stream < kLiteralStreams; ++stream) {
      for (size_t i = stream; i < count; i += kLiteralStreams) {
        ASSERT_EQ(static_cast<uint8_t>(streams[at++]), codes[literals[i]]);
      }
    }
  }
}

// The dictionary expects only one literal and no match, so all else gets the
// longest codes.
TEST_P(EncodingTest, HaveRoomForTheWorstInput) {
  Random random(TestSeed());
  FrameDictionary dictionary = TrainFrameDictionary({}, "");
  dictionary.literals = ChooseCodeLengths({1000}, kLiteralCodeBits);
  dictionary.encoding = GetParam();
  const Coder coder(dictionary);
  std::string noise(kMaxFrameBytes, '\0');
  for (char& byte : noise) byte = static_cast<char>(1 + random.Uniform(99));
  std::string far_match = noise;
  far_match.replace(noise.size() - 2000, 2000, noise, 0, 2000);
  for (const std::string& frame :
       {noise, far_match, std::string(kMaxFrameBytes, 'x')}) {
    EXPECT_EQ(Decoded(*coder.decoder, coder.encoder->Encode(frame),
                      frame.size(), frame.size()),
              frame);
  }
}

TEST_P(EncodingTest, UseTheHistory) {
  const std::string_view phrase = "a phrase that every row of the table has";
  FrameDictionary dictionary =
      TrainFrameDictionary({&phrase, 1}, std::string(phrase));
  dictionary.encoding = GetParam();
  const Coder coder(dictionary);
  EXPECT_LE(coder.encoder->Encode(phrase).size(), 8u);
}

TEST_P(EncodingTest, DamageIsRefusedOrStaysInBounds) {
  Random random(TestSeed());
  uint64_t refused = 0;
  for (uint64_t round = 0; round < Scaled(30); ++round) {
    const Coder coder = RandomCoder(random, GetParam());
    for (int i = 0; i < 300; ++i) {
      const std::string frame = RandomBytes(random, 1 + random.Uniform(500),
                                            coder.dictionary.history);
      std::string stored(coder.encoder->Encode(frame));
      const size_t size = frame.size();
      // Fixed steps are counted from the end, so one more byte changes them
      // all.
      ASSERT_FALSE(GetParam() == FrameEncoding::kCoded
                       ? Decoded(*coder.decoder, stored + '\0', size, size + 1)
                       : Decoded(*coder.decoder, stored, size + 1, size + 1));
      FlipRandomBit(stored[random.Uniform(stored.size())], random);
      if (random.OneIn(4)) stored.resize(random.Uniform(stored.size()));
      refused += Decoded(*coder.decoder, stored, size, size) ? 0 : 1;
    }
  }
  EXPECT_GT(refused, 30u);
}

TEST_P(EncodingTest, LongRunsTakeLessThanOnePercent) {
  FrameDictionary dictionary = TrainFrameDictionary({}, "");
  dictionary.encoding = GetParam();
  const Coder coder(dictionary);
  for (const std::string_view period : {"0", "abc", "a period of twenty b"}) {
    std::string frame;
    while (frame.size() < 16'000) frame += period;
    const std::string_view stored = coder.encoder->Encode(frame);
    EXPECT_LT(stored.size(), frame.size() / 100) << period;
    EXPECT_EQ(Decoded(*coder.decoder, stored, frame.size(), frame.size()),
              frame);
  }
}

Coder FixedCoder(const std::string& history) {
  return Coder({.history = history, .encoding = FrameEncoding::kFixed});
}

// The examples of table/FORMAT.md.
TEST(FixedSteps, HaveTheBytesOfTheirFormat) {
  const Coder coder = FixedCoder("a value of ");
  EXPECT_EQ(absl::BytesToHexString(coder.dictionary.Encode()),
            "6469633213000000612076616c7565206f6620");
  std::string frame = "a value of ";
  for (int i = 0; i < 21; ++i) frame += "12";
  EXPECT_EQ(
      absl::BytesToHexString(std::string(coder.encoder->Encode(frame + "!"))),
      "0231322821b00000f22d00");
}

// Follows table/FORMAT.md byte by byte. nullopt: the frame is malformed.
std::optional<std::string> SlowlyDecoded(const std::string& history,
                                         std::string_view in) {
  Decoder header(in);
  uint64_t steps = 0;
  if (!header.ReadVarint64(&steps) || 3 * steps > header.rest().size())
    return std::nullopt;
  const size_t steps_at = header.rest().size() - 3 * steps;
  Decoder literals(header.rest().substr(0, steps_at));
  std::string window = history;
  for (size_t i = 0; i < steps; ++i) {
    const uint32_t step = DecodeFixed32(
        (std::string(header.rest().substr(steps_at + 3 * i, 3)) + '\0').data());
    uint64_t count = step % 16;
    uint64_t match = step / 16 % 32;
    const size_t from = step / 512;
    std::string_view bytes;
    if ((count == 15 && !literals.ReadVarint64(&count)) ||
        !literals.ReadBytes(count, &bytes) ||
        (match == 31 && !literals.ReadVarint64(&match)) || match > 1279) {
      return std::nullopt;
    }
    window += bytes;
    if (from >= window.size() && match > 0) return std::nullopt;
    for (size_t at = from; at < from + match; ++at) {
      const bool is_behind_history =
          from < history.size() && at >= history.size();
      window += is_behind_history ? '\0' : window[at];
    }
  }
  return window.substr(history.size()).append(literals.rest());
}

// Returns steps that no encoder would make, and of which a few are wrong.
std::string ArbitrarySteps(Random& random, size_t history_size, size_t* size) {
  const size_t count = random.Uniform(size_t{1} << random.Uniform(7));
  std::string literals;
  std::string steps;
  *size = 0;
  for (size_t i = 0; i < count; ++i) {
    const size_t copied = 1 + random.Uniform(random.OneIn(9) ? 200 : 16);
    const size_t match = 1 + random.Uniform(random.OneIn(40) ? 1300 : 36);
    if (copied >= 15) AppendVarint64(&literals, copied);
    literals += RandomBytes(random, copied);
    if (match >= 31) AppendVarint64(&literals, match);
    const size_t reach = history_size + *size + copied;
    const size_t from = random.OneIn(200)
                            ? reach + random.Uniform(40)
                            : reach - 1 -
                                  random.Uniform(std::min(
                                      reach, size_t{2} << random.Uniform(14)));
    AppendFixed32(&steps, static_cast<uint32_t>(
                              std::min<size_t>(copied, 15) +
                              16 * std::min<size_t>(match, 31) + 512 * from));
    steps.pop_back();
    *size += copied + match;
  }
  const std::string rest = RandomBytes(random, random.Uniform(20));
  *size += rest.size();
  std::string stored;
  AppendVarint64(&stored, count);
  return stored + literals + rest + steps;
}

TEST(FixedSteps, AreDecodedOrRejectedAsTheFormatSays) {
  Random random(TestSeed());
  uint64_t accepted = 0;
  uint64_t rejected = 0;
  for (uint64_t round = 0; round < Scaled(50); ++round) {
    const std::string history =
        RandomBytes(random, kMaxHistoryBytes >> random.Uniform(15));
    const Coder coder = FixedCoder(history);
    for (int i = 0; i < 200; ++i) {
      size_t size = 0;
      std::string stored = ArbitrarySteps(random, history.size(), &size);
      const bool is_flipped = random.OneIn(3);
      if (is_flipped)
        FlipRandomBit(stored[random.Uniform(stored.size())], random);
      if (random.OneIn(9)) size = random.Uniform(size + 20);
      std::optional<std::string> expected = SlowlyDecoded(history, stored);
      if (expected.has_value() && expected->size() != size) expected.reset();
      const std::optional<std::string> read =
          Decoded(*coder.decoder, stored, size, size);
      // A flip may make a varint too long or a match empty, which is malformed.
      ASSERT_TRUE(is_flipped || read.has_value() == expected.has_value());
      if (read.has_value()) {
        ASSERT_EQ(read, expected);
        const size_t wanted = random.Uniform(size + 1);
        ASSERT_EQ(Decoded(*coder.decoder, stored, size, wanted),
                  expected->substr(0, wanted));
      }
      ++(read.has_value() ? accepted : rejected);
    }
  }
  EXPECT_GT(accepted, rejected);
  EXPECT_GT(rejected, accepted / 10);
}

TEST(FrameDictionaries, WithFixedStepsAreRejectedIfCutShortOrTooLong) {
  const std::string bytes =
      FixedCoder(std::string(kMaxHistoryBytes, 'h')).dictionary.Encode();
  EXPECT_EQ(FrameDictionary::Decode(bytes)->encoding, FrameEncoding::kFixed);
  for (size_t size = 0; size < bytes.size(); size += 1 + size / 8) {
    EXPECT_FALSE(FrameDictionary::Decode(bytes.substr(0, size))) << size;
  }
  const FrameDictionary longer = {
      .history = std::string(kMaxHistoryBytes + 1, 'h'),
      .encoding = FrameEncoding::kFixed};
  EXPECT_FALSE(FrameDictionary::Decode(longer.Encode()));
}

TEST(FrameDictionaries, AreRefusedIfCutShortOrWithAWrongCode) {
  Random random(TestSeed());
  const std::string bytes =
      RandomCoder(random, FrameEncoding::kCoded).dictionary.Encode();
  for (size_t size = 0; size < bytes.size(); size += 1 + size / 8) {
    EXPECT_FALSE(FrameDictionary::Decode(bytes.substr(0, size))) << size;
  }
  for (size_t at = 0; at < FrameDictionary::kHeaderBytes + 384; ++at) {
    std::string damaged = bytes;
    FlipRandomBit(damaged[at], random);
    EXPECT_FALSE(FrameDictionary::Decode(damaged)) << at;
  }
}

}  // namespace
}  // namespace lissom::frame_decoder_test
