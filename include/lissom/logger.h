// Logger receives the log messages for operators, which cover opens, flushes,
// compactions and errors. Each event (lissom/event_listener.h) produces one
// line of text and one line of JSON. Implementations must be thread-safe and
// must not call the database.
#ifndef LISSOM_LOGGER_H_
#define LISSOM_LOGGER_H_

#include <cstdint>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

// The severity of a message.
enum class LogLevel : uint8_t { kInfo, kWarning, kError };

class LISSOM_EXPORT Logger {
 public:
  virtual ~Logger() = default;
  // Receives one message. The view is valid only during the call.
  virtual void Log(LogLevel level, std::string_view line) = 0;
};

}  // namespace lissom

#endif  // LISSOM_LOGGER_H_
