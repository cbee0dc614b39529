#include "table/frames/frame_encoder.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "table/frames/flat_code.h"
#include "util/coding.h"

namespace lissom {
namespace {

// Writes bits, the first one into the lowest place of a byte. It changes up to
// eight bytes behind them.
class BitWriter {
 public:
  explicit BitWriter(char* to) : to_(to) {}

  // Requires: at most 56 bits are added between two calls of Flush.
  void Add(uint64_t bits, unsigned count) {
    waiting_ |= bits << count_;
    count_ += count;
  }
  void Flush() {
    EncodeFixed64(to_, waiting_);
    to_ += count_ / 8;
    waiting_ >>= count_ / 8 * 8;
    count_ %= 8;
  }
  // Fills the last byte with zeros, and returns the end.
  char* Finish() {
    Flush();
    return to_ + (count_ != 0 ? 1 : 0);
  }

 private:
  char* to_;
  uint64_t waiting_ = 0;
  unsigned count_ = 0;
};

// Another code than the flat one must save a sixteenth.
CodeLengths CodeOfLiterals(const SymbolCounts& counts) {
  const auto bits_with = [&counts](const CodeLengths& lengths) {
    uint64_t bits = 0;
    for (size_t i = 0; i < kSymbols; ++i)
      bits += uint64_t{counts[i]} * lengths[i];
    return bits;
  };
  const CodeLengths best = ChooseCodeLengths(counts, kLiteralCodeBits);
  return 16 * bits_with(best) > 15 * bits_with(kFlatCode) ? kFlatCode : best;
}

}  // namespace

FrameDictionary TrainFrameDictionary(
    std::span<const std::string_view> samples, std::string history,
    std::span<const std::vector<uint32_t>> rows) {
  FrameDictionary dictionary = {.history = std::move(history)};
  const auto finder = std::make_unique<MatchFinder>(dictionary.history);
  SymbolCounts literals = {};
  SymbolCounts lengths = {};
  SymbolCounts sources = {};
  for (size_t i = 0; i < samples.size(); ++i) {
    const MatchFinder::Found found = rows.empty()
                                         ? finder->Find(samples[i])
                                         : finder->Find(samples[i], rows[i]);
    for (const uint8_t literal : found.literals) ++literals[literal];
    for (const MatchFinder::Step& step : found.steps) {
      ++lengths[step.lengths];
      ++sources[step.source];
    }
  }
  dictionary.literals = CodeOfLiterals(literals);
  dictionary.lengths = ChooseCodeLengths(lengths, kLengthsCodeBits);
  dictionary.sources = ChooseCodeLengths(sources, kSourceCodeBits);
  return dictionary;
}

bool FixedStepsPay(double fixed_share, double coded_share) {
  // What saves less than 12.5% is stored uncompressed.
  if (fixed_share > 7.0 / 8) fixed_share = std::max(fixed_share, 1.0);
  return fixed_share <= std::max(2.0 / 3, 1.5 * coded_share);
}

[[gnu::cold]] FrameEncoder::FrameEncoder(const FrameDictionary& dictionary)
    : finder_(dictionary.history),
      encoding_(dictionary.encoding),
      is_flat_(dictionary.literals == kFlatCode) {
  if (encoding_ == FrameEncoding::kFixed) return;
  const auto fill = [](const CodeLengths& lengths, auto bits_after,
                       std::array<Code, kSymbols>& to) {
    const std::array<uint16_t, kSymbols> codes = CodesOf(lengths);
    for (size_t i = 0; i < kSymbols; ++i) {
      to[i] = {codes[i], lengths[i],
               static_cast<uint8_t>(lengths[i] + bits_after(i))};
    }
  };
  fill(dictionary.literals, BitsAfterLiteral, literals_);
  fill(dictionary.lengths, BitsAfterLengths, lengths_);
  fill(dictionary.sources, BitsAfterSource, sources_);
}

inline char* FrameEncoder::EncodeLiterals(std::span<const uint8_t> literals,
                                          size_t stream, char* to) const {
  constexpr size_t kAtOnce = 5;
  BitWriter out(to);
  const auto add = [&](size_t i) {
    const Code code = literals_[literals[i]];
    out.Add(code.code, code.bits);
  };
  size_t i = stream;
  while (i + (kAtOnce - 1) * kLiteralStreams < literals.size()) {
#pragma GCC unroll 5
    for (size_t n = 0; n < kAtOnce; ++n, i += kLiteralStreams) add(i);
    out.Flush();
  }
  for (; i < literals.size(); i += kLiteralStreams) add(i);
  return out.Finish();
}

inline char* FrameEncoder::EncodeSteps(std::span<const MatchFinder::Step> steps,
                                       char* to) const {
  BitWriter out(to);
  for (const MatchFinder::Step& step : steps) {
    const Code lengths = lengths_[step.lengths];
    const Code source = sources_[step.source];
    out.Add(lengths.code | uint64_t{step.lengths_rest} << lengths.bits,
            lengths.all_bits);
    out.Add(source.code | uint64_t{step.source_rest} << source.bits,
            source.all_bits);
    out.Flush();
  }
  return out.Finish();
}

inline std::span<char> FrameEncoder::EncodeCoded(
    std::string_view frame, std::span<const uint32_t> rows) {
  const MatchFinder::Found found = finder_.Find(frame, rows);
  step_count_ += found.steps.size();
  literal_count_ += found.literals.size();
  // The header is known only at the end, so it gets room before the streams.
  std::array<char, (1 + kLiteralStreams) * kMaxVarint64Bytes> header;
  char* header_end = EncodeVarint64(header.data(), found.literals.size());
  char* const streams = out_.data() + header.size();
  char* end = streams;
  if (is_flat_) EncodeFlat(found.literals, streams);
  for (size_t stream = 0; stream < kLiteralStreams; ++stream) {
    char* const begin = end;
    end = is_flat_ ? begin + FlatStreamBytes(found.literals.size(), stream)
                   : EncodeLiterals(found.literals, stream, begin);
    header_end = EncodeVarint64(header_end, static_cast<size_t>(end - begin));
  }
  end = EncodeSteps(found.steps, end);
  return {std::copy_backward(header.data(), header_end, streams), end};
}

inline std::span<char> FrameEncoder::EncodeFixed(
    std::string_view frame, std::span<const uint32_t> rows) {
  char* const literals = out_.data() + kMaxVarint64Bytes;
  const auto [end, steps] = finder_.WriteFixed(frame, rows, literals);
  char* const begin = literals - VarintLength(steps);
  EncodeVarint64(begin, steps);
  return {begin, end};
}

std::string_view FrameEncoder::Encode(std::string_view frame,
                                      std::span<const uint32_t> rows) {
  const std::span<char> stored = encoding_ == FrameEncoding::kFixed
                                     ? EncodeFixed(frame, rows)
                                     : EncodeCoded(frame, rows);
#ifdef LISSOM_CHECKS
  if (tamper != nullptr) tamper(stored);
#endif
  return {stored.data(), stored.size()};
}

}  // namespace lissom
