// FrameEncoder compresses frames with one dictionary, and TrainFrameDictionary
// makes that dictionary. An encoder takes about 120 KiB.
//
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_FRAMES_FRAME_ENCODER_H_
#define LISSOM_TABLE_FRAMES_FRAME_ENCODER_H_

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/frames/frame_format.h"
#include "table/frames/match_finder.h"

namespace lissom {

// Returns a coded dictionary with this history (common_phrases.h), for frames
// like `samples`. Requires: at most kMaxHistoryBytes, and kMaxFrameBytes
// in each sample. `rows` is empty, or has for each sample what
// FrameEncoder::Encode would get.
FrameDictionary TrainFrameDictionary(
    std::span<const std::string_view> samples, std::string history,
    std::span<const std::vector<uint32_t>> rows = {});

// Entries that are smaller on average keep coded steps. Their reads spend most
// of their time on other work, so the speed would not be worth the space.
inline constexpr size_t kMinMeanBytesOfFixedSteps = 320;

// Should Compression::Auto use fixed steps, if they and coded steps leave these
// shares of the data? It does unless they save less than 33% and take over 50%
// more space, as for hexadecimal digits, which only prefix codes can shrink.
bool FixedStepsPay(double fixed_share, double coded_share);

class FrameEncoder {
 public:
  explicit FrameEncoder(const FrameDictionary& dictionary);

  // Returns the compressed frame, which may be larger than `frame`. It is valid
  // until the next call. Requires: at most kMaxFrameBytes. `rows`: as in
  // MatchFinder.
  std::string_view Encode(std::string_view frame,
                          std::span<const uint32_t> rows = {});

  FrameEncoding encoding() const { return encoding_; }
  // Of all coded frames so far.
  uint64_t steps() const { return step_count_; }
  uint64_t literals() const { return literal_count_; }

#ifdef LISSOM_CHECKS
  // For tests: if set, it may change each compressed frame of every encoder.
  // Change it only while no table is being written.
  static inline void (*tamper)(std::span<char> frame) = nullptr;
#endif

 private:
  // `bits` counts those of the code, and `all_bits` also those after it.
  struct Code {
    uint16_t code;
    uint8_t bits;
    uint8_t all_bits;
  };

  std::span<char> EncodeFixed(std::string_view frame,
                              std::span<const uint32_t> rows);
  std::span<char> EncodeCoded(std::string_view frame,
                              std::span<const uint32_t> rows);
  char* EncodeLiterals(std::span<const uint8_t> literals, size_t stream,
                       char* to) const;
  char* EncodeSteps(std::span<const MatchFinder::Step> steps, char* to) const;

  MatchFinder finder_;
  const FrameEncoding encoding_;
  const bool is_flat_;  // The code of the literals.
  uint64_t step_count_ = 0;
  uint64_t literal_count_ = 0;
  std::array<Code, kSymbols> literals_ = {};
  std::array<Code, kSymbols> lengths_ = {};
  std::array<Code, kSymbols> sources_ = {};
  // No byte needs more than eleven bits, in either encoding.
  std::array<char, kMaxFrameBytes * 3 / 2> out_ = {};
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_FRAME_ENCODER_H_
