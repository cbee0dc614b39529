#include "src/tools/import/ttl_values.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "util/coding.h"
#include "util/strings.h"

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

absl::StatusOr<std::string_view> TtlValues::Convert(std::string_view key,
                                                    std::string_view value) {
  constexpr int64_t kClockErrorSeconds = 86400;
  const std::optional<uint32_t> time = TtlTimestampOf(value);
  if (choice_ == TtlChoice::kStrip) {
    if (time.has_value()) {
      return value.substr(0, value.size() - kTtlTimestampBytes);
    }
    return absl::FailedPreconditionError(
        absl::StrCat("the value of key '", Escape(key),
                     "' does not end with a timestamp, so --strip-ttl is not "
                     "for this database"));
  }
  if (!time.has_value() || *time > now_ + kClockErrorSeconds) {
    any_without_ = true;
  } else {
    any_with_timestamp_ = true;
    suspect_ = suspect_ || !std::all_of(value.end() - kTtlTimestampBytes,
                                        value.end(), absl::ascii_isprint);
  }
  return value;
}

std::string TtlValues::Note() const {
  if (choice_ != TtlChoice::kUnset || !suspect_ || !any_with_timestamp_ ||
      any_without_) {
    return "";
  }
  return "all values end with four bytes that could be a timestamp; if the "
         "database has a TTL, import it again with --strip-ttl";
}

}  // namespace lissom::tools
