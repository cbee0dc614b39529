#include "util/memory/compression.h"

#include <zdict.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <new>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/coding.h"

namespace lissom {
namespace {

// Lends the zstd context of the thread, which is kept between calls, to a call.
// get() returns null if there is no memory.
template <typename Context, Context* (*kCreate)(), size_t (*kFree)(Context*)>
class Borrowed {
 public:
  Borrowed() {
    if (slot_.context != nullptr) return;
    slot_.context = kCreate();
    if (!slot_.ended) {
      static thread_local FreeAtThreadExit at_exit;
      static_cast<void>(at_exit);
    }
  }
  ~Borrowed() {
    if (slot_.ended) Free();
  }
  Borrowed(const Borrowed&) = delete;
  Borrowed& operator=(const Borrowed&) = delete;

  Context* get() const { return slot_.context; }
  static void Free() { kFree(std::exchange(of_thread_.context, nullptr)); }

 private:
  // A database in static storage closes after the thread_local objects of the
  // main thread are destroyed. So this struct has no destructor and stays
  // usable. Once `ended` is set, a context exists only during one call.
  struct Slot {
    Context* context;
    bool ended;
  };
  struct FreeAtThreadExit {
    ~FreeAtThreadExit() {
      Free();
      of_thread_.ended = true;
    }
  };

