// The times at which values expire, as text.
#ifndef LISSOM_SRC_TOOLS_FORMATS_EXPIRY_TEXT_H_
#define LISSOM_SRC_TOOLS_FORMATS_EXPIRY_TEXT_H_

#include <optional>
#include <string>

#include "absl/time/time.h"

namespace lissom::tools {

// "2031-05-01T12:00:00Z" or "never".
std::string ExpiryText(absl::Time time);

// Reads these, and the same as databases and programming languages print it:
// with a blank for the T, without seconds, and with an offset or "UTC" for the
// Z. Nullopt: the text is no such time.
std::optional<absl::Time> ParseExpiry(const std::string& text);

// True for a date, perhaps with a time of day, that ParseExpiry refuses only
// because it has no time zone. A guess could let a value expire hours early.
bool LacksTimeZone(const std::string& text);
// What a message says after such a text.
inline constexpr char kNoTimeZone[] =
    " has no time zone: end the time of day with Z for UTC, or with an offset "
    "such as +02:00";

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_EXPIRY_TEXT_H_
