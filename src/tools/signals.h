// Signals lets a verb clean up before it exits. While a Signals exists, SIGINT,
// SIGTERM and SIGHUP do not end the process but are recorded. The verb's loop
// must check for them and stop.
//
//   Signals signals;
//   while (...) LISSOM_RETURN_IF_ERROR(signals.Check());
//
// The exit code is then 128 plus the signal's number, as in a shell. Only one
// Signals may exist at a time.
#ifndef LISSOM_SRC_TOOLS_SIGNALS_H_
#define LISSOM_SRC_TOOLS_SIGNALS_H_

#include "absl/status/status.h"

namespace lissom::tools {

class Signals {
 public:
  Signals();
  ~Signals();  // Restores the previous handlers.
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  // kCancelled once a signal has come.
  absl::Status Check() const;

  // Returns a kCancelled that names the signal.
  static absl::Status Stopped();

  // Returns the signal that any Signals of the process has caught, or 0.
  static int Caught();
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_SIGNALS_H_