  static inline constinit thread_local Slot of_thread_ = {};
  Slot& slot_ = of_thread_;
};

using Compressor = Borrowed<ZSTD_CCtx, ZSTD_createCCtx, ZSTD_freeCCtx>;
using Decompressor = Borrowed<ZSTD_DCtx, ZSTD_createDCtx, ZSTD_freeDCtx>;

// The id of all our dictionaries. zstd stores it as one byte in every frame
// that was compressed with a dictionary, and then refuses to decompress the
// frame without one. The table says which dictionary that is.
constexpr unsigned kDictionaryId = 1;

// Returns `level`, or a lower one to avoid a bug of zstd 1.5.0 to 1.5.4: at
// level 13 and above they may, very rarely, write a wrong frame for more than
// 64 KiB. Some distributions have fixed their 1.5.4 but kept the version
// number.
int SafeLevel(int level, size_t size) {
  constexpr int kLastSafeLevel = 12;
  constexpr size_t kSafeBytes = size_t{64} << 10;
  const unsigned version = ZSTD_versionNumber();
  const bool is_affected = version >= 10500 && version <= 10504;
  return is_affected && size > kSafeBytes ? std::min(level, kLastSafeLevel)
                                          : level;
}

// A negative level asks for speed, and a reader's time goes into the matches.
// Without the short ones, large texts decompress a fifth faster, and take 4 to
// 8 % more space. Small inputs have too few long matches for that.
size_t CompressWith(ZSTD_CCtx* context, int level, std::string_view in,
                    std::string& out) {
  constexpr size_t kMaxSmallBytes = size_t{16} << 10;
  constexpr int kMinLongMatchBytes = 7;
  if (level >= 0 || in.size() <= kMaxSmallBytes) {
    return ZSTD_compressCCtx(context, out.data(), out.size(), in.data(),
                             in.size(), SafeLevel(level, in.size()));
  }
  ZSTD_CCtx_reset(context, ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(context, ZSTD_c_minMatch, kMinLongMatchBytes);
  return ZSTD_compress2(context, out.data(), out.size(), in.data(), in.size());
}

// True if `in` is exactly one frame of zstd's current format, which is all that
// we write. zstd itself would also accept several frames in a row. Debian's
// zstd would also accept the formats from before version 1.0, whose decoders
// are no longer hardened against bad input.
bool IsOneFrame(std::string_view in) {
  return in.size() >= sizeof(uint32_t) &&
         DecodeFixed32(in.data()) == ZSTD_MAGICNUMBER &&
         ZSTD_findFrameCompressedSize(in.data(), in.size()) == in.size();
}

}  // namespace

size_t ZstdHeaderBytes(std::string_view frame) {
  constexpr size_t kDescriptorAt = 4;
  if (frame.size() <= kDescriptorAt) return frame.size();
  const auto descriptor = static_cast<uint8_t>(frame[kDescriptorAt]);
  const bool has_window = (descriptor & 0x20) == 0;
  const std::array<size_t, 4> id_bytes = {0, 1, 2, 4};
  const std::array<size_t, 4> size_bytes = {has_window ? 0u : 1u, 2, 4, 8};
  return std::min(frame.size(), kDescriptorAt + 1 + (has_window ? 1 : 0) +
                                    id_bytes[descriptor & 3] +
                                    size_bytes[descriptor >> 6]);
}

void FreeCompressionContexts() {
  Compressor::Free();
  Decompressor::Free();
}

bool Compress(int level, std::string_view in, std::string* out) {
  Compressor compressor;
  if (compressor.get() == nullptr) return false;
  out->resize(ZSTD_compressBound(in.size()));
  const size_t n = CompressWith(compressor.get(), level, in, *out);
  if (ZSTD_isError(n)) return false;
  out->resize(n);
  return true;
}

bool Compress(int level, std::span<const std::string_view> pieces,
              size_t max_size, PageBuffer* out) {
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(
      ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (context == nullptr) return false;
  size_t size = 0;
  for (const std::string_view piece : pieces) size += piece.size();
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel,
                         SafeLevel(level, size));
  ZSTD_CCtx_setPledgedSrcSize(context.get(), size);
  out->Resize(max_size);
  ZSTD_outBuffer to = {out->data(), max_size, 0};
  for (const std::string_view& piece : pieces) {
    const bool last = &piece == &pieces.back();
    ZSTD_inBuffer from = {piece.data(), piece.size(), 0};
    size_t left = 0;  // With ZSTD_e_end: bytes still to be written.
    do {
      left = ZSTD_compressStream2(context.get(), &to, &from,
                                  last ? ZSTD_e_end : ZSTD_e_continue);
      if (ZSTD_isError(left)) return false;
      if (to.pos == to.size && (left != 0 || from.pos != from.size)) {
        return false;
      }
    } while (from.pos != from.size || (last && left != 0));
  }
  out->Resize(to.pos);
  return true;
}

std::unique_ptr<CompressionDictionary> CompressionDictionary::Create(
    int level, std::string_view bytes) {
  // The blocks may have any size.
  ZSTD_CDict* made =
      ZSTD_createCDict(bytes.data(), bytes.size(), SafeLevel(level, SIZE_MAX));
  if (made == nullptr) return nullptr;
  return std::unique_ptr<CompressionDictionary>(
      new CompressionDictionary(made));
}

CompressionDictionary::~CompressionDictionary() { ZSTD_freeCDict(dictionary_); }

bool Compress(const CompressionDictionary& dictionary, std::string_view in,
              std::string* out) {
  Compressor compressor;
  if (compressor.get() == nullptr) return false;
  out->resize(ZSTD_compressBound(in.size()));
  const size_t n =
      ZSTD_compress_usingCDict(compressor.get(), out->data(), out->size(),
                               in.data(), in.size(), dictionary.dictionary_);
  if (ZSTD_isError(n)) return false;
  out->resize(n);
  return true;
}

absl::StatusOr<std::unique_ptr<DecompressionDictionary>>
DecompressionDictionary::Create(std::string_view bytes) {
  // zstd would accept bytes without its magic number as a dictionary without
  // statistics. Ours have the magic number and our id. ZDICT_getDictHeaderSize
  // succeeds only if all statistics are valid.
  if (ZDICT_getDictID(bytes.data(), bytes.size()) != kDictionaryId ||
      ZDICT_isError(ZDICT_getDictHeaderSize(bytes.data(), bytes.size()))) {
    return absl::DataLossError("not a zstd dictionary");
  }
  ZSTD_DDict* made = ZSTD_createDDict(bytes.data(), bytes.size());
  if (made == nullptr) {
    // zstd does not say why it failed. If there was no memory, this allocation
    // fails, too.
    const std::unique_ptr<char[]> probe(
        new (std::nothrow) char[bytes.size() + (size_t{64} << 10)]);
    if (probe != nullptr) return absl::DataLossError("not a zstd dictionary");
    return absl::ResourceExhaustedError("out of memory for a zstd dictionary");
  }
  return std::unique_ptr<DecompressionDictionary>(
      new DecompressionDictionary(made));
}

DecompressionDictionary::~DecompressionDictionary() {
  ZSTD_freeDDict(dictionary_);
}

size_t DecompressionDictionary::memory_bytes() const {
  return ZSTD_sizeof_DDict(dictionary_);
}

absl::Status Decompress(std::string_view in, size_t raw_size, char* out,
                        const DecompressionDictionary* dictionary) {
  if (!IsOneFrame(in)) return absl::DataLossError("not a zstd frame");
  Decompressor decompressor;
  if (decompressor.get() == nullptr) {
    return absl::ResourceExhaustedError(
        "out of memory for a zstd decompressor");
  }
  // This function of zstd writes directly to `out`, and never more than
  // raw_size bytes. Wrong sizes in the frame can only make it fail.
  const size_t n = dictionary == nullptr
                       ? ZSTD_decompressDCtx(decompressor.get(), out, raw_size,
                                             in.data(), in.size())
                       : ZSTD_decompress_usingDDict(
                             decompressor.get(), out, raw_size, in.data(),
                             in.size(), dictionary->dictionary_);
  if (ZSTD_isError(n)) {
    return absl::DataLossError(
        absl::StrCat("zstd cannot decompress: ", ZSTD_getErrorName(n)));
  }
  if (n != raw_size) {
    return absl::DataLossError(
        absl::StrCat("zstd decompressed ", n, " bytes instead of ", raw_size));
  }
  return absl::OkStatus();
}

std::string TrainDictionary(int level, size_t max_bytes,
                            std::string_view content, std::string_view samples,
                            std::span<const size_t> sizes) {
  if (content.size() > max_bytes) {
    content.remove_prefix(content.size() - max_bytes);
  }
  std::string dictionary(std::max(max_bytes, kMinDictionaryBytes), '\0');
  const size_t n = ZDICT_finalizeDictionary(
      dictionary.data(), dictionary.size(), content.data(), content.size(),
      samples.data(), sizes.data(), static_cast<unsigned>(sizes.size()),
      {.compressionLevel = level,
       .notificationLevel = 0,
       .dictID = kDictionaryId});
  dictionary.resize(ZDICT_isError(n) ? 0 : n);
  return dictionary;
}

}  // namespace lissom
