// Block handles, block trailers and the footer of a table file. table/FORMAT.md
// describes every byte of the file.
//
//   [data block][trailer] ... [partition][trailer] ... ([dictionary][trailer])
//   [top index][trailer] [properties][trailer] [footer]
//
// The functions here accept any bytes, even malicious ones, and never read out
// of bounds. They return a Flaw. The caller knows the file and makes a Status.
#ifndef LISSOM_TABLE_FORMAT_FORMAT_H_
#define LISSOM_TABLE_FORMAT_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "util/file_id.h"

namespace lissom {

// What is wrong with some bytes. If `what` is null, nothing is wrong.
struct Flaw {
  const char* what = nullptr;
  bool newer = false;  // Not damaged, but written by a newer lissom.

  explicit operator bool() const { return what != nullptr; }
};

// Returns kDataLoss, or kUnimplemented if the flaw is a newer format.
absl::Status FlawError(const std::string& path, uint64_t offset,
                       const Flaw& flaw);

// Where a block is in the file. `stored_size` does not include the trailer.
struct BlockHandle {
  uint64_t offset = 0;
  uint32_t stored_size = 0;
  // The size after decompression; stored_size if the block is not compressed.
  uint32_t raw_size = 0;
  friend bool operator==(const BlockHandle&, const BlockHandle&) = default;
};

// How a block is compressed. The trailer of each block has this byte. In the
// properties, `codec` is never kZstdDictionary.
enum class Codec : uint8_t {
  kNone = 0,
  kZstd = 1,
  kZstdDictionary = 2,  // With the table's dictionary.
  kFrames = 3,          // Likewise, but in parts: see frames/framed_block.h.
  kPacked = 4,          // Single values: see packed/packed_block.h.
};

// After the stored bytes of every block there is a trailer: the compression
// byte, and a checksum of the stored bytes and the compression byte. The
// checksum also depends on the file's id and the block's offset. It has 64
// bits, so it misses damage once in 10^19 times; with 32 bits it would be once
// in 10^9. The four extra bytes are only a thousandth of a block of 4 KiB.
inline constexpr size_t kBlockTrailerSize = 1 + sizeof(uint64_t);

// The maximum size of a block, compressed or not. A block has room for a key of
// 8 MiB and a value of 1 GiB, and every offset in a block fits into 31 bits.
inline constexpr uint64_t kMaxBlockSize = (uint64_t{1} << 30) + (1u << 26);

// The maximum size of the block with the range deletes of a table. Together
// with its trailer, its size fits into 32 bits.
inline constexpr uint64_t kMaxRangeDeletesSize =
    ~uint32_t{0} - uint64_t{kBlockTrailerSize};

// The maximum size after decompression that a block with `stored_size` bytes
// may have. So a small malicious file cannot make a reader allocate gigabytes.
// The writer stores a block uncompressed if it would shrink further than this
// allows; that can happen only to blocks of more than 1 MiB.
constexpr uint64_t MaxRawSize(uint64_t stored_size) {
  constexpr uint64_t kFree = 1 << 20;
  constexpr uint64_t kRatio = 1024;
  const uint64_t limit = stored_size * kRatio;  // No overflow: sizes < 2^32.
  return limit < kFree ? kFree : limit > kMaxBlockSize ? kMaxBlockSize : limit;
}

// Appends the trailer of a block to *file_end. The stored bytes of the block
// are the end of *file_end, from `start` on. `offset` is their place in the
// file.
void SealBlock(const FileId& id, uint64_t offset, Codec codec, size_t start,
               std::string* file_end);

// True if the checksum of a block is right. `bytes` are its stored bytes and
// its trailer, as read from `offset`.
bool BlockChecksumHolds(const FileId& id, uint64_t offset,
                        std::string_view bytes);

struct Footer {
  static constexpr size_t kSize = 72;
  static constexpr uint64_t kMagic = 0x62746d6f7373696c;  // "lissomtb"
  static constexpr uint32_t kVersion = 0;

  BlockHandle top;  // Neither it nor the properties are compressed.
  BlockHandle properties;
  FileId id;
  uint32_t version = kVersion;
  uint32_t min_reader_version = kVersion;

  void AppendTo(uint64_t offset, std::string* file) const;

  // Decodes `bytes`, the last kSize bytes of a file, which begin at `offset`.
  // The file should have the id `expected`.
  Flaw Decode(const FileId& expected, uint64_t offset, std::string_view bytes);
  // Returns the id in such bytes, without any check. Requires: there are kSize.
  static FileId IdIn(std::string_view bytes);
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_FORMAT_H_
