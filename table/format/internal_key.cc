#include "table/format/internal_key.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "util/strings.h"

namespace lissom {

namespace {

constexpr int64_t kMaxUnixMicros = std::numeric_limits<int64_t>::max();

}  // namespace

ExpiryTime ToExpiryTime(absl::Time time) {
  const int64_t micros = absl::ToUnixMicros(time);  // It saturates.
  if (micros == kMaxUnixMicros) return kNeverExpires;
  return static_cast<ExpiryTime>(std::max<int64_t>(micros, 1));
}

absl::Time FromExpiryTime(ExpiryTime time) {
  if (time >= static_cast<ExpiryTime>(kMaxUnixMicros)) {
    return absl::InfiniteFuture();
  }
  return absl::FromUnixMicros(static_cast<int64_t>(time));
}

std::optional<std::string> PrefixSuccessor(std::string_view prefix) {
  const size_t last = prefix.find_last_not_of('\xff');
  if (last == std::string_view::npos) return std::nullopt;
  std::string successor(prefix.substr(0, last + 1));
  successor.back() = static_cast<char>(static_cast<uint8_t>(prefix[last]) + 1);
  return successor;
}

std::string DebugString(const InternalKeyView& key) {
  return absl::StrCat(Escape(key.user_key), "@", key.sequence(), "#",
                      static_cast<int>(key.kind()));
}

}  // namespace lissom
