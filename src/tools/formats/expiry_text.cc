#include "src/tools/formats/expiry_text.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace lissom::tools {

std::string ExpiryText(absl::Time time) {
  if (time == absl::InfiniteFuture()) return "never";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", time, absl::UTCTimeZone());
}

std::optional<absl::Time> ParseExpiry(const std::string& text) {
  absl::Time time = absl::InfiniteFuture();
  if (text == "never" ||
      absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    return time;
  }
  // Only four digits show that the year comes first.
  constexpr size_t kDateBytes = sizeof "2031-05-01" - 1;
  std::string usual(absl::StripAsciiWhitespace(text));
  if (usual.size() <= kDateBytes || usual[4] != '-') return std::nullopt;
  if (usual[kDateBytes] == ' ') usual[kDateBytes] = 'T';
  std::replace(usual.begin(), usual.end(), ',', '.');  // Before a fraction.
  // A blank in a format stands for any number of blanks, also for none.
  for (const char* clock : {"%H:%M:%E*S", "%H:%M"}) {
    for (const char* zone : {"%Ez", "UTC", "GMT", "%Ez UTC"}) {
      if (absl::ParseTime(absl::StrCat("%Y-%m-%d%ET", clock, " ", zone), usual,
                          &time, nullptr)) {
        return time;
      }
    }
  }
  return std::nullopt;
}

bool LacksTimeZone(const std::string& text) {
  return ParseExpiry(text + "Z").has_value() ||
         ParseExpiry(text + "T00:00Z").has_value();
}

}  // namespace lissom::tools
