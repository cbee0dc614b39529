#include "table/frames/frame_encoder.h"

#include <algorithm>
#include <cstring>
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

// Takes pieces at regular distances. A search for the best pieces makes frames
// only 2 % smaller, and takes longer than all else.
std::string HistoryOf(std::span<const std::string_view> samples, size_t size) {
  constexpr size_t kPieceBytes = 256;
  const size_t pieces = std::min(size / kPieceBytes, samples.size());
  std::string history;
  for (size_t i = 0; i < pieces; ++i) {
    const std::string_view sample = samples[i * samples.size() / pieces];
    // All parts of a long entry get their turn.
    const size_t places = std::max<size_t>(sample.size() / kPieceBytes, 1);
    history += sample.substr(i % places * kPieceBytes, kPieceBytes);
  }
  return history;
}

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

// find(finder, i) returns the steps of sample `i`.
template <typename Find>
FrameDictionary DictionaryWith(std::string history, size_t samples, Find find) {
  FrameDictionary dictionary = {.history = std::move(history)};
  const auto finder = std::make_unique<MatchFinder>(dictionary.history);
  SymbolCounts literals = {};
  SymbolCounts lengths = {};
  SymbolCounts sources = {};
  for (size_t i = 0; i < samples; ++i) {
    const MatchFinder::Found found = find(*finder, i);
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

}  // namespace

[[gnu::cold]] FrameDictionary TrainFrameDictionary(
    std::span<const std::string_view> samples, size_t history_bytes,
    std::span<const std::vector<uint32_t>> rows) {
  return DictionaryWith(
      HistoryOf(samples, std::min(history_bytes, kMaxHistoryBytes)),
      samples.size(), [&](MatchFinder& finder, size_t i) {
        return rows.empty() ? finder.Find(samples[i])
                            : finder.Find(samples[i], rows[i]);
      });
}

[[gnu::cold]] FrameDictionary TrainValueDictionary(
    std::span<const std::string_view> samples, std::string history) {
  return DictionaryWith(std::move(history), samples.size(),
                        [&](MatchFinder& finder, size_t i) {
                          return finder.FindInValue(samples[i]);
                        });
}

[[gnu::cold]] FrameEncoder::FrameEncoder(const FrameDictionary& dictionary)
    : finder_(dictionary.history), is_flat_(dictionary.literals == kFlatCode) {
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

std::string_view FrameEncoder::Encode(std::string_view frame,
                                      std::span<const uint32_t> rows) {
  return EncodeFound(finder_.Find(frame, rows));
}

std::string_view FrameEncoder::EncodeFound(const MatchFinder::Found& found) {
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
  char* const begin = std::copy_backward(header.data(), header_end, streams);
#ifdef LISSOM_CHECKS
  if (tamper != nullptr) tamper({begin, end});
#endif
  return {begin, end};
}

}  // namespace lissom
