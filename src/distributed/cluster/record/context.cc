#include "src/distributed/cluster/record/context.h"

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "util/coding.h"
#include "util/hash.h"

namespace lissom::cluster {
namespace {

constexpr std::string_view kDigits =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
// A block of 8 bytes is a number with 11 of these digits, the lowest first. The
// last block may be shorter, and has as many digits as it needs.
constexpr size_t kBlockBytes = 8;
constexpr size_t kBlockDigits = 11;

std::string ToText(std::string_view bytes) {
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += kBlockBytes) {
    const std::string_view block = bytes.substr(at, kBlockBytes);
    uint64_t number = 0;
    for (const char byte : block) {
      number = number << 8 | static_cast<uint8_t>(byte);
    }
    size_t digits =
        (block.size() * kBlockDigits + kBlockBytes - 1) / kBlockBytes;
    for (; digits > 0; --digits) {
      text.push_back(kDigits[number % kDigits.size()]);
      number /= kDigits.size();
    }
  }
  return text;
}

// Returns arbitrary bytes for a text that ToText has not made.
std::string ToBytes(std::string_view text) {
  std::string bytes;
  for (size_t at = 0; at < text.size(); at += kBlockDigits) {
    const std::string_view block = text.substr(at, kBlockDigits);
    uint64_t number = 0;
    for (auto digit = block.rbegin(); digit != block.rend(); ++digit) {
      number = number * kDigits.size() + kDigits.find(*digit);
    }
    for (size_t n = block.size() * kBlockBytes / kBlockDigits; n > 0; --n) {
      bytes.push_back(static_cast<char>(number >> 8 * (n - 1)));
    }
  }
  return bytes;
}

// Does not check the hash.
bool ReadContext(std::string_view bytes, Context* context) {
  Decoder decoder(bytes);
  if (!context->clock.ReadFrom(&decoder)) return false;
  return decoder.rest().size() == sizeof(uint64_t) ||
         ReadEvent(&decoder, &context->own.emplace());
}

}  // namespace

std::string EncodeContext(const Context& context, const ContextScope& scope) {
  std::string bytes;
  context.clock.AppendTo(&bytes);
  if (context.own.has_value()) AppendEvent(&bytes, *context.own);
  std::string hashed;
  hashed.reserve(kMaxVarint64Bytes + scope.key.size() + bytes.size());
  AppendLengthPrefixed(&hashed, scope.key);
  hashed += bytes;
  AppendFixed64(&bytes, Hash64(hashed, scope.secret));
  return ToText(bytes);
}

absl::StatusOr<Context> DecodeContext(std::string_view text,
                                      const ContextScope& scope) {
  Context context;
  // There is one text for each context and scope. So this comparison finds
  // every wrong letter, and the hash of another key.
  if (!ReadContext(ToBytes(text), &context) ||
      EncodeContext(context, scope) != text) {
    return absl::InvalidArgumentError(
        "this context is damaged, or belongs to another key or cluster");
  }
  return context;
}

}  // namespace lissom::cluster
