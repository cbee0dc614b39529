#include "table/frames/frame_format.h"

#include "util/coding.h"

namespace lissom {
namespace {

// Each of the three codes has two lengths in a byte.
constexpr size_t kHistoryAt = FrameDictionary::kHeaderBytes + 3 * kSymbols / 2;

}  // namespace

std::string FrameDictionary::Encode() const {
  std::string out;
  if (encoding == FrameEncoding::kFixed) {
    AppendFixed32(&out, kFixedMagic);
    AppendFixed32(&out, static_cast<uint32_t>(kHeaderBytes + history.size()));
    return out + history;
  }
  AppendFixed32(&out, kMagic);
  AppendFixed32(&out, static_cast<uint32_t>(kHistoryAt + history.size()));
  for (const CodeLengths* code : {&literals, &lengths, &sources}) {
    for (size_t i = 0; i < kSymbols; i += 2) {
      out.push_back(static_cast<char>((*code)[i] | (*code)[i + 1] << 4));
    }
  }
  return out + history;
}

std::optional<uint32_t> FrameDictionary::SizeAt(const char* header) {
  const uint32_t size = DecodeFixed32(header + sizeof kMagic);
  const uint32_t magic = DecodeFixed32(header);
  const size_t history_at = magic == kMagic ? kHistoryAt : kHeaderBytes;
  if ((magic != kMagic && magic != kFixedMagic) || size < history_at ||
      size > history_at + kMaxHistoryBytes) {
    return std::nullopt;
  }
  return size;
}

std::optional<FrameDictionary> FrameDictionary::Decode(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes || SizeAt(bytes.data()) != bytes.size()) {
    return std::nullopt;
  }
  if (DecodeFixed32(bytes.data()) == kFixedMagic) {
    return FrameDictionary{.history = std::string(bytes.substr(kHeaderBytes)),
                           .encoding = FrameEncoding::kFixed};
  }
  FrameDictionary result;
  const char* from = bytes.data() + kHeaderBytes;
  for (CodeLengths* code :
       {&result.literals, &result.lengths, &result.sources}) {
    for (size_t i = 0; i < kSymbols; i += 2, ++from) {
      (*code)[i] = static_cast<uint8_t>(*from) & 0xf;
      (*code)[i + 1] = static_cast<uint8_t>(*from) >> 4;
    }
  }
  if (!IsCompleteCode(result.literals, kLiteralCodeBits) ||
      !IsCompleteCode(result.lengths, kLengthsCodeBits) ||
      !IsCompleteCode(result.sources, kSourceCodeBits)) {
    return std::nullopt;
  }
  result.history = bytes.substr(kHistoryAt);
  return result;
}

}  // namespace lissom
