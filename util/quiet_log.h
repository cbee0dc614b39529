// Lines for the info log from code that must not throw.
#ifndef LISSOM_UTIL_QUIET_LOG_H_
#define LISSOM_UTIL_QUIET_LOG_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "lissom/logger.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom {

// Logs `parts` as one line. Each is a status, or what absl::StrCat accepts. The
// line is lost if there is no memory for it, or the logger throws.
template <typename... Parts>
void LogQuietly(Logger& log, LogLevel level, const Parts&... parts) noexcept {
  struct Text {
    static std::string Of(const absl::Status& s) { return PlainText(s); }
    static absl::string_view Of(const absl::AlphaNum& a) { return a.Piece(); }
  };
  Quietly([&] { log.Log(level, absl::StrCat(Text::Of(parts)...)); });
}

}  // namespace lissom

#endif  // LISSOM_UTIL_QUIET_LOG_H_
