// FrameDecoder decompresses the frames of one table. It takes about 22 KiB, and
// a call 16 KiB of the stack.
//
// Safety: it accepts any bytes, and stays within the slack that is named below.
// Threads: immutable, thread-safe.
#ifndef LISSOM_TABLE_FRAMES_FRAME_DECODER_H_
#define LISSOM_TABLE_FRAMES_FRAME_DECODER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "table/frames/frame_format.h"

namespace lissom {

class FrameDecoder {
 public:
  // So many bytes must be readable behind the input, and writable behind the
  // output. Their values have no effect on a frame that FrameEncoder has made.
  static constexpr size_t kInputSlack = 8;
  static constexpr size_t kOutputSlack = 32;

  explicit FrameDecoder(const FrameDictionary& dictionary);

  // Decompresses a frame of `size` bytes to `out`, but may stop after the first
  // `wanted`. Returns false if `in` cannot be such a frame.
  bool Decode(std::string_view in, size_t size, size_t wanted,
              char* out) const {
    return encoding_ == FrameEncoding::kFixed
               ? DecodeFixed(in, size, wanted, out)
               : DecodeCoded(in, size, wanted, out);
  }

  FrameEncoding encoding() const { return encoding_; }

  // Prefetches the codes. Each lookup depends on the one before it, so without
  // this a table that is seldom read would wait for one line after the other.
  void FetchCodes() const;

 private:
  // By the next bits of a stream: 256 times their symbol, plus the number of
  // the bits of its code and after it.
  template <int kBits>
  using Lookup = std::array<uint16_t, size_t{1} << kBits>;
  using Streams = std::array<size_t, kLiteralStreams>;  // Places, in bits.

  // How far the decoding of a frame with fixed steps has come.
  struct FixedCursor {
    const char* literal = nullptr;
    const char* literals_end = nullptr;
    const char* step = nullptr;
    const char* end = nullptr;
    size_t done = 0;  // Bytes of the output.
  };

  void TakeShortSteps(FixedCursor& cursor, size_t stop, char* out) const;
  bool TakeAnyStep(FixedCursor& at, size_t size, char* out) const;
  bool DecodeFixed(std::string_view in, size_t size, size_t wanted,
                   char* out) const;
  bool DecodeCoded(std::string_view in, size_t size, size_t wanted,
                   char* out) const;
  bool DecodeLiterals(std::string_view in, Streams at, size_t count,
                      char* out) const;
  bool DecodeSteps(std::string_view in, std::string_view literals, size_t size,
                   size_t wanted, char* out) const;

  alignas(64) Lookup<kLiteralCodeBits> literals_ = {};
  Lookup<kLengthsCodeBits> lengths_ = {};
  Lookup<kSourceCodeBits> sources_ = {};
  const size_t history_size_;
  const FrameEncoding encoding_;
  const bool is_flat_;  // The code of the literals.
  // Zeros follow the history, so that a match that begins there needs no check.
  std::array<char, kMaxHistoryBytes + kMaxMatchBytes + kOutputSlack> history_ =
      {};
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_FRAME_DECODER_H_
