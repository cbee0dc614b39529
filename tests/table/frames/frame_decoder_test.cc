// The codec of frames: MatchFinder, FrameEncoder and FrameDecoder together.
#include "table/frames/frame_decoder.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "table/frames/flat_code.h"
#include "table/frames/frame_encoder.h"
#include "tests/support/flip_bit.h"
#include "tests/support/test_env.h"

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

Coder RandomCoder(Random& random) {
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
  return Coder(dictionary);
}

TEST(Frames, ComeBackWholeAndInPart) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(100); ++round) {
    const Coder coder = RandomCoder(random);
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
TEST(Frames, ComeBackFromTheSearchByRows) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(100); ++round) {
    const Coder coder = RandomCoder(random);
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
TEST(Frames, HaveRoomForTheWorstInput) {
  Random random(TestSeed());
  FrameDictionary dictionary = TrainFrameDictionary({}, "");
  dictionary.literals = ChooseCodeLengths({1000}, kLiteralCodeBits);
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

TEST(Frames, UseTheHistory) {
  const std::string_view phrase = "a phrase that every row of the table has";
  const Coder coder(TrainFrameDictionary({&phrase, 1}, std::string(phrase)));
  EXPECT_LE(coder.encoder->Encode(phrase).size(), 8u);
}

TEST(Frames, DamageIsRefusedOrStaysInBounds) {
  Random random(TestSeed());
  uint64_t refused = 0;
  for (uint64_t round = 0; round < Scaled(30); ++round) {
    const Coder coder = RandomCoder(random);
    for (int i = 0; i < 300; ++i) {
      const std::string frame = RandomBytes(random, 1 + random.Uniform(500),
                                            coder.dictionary.history);
      std::string stored(coder.encoder->Encode(frame));
      const size_t size = frame.size();
      ASSERT_FALSE(Decoded(*coder.decoder, stored + '\0', size, size + 1));
      FlipRandomBit(stored[random.Uniform(stored.size())], random);
      if (random.OneIn(4)) stored.resize(random.Uniform(stored.size()));
      refused += Decoded(*coder.decoder, stored, size, size) ? 0 : 1;
    }
  }
  EXPECT_GT(refused, 30u);
}

TEST(FrameDictionaries, AreRefusedIfCutShortOrWithAWrongCode) {
  Random random(TestSeed());
  const std::string bytes = RandomCoder(random).dictionary.Encode();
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
