// In the *flat* code every literal has 8 bits. It saves nothing, but suits
// digests and compressed bytes: the code of a literal is then the literal with
// its bits reversed, so vectors can translate many at once.
#ifndef LISSOM_TABLE_FRAMES_FLAT_CODE_H_
#define LISSOM_TABLE_FRAMES_FLAT_CODE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "table/frames/frame_format.h"

namespace lissom {

inline constexpr CodeLengths kFlatCode = [] {
  CodeLengths lengths = {};
  lengths.fill(8);
  return lengths;
}();

// The size of a stream, if a frame has `literals`.
constexpr size_t FlatStreamBytes(size_t literals, size_t stream) {
  return (literals + kLiteralStreams - 1 - stream) / kLiteralStreams;
}

// Writes the streams one after the other. It may read 64 bytes behind the
// literals, and change 16 behind the streams.
void EncodeFlat(std::span<const uint8_t> literals, char* to);

// Writes the first `count` literals. It may read 8 bytes behind those that it
// needs of a stream, and change 32 behind the literals.
void DecodeFlat(std::array<const char*, kLiteralStreams> streams, size_t count,
                char* to);

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_FLAT_CODE_H_
