// Compresses and decompresses single blocks with zstd, with or without a
// dictionary. The callers decide whether a compressed block is small enough to
// be used, and they read and write the files.
//
// Each thread keeps one compressor and one decompressor until it ends, because
// creating new ones for every block would cost more than the block itself. The
// decompressor takes about 150 KiB, and the compressor a few hundred KiB at
// middle levels.
// Threads: thread-safe.
#ifndef LISSOM_UTIL_MEMORY_COMPRESSION_H_
#define LISSOM_UTIL_MEMORY_COMPRESSION_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "util/memory/page_buffer.h"

struct ZSTD_CDict_s;  // The types of zstd's dictionaries.
struct ZSTD_DDict_s;

namespace lissom {

// Compresses `in` at zstd's `level` and replaces *out by the result, which may
// be larger than `in`. Returns false if there is no memory. *out is then
// unspecified, and the caller stores the bytes uncompressed.
bool Compress(int level, std::string_view in, std::string* out);

// The same for a large string that is given in pieces. Also returns false if
// the result is larger than `max_size` bytes. Keeps no compressor for the next
// call.
bool Compress(int level, std::span<const std::string_view> pieces,
              size_t max_size, PageBuffer* out);

// A dictionary that is prepared for compression at one level. Takes 50 KiB
// (level -1) to 500 KiB (level 3) of memory, and more at higher levels.
// Immutable, thread-safe.
class CompressionDictionary {
 public:
  // Returns null if there is no memory. Copies `bytes`.
  static std::unique_ptr<CompressionDictionary> Create(int level,
                                                       std::string_view bytes);
  ~CompressionDictionary();
  CompressionDictionary(const CompressionDictionary&) = delete;
  CompressionDictionary& operator=(const CompressionDictionary&) = delete;

 private:
  friend bool Compress(const CompressionDictionary& dictionary,
                       std::string_view in, std::string* out);
  explicit CompressionDictionary(ZSTD_CDict_s* dictionary)
      : dictionary_(dictionary) {}
  ZSTD_CDict_s* const dictionary_;
};

// The same with a dictionary, at the level of the dictionary.
bool Compress(const CompressionDictionary& dictionary, std::string_view in,
              std::string* out);

// A dictionary that is prepared for decompression. Immutable, thread-safe.
class DecompressionDictionary {
 public:
  // Copies `bytes`. kDataLoss, without the name of a file: `bytes` are not a
  // dictionary that TrainDictionary could have made. kResourceExhausted: there
  // is no memory.
  static absl::StatusOr<std::unique_ptr<DecompressionDictionary>> Create(
      std::string_view bytes);
  ~DecompressionDictionary();
  DecompressionDictionary(const DecompressionDictionary&) = delete;
  DecompressionDictionary& operator=(const DecompressionDictionary&) = delete;

  size_t memory_bytes() const;  // The size of `bytes` and about 28 KiB.

 private:
  friend absl::Status Decompress(std::string_view in, size_t raw_size,
                                 char* out,
                                 const DecompressionDictionary* dictionary);
  explicit DecompressionDictionary(ZSTD_DDict_s* dictionary)
      : dictionary_(dictionary) {}
  ZSTD_DDict_s* const dictionary_;
};

// Decompresses `in` into the `raw_size` bytes at `out`. `dictionary` is the one
// that `in` was compressed with, if there was one. `in` may be untrusted: this
// never writes more than raw_size bytes, and allocates no memory in proportion
// to the sizes that `in` claims. kDataLoss, without the name of a file, which
// the caller knows: `in` is not one zstd frame of exactly raw_size bytes, or
// needs another dictionary. *out is then unspecified. kResourceExhausted: there
// is no memory.
absl::Status Decompress(std::string_view in, size_t raw_size, char* out,
                        const DecompressionDictionary* dictionary = nullptr);

// Makes a dictionary of at most `max_bytes` bytes; values below
// kMinDictionaryBytes count as kMinDictionaryBytes. The dictionary consists of
// statistics and `content`. The most useful bytes of `content` should be at its
// end. zstd makes the statistics by compressing the samples at `level` with
// this content. `samples` are parts of typical blocks, one after the other, and
// `sizes` has the size of each. The result depends only on the arguments. It is
// empty if zstd cannot make a dictionary. The caller must test whether a
// dictionary is worth its size.
inline constexpr size_t kMinDictionaryBytes = 1024;
std::string TrainDictionary(int level, size_t max_bytes,
                            std::string_view content, std::string_view samples,
                            std::span<const size_t> sizes);

// Where the blocks of a zstd frame begin (RFC 8878, 3.1.1.1), or its end if it
// is too short.
size_t ZstdHeaderBytes(std::string_view frame);

// Frees the zstd contexts that this thread keeps between calls. The next call
// makes a new one.
void FreeCompressionContexts();

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_COMPRESSION_H_
