// Logger receives the log for operators: opens, flushes, compactions, errors.
// Each event (lissom/event_listener.h) is a line of text and a line of JSON.
// Implementations must be thread-safe and must not call the database.
#ifndef LISSOM_LOGGER_H_
#define LISSOM_LOGGER_H_

#include <cstdint>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

// How serious a message is.
enum class LogLevel : uint8_t { kInfo, kWarning, kError };

class LISSOM_EXPORT Logger {
 public:
  virtual ~Logger() = default;
  // Receives one message. The view is valid only during the call.
  virtual void Log(LogLevel level, std::string_view line) = 0;
};

}  // namespace lissom

#endif  // LISSOM_LOGGER_H_
