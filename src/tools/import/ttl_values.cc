#include "src/tools/import/ttl_values.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "util/coding.h"

namespace lissom::tools {

std::optional<uint32_t> TtlTimestampOf(std::string_view value) {
  // RocksDB itself refuses times before it had this feature, in May 2013.
  constexpr uint32_t kMinTimestamp = 1368146402;
  if (value.size() < kTtlTimestampBytes) return std::nullopt;
  const uint32_t seconds =
      DecodeFixed32(value.data() + value.size() - kTtlTimestampBytes);
  if (seconds < kMinTimestamp) return std::nullopt;
  return seconds;
}

void TtlSigns::Add(std::string_view value) {
  constexpr int64_t kClockErrorSeconds = 86400;
  const std::optional<uint32_t> time = TtlTimestampOf(value);
  const bool has_one = time.has_value() && *time <= now_ + kClockErrorSeconds;
  (has_one ? any_with_ : any_without_) = true;
  if (has_one && !std::all_of(value.end() - kTtlTimestampBytes, value.end(),
                              absl::ascii_isprint)) {
    suspect_ = true;
  }
}

}  // namespace lissom::tools
